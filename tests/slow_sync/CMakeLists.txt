# A library for LD_PRELOAD (harness/slow_disk.py). Without a sanitizer, so that it fits every build of the server.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
add_library(slow_sync MODULE slow_sync.cpp)
set_target_properties(slow_sync PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
