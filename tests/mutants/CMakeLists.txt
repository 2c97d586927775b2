# The simulators over sources with bugs in them (mutants.toml), all in one build: STATOR_MUTANT picks one. Not part of `all`:
# target `mutants`. raft/ and cluster/ are copied whole; of other folders, only the sources that the list names (STATOR_MUTATED).
set(GENERATED ${CMAKE_CURRENT_BINARY_DIR}/sources)
file(GLOB_RECURSE ORIGINALS CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/raft/*.h ${CMAKE_SOURCE_DIR}/raft/*.cpp
     ${CMAKE_SOURCE_DIR}/cluster/*.h ${CMAKE_SOURCE_DIR}/cluster/*.cpp)
set(COPIES)
foreach(ORIGINAL ${ORIGINALS})
  file(RELATIVE_PATH NAME ${CMAKE_SOURCE_DIR} ${ORIGINAL})
  list(APPEND COPIES ${GENERATED}/${NAME})
endforeach()
list(TRANSFORM STATOR_MUTATED PREPEND ${GENERATED}/ OUTPUT_VARIABLE SINGLE_COPIES)
list(TRANSFORM STATOR_MUTATED PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE SINGLE_ORIGINALS)
add_custom_command(
  OUTPUT ${GENERATED}/generated
  BYPRODUCTS ${COPIES} ${SINGLE_COPIES} ${GENERATED}/mutant_names.inc
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/generate.py ${CMAKE_CURRENT_SOURCE_DIR}/mutants.toml ${CMAKE_SOURCE_DIR} ${GENERATED}
  DEPENDS generate.py mutants.toml ${ORIGINALS} ${SINGLE_ORIGINALS}
  VERBATIM)
add_custom_target(mutant_sources DEPENDS ${GENERATED}/generated)

if(STATOR_UNITY)
  # The units of the shipped libraries. They name their files from the top, and here the copies come first.
  get_target_property(RAFT_UNITS stator_raft SOURCES)
  get_target_property(CLUSTER_UNITS stator_cluster SOURCES)
  set(SOURCES ${RAFT_UNITS} ${CLUSTER_UNITS})
  foreach(UNIT ${SOURCES})
    get_source_file_property(OPTIONS ${UNIT} TARGET_DIRECTORY stator_cluster COMPILE_OPTIONS)
    set_source_files_properties(${UNIT} PROPERTIES OBJECT_DEPENDS "${COPIES}" COMPILE_OPTIONS "$<$<BOOL:${OPTIONS}>:${OPTIONS}>")
  endforeach()
else()
  set(SOURCES ${COPIES})
  list(FILTER SOURCES INCLUDE REGEX "\\.cpp$")
endif()
add_library(stator_mutants STATIC EXCLUDE_FROM_ALL ${SOURCES} active.cpp)
add_dependencies(stator_mutants mutant_sources)
# Before the originals: a header that a mutant is in hides the one that ships.
target_include_directories(stator_mutants BEFORE PUBLIC ${GENERATED})
target_link_libraries(stator_mutants PUBLIC stator_api)
stator_precompile(stator_mutants core)

add_custom_target(mutants)
# stator_mutant_simulation(NAME SIMULATOR library...): the simulator's objects as they are, with the mutants in place of all of raft/ and
# cluster/.
function(stator_mutant_simulation NAME SIMULATOR)
  add_executable(${NAME} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${SIMULATOR}>)
  target_link_libraries(${NAME} PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,stator_mutants> ${ARGN} GTest::gmock GTest::gtest_main)
  target_link_options(${NAME} PRIVATE $<TARGET_PROPERTY:${SIMULATOR},LINK_OPTIONS>)
  set_target_properties(${NAME} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests LINKER_LANGUAGE CXX)
  add_dependencies(mutants ${NAME})
endfunction()
stator_mutant_simulation(mutants_raft simulation)
stator_mutant_simulation(mutants_replica simulation_replica)
stator_mutant_simulation(mutants_unit unit_cluster stator_test_data)
stator_mutant_simulation(mutants_unit_raft unit_raft stator_test_data)
if(TARGET simulation_node)
  add_library(stator_single_mutants OBJECT EXCLUDE_FROM_ALL ${SINGLE_COPIES})
  add_dependencies(stator_single_mutants mutant_sources)
  target_link_libraries(stator_single_mutants PUBLIC stator_actors)
  stator_precompile(stator_single_mutants edge)
  stator_units(stator_single_mutants)
  stator_mutant_simulation(mutants_node simulation_node stator_single_mutants)
endif()
