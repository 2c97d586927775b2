# A library for LD_PRELOAD (harness/cold_disk.py). Without a sanitizer, so that it fits every build of the server.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
add_library(slow_read MODULE slow_read.cpp)
set_target_properties(slow_read PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
