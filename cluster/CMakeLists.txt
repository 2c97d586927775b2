# Pure step machines: the replica of a partition, metadata, routing. (input, now) to outputs; no thread, no disk.
set(STATOR_FILE_NAMES kAskAgainMs kEntryBytes kHeader kRetryAfterMs name_of nothing)
set(STATOR_COLD capacity/capacity_ledger capacity/scaling_plan metadata/ wire/administer_messages wire/init_messages)
set(STATOR_HOT metadata/cluster_state metadata/directory metadata/leaders metadata/partition_map)
stator_library(stator_cluster HEADERS core DEPS stator_api stator_raft)
