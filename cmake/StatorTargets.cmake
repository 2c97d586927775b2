# What every target of the project shares: language level, warnings, sanitizers, compiler cache, and the helper that makes
# a library out of a folder.

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# No source is a module, and the scan would preprocess each unit a second time.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# Everything ends up in executables. One mode for all files lets libraries and executables share precompiled headers.
add_compile_options(-fPIE)
# Some builds of libraries pass this on to their users, which could then not use headers that were precompiled without it.
add_compile_options(-pthread)

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Precompiled headers need the two sloppiness flags to hit the cache; base_dir and nohashdir let two clones share it.
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}
      CCACHE_NOHASHDIR=1 ${CCACHE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # ccache goes by the compiler's name, and deploy/toolchain's is a script named c++. For an unknown compiler it precompiles the headers
    # again in each clone. No two such files are equal, so every unit would then miss the cache too.
    list(INSERT CMAKE_CXX_COMPILER_LAUNCHER -1 CCACHE_COMPILERTYPE=gcc)
  endif()
endif()

add_compile_options(-Wall -Wextra -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # g++ 12 sees dangling and uninitialised members in std::variant and std::optional code that is right.
  add_compile_options(-Wno-maybe-uninitialized -Wno-dangling-pointer -Wno-restrict -Wno-stringop-overflow
                      -Wno-stringop-overread -Wno-array-bounds)
  # A precompiled header is only cached when its contents are named in the dependencies.
  add_compile_options(-fpch-preprocess)
  # g++ collects garbage from 260 MB on, which a precompiled header alone takes: most files then do without.
  add_compile_options(--param=ggc-min-heapsize=400000)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 18)
  # Later versions mangle some templates differently from g++ 12, which built Debian's libfmt.
  add_compile_options(-fclang-abi-compat=17)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  # The compiler cache changes the times of precompiled headers.
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()
if(STATOR_QUICK)
  add_compile_definitions(STATOR_QUICK)
endif()
if(STATOR_WERROR)
  add_compile_options(-Werror)
endif()
if(STATOR_SANITIZE)
  add_compile_options(-fsanitize=${STATOR_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${STATOR_SANITIZE})
endif()

if(STATOR_FUZZ)
  # Coverage in the libraries too: without it the fuzzer steers by its own target's few lines.
  add_compile_options(-fsanitize=fuzzer-no-link)
  add_link_options(-fsanitize=fuzzer-no-link)
endif()

include(CompilationUnits)

# stator_separate_symbols(TARGET): what debuggers need goes to TARGET.debug beside the binary, where they look for it by
# themselves. The names of functions stay. In builds that ship; others are linked too often.
function(stator_separate_symbols TARGET)
  if(CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo AND NOT STATOR_QUICK AND CMAKE_OBJCOPY)
    add_custom_command(TARGET ${TARGET} POST_BUILD
                       COMMAND ${CMAKE_OBJCOPY} --only-keep-debug $<TARGET_FILE:${TARGET}> $<TARGET_FILE:${TARGET}>.debug
                       COMMAND ${CMAKE_OBJCOPY} --strip-debug --add-gnu-debuglink=$<TARGET_FILE:${TARGET}>.debug $<TARGET_FILE:${TARGET}>
                       VERBATIM)
  endif()
endfunction()

# stator_library(NAME [EXCLUDE regex] [HEADERS set] DEPS target...): a static library of all sources of this folder and its
# subfolders. HEADERS names its precompiled headers (PrecompiledHeaders.cmake).
# Headers are included by their path from the top, as in "model/number.h".
function(stator_library NAME)
  cmake_parse_arguments(ARG "" "EXCLUDE;HEADERS" "DEPS" ${ARGN})
  file(GLOB_RECURSE SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
  if(ARG_EXCLUDE)
    list(FILTER SOURCES EXCLUDE REGEX ${ARG_EXCLUDE})
  endif()
  if(SOURCES)
    add_library(${NAME} STATIC ${SOURCES})
    target_include_directories(${NAME} PUBLIC ${CMAKE_SOURCE_DIR})
    target_link_libraries(${NAME} PUBLIC ${ARG_DEPS})
    stator_precompile(${NAME} ${ARG_HEADERS})
    stator_units(${NAME})
    set_property(GLOBAL APPEND PROPERTY STATOR_LIBRARIES ${NAME})
  else()
    add_library(${NAME} INTERFACE)
    target_include_directories(${NAME} INTERFACE ${CMAKE_SOURCE_DIR})
    target_link_libraries(${NAME} INTERFACE ${ARG_DEPS})
  endif()
endfunction()
