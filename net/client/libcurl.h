// The functions of libcurl, which is loaded by the first HTTP call of the process. Linking it would load its 25 dependencies
// at every start, which costs 4.5 MB and doubles the time of `stator --version`; most servers never call anybody. Any thread.
#pragma once

#include <curl/curl.h>

#include <string>

#include "model/result.h"

namespace stator::net {

struct Libcurl {
  decltype(&curl_easy_init) easy_init;
  decltype(&curl_easy_cleanup) easy_cleanup;
  decltype(&curl_easy_setopt) easy_setopt;
  decltype(&curl_easy_getinfo) easy_getinfo;
  decltype(&curl_easy_strerror) easy_strerror;
  decltype(&curl_multi_init) multi_init;
  decltype(&curl_multi_cleanup) multi_cleanup;
  decltype(&curl_multi_add_handle) multi_add_handle;
  decltype(&curl_multi_remove_handle) multi_remove_handle;
  decltype(&curl_multi_perform) multi_perform;
  decltype(&curl_multi_poll) multi_poll;
  decltype(&curl_multi_wakeup) multi_wakeup;
  decltype(&curl_multi_info_read) multi_info_read;
  decltype(&curl_slist_append) slist_append;
  decltype(&curl_slist_free_all) slist_free_all;
  bool shares_openssl;  // it uses the same copy of OpenSSL as this program, so the two can exchange objects
};

// The library stays loaded. A failure is not remembered: the process may only have been out of file descriptors.
model::Result<const Libcurl*, std::string> load_libcurl();

}  // namespace stator::net
