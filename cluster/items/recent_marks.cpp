// Marks in memory.
#include "cluster/items/recent_marks.h"

#include <algorithm>

namespace stator::cluster {

void RecentMarks::entry(raft::Index index) {
  if (through_ == kNone || index != through_ + 1) {
    clear();
    from_ = index - 1;
  }
  through_ = index;
}

void RecentMarks::add(std::string key, std::string value) {
  push({through_, {std::move(key), std::move(value)}});
}

void RecentMarks::push(Mark mark) {
  bytes_ += mark.row.key.size() + mark.row.value.size();
  marks_.push_back(std::move(mark));
  for (; marks_.size() > kRecentMarksMax || bytes_ > kRecentMarkBytesMax; pop()) from_ = std::max(from_, marks_.front().index);
}

void RecentMarks::pop() {
  bytes_ -= marks_.front().row.key.size() + marks_.front().row.value.size();
  marks_.pop_front();
}

void RecentMarks::clear() {
  marks_.clear();
  bytes_ = 0;
}

void RecentMarks::follow(const RecentMarks& newer) {
  if (newer.through_ == through_) return;
  if (through_ == kNone || newer.through_ == kNone || through_ > newer.through_ || through_ < newer.from_) {
    clear();
    from_ = through_ = newer.from_;
  }
  const auto first = std::ranges::upper_bound(newer.marks_, through_, {}, &Mark::index);
  for (auto mark = first; mark != newer.marks_.end(); ++mark) push(*mark);
  through_ = newer.through_;
}

void RecentMarks::forget() {
  clear();
  if (through_ != kNone) from_ = through_ + 1;
}

void RecentMarks::drop_through(raft::Index index) {
  for (; !marks_.empty() && marks_.front().index <= index; pop()) from_ = std::max(from_, marks_.front().index);
}

bool RecentMarks::next(raft::Index settled, size_t rows_max, raft::Index& through, std::vector<MarkRow>& rows) {
  if (through_ == kNone || settled < from_) return false;
  while (!marks_.empty() && marks_.front().index <= settled) pop();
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
