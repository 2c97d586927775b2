// The settings of `stator serve` that make it a node of a named region (docs/operate/global_tables.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/settings/setting_texts.h"

namespace stator::server {

struct RegionConfig {
  std::string name;         // empty: the server is no region
  std::string listen_host;  // where other regions reach this node: never a wildcard
  uint16_t listen_port = 0;
  std::string certs;  // a folder made by `stator cluster certs`; empty: no TLS, and loopback only
  bool forward = false;
  unsigned copy_mbit_per_second = 400;  // from this node to one region; 0: no limit
};

SettingError set_region_name(RegionConfig& config, std::string_view text);
SettingError set_region_address(RegionConfig& config, std::string_view text);
SettingError set_region_forwarding(RegionConfig& config, std::string_view text);
SettingError set_region_copy_limit(RegionConfig& config, std::string_view text);
// What is wrong with the settings together; empty if nothing is.
SettingError contradiction(const RegionConfig& config);

}  // namespace stator::server
