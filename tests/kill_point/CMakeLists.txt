# A library for LD_PRELOAD (harness/kill_point.py). Without a sanitizer, so that it fits every build of the server.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
add_library(kill_point MODULE kill_point.cpp)
target_link_libraries(kill_point PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(kill_point PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
