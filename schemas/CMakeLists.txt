# The Cap'n Proto schemas: everything that goes to disk or to another process. Generated headers are included by their path
# from the top, as in "schemas/item.capnp.h".
file(GLOB SCHEMAS CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.capnp)
set(CAPNPC_SRC_PREFIX ${CMAKE_SOURCE_DIR})
set(CAPNPC_OUTPUT_DIR ${CMAKE_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${CAPNPC_OUTPUT_DIR}/schemas)
set(CAPNPC_IMPORT_DIRS ${CMAKE_SOURCE_DIR})
capnp_generate_cpp(SCHEMA_SOURCES SCHEMA_HEADERS ${SCHEMAS})
add_library(stator_schemas STATIC ${SCHEMA_SOURCES})
stator_units(stator_schemas)
target_include_directories(stator_schemas PUBLIC ${CAPNPC_OUTPUT_DIR} PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(stator_schemas PUBLIC CapnProto::capnp)
