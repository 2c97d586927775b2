// Places are compared as the file system resolves them, so that a link or a relative path makes no difference.
#include "server/serve/bucket_rules.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <future>
#include <vector>

#include "api/access/bulk_demands.h"
#include "api/access/request_demands.h"
#include "archive/catalog.h"
#include "archive/s3_store.h"
#include "server/serve/server_record.h"
#include "server/settings/archive_address.h"
#include "server/settings/aws_settings.h"
#include "server/settings/master_key_source.h"
#include "server/settings/setting_sources.h"

namespace stator::server {
namespace {

using ReservedPlaces = decltype(archive::BucketRules::reserved);

// With a slash at the end, so that a place is within another if its text begins with the other's.
std::string resolved_place(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(absolute, error);
  return ((error ? absolute.lexically_normal() : resolved) / "").string();
}

bool has_file(const std::filesystem::path& folder, std::string_view name) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(folder / name, ignored);
}

// Other nodes, regions and servers on this machine are in no setting of this one, so their folders are known by their files. No
// export writes a file with such a name.
bool is_server_folder(const std::filesystem::path& folder) {
  return (has_file(folder, "FORMAT") && has_file(folder, "LOCK")) ||
         (has_file(folder, "cluster.json") && has_file(folder, "targets.json"));
}

constexpr std::array<std::string_view, 4> kArchiveFolders{"backups", "tables", "owners", "keys"};

// Users may well have a file with the label's name, so a folder of an archive has to be there too.
bool is_archive_folder(const std::filesystem::path& folder) {
  const auto has_folder = [&](std::string_view name) {
    std::error_code ignored;
    return std::filesystem::is_directory(folder / name, ignored);
  };
  return has_file(folder, archive::kLabelName) && std::ranges::any_of(kArchiveFolders, has_folder);
}

// The key of a line such as `master-key = "env:KEY"`; empty for any other line. Only strings can be secrets, and a row of a CSV
// file does not look like this.
std::string_view key_of_string_assignment(std::string_view line) {
  constexpr std::string_view kAroundKey = " \t\"'\xEF\xBB\xBF";  // with a byte order mark
  const auto skip = [&line](std::string_view characters) {
    line.remove_prefix(std::min(line.find_first_not_of(characters), line.size()));
  };
  skip(kAroundKey);
  const std::string_view key = line.substr(0, line.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-"));
  line.remove_prefix(key.size());
  skip(kAroundKey);
  if (!line.starts_with('=')) return {};
  line.remove_prefix(1);
  skip(" \t");
  if (line.starts_with('[') || line.starts_with(R"(""")") || line.starts_with("'''")) return key;
  if (!line.starts_with('"') && !line.starts_with('\'')) return {};
  size_t end = 1;
  while (end < line.size() && line[end] != line.front()) end += line[end] == '\\' && line.front() == '"' ? 2 : 1;
  if (end >= line.size()) return {};
  line.remove_prefix(end + 1);
  skip(" \t\r");
  return line.empty() || line.starts_with('#') ? key : std::string_view();
}

// A node is not told which files its launcher or other servers have read, so a file of settings is known by its contents: it is
// small, begins with a setting, and gives one a string. Users' files never reach the TOML parser, which is recursive.
bool is_settings_file(const std::filesystem::path& file) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(file, error) || std::filesystem::file_size(file, error) > kSettingsFileBytesMax)
    return false;
  std::ifstream in(file);
  bool begun = false;
  for (std::string line; std::getline(in, line);) {
    const size_t first = line.find_first_not_of(" \t\r\"'\xEF\xBB\xBF");
    if (first == std::string::npos || line[first] == '#') continue;
    if (!begun && !find_setting(line.substr(first, line.find_first_of(" \t\"'=", first) - first))) return false;
    begun = true;
    if (find_setting(key_of_string_assignment(line))) return true;
  }
  return false;
}

// `object` and `buckets` are resolved.
bool is_place_of_any_server(const std::string& object, const std::string& buckets) {
  const std::filesystem::path file = std::filesystem::path(object).parent_path();
  constexpr std::array<std::string_view, 3> kKeyFiles{kMasterKeyFile, net::kNodeKeyFile, "authority.key"};
  if (std::ranges::count(kKeyFiles, file.filename().string()) != 0 || file.extension() == ".toml") return true;
  for (std::filesystem::path folder = file; folder.has_relative_path(); folder = folder.parent_path()) {
    const std::string place = (folder / "").string();
    // A server's folder or an archive may hold the buckets, as DATA-DIR/s3 does, but not in a folder that has its own data.
    const bool in_its_buckets = buckets != place && buckets.starts_with(place) && object.starts_with(buckets);
    const auto holds_the_buckets = [&](std::string_view name) { return buckets.starts_with(place + std::string(name) + "/"); };
    if (is_server_folder(folder) && (!in_its_buckets || holds_the_buckets("stores"))) return true;
    if (is_archive_folder(folder) && (!in_its_buckets || std::ranges::any_of(kArchiveFolders, holds_the_buckets))) return true;
  }
  return false;
}

ReservedPlaces reserved_in_folder(const std::string& root, const std::vector<std::string>& places, const std::string& audit_log) {
  return [root, places, audit_log](const std::string& bucket, const std::string& key) {
    const std::string buckets = resolved_place(root), object = resolved_place(root + "/" + bucket + "/" + key);
    const auto holds_object = [&](const std::string& place) {
      const std::string reserved = resolved_place(place);
      const bool holds_the_buckets = buckets != reserved && buckets.starts_with(reserved);  // as DATA-DIR/s3 does
      return object.starts_with(reserved) && !(holds_the_buckets && object.starts_with(buckets));
    };
    const auto is_audit_log = [&] {  // or one of its older files
      return object.starts_with(std::filesystem::path(resolved_place(audit_log)).parent_path().string());
    };
    return std::ranges::any_of(places, holds_object) || (!audit_log.empty() && is_audit_log()) ||
           is_place_of_any_server(object, buckets);
  };
}

// The files and folders with this server's own secrets, wherever they are.
std::vector<std::string> places_of_secrets(const ServeConfig& config) {
  const SecurityConfig& security = config.security;
  std::vector<std::string> places{security.tls_key_file(), security.admin_token_file, security.metrics_token_file,
                                  security.cluster_certs,  config.region.certs,       config.config_file};
  if (security.master_key.kind == KeySource::Kind::kFile) places.push_back(security.master_key.text);
  for (const char* variable : {"AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE"})
    places.push_back(environment_variable(variable).value_or(""));
  for (std::string& folder : server_record_folders()) places.push_back(std::move(folder));  // the tokens of servers in memory
  if (const auto home = environment_variable("HOME")) places.push_back(*home + "/.aws");
  if (const auto settings = find_aws_settings(environment_variable, read_text_file, {})) {
    for (const RoleToAssume& role : settings->source.roles) places.push_back(role.token_file);
  }
  std::erase(places, "");
  return places;
}

// Nothing if the buckets are those of a service.
std::optional<std::string> root_of_buckets(const ServeConfig& config) {
  if (auto root = folder_of_buckets(config.s3)) return root;
  return config.s3.endpoint.empty() && config.s3.region.empty() ? std::optional(config.data_dir + "/s3") : std::nullopt;
}

ReservedPlaces reserved_places(const ServeConfig& config) {
  const auto place = archive::parse_s3_place(config.archive);
  const std::optional<std::string> root = folder_of_buckets(config.s3);
  if (!root_of_buckets(config)) {
    if (!place) return nullptr;
    return [place](const std::string& bucket, const std::string& key) {
      return bucket == place->bucket && (place->prefix.empty() || key.starts_with(place->prefix + "/"));
    };
  }
  std::vector<std::string> folders = places_of_secrets(config);
  folders.push_back(config.data_dir);
  if (place && root) folders.push_back(*root + "/" + place->bucket + "/" + place->prefix);
  if (!place && !config.archive.empty()) folders.push_back(config.archive);
  return reserved_in_folder(root.value_or(config.data_dir + "/s3"), folders, config.access.audit_log);
}

access::Demands demands_of_transfer(const archive::Transfer& transfer, const std::string& key) {
  using Direction = archive::Transfer::Direction;
  switch (transfer.direction) {
    case Direction::kExport:
      return access::exporting_object(transfer.table, transfer.bucket, key);
    case Direction::kImport:
      return access::importing_object(transfer.table, transfer.bucket, key);
    case Direction::kBulkInput:
      return {access::reading_object(transfer.bucket, key)};
    case Direction::kBulkOutput:
      return {access::writing_object(transfer.bucket, key)};
    case Direction::kBulkPut:
    case Direction::kBulkPutAndRead:
      break;
  }
  return access::putting_in_bulk(transfer.table, transfer.direction == Direction::kBulkPutAndRead);
}

archive::Result<void> authorize_transfer(net::AccessGuard& guard, const archive::Transfer& transfer, const std::string& key) {
  if (transfer.requester.empty()) return {};
  const access::Demands demands = demands_of_transfer(transfer, key);
  // A failure would start the whole job again, so this thread waits for the lease.
  if (const auto now = net::MetadataLease::Clock::now(); !guard.lease().valid(now)) {
    std::promise<void> renewed;
    const std::future<void> waiting = renewed.get_future();
    guard.lease().renew(now, [renewed = std::move(renewed)](const api::Result<void>&) mutable { renewed.set_value(); });
    waiting.wait();
  }
  const auto may = guard.authorize_again(access::decode_requester(transfer.requester), demands);
  if (may) return {};
  const bool denied = may.error().code == api::ErrorCode::kAccessDenied;
  return archive::Failure(
      storage::Error{denied ? storage::ErrorCode::kPermission : storage::ErrorCode::kIo, may.error().message, {}});
}

}  // namespace

archive::BucketRules bucket_rules_of(const ServeConfig& config, net::AccessGuard& guard) {
  const auto authorize = [&guard](const archive::Transfer& transfer, const std::string& key) {
    return authorize_transfer(guard, transfer, key);
  };
  const auto looks_secret = [root = root_of_buckets(config)](const std::string& bucket, const std::string& key) {
    return root && is_settings_file(*root + "/" + bucket + "/" + key);
  };
  return {reserved_places(config), authorize, looks_secret};
}

}  // namespace stator::server
