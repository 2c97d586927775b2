// The numbered copies of a manifest that is replaced.
#include "archive/latest_manifest.h"

#include "archive/catalog.h"

namespace stator::archive {
namespace {

constexpr std::string_view kCopySuffix = ".json";
constexpr int kLatestReadsMax = 3;  // a copy is deleted as soon as the next one is stored

std::string copy_name(const std::string& name, uint64_t serial) {
  return copies_folder(name) + padded_digits(serial) + std::string(kCopySuffix);
}

// In rising order.
Result<std::vector<uint64_t>> list_serials(const ObjectStore& store, const std::string& name) {
  const std::string folder = copies_folder(name);
  const auto copies = store.list(folder);
  if (!copies) return Failure(copies.error());
  std::vector<uint64_t> serials;
  for (const std::string& copy : *copies) {
    uint64_t serial = 0;
    if (parse_digits(std::string_view(copy).substr(folder.size(), kNumberDigits), serial) && copy == copy_name(name, serial))
      serials.push_back(serial);
  }
  return serials;
}

}  // namespace

std::string copies_folder(const std::string& name) { return name.substr(0, name.size() - kCopySuffix.size()) + "/"; }

template <class Kind>
Result<std::optional<Kind>> find_latest(const ObjectStore& store, const std::string& name) {
  for (int read = 0; read < kLatestReadsMax; ++read) {
    auto found = find_manifest<Kind>(store, name);
    if (!found) return found;
    const std::optional<Kind>& manifest = *found;
    if (!manifest || manifest->serial == 0) return found;
    const auto serials = list_serials(store, name);
    if (!serials) return Failure(serials.error());
    if (serials->empty() || serials->back() <= manifest->serial) return found;
    if (auto copy = find_manifest<Kind>(store, copy_name(name, serials->back())); !copy || *copy) return copy;
  }
  return Failure(storage::Error{storage::ErrorCode::kIo, "The archive lists a later version that it does not return", name});
}

// The copy comes second, so that an interrupted first write leaves no folder that lacks its manifest.
template <class Kind>
Result<bool> put_latest(ObjectStore& store, const std::string& name, const Kind& manifest) {
  const std::string bytes = encode_manifest(manifest);
  for (const std::string& target : {name, copy_name(name, manifest.serial)}) {
    if (auto put = store.put(target, bytes); !put) return Failure(put.error());
  }
  const auto serials = list_serials(store, name);
  if (!serials) return Failure(serials.error());
  for (const uint64_t serial : *serials) {
    if (serial > manifest.serial) return false;
    if (serial < manifest.serial) (void)store.remove(copy_name(name, serial));  // the next write tries again
  }
  return true;
}

template Result<std::optional<Progress>> find_latest(const ObjectStore&, const std::string&);
template Result<std::optional<Claim>> find_latest(const ObjectStore&, const std::string&);
template Result<bool> put_latest(ObjectStore&, const std::string&, const Progress&);
template Result<bool> put_latest(ObjectStore&, const std::string&, const Claim&);

}  // namespace stator::archive
