# A library for LD_PRELOAD (harness/cold_store.py). Without a sanitizer, so that it fits every build of the server.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
add_library(small_buffers MODULE small_buffers.cpp)
target_link_libraries(small_buffers PRIVATE leveldb::leveldb ${CMAKE_DL_LIBS})
set_target_properties(small_buffers PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
