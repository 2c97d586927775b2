# What configures, starts, initializes and recovers a node. Only stator_serve needs the actors, so the rest is tested without CAF.

set(STATOR_ALONE serve/replace_store)
# All but what handles each item of --init or of a recovery, and each line of output.
set(STATOR_COLD *)
set(STATOR_HOT init/import_files init/table_loader output/terminal recovery/audit_folders recovery/store_rebuild
               recovery/surviving_folder recovery/transaction_audit)
stator_library(stator_server EXCLUDE "/server/serve/(node_setup|restart|serve|server_health)\\.cpp$" HEADERS edge
               DEPS stator_archive stator_cluster stator_consumers stator_imports stator_net stator_storage spdlog::spdlog)
target_link_libraries(stator_server PRIVATE tomlplusplus::tomlplusplus yaml-cpp)

if(STATOR_CAF)
  add_library(stator_serve STATIC serve/node_setup.cpp serve/restart.cpp serve/serve.cpp serve/server_health.cpp)
  target_link_libraries(stator_serve PUBLIC stator_server stator_actors)
  stator_precompile(stator_serve edge)
  # One optimised unit, since every request passes through the gates that serve.cpp puts before the node.
  foreach(LIST ALONE COLD HOT)
    unset(STATOR_${LIST})
  endforeach()
  stator_units(stator_serve)
  set_property(GLOBAL APPEND PROPERTY STATOR_LIBRARIES stator_serve)

  # Asked in each build, since a commit changes no file that CMake looks at; the file is only written where its text is another one.
  set(VERSION_FILE ${CMAKE_BINARY_DIR}/generated/server/version.cpp)
  add_custom_target(stator_version BYPRODUCTS ${VERSION_FILE} COMMENT ""
    COMMAND ${CMAKE_COMMAND} -D SOURCE=${CMAKE_SOURCE_DIR} -D OUTPUT=${VERSION_FILE} -P ${CMAKE_SOURCE_DIR}/cmake/WriteVersion.cmake)
  target_sources(stator_serve PRIVATE ${VERSION_FILE})
  set_source_files_properties(${VERSION_FILE} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
  add_dependencies(stator_serve stator_version)
endif()
