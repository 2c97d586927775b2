# CAF shells around the step machines: the only place that knows actors.
# These include CAF's headers, which take 7 s to read.
set(STATOR_TOGETHER metadata/metadata_actor partition/follower partition/leader partition/partition_actor replica/turn_
                    router/router_actor runtime/actor_system runtime/job_actor streams/streams_actor)
set(STATOR_COLD backup/archive_jobs backup/archive_owner backup/backup_ metadata/auto_scaler metadata/leadership
                metadata/graph_handover metadata/member metadata/splits node/archive_services node/bootstrap node/health/damage_handler
                node/disk_pressure node/space_use node/folder_keeper node/health/node_metrics node/health/node_problems node/health/node_status
                node/copy_admission node/health/replica_progress node/table_ regions/definition_ regions/partition_probe regions/region_
                replica/replica_opener router/table_drain runtime/job_board streams/trigger_supervisor)
stator_library(stator_actors HEADERS edge DEPS stator_cluster stator_archive stator_storage stator_net CAF::core spdlog::spdlog)
if(STATOR_SANITIZE MATCHES undefined AND TARGET stator_actors)
  # CAF 0.17 binds a reference to *nullptr where an actor function takes no argument (init_fun_factory.hpp).
  target_compile_options(stator_actors PRIVATE -fno-sanitize=null)
endif()
target_link_libraries(stator_actors PUBLIC stator_consumers)
if(STATOR_SANITIZE STREQUAL thread)
  target_sources(stator_actors INTERFACE ${CMAKE_SOURCE_DIR}/tests/tsan/caf_ordering.cpp)
endif()
