// The key of a mark names the source table, and its value is "process PID on HOST/NAMESPACE".
#include "cli/copy/copy_hazards.h"

#include <sys/stat.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <climits>
#include <csignal>

#include "cli/copy/table_tags.h"
#include "consumers/trigger_list.h"
#include "model/digest.h"
#include "model/text.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr char kRepairMarkStart[] = "repair ";

// Containers can share a host name without seeing each other's processes.
std::string own_process_space() {
  std::array<char, HOST_NAME_MAX + 1> host{};
  ::gethostname(host.data(), HOST_NAME_MAX);
  struct stat space{};
  ::stat("/proc/self/ns/pid", &space);
  return std::string(host.data()) + "/" + std::to_string(space.st_ino);
}

// A killed copy leaves its mark behind, which only its own machine can tell.
bool is_stale_copy_mark(const std::string& value) {
  const auto words = model::split(value, ' ');
  const pid_t pid = words.size() == 4 && words[3] == own_process_space() ? model::to_number<pid_t>(words[1]).value_or(0) : 0;
  return pid > 0 && (pid == ::getpid() || (::kill(pid, 0) != 0 && errno == ESRCH));
}

}  // namespace

std::string copy_mark_key(const TableState& source) {
  constexpr size_t kDigits = 16;
  return std::string(kCopyMarkPrefix) +
         model::hex_of(model::view_of(model::sha256({identity_of(source.table)}))).substr(0, kDigits);
}

std::string own_copy_mark(bool repairs) {
  return (repairs ? kRepairMarkStart : "process ") + std::to_string(::getpid()) + " on " + own_process_space();
}

bool is_repair_mark(const std::string& mark) { return mark.starts_with(kRepairMarkStart); }

bool is_local_copy_mark(const std::string& mark) { return mark.ends_with(" " + own_process_space()); }

model::Result<std::string, ServiceError> find_copy_mark(ClusterApi& client, const TableState& from, const TableState& to) {
  auto tags = list_tags(client, to.table["TableArn"].text);
  if (!tags) return model::Failure(tags.error());
  const std::string& value = (*tags)[copy_mark_key(from)];
  return is_stale_copy_mark(value) ? std::string() : value;
}

CopyResult<> mark_copy_target(CopyClient& target, const CopiedTable& table, bool repairs) {
  const std::string value = own_copy_mark(repairs);
  const auto added = add_tags(target, table.target->table["TableArn"].text, {{copy_mark_key(table.source), value}});
  return added ? CopyResult<>() : target.failure(added.error());
}

bool is_copy_mark_pending(CopyClient& target, const CopiedTable& table, bool repairs, const std::string& replaced) {
  auto tags = list_tags(target, table.target->table["TableArn"].text);
  if (!tags) return false;
  const std::string& value = (*tags)[copy_mark_key(table.source)];
  return value != own_copy_mark(repairs) && (value.empty() || value == replaced || is_stale_copy_mark(value));
}

void unmark_copy_target(const Server& target, const CopiedTable& table, const std::string& replaced) {
  ServiceClient client(target, Retries::kNone);
  const auto mark = find_copy_mark(client, table.source, *table.target);
  if (mark && !mark->empty() && *mark != replaced) return;
  const std::string key = copy_mark_key(table.source);
  const bool responds = mark || !mark.error().type.empty();  // a second timeout would only delay the exit
  const auto removed = responds ? remove_tag(client, table.target->table["TableArn"].text, key) : model::Failure(mark.error());
  if (!removed && removed.error().type != "ResourceNotFoundException")
    print_error("warning: " + table.name + ": the tag " + key + " stays at the target: " + error_text(removed.error()));
}

bool has_running_copy(CopyClient& target, const CopiedTable& table) {
  const auto mark = find_copy_mark(target, table.source, *table.target);
  return mark && !mark->empty();
}

bool warn_of_stream_readers(CopyClient& target, const CopiedTable& table) {
  if (!table.target || table.target->stream().empty()) return false;
  std::vector<std::string> names;
  if (!target.server().is_aws) {
    ServiceClient client(target.server(), Retries::kNone, target.stop());  // other servers refuse this operation in various ways
    if (const auto triggers = consumers::list_triggers(client)) {
      for (const api::Trigger& trigger : *triggers) {
        if (trigger.table == table.name) names.push_back(trigger.name);
      }
    }
  }
  const std::string readers = names.empty() ? "any trigger or other reader of the target's stream"
                                            : "the target's triggers (" + model::joined(names, ", ") + ")";
  print_error("warning: " + table.name + ": " + readers + " will receive the copied items as new changes");
  return !names.empty();
}

}  // namespace stator::cli
