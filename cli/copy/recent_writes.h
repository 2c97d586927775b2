// RecentWrites: the last items that a copy has written, which show later whether its target has gone back in time. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "client/batch_writer.h"

namespace stator::cli {

struct RecentWrite {
  std::string key;     // canonical JSON
  std::string digest;  // digest_of_written() the item
};

// Of a key whose item at the target is not the one that was written.
struct ChangedWrite {
  std::string found;       // digest_of_written() the target's item
  bool explained = false;  // by something other than a lost write
};
using ChangedWrites = std::map<std::string, ChangedWrite>;  // by key

// Returns an empty text for an empty one, which stands for an absent item.
std::string digest_of_written(std::string_view item);

// What RecentWrites needs to know of a page.
struct WrittenPage {
  explicit WrittenPage(const std::vector<client::BatchWriter::Entry>& page);

  std::vector<RecentWrite> sample;
  std::vector<size_t> keys;  // the sorted hashes of all its keys; a collision only shortens the list of writes
};

struct RecentWrites {
  std::vector<RecentWrite> writes;  // up to 100, the newest first; each key once

  // Call it once the target has the whole page, and no later than the position after the page is recorded.
  void add(const WrittenPage& page);

  // An earlier state of the target lacks the newest writes, whereas somebody's edit of an item leaves the others alone. So this
  // is true if, going back from the newest write, there are at some point as many lost writes as items that are still in place.
  bool shows_rewind(const ChangedWrites& changed) const;
};

}  // namespace stator::cli
