// Requests of the archive's jobs.
#include "actors/backup/archive_client.h"

#include <algorithm>
#include <optional>

#include "api/json_fields.h"
#include "model/key.h"
#include "os/random.h"

namespace stator::actors {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kArchiveCallTimeout{10};
constexpr std::chrono::seconds kArchiveRetryTimeout{30}, kArchiveLookupTimeout{2};
constexpr std::chrono::milliseconds kAskPause{50};

thread_local const JobStep* running_step = nullptr;
thread_local const std::function<void()>* on_step_progress = nullptr;

}  // namespace

ArchiveFailure archive_failure(const storage::Error& error) {
  const bool lasting = error.code == storage::ErrorCode::kCorruption || error.code == storage::ErrorCode::kFormat;
  return ArchiveFailure(ArchiveError{error.text(), lasting, error.code == storage::ErrorCode::kNotFound,
                                     error.code == storage::ErrorCode::kNoSpace, error.code == storage::ErrorCode::kPermission,
                                     error.code == storage::ErrorCode::kRejected});
}
ArchiveFailure archive_failure(const api::Error& error) {
  return ArchiveFailure(ArchiveError{error.message, error.code == api::ErrorCode::kTrimmedDataAccess});
}

api::Result<api::Answer> ArchiveClient::await_response(const std::function<void(NodeContext::Deadline, net::Done)>& send) {
  // The call may end after this thread has stopped waiting.
  const auto waiting = std::make_shared<os::OnceValue<api::Result<api::Answer>>>();
  send(Clock::now() + kArchiveCallTimeout, [waiting](api::Result<api::Answer> result) { waiting->set(std::move(result)); });
  while (waiting->wait_for(kAskPause) == nullptr) {
    if (stopping()) return api::service_unavailable("The node is stopping", 0);
  }
  return std::move(*waiting->get());
}

api::Result<std::string> ArchiveClient::ask(const api::TypedCall& call) {
  auto result = ask_with_retries(call);
  if (!result) return api::Failure(std::move(result.error()));
  auto* answer = std::get_if<api::StaticAnswer>(&*result);
  return answer ? std::move(answer->json) : std::string();
}

api::Result<api::Answer> ArchiveClient::ask_with_retries(const api::TypedCall& call) {
  const Clock::time_point begun = Clock::now();
  while (true) {
    auto answer =
        await_response([&](NodeContext::Deadline deadline, net::Done done) { node().call(call, deadline, std::move(done)); });
    if (answer.ok()) return answer;
    // What is not found may be known in a moment: a partition that was split off.
    const bool unknown = answer.error().code == api::ErrorCode::kResourceNotFound;
    const Clock::duration timeout = unknown                             ? kArchiveLookupTimeout
                                    : api::is_retriable(answer.error()) ? kArchiveRetryTimeout
                                                                        : Clock::duration(0);
    if (Clock::now() >= begun + timeout || !wait(kAskPause)) return answer;
  }
}

api::Result<api::ArchivePage> ArchiveClient::read(const api::TypedCall& call) {
  auto answer = ask_with_retries(call);
  if (!answer.ok()) return api::Failure(std::move(answer.error()));
  auto page = api::read_archive_page(*answer);
  if (!page) return api::internal_error("A partition's answer for the archive makes no sense");
  return std::move(*page);
}

// With two steps of a transaction that has no items. A commit moves the leader's clock past its decision, and giving up is
// logged.
api::Result<void> ArchiveClient::raise_stamps(const model::Table& table, const cluster::Partition& partition,
                                              model::Stamp stamp) {
  auto names = std::make_shared<api::TransactionNames>();
  names->transaction = names->call = names->attempt = os::random<api::TransactionId>();
  names->begun = names->decided = stamp;
  names->home_table = table.name;
  names->home_id = table.id;
  names->home_key = partition.range.from;
  names->home_key.resize(std::max(names->home_key.size(), model::kHashSize + 1));  // as long as an item's key
  for (const auto phase : {api::TransactionPhase::kCommit, api::TransactionPhase::kGiveUp}) {
    auto response = await_response(
        [&](NodeContext::Deadline deadline, net::Done done) { services_.step_at_home(phase, names, deadline, std::move(done)); });
    if (!response.ok()) return api::Failure(std::move(response.error()));
  }
  return {};
}

ArchiveResult<std::string> ArchiveClient::report(const api::ArchiveNews& news) {
  auto answer = ask(api::archive_report_call(news));
  if (!answer.ok()) return archive_failure(answer.error());
  return std::move(*answer);
}

ArchiveResult<ArchiveClient::ClaimAnswer> ArchiveClient::claim(const api::ArchiveNews& news) {
  const auto told = report(news);
  if (!told.ok()) return ArchiveFailure(told.error());
  api::json::Parser parser;
  const auto answer = parser.parse(*told);
  if (!answer.ok()) return archive_failure(answer.error());
  return ClaimAnswer{static_cast<api::ClaimVerdict>(api::json::number_field(*answer, "Verdict").value_or(0)),
                     api::json::number_field(*answer, "Owner").value_or(0),
                     api::json::truth_field(*answer, "Copied").value_or(false)};
}

ArchiveResult<uint32_t> ArchiveClient::begin_attempt(api::ArchiveStep step, const std::string& name) {
  const auto told = report({step, name});
  if (!told.ok()) return ArchiveFailure(told.error());
  return api::read_attempt(*told).value_or(0);
}

const model::Table* ArchiveClient::find(const cluster::ClusterState& state, std::string_view name, std::string_view uuid) {
  const model::Table* table = state.find(name);
  return table && table->uuid == uuid ? table : nullptr;
}

std::vector<std::shared_ptr<const cluster::Partition>> ArchiveClient::partitions(const model::Table& table) const {
  std::vector<std::shared_ptr<const cluster::Partition>> partitions;
  const auto state = node().state();
  if (!state) return partitions;
  for (const cluster::Partition* partition : state->partitions_of(table.id)) partitions.emplace_back(state, partition);
  std::ranges::sort(partitions, {}, [](const auto& partition) { return partition->id; });
  return partitions;
}

bool ArchiveClient::pay(os::WorkUnits units) {
  os::Pacer paying = pacer();
  paying.spend(units);
  for (auto pause = paying.pause(); pause.count() != 0; pause = paying.pause()) {
    if (!wait(pause)) return false;
  }
  return !stopping();
}

ArchiveClient::StepScope::StepScope(const JobStep& step, const std::function<void()>& progressed) {
  running_step = &step;
  on_step_progress = &progressed;
}
ArchiveClient::StepScope::~StepScope() { running_step = nullptr; }

void ArchiveClient::add_progress(uint64_t items) {
  if (running_step == nullptr) return;
  running_step->add_progress(items);
  (*on_step_progress)();
}

void ArchiveClient::set_progress(uint64_t done, uint64_t total) {
  if (running_step != nullptr) running_step->set_progress(done, done <= total ? total : 0);
}

void ArchiveClient::set_pacing(JobPacing pacing) {
  if (running_step != nullptr) running_step->set_pacing(pacing);
}

bool ArchiveClient::stopping() const {
  return stopped_.get() != nullptr || (running_step != nullptr && running_step->cancelled());
}

bool ArchiveClient::wait(std::chrono::milliseconds time) {
  if (!stopping()) stopped_.wait_for(time);
  return !stopping();
}

void ArchiveClient::stop() {
  stopped_.set(true);
  if (services_.store) services_.store->stop();
  if (services_.buckets) services_.buckets->stop();
}

}  // namespace stator::actors
