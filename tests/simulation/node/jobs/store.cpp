// Objects in memory, and what comes between them and a host.
#include "tests/simulation/node/jobs/store.h"

#include "archive/catalog.h"
#include "tests/simulation/node/cluster.h"

namespace stator::simulated::jobs {
namespace {

using archive::Failure;
using archive::Result;
using Trouble = Store::Trouble;

Failure no_such_object(const std::string& name) {
  return Failure({storage::ErrorCode::kNotFound, "There is no such object", name});
}
Failure store_unreachable() { return Failure({storage::ErrorCode::kIo, "The store cannot be reached", {}}); }

class HostStore final : public archive::ObjectStore {
 public:
  HostStore(Store& store, const Host& host) : store_(store), host_(host) {}

  Result<void> put(const std::string& name, std::string_view bytes) override {
    note_call(name);
    if (!arrives()) return store_unreachable();
    if (absent()) {
      store_.labelled_while_absent = store_.labelled_while_absent || name == archive::kLabelName;
      return store_unreachable();
    }
    if (store_.trouble == Trouble::kCongested && name.ends_with(archive::kLinesSuffix)) return store_unreachable();
    if (store_.delayed_write != nullptr && store_.objects.contains(name)) {
      std::exchange(store_.delayed_write, nullptr)->emplace(name, bytes);
      return store_unreachable();
    }
    (void)store_.put(name, bytes);
    if (store_.stored) store_.stored(name);
    return arrives() ? Result<void>() : store_unreachable();
  }
  Result<std::string> get(const std::string& name) const override {
    note_call(name);
    if (!arrives()) return store_unreachable();
    if (absent()) ++store_.reads_while_absent;
    auto bytes = absent() ? no_such_object(name) : store_.get(name);
    // Nothing can be done without the label, so it is spared, or the other reads would rarely be reached.
    if (!bytes || store_.trouble != Trouble::kFlaky || name == archive::kLabelName || chance(200)) return bytes;
    ++store_.wrong_answers;
    if (chance(500)) return no_such_object(name);
    return bytes->substr(0, bytes->size() / 2);
  }
  Result<std::vector<std::string>> list(const std::string& prefix) const override {
    if (!arrives()) return store_unreachable();
    if (absent()) return std::vector<std::string>();
    return store_.list(prefix);
  }
  Result<void> remove(const std::string& name) override {
    if (!arrives()) return store_unreachable();
    return absent() ? Result<void>() : store_.remove(name);
  }

 private:
  bool absent() const { return store_.trouble == Trouble::kAbsent; }
  void note_call(const std::string& name) const {
    if (store_.called_by_job && name.ends_with(archive::kLinesSuffix)) store_.called_by_job(host_);
  }
  // One way of a call.
  bool arrives() const {
    sleep(draw_between(200 * kMicrosecond, 5 * kMillisecond));
    if (now() < store_.slow_until) sleep(draw_between(50 * kMillisecond, 500 * kMillisecond));
    while (store_.trouble == Trouble::kHanging && !host_.ending()) sleep(200 * kMillisecond);
    return !host_.ending() && !(store_.trouble == Trouble::kFailing && chance(500));
  }

  Store& store_;
  const Host& host_;
};

class OneBucket final : public archive::Buckets {
 public:
  explicit OneBucket(std::shared_ptr<archive::ObjectStore> bucket) : bucket_(std::move(bucket)) {}
  Result<std::shared_ptr<archive::ObjectStore>> open(const std::string&) override { return bucket_; }

 private:
  const std::shared_ptr<archive::ObjectStore> bucket_;
};

}  // namespace

std::shared_ptr<archive::ObjectStore> Store::seen_by(const Host& host) { return std::make_shared<HostStore>(*this, host); }

std::shared_ptr<archive::Buckets> Store::as_bucket_of(const Host& host) { return std::make_shared<OneBucket>(seen_by(host)); }

Result<void> Store::put(const std::string& name, std::string_view bytes) {
  objects[name] = bytes;
  return {};
}

Result<std::string> Store::get(const std::string& name) const {
  const auto found = objects.find(name);
  if (found == objects.end()) return no_such_object(name);
  return found->second;
}

Result<std::vector<std::string>> Store::list(const std::string& prefix) const {
  std::vector<std::string> names;
  for (auto object = objects.lower_bound(prefix); object != objects.end() && object->first.starts_with(prefix); ++object)
    names.push_back(object->first);
  return names;
}

Result<void> Store::remove(const std::string& name) {
  objects.erase(name);
  return {};
}

}  // namespace stator::simulated::jobs
