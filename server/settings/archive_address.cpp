// Addresses to stores.
#include "server/settings/archive_address.h"

#include "archive/folder_store.h"
#include "archive/s3_buckets.h"
#include "server/settings/credential_provider.h"
#include "storage/files/folder_access.h"

namespace stator::server {
namespace {

constexpr std::string_view kFileScheme = "file://";
constexpr char kS3RegionDefault[] = "us-east-1";

bool is_folder_url(std::string_view text) { return text.starts_with(kFileScheme) && text.size() > kFileScheme.size(); }

// AWS, "Amazon S3 endpoints and quotas".
std::string aws_endpoint(const std::string& region) {
  return "https://s3." + region + ".amazonaws.com" + (region.starts_with("cn-") ? ".cn" : "");
}

}  // namespace

model::Result<std::string, std::string> read_archive_address(std::string_view text) {
  if (text.starts_with(archive::kS3Scheme)) {
    if (archive::parse_s3_place(text)) return std::string(text);
    return model::Failure(std::string("the address names no bucket: give s3://BUCKET/PREFIX"));
  }
  if (text.starts_with(kFileScheme)) text.remove_prefix(kFileScheme.size());
  if (text.find("://") != std::string_view::npos)
    return model::Failure(std::string(
        "the address is not an archive: give a folder that all nodes can reach, as a path or as file:///PATH, or a bucket "
        "as s3://BUCKET/PREFIX"));
  if (text.empty())
    return model::Failure(
        std::string("give a folder that all nodes can reach, which is created if it does not exist, or s3://BUCKET/PREFIX"));
  return std::string(text);
}

SettingError set_s3_endpoint(S3Settings& s3, std::string_view text) {
  if (!is_folder_url(text)) {
    if (const auto endpoint = net::parse_endpoint(text); !endpoint) return endpoint.error();
  }
  s3.endpoint = text;
  return {};
}

SettingError set_s3_region(S3Settings& s3, std::string_view text) {
  if (text.empty() || text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string_view::npos)
    return "'" + std::string(text) + "' is not a region: give one such as us-east-1";
  s3.region = text;
  return {};
}

model::Result<archive::S3Service, std::string> find_s3_service(const S3Settings& s3, const Environment& environment,
                                                               const ReadFile& read) {
  // A profile that is missing is told with each request: it may come.
  const auto found = find_aws_settings(environment, read, {});
  const AwsSettings settings = found ? *found : AwsSettings{};
  std::string url = s3.endpoint.empty() ? settings.s3_endpoint : s3.endpoint;
  std::string region = s3.region;
  if (region.empty()) region = settings.region.empty() ? kS3RegionDefault : settings.region;
  if (url.empty()) url = aws_endpoint(region);
  auto endpoint = net::parse_endpoint(url);
  if (!endpoint) return model::Failure("The address of the object store is wrong: " + std::move(endpoint).error());
  if (const std::string of_host = region_of_host(endpoint->host, "s3"); s3.region.empty() && !of_host.empty()) region = of_host;
  return archive::S3Service{std::move(*endpoint), std::move(region), settings.ca_file,
                            credential_provider(environment, read, "the object store"), settings.s3_virtual_hosts};
}

model::Result<std::shared_ptr<archive::ObjectStore>, std::string> open_archive(const std::string& address, const S3Settings& s3,
                                                                               const Environment& environment) {
  const auto folder = [](std::string path) -> std::shared_ptr<archive::ObjectStore> {
    return std::make_shared<archive::FolderStore>(storage::disk_file_system(), std::move(path));
  };
  auto place = archive::parse_s3_place(address);
  if (!place) return folder(address);
  if (const auto root = folder_of_buckets(s3)) return folder(*root + "/" + place->bucket + "/" + place->prefix);
  auto service = find_s3_service(s3, environment);
  if (!service) return model::Failure(std::move(service).error());
  auto client = std::make_shared<archive::S3Client>(std::move(*service));
  return std::shared_ptr<archive::ObjectStore>(std::make_shared<archive::S3Store>(std::move(client), std::move(*place)));
}

std::optional<std::string> folder_of_buckets(const S3Settings& s3) {
  return is_folder_url(s3.endpoint) ? std::optional(s3.endpoint.substr(kFileScheme.size())) : std::nullopt;
}

model::Result<std::shared_ptr<archive::Buckets>, std::string> open_buckets(const S3Settings& s3, const Environment& environment) {
  using Buckets = std::shared_ptr<archive::Buckets>;
  if (s3.endpoint.empty() && s3.region.empty()) return Buckets();
  if (const auto root = folder_of_buckets(s3))
    return Buckets(std::make_shared<archive::FolderBuckets>(storage::shared_disk_file_system(), *root));
  auto service = find_s3_service(s3, environment);
  if (!service) return model::Failure(std::move(service).error());
  return Buckets(std::make_shared<archive::S3Buckets>(std::move(*service)));
}

}  // namespace stator::server
