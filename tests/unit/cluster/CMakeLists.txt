set(STATOR_FILE_NAMES kUnit)
set(STATOR_ALONE index_feed_test.cpp membership_plan_test.cpp metadata_nodes_test.cpp)
stator_test(unit_cluster DEPS stator_cluster)
