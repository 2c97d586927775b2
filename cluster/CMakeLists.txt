# Pure step machines: the replica of a partition, metadata, routing. (input, now) to outputs; no thread, no disk.
set(STATOR_FILE_NAMES kAskAgainMs kEntryBytes kHeader kRetryAfterMs nothing)
set(STATOR_ALONE move_plan.cpp)
stator_library(stator_cluster HEADERS core DEPS stator_api stator_raft)
