// PutObject, GetObject, ListObjectsV2 and DeleteObject.
#include "archive/s3_store.h"

#include <algorithm>
#include <utility>

#include "api/json.h"
#include "api/percent_encoding.h"
#include "archive/xml_texts.h"
#include "model/digest.h"
#include "model/text.h"

namespace stator::archive {
namespace {

constexpr uint64_t kS3PieceBytes = 16 * 1024 * 1024;  // of an object that is read in pieces
constexpr int kPartialContent = 206;

Failure failed(S3Error error) { return Failure(std::move(error.error)); }

// AWS, "General purpose bucket naming rules"; other stores allow no more than upper-case letters and '_' besides.
bool is_bucket_name(std::string_view name) {
  constexpr size_t kBytesMin = 3, kBytesMax = 63;
  return name.size() >= kBytesMin && name.size() <= kBytesMax && std::ranges::all_of(name, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_';
         });
}

struct ContentRange {
  uint64_t first = 0;
  std::optional<uint64_t> total;  // of the object, if the store says it
};

// Which part of an object a reply holds. Nothing if its Content-Range (RFC 9110, 14.4) is missing or does not describe its body.
std::optional<ContentRange> content_range_of(const net::HttpReply& reply) {
  // A store may ignore the range, and answer with the whole object.
  if (reply.status != kPartialContent) return ContentRange{0, reply.body.size()};
  std::string_view text = reply.header("content-range").value_or("");
  const auto number_after = [&](std::string_view prefix) -> std::optional<uint64_t> {
    if (!text.starts_with(prefix)) return std::nullopt;
    std::string_view rest = text.substr(prefix.size());
    const auto number = model::take_number<uint64_t>(rest);
    if (number) text = rest;
    return number;
  };
  const auto first = number_after("bytes "), last = number_after("-"), total = number_after("/");
  if (!first || !last || *last < *first || reply.body.empty() || *last - *first != reply.body.size() - 1) return std::nullopt;
  if (total ? !text.empty() || *last >= *total : text != "/*") return std::nullopt;
  return ContentRange{*first, total};
}

// A store that knows encoding-type says so, and may then write a space as '+'.
std::vector<std::string> keys_of_listing(std::string_view listing) {
  std::vector<std::string> keys = xml_texts(listing, "Key");
  if (xml_text(listing, "EncodingType") != "url") return keys;
  for (std::string& key : keys) {
    std::ranges::replace(key, '+', ' ');
    key = api::percent_decoded(key);
  }
  return keys;
}

using S3Parameter = std::pair<std::string, std::string>;

// What asks for the page after `listing`, which has `keys`. Its value is empty if that is unknown.
S3Parameter next_page_of(std::string_view listing, const std::vector<std::string>& keys) {
  std::string token = xml_text(listing, "NextContinuationToken");
  if (token.find("\uFFFD") == std::string::npos) return {"continuation-token", std::move(token)};
  // SeaweedFS uses the last key as its token, and replaces the characters that XML cannot carry. That token would skip keys.
  return {"start-after", keys.empty() ? std::string() : keys.back()};
}

// If there is "a/b", SeaweedFS lists the object "a" as "a/", like a folder's marker, and refuses to read it in ranges.
// Markers of other stores may have content too.
Result<void> check_no_object_is_hidden(const net::HttpReply& page, const std::vector<std::string>& keys,
                                       const std::string& prefix) {
  if (!page.header("server").value_or("").starts_with("SeaweedFS")) return {};
  const std::vector<std::string> sizes = xml_texts(page.body, "Size");
  for (size_t i = 0; i < std::min(keys.size(), sizes.size()); ++i) {
    if (!keys[i].ends_with('/') || sizes[i] == "0" || keys[i] == prefix) continue;
    return Failure(storage::Error{storage::ErrorCode::kPermission,
                                  "SeaweedFS cannot serve an object that has the name of a folder: rename the object", keys[i]});
  }
  return {};
}

Result<void> visit_keys(S3Client& client, S3Request request, const std::string& prefix, std::optional<S3Parameter> start,
                        const ObjectStore::NameVisitor& visit) {
  while (true) {
    // XML cannot carry every character of a key.
    request.query = {{"encoding-type", "url"}, {"list-type", "2"}, {"prefix", prefix}};
    if (start) request.query.push_back(*start);
    const auto page = client.call(request);
    if (!page) return failed(page.error());
    const auto wrong = [&](const char* why) {
      return Failure(storage::Error{storage::ErrorCode::kIo,
                                    std::string("The object store's answer to ListObjectsV2 makes no sense: ") + why +
                                        "; check that --s3-endpoint is the address of an S3-compatible service",
                                    std::string(kS3Scheme) + request.bucket});
    };
    const std::string more = xml_text(page->body, "IsTruncated");
    if (more != "true" && more != "false") return wrong("it does not say whether that is all");
    const std::vector<std::string> keys = keys_of_listing(page->body);
    for (const std::string& key : keys) {
      if (!key.starts_with(prefix)) return wrong("it lists what was not asked for");
      if (!visit(key)) return {};
    }
    if (auto checked = check_no_object_is_hidden(*page, keys, prefix); !checked) return checked;
    // If a page ends with the marker of the last folder, SeaweedFS says that this is all, without the folder's objects.
    if (more == "false" && (keys.empty() || !keys.back().ends_with('/'))) return {};
    S3Parameter next = more == "true" ? next_page_of(page->body, keys) : S3Parameter{"start-after", keys.back()};
    if (more == "false" && next == start) return {};
    if (next.second.empty() || next == start) return wrong("it does not say where its next page begins");
    start = std::move(next);
  }
}

}  // namespace

