// The files are described in cgroups(7), proc_pid_mountinfo(5) and the kernel's Documentation/admin-guide/cgroup-v2.rst.
#include "server/settings/machine_resources.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <ctime>
#include <fstream>
#include <optional>
#include <sstream>
#include <vector>

#include "model/text.h"

namespace stator::server {
namespace {

std::vector<std::string> kernel_fields(const std::string& text, char separator) {
  std::vector<std::string> fields;
  std::istringstream in(text);
  for (std::string field; std::getline(in, field, separator);) fields.push_back(field);
  return fields;
}

bool lists_controller(const std::string& list, const std::string& controller) {
  return std::ranges::count(kernel_fields(list, ','), controller) != 0;
}

// The number that the text begins with. Nothing for "max" and "-1", which mean no limit.
std::optional<uint64_t> kernel_number(std::string_view text, int base = 10) {
  return model::leading_number<uint64_t>(text, base);
}

std::optional<uint64_t> kernel_number_after(std::string_view text, std::string_view label) {
  const size_t at = text.find(label);
  return at == std::string_view::npos ? std::nullopt : kernel_number(text.substr(at + label.size()));
}

// mountinfo writes spaces and backslashes as three octal digits.
std::string unescape_mount_path(std::string path) {
  for (size_t at = path.find('\\'); at != std::string::npos; at = path.find('\\', at + 1)) {
    if (const auto code = kernel_number(path.substr(at + 1, 3), 8)) path.replace(at, 4, 1, static_cast<char>(*code));
  }
  return path;
}

// The process's group in the hierarchy of `controller`; an empty one stands for version 2.
std::optional<std::string> own_cgroup(const std::string& controller, const KernelFiles& files) {
  for (const std::string& line : kernel_fields(files("/proc/self/cgroup"), '\n')) {
    const size_t first = line.find(':');
    const size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    if (controller.empty() ? controllers.empty() : lists_controller(controllers, controller)) return line.substr(second + 1);
  }
  return std::nullopt;
}

// The folders of that group and of its ancestors, as far up as they are mounted. A container often mounts only its own group.
std::vector<std::string> cgroup_folders(const std::string& controller, const KernelFiles& files) {
  std::vector<std::string> folders;
  const std::optional<std::string> group = own_cgroup(controller, files);
  if (!group) return folders;
  for (const std::string& line : kernel_fields(files("/proc/self/mountinfo"), '\n')) {
    // ID PARENT DEVICE ROOT MOUNT-POINT OPTIONS [TAG...] - TYPE SOURCE OPTIONS
    const std::vector<std::string> fields = kernel_fields(line, ' ');
    if (fields.size() < 10) continue;
    const std::string& type = fields[fields.size() - 3];
    if (controller.empty() ? type != "cgroup2" : type != "cgroup" || !lists_controller(fields.back(), controller)) continue;
    const std::string root = fields[3] == "/" ? "" : unescape_mount_path(fields[3]);
    if (!(*group + "/").starts_with(root + "/")) continue;
    const std::vector<std::string> names = kernel_fields(group->substr(root.size()), '/');
    if (std::ranges::count(names, "..") != 0) continue;  // the group is outside this cgroup namespace
    folders.push_back(unescape_mount_path(fields[4]));
    for (const std::string& name : names) {
      if (!name.empty()) folders.push_back(folders.back() + "/" + name);
    }
  }
  return folders;
}

unsigned cores_by_affinity() {
  std::array<cpu_set_t, 8> sets{};  // the call fails if the set is smaller than the kernel's
  if (sched_getaffinity(0, sizeof sets, sets.data()) == 0) return static_cast<unsigned>(CPU_COUNT_S(sizeof sets, sets.data()));
  return static_cast<unsigned>(std::max(sysconf(_SC_NPROCESSORS_ONLN), 1L));
}

double cores_within_quotas(double cores, const KernelFiles& files) {
  const auto limit = [&](std::optional<uint64_t> quota, std::optional<uint64_t> period) {
    if (!quota || !period || *quota == 0 || *period == 0) return;
    cores = std::min(cores, static_cast<double>(*quota) / static_cast<double>(*period));
  };
  for (const std::string& folder : cgroup_folders("", files)) {
    const std::string quota_and_period = files(folder + "/cpu.max");
    limit(kernel_number(quota_and_period), kernel_number_after(quota_and_period, " "));
  }
  for (const std::string& folder : cgroup_folders("cpu", files))
    limit(kernel_number(files(folder + "/cpu.cfs_quota_us")), kernel_number(files(folder + "/cpu.cfs_period_us")));
  return cores;
}

std::string read_kernel_file(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

}  // namespace

Resources within_cgroups(Resources machine, const KernelFiles& files) {
  machine.cores = static_cast<unsigned>(std::ceil(cores_within_quotas(machine.cores, files)));
  const auto limit_memory = [&](std::optional<uint64_t> bytes) {
    if (bytes) machine.memory_bytes = std::min(machine.memory_bytes, *bytes);
  };
  for (const std::string& folder : cgroup_folders("", files)) {
    limit_memory(kernel_number(files(folder + "/memory.max")));
    limit_memory(kernel_number(files(folder + "/memory.high")));  // above it the process is throttled
  }
  for (const std::string& folder : cgroup_folders("memory", files)) {
    limit_memory(kernel_number(files(folder + "/memory.limit_in_bytes")));
    // It includes the ancestors that are not mounted.
    limit_memory(kernel_number_after(files(folder + "/memory.stat"), "hierarchical_memory_limit "));
  }
  return machine;
}

Resources machine_resources() {
  const auto pages = static_cast<uint64_t>(std::max(sysconf(_SC_PHYS_PAGES), 0L));
  const Resources machine{std::min(cores_by_affinity(), kServerCoresMax), pages * static_cast<uint64_t>(sysconf(_SC_PAGESIZE))};
  return within_cgroups(machine, read_kernel_file);
}

double usable_cores(unsigned assumed) {
  return cores_within_quotas(std::min(cores_by_affinity(), assumed == 0 ? kServerCoresMax : assumed), read_kernel_file);
}

double process_cpu_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

}  // namespace stator::server
