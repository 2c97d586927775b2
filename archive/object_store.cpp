// What all kinds of store share.
#include "archive/object_store.h"

#include <algorithm>

namespace stator::archive {

Result<void> ObjectStore::visit_names(const std::string& prefix, const NameVisitor& visit) const {
  const auto names = list(prefix);
  if (!names) return Failure(names.error());
  for (const std::string& name : *names) {
    if (!visit(name)) break;
  }
  return {};
}

Result<std::vector<std::string>> ObjectStore::list_by_visiting(const std::string& prefix) const {
  std::vector<std::string> names;
  const auto visited = visit_names(prefix, [&](const std::string& name) {
    names.push_back(name);
    return true;
  });
  if (!visited) return Failure(visited.error());
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  return names;
}

Result<void> remove_all(ObjectStore& store, const std::string& prefix) {
  const auto names = store.list(prefix);
  if (!names) return Failure(names.error());
  for (const std::string& name : *names) {
    if (auto removed = store.remove(name); !removed) return removed;
  }
  return {};
}

}  // namespace stator::archive
