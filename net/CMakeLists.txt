# Sockets: the HTTP gateway and the link between processes. Boost.Asio and Beast live here and nowhere else.
find_package(Boost 1.74 REQUIRED)
find_package(ZLIB REQUIRED)
find_package(spdlog REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS SSL)
# Only its headers: it is loaded on first use (client/libcurl.h).
find_package(CURL 7.87 REQUIRED)
# The simulated network takes the place of these.
set(STATOR_ALONE link.cpp link_burst.cpp)
set(STATOR_FILE_NAMES kAcceptPause)
stator_library(stator_net HEADERS sockets DEPS stator_access stator_api stator_monitoring Boost::headers ZLIB::ZLIB spdlog::spdlog OpenSSL::SSL Threads::Threads ${CMAKE_DL_LIBS})
target_include_directories(stator_net SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
