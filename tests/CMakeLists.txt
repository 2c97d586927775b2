# Tests, layered: tests/README.md says which layer for which bug. One executable a folder, one ctest entry a test.
include(GoogleTest)

# `if (x) EXPECT_EQ(...)` and fixtures that fill the first members of a struct are right in tests.
add_compile_options(-Wno-dangling-else -Wno-missing-field-initializers)

add_library(stator_test_data STATIC test_data.cpp)
target_include_directories(stator_test_data PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_definitions(stator_test_data PRIVATE STATOR_TEST_DATA="${CMAKE_SOURCE_DIR}/tests/data")

# The C++ tests of the first tier: all but the simulators.
add_custom_target(unit_tests)

set(PROGRAMS ${CMAKE_BINARY_DIR}/tests/programs.txt)
file(WRITE ${PROGRAMS} "")

# stator_test(NAME [OPTIMISED] [EXCLUDE regex] DEPS target...): every *.cpp of the folder (and its subfolders), against gtest and
# gmock. What a test tests is compiled as it ships. The test itself is not optimised, which takes half of the time, unless it
# does much of the work, as a simulator does.
function(stator_test NAME)
  cmake_parse_arguments(ARG "OPTIMISED" "EXCLUDE" "DEPS" ${ARGN})
  file(GLOB_RECURSE SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
  if(ARG_EXCLUDE)
    list(FILTER SOURCES EXCLUDE REGEX ${ARG_EXCLUDE})
  endif()
  if(NOT SOURCES)
    return()
  endif()
  add_executable(${NAME} ${SOURCES})
  target_link_libraries(${NAME} PRIVATE ${ARG_DEPS} stator_test_data GTest::gmock GTest::gtest_main)
  if(ARG_OPTIMISED)
    stator_precompile(${NAME} simulations)
    set(COST 100)
  else()
    stator_precompile(${NAME} tests)
    target_compile_options(${NAME} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O0>)
    set(COST 1)
    add_dependencies(unit_tests ${NAME})
  endif()
  stator_units(${NAME})
  set_target_properties(${NAME} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  # For tests/run --asan FOLDER: the program's own folder, and that of the library that it tests.
  list(GET ARG_DEPS 0 TESTED)
  get_target_property(TESTED_FOLDER ${TESTED} SOURCE_DIR)
  foreach(FOLDER ${CMAKE_CURRENT_SOURCE_DIR} ${TESTED_FOLDER})
    cmake_path(RELATIVE_PATH FOLDER BASE_DIRECTORY ${CMAKE_SOURCE_DIR})
    file(APPEND ${PROGRAMS} "${FOLDER} ${NAME}\n")
  endforeach()
  # ctest starts the simulations, which take longest, first.
  gtest_discover_tests(${NAME} DISCOVERY_MODE PRE_TEST PROPERTIES TIMEOUT 600 COST ${COST} TEST_PREFIX "${NAME}.")
endfunction()

# stator_preloaded(NAME [library...]): NAME.cpp as a library for LD_PRELOAD. It drops the options of the calling folder, so that
# the library has no sanitizer and fits every build of the server.
function(stator_preloaded NAME)
  set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
  add_library(${NAME} MODULE ${NAME}.cpp)
  target_link_libraries(${NAME} PRIVATE ${ARGN})
  set_target_properties(${NAME} PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endfunction()

add_subdirectory(unit)
target_compile_options(stator_headers_tests PRIVATE $<$<CONFIG:RelWithDebInfo>:-O0>)
add_subdirectory(simulation)
add_subdirectory(mutants)
add_subdirectory(shapes)
add_subdirectory(policies)
add_subdirectory(cost)
add_subdirectory(kill_point)
add_subdirectory(link_tap)
add_subdirectory(sick_disk)
add_subdirectory(slow_read)
add_subdirectory(slow_sync)
add_subdirectory(thread_trap)
add_subdirectory(small_buffers)
add_subdirectory(steady_timers)
if(STATOR_CAF)
  add_subdirectory(cluster)
endif()
add_subdirectory(fuzz)

add_library(stator_faulty_files STATIC faulty_files/env_faulty.cpp)
target_link_libraries(stator_faulty_files PUBLIC stator_storage)
foreach(USER unit_storage unit_actors unit_server node simulation_node mutants_node)
  if(TARGET ${USER})
    target_link_libraries(${USER} PRIVATE stator_faulty_files)
  endif()
endforeach()
