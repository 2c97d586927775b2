// A build begins between two writes. So the builder sees every earlier key that is still there, and writers add all later ones.
#include "storage/engine/known_keys.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "model/assert.h"
#include "storage/engine/key_layout.h"
#include "storage/files/slice.h"
#include "storage/files/thread_name.h"

namespace stator::storage {
namespace {

// Eight stripes together read up to 20 MB/s. No iterator is kept during the pause, since it would keep old files on the disk.
constexpr size_t kKeyScanStepBytes = size_t{512} * 1024;
constexpr std::chrono::milliseconds kKeyScanPause{200};
// With more keys the filter would rule out too few to pay for reading the rest of a large stripe.
constexpr size_t kKeysPerFilterByteMax = 2;

// Every new transaction looks in vain for its record, and for the claim on its token.
bool is_filtered(std::string_view key) {
  if (key.size() <= kRowKeyPrefix) return false;
  const auto kind = static_cast<RowKind>(key[kRowKeyPrefix - 1]);
  return model::is_item_or_tombstone(kind) || kind == RowKind::kTransaction;
}

struct FilteredKeyHashes final : leveldb::WriteBatch::Handler {
  void Put(const leveldb::Slice& key, const leveldb::Slice& /*value*/) override {
    if (is_filtered(view(key))) hashes.push_back(KeyFilter::hash_of(view(key)));
  }
  void Delete(const leveldb::Slice& /*key*/) override {}

  std::vector<uint64_t> hashes;
};

}  // namespace

KnownKeys::~KnownKeys() {
  {
    const os::MutexLock lock(mutex_);
    stopping_ = true;
  }
  stop_requested_.notify_all();
  if (builder_.joinable()) builder_.join();
}

bool KnownKeys::rules_out(std::string_view key) const {
  if (state_ != State::kComplete || !is_filtered(key)) return false;
  const uint64_t hash = KeyFilter::hash_of(key);
  {
    const os::MutexLock lock(mutex_);
    if (state_ != State::kComplete || filter_.may_contain(hash)) return false;
  }
  return !engine_.lost(key, key);  // the builder cannot see lost rows, and reads of them must fail
}

void KnownKeys::count_miss(std::string_view key) {
  if (is_filtered(key)) misses_.fetch_add(1, std::memory_order_relaxed);
}

bool KnownKeys::is_build_due() {
  if (bytes_max_ == 0 || misses_ < misses_needed_) return false;
  {
    const os::MutexLock lock(mutex_);
    const bool outdated = state_ == State::kComplete && filter_.is_overfull() && filter_.keys() >= 2 * keys_when_built_;
    if (state_ != State::kUnused && !outdated) return false;
  }
  uint64_t bytes = 0;
  for (const Engine::Level& level : engine_.levels()) bytes += level.bytes;
  misses_needed_ = std::max(kMissesMin, bytes / kBytesPerMiss);
  return misses_ >= misses_needed_;
}

void KnownKeys::before_write(const leveldb::WriteBatch& batch) {
  if (is_build_due()) {
    if (builder_.joinable()) builder_.join();
    const os::MutexLock lock(mutex_);
    state_ = State::kBuilding;
    filter_ = KeyFilter(bytes_max_);
    misses_ = 0;
    builder_ = std::thread([this] { build(); });
  }
  if (state_ == State::kUnused || state_ == State::kFailed) return;
  FilteredKeyHashes written;
  const leveldb::Status read = batch.Iterate(&written);
  STATOR_ASSERT(read.ok(), "a batch that was built in memory can be read");
  const os::MutexLock lock(mutex_);
  for (const uint64_t hash : written.hashes) filter_.add(hash);
}

void KnownKeys::build() {
  name_this_thread("key-filter");
  std::string next;
  while (true) {
    const State state = add_stored_keys(next);
    os::MutexLock lock(mutex_);
    state_ = state;
    keys_when_built_ = filter_.keys();
    if (state != State::kBuilding) return;
    if (stop_requested_.wait_for(lock, kKeyScanPause, [this]() REQUIRES(mutex_) { return stopping_; })) return;
  }
}

KnownKeys::State KnownKeys::add_stored_keys(std::string& next) {
  FilteredKeyHashes stored;
  const auto rows = engine_.iterate(nullptr, /*fill_cache=*/false);
  rows->Seek(next);
  for (size_t bytes = 0; rows->Valid() && bytes < kKeyScanStepBytes; rows->Next()) {
    stored.Put(rows->key(), {});
    bytes += rows->key().size() + rows->value().size();
  }
  if (!rows->status().ok()) {
    (void)engine_.read_error(rows->status());  // reports damage; lookups keep going to LevelDB
    return State::kFailed;
  }
  if (rows->Valid()) next = rows->key().ToString();
  const os::MutexLock lock(mutex_);
  for (const uint64_t hash : stored.hashes) filter_.add(hash);
  if (!rows->Valid()) return State::kComplete;
  if (filter_.keys() <= kKeysPerFilterByteMax * bytes_max_) return State::kBuilding;
  filter_ = KeyFilter(bytes_max_);
  return State::kFailed;
}

}  // namespace stator::storage
