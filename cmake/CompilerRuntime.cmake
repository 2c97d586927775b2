# Debian's libstdc++ is older than that of the compiler, so every program takes the compiler's along. The folder `runtime` of the build has
# a copy, which deploy/CMakeLists.txt installs too. The compiler's own folder would not do as an RPATH, because it may also hold
# other builds of the system's libraries.

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(GCC ${CMAKE_CXX_COMPILER})
else()
  # clang reads the headers of the GCC on the PATH, instead of those of the system's.
  set(GCC g++)
  execute_process(COMMAND ${GCC} -print-file-name= OUTPUT_VARIABLE GCC_FOLDER OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  add_compile_options(--gcc-install-dir=${GCC_FOLDER})
  add_link_options(--gcc-install-dir=${GCC_FOLDER})
endif()
execute_process(COMMAND ${GCC} -dumpversion OUTPUT_VARIABLE GCC_VERSION OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
if(GCC_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Stator needs GCC 16 or newer, but ${GCC} has version ${GCC_VERSION}. "
                      "Delete ${CMAKE_BINARY_DIR}, unset CXX, and put GCC 16 on the PATH. In a clone, this command does the latter:\n"
                      "  PATH=$(deploy/toolchain gcc)")
endif()
# CMake reads this from the compiler's output, and fails to if the compiler's path has a space.
if(NOT CMAKE_LIBRARY_ARCHITECTURE AND EXISTS /usr/lib/${CMAKE_SYSTEM_PROCESSOR}-linux-gnu)
  set(CMAKE_LIBRARY_ARCHITECTURE ${CMAKE_SYSTEM_PROCESSOR}-linux-gnu)
endif()

set(STATOR_RUNTIME ${CMAKE_BINARY_DIR}/runtime)
set(STATOR_RUNTIME_LIBRARIES libstdc++.so.6 libgcc_s.so.1)
set(CMAKE_BUILD_RPATH ${STATOR_RUNTIME})
file(MAKE_DIRECTORY ${STATOR_RUNTIME})
foreach(LIBRARY ${STATOR_RUNTIME_LIBRARIES} libasan.so.8 libubsan.so.1 libtsan.so.2)
  execute_process(COMMAND ${GCC} -print-file-name=${LIBRARY} OUTPUT_VARIABLE FOUND OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(IS_ABSOLUTE ${FOUND})  # GCC prints the bare name of a library that it does not have.
    file(COPY_FILE ${FOUND} ${STATOR_RUNTIME}/${LIBRARY} ONLY_IF_DIFFERENT)
  endif()
endforeach()
