// A store in front of a bucket's store.
#include "archive/restricted_bucket.h"

#include <filesystem>
#include <utility>

namespace stator::archive {
namespace {

// Some stores resolve "." and ".." and merge slashes, so that the object that is used would not be the one that was checked.
bool has_ambiguous_path(const std::string& key) {
  const std::string path = "/" + key;
  return path.find("//") != std::string::npos || path.find("/./") != std::string::npos || path.find("/../") != std::string::npos;
}

std::string resolved_object_key(const std::string& key) {
  if (!has_ambiguous_path(key)) return key;
  return std::filesystem::path("/" + key).lexically_normal().relative_path().string();
}

class RestrictedBucket final : public ObjectStore {
 public:
  RestrictedBucket(std::shared_ptr<ObjectStore> store, BucketRules rules, Transfer transfer)
      : store_(std::move(store)), rules_(std::move(rules)), transfer_(std::move(transfer)) {}

  Result<void> put(const std::string& name, std::string_view bytes) override {
    const auto may = check(name);
    return may ? store_->put(name, bytes) : may;
  }
  Result<std::string> put_for_etag(const std::string& name, std::string_view bytes) override {
    if (auto may = check(name); !may) return Failure(may.error());
    return store_->put_for_etag(name, bytes);
  }
  Result<std::string> get(const std::string& name) const override {
    if (auto may = check_reading(name); !may) return Failure(may.error());
    return store_->get(name);
  }
  // Rights may end in the middle of a large object.
  Result<void> read(const std::string& name, const Take& take) const override {
    if (auto may = check_reading(name); !may) return may;
    return store_->read(name, [&](std::string_view piece) {
      const auto may = check(name);
      return may ? take(piece) : may;
    });
  }
  Result<std::vector<std::string>> list(const std::string& prefix) const override { return list_by_visiting(prefix); }
  Result<void> visit_names(const std::string& prefix, const NameVisitor& visit) const override {
    if (auto may = check(prefix); !may) return may;
    return store_->visit_names(prefix, [&](const std::string& name) { return is_reserved(name) || visit(name); });
  }
  Result<void> remove(const std::string& name) override {
    const auto may = check(name);
    return may ? store_->remove(name) : may;
  }
  void stop() override { store_->stop(); }

 private:
  bool is_reserved(const std::string& key) const {
    return rules_.reserved && rules_.reserved(transfer_.bucket, resolved_object_key(key));
  }

  Result<void> check(const std::string& key) const {
    if (is_reserved(key)) {
      return Failure(storage::Error{storage::ErrorCode::kPermission,
                                    "This place holds a server's archive, data or keys: use another bucket or prefix",
                                    transfer_.bucket});
    }
    return authorize_object(rules_, transfer_, key);
  }

  Result<void> check_reading(const std::string& key) const {
    if (auto may = check(key); !may || !rules_.looks_secret || !rules_.looks_secret(transfer_.bucket, resolved_object_key(key)))
      return may;
    return Failure(storage::Error{storage::ErrorCode::kPermission,
                                  key + " looks like a server's settings: move it, or begin it with a row of headers",
                                  transfer_.bucket});
  }

  const std::shared_ptr<ObjectStore> store_;
  const BucketRules rules_;
  const Transfer transfer_;
};

}  // namespace

Result<void> authorize_object(const BucketRules& rules, const Transfer& transfer, const std::string& key) {
  if (!rules.authorize) return {};
  const auto may = rules.authorize(transfer, key);
  return may && has_ambiguous_path(key) ? rules.authorize(transfer, resolved_object_key(key)) : may;
}

Result<std::shared_ptr<ObjectStore>> open_restricted(Buckets& buckets, BucketRules rules, Transfer transfer) {
  auto store = buckets.open(transfer.bucket);
  if (!store) return store;
  (*store)->use_budget(rules.disk);
  (*store)->use_terms(transfer.terms);
  return std::shared_ptr<ObjectStore>(
      std::make_shared<RestrictedBucket>(std::move(*store), std::move(rules), std::move(transfer)));
}

}  // namespace stator::archive
