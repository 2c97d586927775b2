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

set(SOURCES ${COPIES})
list(FILTER SOURCES INCLUDE REGEX "\\.cpp$")
add_library(stator_mutants STATIC EXCLUDE_FROM_ALL ${SOURCES} active.cpp)
add_dependencies(stator_mutants mutant_sources)
# Before the originals: a header that a mutant is in hides the one that ships.
target_include_directories(stator_mutants BEFORE PUBLIC ${GENERATED})
target_include_directories(stator_mutants PUBLIC ${CMAKE_SOURCE_DIR})
set(STATOR_FILE_NAMES kAskAgainMs kEntryBytes kHeader kRetryAfterMs nothing)  # as cluster/ has them
set(STATOR_ALONE move_plan.cpp)
stator_unity(stator_mutants)
target_compile_options(stator_mutants PUBLIC -include ${CMAKE_CURRENT_SOURCE_DIR}/active.h)
target_link_libraries(stator_mutants PUBLIC stator_api)

add_custom_target(mutants)
# stator_mutant_simulation(NAME source...): a simulator with the mutants in place of the shipped libraries.
function(stator_mutant_simulation NAME)
  add_executable(${NAME} EXCLUDE_FROM_ALL ${ARGN})
  target_link_libraries(${NAME} PRIVATE stator_mutants GTest::gmock GTest::gtest_main)
  stator_unity(${NAME})
  set_target_properties(${NAME} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  add_dependencies(mutants ${NAME})
endfunction()
file(GLOB SIMULATION CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tests/simulation/*.cpp)
file(GLOB REPLICA_SIMULATION CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tests/simulation/replica/*.cpp)
stator_mutant_simulation(mutants_raft ${SIMULATION})
stator_mutant_simulation(mutants_replica ${REPLICA_SIMULATION})
if(TARGET simulation_node)
  add_library(stator_single_mutants OBJECT EXCLUDE_FROM_ALL ${SINGLE_COPIES})
  add_dependencies(stator_single_mutants mutant_sources)
  target_link_libraries(stator_single_mutants PUBLIC stator_actors)
  stator_precompile(stator_single_mutants edge)
  # The simulator's objects as they are. All of raft/ and cluster/, so that nothing is missing that the shipped ones have.
  add_executable(mutants_node EXCLUDE_FROM_ALL $<TARGET_OBJECTS:simulation_node>)
  target_link_libraries(mutants_node PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,stator_mutants> stator_single_mutants GTest::gmock
                                             GTest::gtest_main)
  target_link_options(mutants_node PRIVATE $<TARGET_PROPERTY:simulation_node,LINK_OPTIONS>)
  set_target_properties(mutants_node PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests LINKER_LANGUAGE CXX)
  add_dependencies(mutants mutants_node)
endif()
