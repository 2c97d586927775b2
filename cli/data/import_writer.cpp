// A queue and a thread for each connection.
#include "cli/data/import_writer.h"

#include <algorithm>
#include <set>

#include "api/json.h"
#include "model/limits.h"
#include "model/size.h"

namespace stator::cli {
namespace {

constexpr size_t kBatchBytes = 4 * 1024 * 1024;             // of JSON, with the default connections: below its 16 MB
constexpr size_t kWaitingMax = 8 * BatchWriter::kItemsMax;  // a lane
constexpr size_t kRefusalsKept = 100;

}  // namespace

ImportWriter::ImportWriter(const Server& server, std::string table, std::vector<imports::KeyColumn> keys, size_t connections)
    : partition_key_(keys.front().name),
      batches_(std::move(table), std::move(keys)),
      batch_bytes_(kBatchBytes * kDefaultConnections / std::max(connections, kDefaultConnections)) {
  for (size_t i = 0; i < connections; ++i) lanes_.push_back(std::make_unique<Lane>());
  for (size_t i = 0; i < connections; ++i) lanes_[i]->thread = std::thread([this, i, server] { run(*lanes_[i], server); });
}

ImportWriter::~ImportWriter() { finish(); }

bool ImportWriter::has_batch(const Lane& lane) const {
  return lane.waiting.size() >= BatchWriter::kItemsMax || lane.bytes >= batch_bytes_;
}

bool ImportWriter::add(imports::Record record, std::string_view file) {
  // Not sent: it could make its batch larger than any request may be.
  if (model::size_bytes(record.item) > model::kItemSizeMax)
    return refuse(record.line, file, imports::kItemTooLarge), !stop_.stop_requested();
  std::string partition;
  api::json::Writer(partition).value(*record.item.find(partition_key_));
  Lane& lane = *lanes_[std::hash<std::string>()(partition) % lanes_.size()];
  Entry entry = batches_.entry_of(record, file);
  os::MutexLock lock(lane.mutex);
  lane.changed.wait(lock, [&]() REQUIRES(lane.mutex) {
    return (lane.waiting.size() < kWaitingMax && lane.bytes < batch_bytes_) || stop_.stop_requested();
  });
  if (stop_.stop_requested()) return false;
  lane.bytes += entry.item.size();
  lane.waiting.push_back(std::move(entry));
  if (has_batch(lane)) lane.changed.notify_all();
  return true;
}

void ImportWriter::finish() {
  for (const auto& lane : lanes_) {
    const os::MutexLock lock(lane->mutex);
    lane->over = true;
    lane->changed.notify_all();
  }
  for (const auto& lane : lanes_) {
    if (lane->thread.joinable()) lane->thread.join();
  }
}

void ImportWriter::stop(const std::string& why) {
  {
    const os::MutexLock lock(mutex_);
    if (failure_.empty()) failure_ = why;
  }
  stop_.request_stop();
  for (const auto& lane : lanes_) {
    const os::MutexLock lock(lane->mutex);
    lane->changed.notify_all();
  }
}

void ImportWriter::run(Lane& lane, const Server& server) {
  ServiceClient client(server, Retries::kBulk, stop_.get_token());
  const auto on_failure = [this](const Entry& entry, const ServiceError& error) {
    refuses_item(error) ? refuse(entry.line, entry.file, error.message) : stop(error_text(error));
    return !stop_.stop_requested();
  };
  while (true) {
    std::vector<Entry> batch;
    {
      os::MutexLock lock(lane.mutex);
      lane.changed.wait(lock, [&]() REQUIRES(lane.mutex) { return has_batch(lane) || lane.over || stop_.stop_requested(); });
      if (stop_.stop_requested() || lane.waiting.empty()) return;
      // The service refuses two puts under one key in a batch.
      std::set<std::string> keys;
      size_t bytes = 0;
      while (!lane.waiting.empty() && batch.size() < BatchWriter::kItemsMax && bytes < batch_bytes_ &&
             keys.insert(lane.waiting.front().key).second) {
        bytes += lane.waiting.front().item.size();
        batch.push_back(std::move(lane.waiting.front()));
        lane.waiting.pop_front();
      }
      lane.bytes -= bytes;
      lane.changed.notify_all();
    }
    if (!batches_.write(client, std::move(batch), on_failure)) return;
  }
}

void ImportWriter::refuse(uint64_t line, std::string_view file, const std::string& why) {
  const os::MutexLock lock(mutex_);
  if (++refused_count_ <= kRefusalsKept) refused_.push_back({line, file.empty() ? why : why + " (" + std::string(file) + ")"});
}

}  // namespace stator::cli
