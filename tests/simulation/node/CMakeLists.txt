# Whole nodes in simulated time: the shipped libraries, but for the link and what the C library says of threads and clocks.
set(STATOR_FILE_NAMES kAccounts kBalance kItems)
set(SHARED_WORKLOAD ${CMAKE_SOURCE_DIR}/tests/simulation/replica)
stator_test(simulation_node OPTIMISED DEPS stator_actors)
# Included in a unit, scheduler.cpp looks to g++ like a header that uses a private type.
target_compile_options(simulation_node PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
target_sources(simulation_node PRIVATE ${SHARED_WORKLOAD}/linearizability.cpp ${SHARED_WORKLOAD}/workload.cpp)
# Libraries take these from here, however weakly they ask.
foreach(NAME pthread_* clock_* nanosleep usleep sched_yield gettimeofday time getrandom _ZNSt13random_device*)
  target_link_options(simulation_node PRIVATE "-Wl,--export-dynamic-symbol=${NAME}")
endforeach()
