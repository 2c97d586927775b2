# Debian's libstdc++ is older than that of the compiler, so every program takes the compiler's along. The folder `runtime` of the build has
# links to it, and deploy/CMakeLists.txt installs copies. The compiler's own folder would not do as an RPATH, because it may also hold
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
                      "Delete ${CMAKE_BINARY_DIR}, and run deploy/build without the variable CXX (docs/start/install.md).")
endif()

set(STATOR_RUNTIME ${CMAKE_BINARY_DIR}/runtime)
set(STATOR_RUNTIME_LIBRARIES libstdc++.so.6 libgcc_s.so.1)
set(CMAKE_BUILD_RPATH ${STATOR_RUNTIME})
file(MAKE_DIRECTORY ${STATOR_RUNTIME})
foreach(LIBRARY ${STATOR_RUNTIME_LIBRARIES} libasan.so.8 libubsan.so.1 libtsan.so.2)
  execute_process(COMMAND ${GCC} -print-file-name=${LIBRARY} OUTPUT_VARIABLE FOUND OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(IS_ABSOLUTE ${FOUND})  # GCC prints the bare name of a library that it does not have.
    file(CREATE_LINK ${FOUND} ${STATOR_RUNTIME}/${LIBRARY} SYMBOLIC)
  endif()
endforeach()
