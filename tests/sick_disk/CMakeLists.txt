# A library for LD_PRELOAD (harness/sick_disk.py). Without a sanitizer, so that it fits every build of the server.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
add_library(sick_disk MODULE sick_disk.cpp)
set_target_properties(sick_disk PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
