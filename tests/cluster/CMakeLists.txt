# Whole nodes: the shipped actors, threads and storage in one process, over disks that fail and processes that are killed.
set(STATOR_ALONE node_damage_test.cpp)
stator_test(node DEPS stator_actors)
