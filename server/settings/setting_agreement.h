// The column of the table of settings that says whether all nodes of a cluster need the same value.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "model/text.h"
#include "server/settings/config.h"
#include "server/settings/setting.h"

namespace stator::server {

inline std::string agreed_text(bool value) { return value ? "on" : "off"; }
inline std::string agreed_text(model::ThrottlingMode mode) { return std::string(model::throttling_mode_name(mode)); }
inline std::string agreed_text(unsigned value) { return std::to_string(value); }
inline std::string agreed_text(uint64_t value) { return std::to_string(value); }

// A folder or a URL is the same with and without a final slash.
inline std::string agreed_text(std::string value) {
  while (value.size() > 1 && value.ends_with('/')) value.pop_back();
  return value.empty() ? "unset" : value;
}

inline std::string agreed_text(std::vector<std::string> values) {
  std::ranges::sort(values);
  return agreed_text(model::joined(values, ","));
}

// Each node may have its own value.
inline constexpr SettingAgreement kOwn{nullptr};
// The nodes have to agree, and another mechanism sees to that: the required protections, the ids of the master keys, or the TLS
// handshake.
inline constexpr SettingAgreement kEnforced{nullptr};

template <auto Field>
std::string agreed_field(const ServeConfig& config) {
  const auto parts = std::make_tuple(&config, &config.s3, &config.region, config.cluster ? &*config.cluster : nullptr);
  const auto text_of = [&]<class Value, class Part>(Value Part::* field) {
    return agreed_text(std::get<const Part*>(parts)->*field);
  };
  return text_of(Field);
}

template <auto Field>
std::string agreed_presence(const ServeConfig& config) {
  return (config.security.*Field).empty() ? "unset" : "set";
}

// All nodes need the same value in this field of ServeConfig, or of one of its parts.
template <auto Field>
inline constexpr SettingAgreement kSame{agreed_field<Field>};
// `auto` counts as the default of earlier releases, so that nodes with default settings agree during an upgrade.
inline constexpr SettingAgreement kSameSplitLoad{
    [](const ServeConfig& config) { return agreed_text(config.split_calls.value_or(30'000)); }};
// 0.2.0 reports "*" as unset, and nodes with equal settings have to agree during an upgrade.
inline constexpr SettingAgreement kSameOrigins{[](const ServeConfig& config) {
  return agreed_text(std::ranges::count(config.cors_origins, "*") != 0 ? std::vector<std::string>() : config.cors_origins);
}};
// All nodes or none need this file, at any path.
template <auto Field>
inline constexpr SettingAgreement kAllOrNone{agreed_presence<Field>};

}  // namespace stator::server
