// Marks in memory.
#include "cluster/items/recent_marks.h"

#include <algorithm>

namespace stator::cluster {

void RecentMarks::entry(raft::Index index) {
  if (through_ == kNone || index != through_ + 1) {
    marks_.clear();
    from_ = index - 1;
  }
  through_ = index;
}

void RecentMarks::add(std::string key, std::string value) {
  push({through_, {std::move(key), std::move(value)}});
}

void RecentMarks::push(Mark mark) {
  marks_.push_back(std::move(mark));
  if (marks_.size() <= kRecentMarksMax) return;
  from_ = std::max(from_, marks_.front().index);
  marks_.pop_front();
}

void RecentMarks::follow(const RecentMarks& newer) {
  if (newer.through_ == through_) return;
  if (through_ == kNone || newer.through_ == kNone || through_ > newer.through_ || through_ < newer.from_) {
    marks_.clear();
    from_ = through_ = newer.from_;
  }
  const auto first = std::ranges::upper_bound(newer.marks_, through_, {}, &Mark::index);
  for (auto mark = first; mark != newer.marks_.end(); ++mark) push(*mark);
  through_ = newer.through_;
}

void RecentMarks::forget() {
  marks_.clear();
  if (through_ != kNone) from_ = through_ + 1;
}

void RecentMarks::drop_through(raft::Index index) {
  for (; !marks_.empty() && marks_.front().index <= index; marks_.pop_front()) from_ = std::max(from_, marks_.front().index);
}

bool RecentMarks::next(raft::Index settled, size_t rows_max, raft::Index& through, std::vector<MarkRow>& rows) {
  if (through_ == kNone || settled < from_) return false;
  while (!marks_.empty() && marks_.front().index <= settled) marks_.pop_front();
  through = std::min(through, through_);
  raft::Index last = 0;
  for (const Mark& mark : marks_) {
    if (mark.index > through) break;
    if (rows.size() >= rows_max && mark.index != last) {
      through = last;
      break;
    }
    rows.push_back(mark.row);
    last = mark.index;
  }
  std::ranges::sort(rows, {}, &MarkRow::key);
  return true;
}

}  // namespace stator::cluster
