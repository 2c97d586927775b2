# Fuzz targets: each takes bytes that a client, a disk or a peer could send. In preset fuzz (clang) they are programs of libFuzzer's:
#   build/fuzz/tests/fuzz_number -max_total_time=60            tests/run --fuzz MINUTES runs them all
# In the others, unit_fuzz runs the inputs that are kept of each.
set(FUZZ_TARGETS fuzz_expressions fuzz_item_record fuzz_keys fuzz_link fuzz_number fuzz_raft_messages fuzz_requests fuzz_statements
                 fuzz_csv fuzz_event_pattern fuzz_ion fuzz_manifest fuzz_policy fuzz_schedule fuzz_shard_iterator fuzz_tokens
                 fuzz_region_messages)
set(fuzz_requests_SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/api/harness.cpp)
set(fuzz_requests_LIBRARIES stator_api)
set(fuzz_statements_LIBRARIES stator_api)
set(fuzz_expressions_LIBRARIES stator_expressions)
set(fuzz_raft_messages_LIBRARIES stator_cluster)
set(fuzz_csv_LIBRARIES stator_imports)
set(fuzz_ion_LIBRARIES stator_imports)
set(fuzz_event_pattern_LIBRARIES stator_consumers)
set(fuzz_manifest_LIBRARIES stator_archive)
set(fuzz_policy_LIBRARIES stator_api)
set(fuzz_schedule_LIBRARIES stator_api)
set(fuzz_shard_iterator_LIBRARIES stator_api)
set(fuzz_region_messages_LIBRARIES stator_net)
set(fuzz_tokens_LIBRARIES stator_net)
set(fuzz_link_LIBRARIES stator_net)  # the others need stator_model alone

if(STATOR_FUZZ)
  add_custom_target(fuzz_targets)
  foreach(TARGET ${FUZZ_TARGETS})
    add_executable(${TARGET} ${TARGET}.cpp ${${TARGET}_SOURCES})
    target_link_libraries(${TARGET} PRIVATE ${${TARGET}_LIBRARIES} stator_model)
    target_compile_options(${TARGET} PRIVATE -fsanitize=fuzzer)
    target_link_options(${TARGET} PRIVATE -fsanitize=fuzzer)
    set_target_properties(${TARGET} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    add_dependencies(fuzz_targets ${TARGET})
  endforeach()
else()
  set(LIST "")
  foreach(TARGET ${FUZZ_TARGETS})
    string(APPEND LIST "STATOR_FUZZ_TARGET(${TARGET})\n")
    set_source_files_properties(${TARGET}.cpp PROPERTIES COMPILE_DEFINITIONS LLVMFuzzerTestOneInput=${TARGET})
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/fuzz_targets.inc CONTENT "${LIST}")
  set(STATOR_UNITY OFF)  # each has its definition
  stator_test(unit_fuzz DEPS stator_archive stator_consumers stator_imports stator_net stator_cluster stator_api stator_expressions stator_model)
  target_sources(unit_fuzz PRIVATE ${fuzz_requests_SOURCES})
  target_include_directories(unit_fuzz PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
endif()
