// dlopen() searches the program's RPATH, so packages that bring their own libraries find their own libcurl.
#include "net/client/libcurl.h"

#include <dlfcn.h>

#include <optional>
#include <string_view>
#include <type_traits>

#include "os/mutex.h"

namespace stator::net {

model::Result<const Libcurl*, std::string> load_libcurl() {
  static os::Mutex mutex;  // orders the attempts to load; clang cannot guard a local variable
  static std::optional<Libcurl> loaded;
  const os::MutexLock lock(mutex);
  if (loaded) return &*loaded;

  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) return model::Failure(std::string(::dlerror()) + "; install libcurl4");
  bool complete = true;
  const auto find = [&](auto& function, const char* name) {
    function = reinterpret_cast<std::remove_reference_t<decltype(function)>>(::dlsym(library, name));
    complete = complete && function != nullptr;
  };
  Libcurl curl{};
  decltype(&curl_global_init) global_init = nullptr;
  find(global_init, "curl_global_init");
  decltype(&curl_version_info) version_info = nullptr;
  find(version_info, "curl_version_info");
  find(curl.easy_init, "curl_easy_init");
  find(curl.easy_cleanup, "curl_easy_cleanup");
  find(curl.easy_setopt, "curl_easy_setopt");
  find(curl.easy_getinfo, "curl_easy_getinfo");
  find(curl.easy_strerror, "curl_easy_strerror");
  find(curl.multi_init, "curl_multi_init");
  find(curl.multi_cleanup, "curl_multi_cleanup");
  find(curl.multi_add_handle, "curl_multi_add_handle");
  find(curl.multi_remove_handle, "curl_multi_remove_handle");
  find(curl.multi_perform, "curl_multi_perform");
  find(curl.multi_poll, "curl_multi_poll");
  find(curl.multi_wakeup, "curl_multi_wakeup");
  find(curl.multi_info_read, "curl_multi_info_read");
  find(curl.slist_append, "curl_slist_append");
  find(curl.slist_free_all, "curl_slist_free_all");
  if (!complete) return model::Failure(std::string("libcurl is too old; install 7.88 or later"));
  if (global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) return model::Failure(std::string("libcurl cannot be initialized"));
  const char* const tls_library = version_info(CURLVERSION_NOW)->ssl_version;
  void* const own_openssl = ::dlsym(RTLD_DEFAULT, "SSL_CTX_new");
  curl.shares_openssl = tls_library != nullptr && std::string_view(tls_library).starts_with("OpenSSL/") &&
                        own_openssl != nullptr && own_openssl == ::dlsym(library, "SSL_CTX_new");
  return &loaded.emplace(curl);
}

}  // namespace stator::net
