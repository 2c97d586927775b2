set(STATOR_FILE_NAMES kUnit item_answer)
set(STATOR_ALONE metadata/clock_watch_test.cpp items/index_feed_test.cpp replica/membership_plan_test.cpp metadata/metadata_nodes_test.cpp)
stator_test(unit_cluster DEPS stator_cluster)
target_sources(unit_cluster PRIVATE ${CMAKE_SOURCE_DIR}/tests/unit/api/harness.cpp)
