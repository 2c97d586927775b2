// RecentMarks: the marks (index_marks.h) that a partition's newest entries left, kept in memory beside the rows. The leader's feed
// takes them from here where they reach back to what it has settled: LevelDB keeps deleted rows until a compaction, and who looks
// for the few marks that there are among the rows passes over all that were there before. Pure; one thread at a time.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "cluster/items/index_feed.h"
#include "raft/entry.h"

namespace stator::cluster {

inline constexpr size_t kRecentMarksMax = 2048;  // older ones are only in the rows
inline constexpr size_t kRecentMarkBytesMax = size_t{256} * 1024;  // of their keys and values

class RecentMarks {
 public:
  // The next entry is applied, and leaves these marks. One that does not follow the one before begins anew.
  void entry(raft::Index index);
  void add(std::string key, std::string value);
  // Takes over what `newer`, which sees every entry, has and this does not.
  void follow(const RecentMarks& newer);
  // The rows are to be read before anything is taken from here again.
  void forget();
  // The marks of entries up to `index` are only in the rows from now on.
  void drop_through(raft::Index index);

  // Whether the marks of all entries above `settled` are here; then `rows` are the oldest of them, in order of their keys: of whole
  // entries, until there are `rows_max`. `through` comes as the newest entry that may be looked at, and is what they settle.
  bool next(raft::Index settled, size_t rows_max, raft::Index& through, std::vector<MarkRow>& rows);

 private:
  static constexpr raft::Index kNone = ~raft::Index{0};
  struct Mark {
    raft::Index index;
    MarkRow row;
  };
  void push(Mark mark);
  void pop();
  void clear();

  std::deque<Mark> marks_;
  size_t bytes_ = 0;
  raft::Index from_ = kNone;  // the marks of all entries above it, up to through_, are here
  raft::Index through_ = kNone;
};

}  // namespace stator::cluster
