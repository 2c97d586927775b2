// Parsing of the region's settings.
#include "server/settings/region_settings.h"

#include "model/text.h"
#include "net/regions/region_hello.h"
#include "server/settings/config.h"

namespace stator::server {

SettingError set_region_name(RegionConfig& config, std::string_view text) {
  if (!model::is_region_name(text)) return std::string("give ") + model::kRegionNameRule + ", as in us-east-1";
  config.name = text;
  return {};
}

SettingError set_region_address(RegionConfig& config, std::string_view text) {
  auto address = net::parse_link_address(text);
  if (!address) return std::move(address).error();
  if (address->host == "0.0.0.0" || address->host == "::") return "other regions connect to it: give an address of this machine";
  config.listen_host = address->host;
  config.listen_port = address->port;
  return {};
}

SettingError set_region_forwarding(RegionConfig& config, std::string_view text) {
  const std::string word = model::lower_case(text);
  if (word != "on" && word != "off") return "'" + std::string(text) + "' is neither on nor off";
  config.forward = word == "on";
  return {};
}

SettingError set_region_copy_limit(RegionConfig& config, std::string_view text) {
  return parse_number(text, 0, 1'000'000, config.copy_mbit_per_second);
}

SettingError contradiction(const RegionConfig& config) {
  if (config.name.empty()) {
    if (config.listen_host.empty() && config.certs.empty() && !config.forward) return {};
    return "region-addr, region-certs and forward-regions are for a named region: give region too, or leave them out";
  }
  if (config.listen_host.empty()) return "region needs region-addr: the HOST:PORT at which other regions reach this node";
  if (config.certs.empty() && !net::is_loopback_host(config.listen_host))
    return "region-addr is not a loopback address, so it needs region-certs: `stator cluster certs` makes that folder";
  return {};
}

}  // namespace stator::server
