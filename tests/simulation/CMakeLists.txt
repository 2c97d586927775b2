stator_test(simulation OPTIMISED EXCLUDE "/simulation/(replica|node)/" DEPS stator_raft)
# The build folder already has a directory of the target's name beside the test binaries.
set_target_properties(simulation PROPERTIES OUTPUT_NAME stator_simulation)
add_subdirectory(replica)
if(STATOR_CAF AND NOT STATOR_SANITIZE)  # its threads are no threads that a sanitizer knows
  add_subdirectory(node)
endif()
