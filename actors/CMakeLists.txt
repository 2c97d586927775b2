# CAF shells around the step machines: the only place that knows actors.
find_package(CAF REQUIRED)
find_package(spdlog REQUIRED)
stator_library(stator_actors HEADERS edge DEPS stator_cluster stator_archive stator_storage stator_net CAF::core spdlog::spdlog)
if(STATOR_SANITIZE MATCHES undefined AND TARGET stator_actors)
  # CAF 0.17 binds a reference to *nullptr where an actor function takes no argument (init_fun_factory.hpp).
  target_compile_options(stator_actors PRIVATE -fno-sanitize=null)
endif()
target_link_libraries(stator_actors PUBLIC stator_consumers)
if(STATOR_SANITIZE STREQUAL thread)
  target_sources(stator_actors INTERFACE ${CMAKE_SOURCE_DIR}/tests/tsan/caf_ordering.cpp)
endif()
