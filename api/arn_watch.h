// ArnWatch: collects the ARNs of tables, backups and streams that are parsed on this thread while it exists. Every such ARN
// passes through parse_table_arn(), wherever a request has it: in a member, a map's key, a statement or an iterator. So the
// gateway of a region learns which regions a request names without knowing the operation.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace stator::api {

class ArnWatch {
 public:
  ArnWatch() : outer_(std::exchange(current(), this)) {}
  ~ArnWatch() { current() = outer_; }
  ArnWatch(const ArnWatch&) = delete;
  ArnWatch& operator=(const ArnWatch&) = delete;

  static void note(std::string_view region, std::string_view arn) {
    if (ArnWatch* watch = current()) watch->by_region_.try_emplace(std::string(region), arn);
  }
  // The first ARN of each region.
  const std::map<std::string, std::string>& by_region() const { return by_region_; }

 private:
  static ArnWatch*& current() {
    thread_local ArnWatch* watch = nullptr;
    return watch;
  }

  ArnWatch* const outer_;
  std::map<std::string, std::string> by_region_;
};

}  // namespace stator::api
