// LiveTail: GET /streams/TABLE: the table's stream as Server-Sent Events (docs/develop/streams.md). A consumer as any other,
// inside the server: it reads shards by the streams operations, parents before children, and sends each record as an event whose
// id is a token for all shards. Whoever comes back with the token goes on exactly behind that record, at any node. The answer
// begins only when the starting place is known, so the client has a token from the first byte on.
//
//   begin ─▶ the stream ─▶ its shards ─┬─▶ GetRecords, which waits for some ─▶ events ─┐
//                 ▲                    └──────────────────────────────────────────────┘
//                 └── a shard has ended: its children
//
// What is not sent yet is not read. Reads, their pages and unsent events count against the memory of requests, as those of the
// API do. While that is short, a tail waits, and drops pages that arrive, to read them again later. Belongs to one io thread;
// answers of the dispatcher come to it through post().
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/json.h"
#include "net/gateway/dispatcher.h"
#include "net/gateway/tail_shards.h"
#include "net/http/exchange.h"
#include "os/mutex.h"

namespace stator::net {

class LiveTail : public std::enable_shared_from_this<LiveTail> {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // `dispatcher` outlives it. `headers`: more header lines of the answer.
  LiveTail(Dispatcher& dispatcher, std::string region, std::string table, TailStart start, std::string headers);
  // Once. The exchange is answered with an error where there is no such stream.
  void begin(Exchange exchange);
  // Time has passed. False: it is over. The io thread.
  bool tick(TimePoint now);

 private:
  static constexpr size_t kPageRecordsMin = 2;

  using Then = std::function<void(api::Result<api::Answer>&)>;

  void post(std::function<void()> step);
  void work(Exchange exchange);
  void ask(const api::Operation& operation, std::string body, std::chrono::milliseconds timeout, Then then,
           std::optional<uint64_t> record_bytes = std::nullopt);  // reserved for a read of records, whose result may be dropped
  void end();
  void refuse(const api::Error& error);

  void find_stream();
  void find_next_stream(const std::string& after, const std::string& next);
  void open_next_stream(const std::string& label, const api::json::Value& expired);
  void find_latest_stream();
  void open_stream(model::Stamp stream);
  void look(const std::string& after);
  void found_shards(const std::string& json);
  bool begin_answer();
  void begin_ready();
  bool ends_on(const api::Error& error);
  void place(const std::string& id, TailStart::Kind from);
  void read(const std::string& id, api::StreamPlace place);
  void found_records(const std::string& id, api::StreamPlace place, const std::string& json);
  std::string id_line(const TailPlaces& places) const;
  void send_trimmed(const std::string& id);
  void send(std::string_view text);

  Dispatcher& dispatcher_;
  const std::string region_, table_, headers_;
  TailStart start_;
  std::string arn_;
  std::shared_ptr<MemoryBudget> budget_;   // constant after begin()
  std::set<std::string> dropped_;          // shards whose last page was dropped: memory is taken before the next read
  size_t page_records_ = kPageRecordsMin;  // follows the size of the records
  bool begun_ = false;                     // the answer's head is sent
  bool over_ = false;                      // ended_, for steps that go on
  bool paused_ = false;                    // the client has much to take
  std::optional<TailShards> shards_;       // once the stream is known
  // The listing under way, or the last one.
  bool looking_ = false;
  TailShards::Listing listing_;
  std::string status_;  // of the stream, as of the listing's first page
  int stale_listings_ = 0;
  bool stream_over_ = false;
  TimePoint look_at_{}, sent_at_{}, retry_at_{}, begin_by_{};

  os::Mutex mutex_;
  Exchange exchange_;  // needs mutex_ only while parked_; otherwise the io thread owns it
  bool parked_ GUARDED_BY(mutex_) = false;
  bool ended_ GUARDED_BY(mutex_) = false;
  std::vector<std::function<void()>> inbox_ GUARDED_BY(mutex_);
};

}  // namespace stator::net
