# Profile-guided optimisation of the units on the request path. deploy/build_with_profile configures one build folder twice:
#   STATOR_PROFILE=generate  These units count what they run. A process that exits normally adds its counts to a file beside each object.
#   STATOR_PROFILE=use       They are compiled again with the counts. The commands of all other units stay the same, and so do their objects.
set(STATOR_PROFILE "" CACHE STRING "Step of a profile-guided build: generate, use, or empty for none")

# Code that is not cold (CompilationUnits.cmake), but that the training does not run. The launcher's endpoint only passes on connections.
set(STATOR_UNTRAINED "^(api/imports|archive|cli|client|consumers|net/regions|server/(init|output|recovery))/|\\.capnp\\.")

# Without atomic counters, threads would lose each other's counts.
set(STATOR_OPTIONS_TO_generate -fprofile-generate -fprofile-update=prefer-atomic)
set(STATOR_OPTIONS_TO_use
    -fprofile-use
    # A thread that is inside a function at the exit leaves counts that do not add up.
    -fprofile-correction
    # Code that the training never ran is optimised as without a profile, and not for size.
    -fprofile-partial-training
    # GCC also optimises for size what ran less than this fraction as often as the busiest loop. Such loops run for each byte, so the
    # default of 10,000 would include code that runs for each request.
    --param=hot-bb-count-fraction=5000000)

if(STATOR_PROFILE)
  if(NOT STATOR_PROFILE MATCHES "^(generate|use)$")
    message(FATAL_ERROR "STATOR_PROFILE is '${STATOR_PROFILE}'. Give generate, use, or nothing.")
  endif()
  if(CMAKE_CROSSCOMPILING OR NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU OR NOT STATOR_UNITY)
    message(FATAL_ERROR "A profile needs GCC, STATOR_UNITY, and a program that runs on this machine. "
                        "With STATOR_NO_PROFILE=1, deploy/package builds without one.")
  endif()
  cmake_language(DEFER CALL stator_check_profile)
endif()

# Sets RESULT to whether the unit of FILES gets a profile. COLD lists the cold files.
function(stator_needs_profile RESULT FILES COLD)
  list(REMOVE_ITEM FILES ${COLD})
  list(FILTER FILES EXCLUDE REGEX "${STATOR_UNTRAINED}")
  set(${RESULT} FALSE PARENT_SCOPE)
  if(STATOR_PROFILE AND FILES)
    set(${RESULT} TRUE PARENT_SCOPE)
  endif()
endfunction()

# Compiles UNIT, which includes the files at PATHS, for the current step.
function(stator_profile_unit TARGET UNIT PATHS)
  set_property(SOURCE ${UNIT} APPEND PROPERTY COMPILE_OPTIONS ${STATOR_OPTIONS_TO_${STATOR_PROFILE}})
  # GCC identifies a function by the path of its file too. ccache rewrites paths only in commands whose options it knows, which may be
  # those of one step and not of the other.
  set_target_properties(${TARGET} PROPERTIES CXX_COMPILER_LAUNCHER "")
  set_property(GLOBAL APPEND PROPERTY STATOR_PROFILED_SOURCES ${PATHS})
  if(STATOR_PROFILE STREQUAL generate)
    target_link_options(${TARGET} INTERFACE -fprofile-generate)
    return()
  endif()
  cmake_path(GET UNIT FILENAME NAME)
  set(COUNTS ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${TARGET}.dir/${NAME}.gcda)
  if(NOT EXISTS ${COUNTS})
    message(FATAL_ERROR "The profile is missing: there is no ${COUNTS}. deploy/build_with_profile makes it.")
  endif()
  set_property(SOURCE ${UNIT} APPEND PROPERTY OBJECT_DEPENDS ${COUNTS})
endfunction()

# Refuses a profile of other sources; GCC notices only some changes. The first step writes the checksums of all that the profile depends
# on to instrumented.txt, and deploy/build_with_profile renames that to trained.txt once the training has succeeded.
function(stator_check_profile)
  get_property(INPUTS GLOBAL PROPERTY STATOR_PROFILED_SOURCES)
  get_property(FOLDERS DIRECTORY PROPERTY SUBDIRECTORIES)
  set(PATTERNS ${CMAKE_SOURCE_DIR}/deploy/training/*.py ${CMAKE_SOURCE_DIR}/schemas/*.capnp)
  list(TRANSFORM FOLDERS APPEND /*.h)
  file(GLOB_RECURSE OTHERS ${PATTERNS} ${FOLDERS})
  list(APPEND INPUTS ${OTHERS})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${INPUTS})
  get_property(OPTIONS DIRECTORY PROPERTY COMPILE_OPTIONS)
  set(CURRENT "${CMAKE_CXX_COMPILER_VERSION} ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_RELWITHDEBINFO} ${OPTIONS}\n")
  foreach(INPUT ${INPUTS})
    file(MD5 ${INPUT} CHECKSUM)
    string(APPEND CURRENT "${CHECKSUM} ${INPUT}\n")
  endforeach()
  if(STATOR_PROFILE STREQUAL generate)
    file(REMOVE ${CMAKE_BINARY_DIR}/trained.txt)
    file(WRITE ${CMAKE_BINARY_DIR}/instrumented.txt "${CURRENT}")
    return()
  endif()
  set(TRAINED "")
  if(EXISTS ${CMAKE_BINARY_DIR}/trained.txt)
    file(READ ${CMAKE_BINARY_DIR}/trained.txt TRAINED)
  endif()
  if(NOT TRAINED STREQUAL CURRENT)
    message(FATAL_ERROR "The profile is stale: no training has completed with these sources. deploy/build_with_profile makes a new one.")
  endif()
endfunction()