std::optional<S3Place> parse_s3_place(std::string_view url) {
  if (!url.starts_with(kS3Scheme)) return std::nullopt;
  url.remove_prefix(kS3Scheme.size());
  S3Place place{std::string(url.substr(0, url.find('/')))};
  if (!is_bucket_name(place.bucket)) return std::nullopt;
  url.remove_prefix(place.bucket.size());
  while (url.starts_with('/')) url.remove_prefix(1);
  while (url.ends_with('/')) url.remove_suffix(1);
  place.prefix = url;
  return place;
}

S3Store::S3Store(std::shared_ptr<S3Client> client, S3Place place)
    : client_(std::move(client)),
      bucket_(std::move(place.bucket)),
      prefix_(place.prefix.empty() ? std::string() : std::move(place.prefix) + "/") {}

S3Request S3Store::request_for(std::string_view operation, std::string_view method, std::string key) const {
  S3Request request{.operation = operation, .method = method, .bucket = bucket_, .key = std::move(key)};
  if (!terms_.owner.empty()) request.headers.emplace_back("x-amz-expected-bucket-owner", terms_.owner);
  return request;
}

Result<void> S3Store::put(const std::string& name, std::string_view bytes) {
  const auto done = put_for_etag(name, bytes);
  return done ? Result<void>() : Failure(done.error());
}

Result<std::string> S3Store::put_for_etag(const std::string& name, std::string_view bytes) {
  S3Request request = request_for("PutObject", "PUT", prefix_ + name);
  request.body = bytes;
  // A bucket whose objects are locked for some time takes none without content-md5 (API_PutObject).
  request.headers.emplace_back("content-md5", api::json::base64(model::view_of(model::md5({bytes}))));
  if (!terms_.encryption.empty()) request.headers.emplace_back("x-amz-server-side-encryption", terms_.encryption);
  auto done = client_->call(request);
  if (!done) return failed(std::move(done).error());
  std::erase(done->etag, '"');
  return std::move(done->etag);
}

Result<std::string> S3Store::get(const std::string& name) const {
  auto done = client_->call(request_for("GetObject", "GET", prefix_ + name));
  return done ? Result<std::string>(std::move(done->body)) : failed(std::move(done).error());
}

Result<void> S3Store::read(const std::string& name, const Take& take) const {
  const auto wrong = [&](const std::string& why) {
    return Failure(storage::Error{storage::ErrorCode::kIo, "The object store failed GetObject: " + why,
                                  std::string(kS3Scheme) + bucket_ + "/" + prefix_ + name});
  };
  std::string version;
  std::optional<uint64_t> total;
  // A store may send less than was asked for, so only the size that it states tells where the object ends.
  for (uint64_t from = 0; !total || from < *total;) {
    S3Request request = request_for("GetObject", "GET", prefix_ + name);
    request.headers.emplace_back("range", "bytes=" + std::to_string(from) + "-" + std::to_string(from + kS3PieceBytes - 1));
    // A weak ETag never satisfies If-Match (RFC 9110, 13.1.1).
    if (!version.empty() && !version.starts_with("W/")) request.headers.emplace_back("if-match", version);
    const auto piece = client_->call(request);
    // An empty object has no range either.
    if (!piece && piece.error().code == "InvalidRange" && !total) return {};
    if (!piece) return failed(piece.error());
    const auto range = content_range_of(*piece);
    if (from == 0) version = piece->etag;
    // Not every store evaluates If-Match.
    if (piece->etag != version || (range && total && range->total && range->total != total))
      return wrong("the object was replaced while it was read");
    if (!range || range->first > from || range->first + piece->body.size() < from + (range->total == from ? 0 : 1))
      return wrong("its Content-Range does not match the request or the body; check the proxies before the store");
    const std::string_view bytes = std::string_view(piece->body).substr(from - range->first);
    if (auto taken = take(bytes); !taken) return taken;
    from += bytes.size();
    if (range->total) total = range->total;
  }
  return {};
}

Result<std::vector<std::string>> S3Store::list(const std::string& prefix) const { return list_by_visiting(prefix); }

Result<void> S3Store::visit_names(const std::string& prefix, const NameVisitor& visit) const {
  const std::string whole = prefix_ + prefix, folder = whole + "/";
  bool has_folder = false, has_sibling = false, more = true;
  const S3Request listing = request_for("ListObjectsV2", "GET", {});
  auto listed = visit_keys(*client_, listing, whole, std::nullopt, [&](const std::string& key) {
    if (key != whole) (key.starts_with(folder) ? has_folder : has_sibling) = true;
    more = visit(key.substr(prefix_.size()));
    return more;
  });
  if (!listed || !more || !has_folder || has_sibling || whole.empty() || whole.ends_with('/')) return listed;
  // If the prefix "a" names a folder and a page ends in it, SeaweedFS leaves out siblings such as "ab". It lists them after "a".
  // Other stores begin with the folder again, which ends this listing.
  return visit_keys(*client_, listing, whole, S3Parameter{"start-after", whole}, [&](const std::string& key) {
    return key == whole || key == folder || (!key.starts_with(folder) && visit(key.substr(prefix_.size())));
  });
}

Result<void> S3Store::remove(const std::string& name) {
  auto done = client_->call(request_for("DeleteObject", "DELETE", prefix_ + name));
  if (done || done.error().code == "NoSuchKey") return {};
  return failed(std::move(done).error());
}

}  // namespace stator::archive
