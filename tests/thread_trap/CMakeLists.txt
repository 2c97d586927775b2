# A library for LD_PRELOAD (harness/thread_trap.py). Without a sanitizer, so that it fits every build of the server.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
add_library(thread_trap MODULE thread_trap.cpp)
target_link_libraries(thread_trap PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(thread_trap PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
