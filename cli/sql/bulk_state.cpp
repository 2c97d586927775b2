// The file is JSON, and begins with the outcomes so that they have fixed offsets.
#include "cli/sql/bulk_state.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>

#include "api/json_fields.h"
#include "cli/cluster/local/cluster_process.h"
#include "model/digest.h"
#include "os/durable_file.h"
#include "server/settings/aws_settings.h"

namespace stator::cli {
namespace {

constexpr uint64_t kBulkStateFormat = 1;
constexpr std::string_view kBeforeBulkOutcomes = R"({"outcomes":")";
constexpr char kBulkWaiting = std::to_underlying(BulkOutcome::kWaiting);
constexpr size_t kBulkAppliedJobsMax = 1000;

std::string bulk_job_digest(const std::string& job) { return model::hex_of(model::view_of(model::sha256({job}))) + " "; }

std::string encode_bulk_progress(const BulkProgress& progress, bool is_last) {
  std::string text;
  api::json::Writer out(text);
  const auto number = [&](const char* name, uint64_t value) { out.key(name).integer(static_cast<int64_t>(value)); };
  const auto list = [&](const char* name, const std::vector<std::string>& keys) {
    out.key(name).begin_array();
    for (const std::string& key : keys) out.raw(key);
    out.end_array();
  };
  out.begin_object().key("outcomes").string(progress.outcomes);
  number("stator_sql", kBulkStateFormat);
  out.key("statement").string(progress.statement).key("job").string(progress.job).key("after").string(progress.after);
  out.key("finished").boolean(progress.finished).key("stopped").boolean(is_last).key("boot_id").string(boot_id());
  number("reads_done", progress.reads_done);
  number("read", progress.read);
  number("matched", progress.matched);
  number("changed", progress.changed);
  number("skipped", progress.skipped);
  number("refused", progress.refused);
  list("unknown", progress.unknown);
  list("keys", progress.keys);
  out.key("applied").string(progress.applied).end_object();
  return text + "\n";
}

std::optional<BulkProgress> decode_bulk_progress(const std::string& text) {
  if (text.empty()) return BulkProgress();  // open() has created it
  api::json::Parser parser;
  const auto root = parser.parse(text);
  if (!root || api::json::number_field(*root, "stator_sql") != kBulkStateFormat) return std::nullopt;
  bool complete = true;
  const auto required = [&]<typename T>(const std::optional<T>& field) {
    complete = complete && field.has_value();
    return field.value_or(T());
  };
  const auto words = [&](const char* name) { return required(api::json::text_field(*root, name)); };
  const auto number = [&](const char* name) { return required(api::json::number_field(*root, name)); };
  const auto flag = [&](const char* name) { return required(api::json::truth_field(*root, name)); };
  const auto list = [&](const char* name) {
    std::vector<std::string> keys;
    for (const api::json::Value& key : api::json::objects_field(*root, name)) keys.push_back(simdjson::minify(key));
    return keys;
  };
  BulkProgress progress{words("statement"), words("job"),      number("reads_done"), words("after"),    flag("finished"),
                        number("read"),     number("matched"), number("changed"),    number("skipped"), number("refused"),
                        list("unknown"),    list("keys"),      words("outcomes"),    words("applied")};
  const std::string boot = words("boot_id");
  if (!flag("stopped") && (boot.empty() || boot != boot_id()))
    std::ranges::replace(progress.outcomes, kBulkWaiting, std::to_underlying(BulkOutcome::kSent));
  return complete && progress.outcomes.size() == progress.keys.size() ? std::optional(progress) : std::nullopt;
}

std::error_code last_system_error() { return {errno, std::generic_category()}; }

}  // namespace

void BulkProgress::settle(bool is_repeatable) {
  std::vector<std::string> waiting;
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto outcome = static_cast<BulkOutcome>(outcomes[i]);
    if (outcome == BulkOutcome::kChanged) {
      ++changed;
    } else if (outcome == BulkOutcome::kSkipped) {
      ++skipped;
    } else if (outcome == BulkOutcome::kRefused) {
      ++refused;
    } else {
      (outcome == BulkOutcome::kWaiting || is_repeatable ? waiting : unknown).push_back(std::move(keys[i]));
    }
  }
  keys = std::move(waiting);
  outcomes.assign(keys.size(), kBulkWaiting);
}

