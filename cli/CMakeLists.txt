# The commands, and the one binary. All but main.cpp is a library, so that it is tested without CAF.

# Prometheus' configuration goes into the binary, so that it stands alone.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/monitoring/prometheus.yml
             ${CMAKE_SOURCE_DIR}/monitoring/alerts.yml)
file(READ ${CMAKE_SOURCE_DIR}/monitoring/alerts.yml PROMETHEUS_ALERTS)
file(READ ${CMAKE_SOURCE_DIR}/monitoring/prometheus.yml PROMETHEUS_CONFIGURATION)
configure_file(prometheus_configuration.h.in ${CMAKE_BINARY_DIR}/generated/cli/prometheus_configuration.h @ONLY)

# CLI11 is all inline code: each unit that declares options compiles it again, which takes 12 s.
set(STATOR_TOGETHER *_options.cpp *_flags.cpp *_help.cpp options/time_option.cpp)
# All but what handles each item of an import, a copy, a restore or a stream, and each request to the cluster's endpoint.
set(STATOR_COLD *)
set(STATOR_HOT client/sql_output cluster/launch/cluster_endpoint data/import.cpp data/import_writer
               data/export_command data/load_sink data/progress_bar data/restore.cpp data/restore_sink streams/stream_tail
               copy/item_pages copy/item_digests copy/item_comparison)
list(APPEND STATOR_HOT undo/reversal undo/split_writes undo/undo_plan undo/undo_writer)
list(APPEND STATOR_HOT data/plain_json sql/bulk_statement sql/bulk_writer)
set(STATOR_FILE_NAMES kCallTimeout kInitCallTimeout kLockRetry kLook kAskAgain kAttempts kPortOfAdminUi kPortsTried)
stator_library(stator_cli EXCLUDE "/cli/main\\.cpp$" HEADERS edge DEPS stator_server)
target_include_directories(stator_cli PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(stator_cli PRIVATE CLI11::CLI11 PkgConfig::EDIT)

if(STATOR_CAF)
  add_executable(stator main.cpp)
  stator_precompile(stator edge)
  stator_link_optimised_first(stator)
  target_link_libraries(stator PRIVATE stator_cli stator_serve)
  # A seventh more requests than with glibc's malloc. Whole, since nothing names it: it takes malloc's place.
  if(NOT STATOR_SANITIZE)
    target_link_options(stator PRIVATE LINKER:--push-state,--no-as-needed $<TARGET_FILE:mimalloc> LINKER:--pop-state)
  endif()
  set_target_properties(stator PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  stator_separate_symbols(stator)
endif()
