// Asking the cluster, and wiping (folder_replacement.h).
#include "tests/simulation/node/disks/folder_replacement.h"

#include <spdlog/spdlog.h>

#include <string>
#include <vector>

#include "cluster/wire/init_messages.h"
#include "storage/files/cluster_file.h"
#include "storage/files/damage_mark.h"
#include "storage/files/layout.h"
#include "tests/simulation/node/disks/file_faults.h"

namespace stator::simulated::disks {
namespace {

constexpr Nanos kCondemnTimeout = 20 * kSecond;

Replacement not_replaced(const std::string& why) {
  spdlog::critical("the damaged data folder is not replaced: {}", why);
  return Replacement::kRefused;
}

void erase_tree(storage::FileSystem& files, const std::string& path) {
  std::vector<std::string> names;
  if (!files.GetChildren(path, &names).ok()) {
    (void)files.RemoveFile(path);
    return;
  }
  for (const std::string& name : names) erase_tree(files, path + "/" + name);
  (void)files.sync_directory(path);
  (void)files.RemoveDir(path);
}

}  // namespace

Replacement replace_marked_folder(Cluster& cluster, Host& host) {
  const On on(host.machine);
  Disk& files = host.disk;
  const auto former = storage::read_former_cluster(files, kDataFolder);
  const bool begun = !former || former->has_value();
  if (!begun && !storage::damage_mark(files, kDataFolder)) return Replacement::kSound;
  const auto folder = storage::DataFolder::open(files, kDataFolder);  // finishes a wipe
  if (!folder) return not_replaced(folder.error().text());
  const bool marked = storage::damage_mark(files, kDataFolder).has_value();
  auto file = storage::read_cluster_file(files, kDataFolder);
  if (!marked && (!file || file->has_value())) return Replacement::kSound;
  if (file && !*file) file = storage::read_former_cluster(files, kDataFolder);
  if (!file) return not_replaced(file.error().text());
  if (!*file) return not_replaced("the data folder does not say which cluster it belongs to");
  if (!marked) return Replacement::kWiped;

  cluster::Incarnation incarnation{};
  if (!cluster::from_hex((*folder)->incarnation(), incarnation)) return not_replaced("the data folder has no incarnation");
  const cluster::AdministerState answer = cluster.condemn((*file)->node, incarnation, kCondemnTimeout);
  if (answer == cluster::AdministerState::kRefused) return not_replaced("the cluster refuses");
  if (answer != cluster::AdministerState::kDone) return Replacement::kNotYet;
  if (auto kept = storage::keep_former_cluster(files, kDataFolder, **file); !kept) return not_replaced(kept.error().text());
  if (auto wiped = (*folder)->wipe(); !wiped) return not_replaced(wiped.error().text());
  return Replacement::kWiped;
}

void erase_folder(Host& host) {
  erase_tree(host.disk.faulty(), kDataFolder);
  (void)host.disk.faulty().sync_directory("/");
}

}  // namespace stator::simulated::disks