bool BulkProgress::may_have_written() const {
  return changed != 0 || !unknown.empty() || outcomes.find_first_not_of(kBulkWaiting) != std::string::npos;
}

BulkResult<> BulkState::open(const std::string& statement, const std::string& job) {
  const auto refuse = [&](const std::string& problem) {
    return model::Failure(path_ + " " + problem + "; name another file with --state-file");
  };
  file_.reset(::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, os::kOwnerOnlyMode));
  std::error_code error = file_.get() < 0 ? last_system_error() : std::error_code();
  if (!error) real_path_ = std::filesystem::canonical(path_, error);
  if (error) return refuse("cannot be opened: " + error.message());
  struct stat opened{};
  struct stat named{};
  if (::fstat(file_.get(), &opened) != 0 || !S_ISREG(opened.st_mode)) return refuse("is not a regular file");
  if (::flock(file_.get(), LOCK_EX | LOCK_NB) != 0 || ::stat(path_.c_str(), &named) != 0 || named.st_ino != opened.st_ino)
    return model::Failure(path_ + " is in use by another `stator sql`; for a different statement, give another --state-file");
  const auto text = server::read_text_file(path_);
  auto saved = text ? decode_bulk_progress(*text) : std::nullopt;
  if (!saved) return refuse("is not a state file that this release can read");
  if (saved->job == job) {
    progress_ = std::move(*saved);
  } else if (saved->applied.contains(bulk_job_digest(job))) {
    return model::Failure("this statement has already been applied, and nothing was written now; to apply it again, " +
                          (saved->job.empty() || saved->finished ? "delete " + path_ : "name another file with --state-file"));
  } else if (!saved->finished && saved->may_have_written()) {
    return model::Failure(path_ + " holds an unfinished statement, or one for another table of this name: " + saved->statement +
                          ". Finish that, delete the file to abandon it, or name another file with --state-file");
  } else {
    // A script with several statements may be run again from its start.
    std::string& applied = progress_.applied = std::move(saved->applied);
    const std::string last = bulk_job_digest(saved->job);
    if (saved->may_have_written()) applied += last;
    if (applied.size() > kBulkAppliedJobsMax * last.size()) applied.erase(0, last.size());
  }
  progress_.statement = statement;
  progress_.job = job;
  return {};
}

BulkResult<> BulkState::save(bool is_last) {
  os::FileReplacement next(real_path_);
  std::error_code error = next.open(os::kOwnerOnlyMode);
  // The new file is locked before it gets its name, and file_ then keeps that lock.
  if (!error && ::flock(next.descriptor(), LOCK_EX | LOCK_NB) != 0) error = last_system_error();
  if (!error) error = os::write_all(next.descriptor(), encode_bulk_progress(progress_, is_last));
  if (!error) error = next.commit();
  if (!error && ::dup3(next.descriptor(), file_.get(), O_CLOEXEC) < 0) error = last_system_error();
  if (error) return model::Failure(path_ + " cannot be written: " + error.message());
  return {};
}

BulkResult<> BulkState::mark(size_t index, BulkOutcome outcome) {
  const char byte = progress_.outcomes[index] = std::to_underlying(outcome);
  if (::pwrite(file_.get(), &byte, 1, static_cast<off_t>(kBeforeBulkOutcomes.size() + index)) == 1) return {};
  const std::error_code error = last_system_error();
  if (outcome == BulkOutcome::kSent) progress_.outcomes[index] = kBulkWaiting;
  return model::Failure(path_ + " cannot be written: " + error.message());
}

void BulkState::remove() {
  if (progress_.applied.empty()) {
    ::unlink(real_path_.c_str());
    return;
  }
  BulkProgress earlier_jobs;
  earlier_jobs.applied = progress_.applied;
  std::swap(progress_, earlier_jobs);
  (void)save(true);  // after a failure, the old file still has them
  std::swap(progress_, earlier_jobs);
}

}  // namespace stator::cli
