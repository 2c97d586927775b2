// RecordAges: which records of transactions a leader may forget. Their timestamps alone do not tell. After a clock was set back
// they stand still, and after a jump forward they all look old. So the leader notes now and then up to which timestamp it has
// applied the log, and lets the steady clock measure the time since. Only the records from before its term go by the wall clock.
// Pure; belongs to one term.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>

#include "model/ids.h"

namespace stator::cluster {

class RecordAges {
 public:
  struct Mark {
    uint64_t steady_micros = 0;
    model::Stamp applied;
  };

  // `first` and `wall_micros` are as of the start of the term.
  RecordAges(uint64_t lifetime_micros, Mark first, uint64_t wall_micros)
      : lifetime_micros_(lifetime_micros), wall_micros_(wall_micros), marks_{first} {}

  // Returns the timestamp up to which records have outlived their time. It keeps a mark for each call within that time.
  model::Stamp look(Mark now) {
    marks_.push_back(now);
    const auto is_old = [&](const Mark& mark) { return mark.steady_micros + lifetime_micros_ <= now.steady_micros; };
    while (is_old(marks_[1])) marks_.pop_front();
    const Mark& oldest = marks_.front();
    if (is_old(oldest)) return oldest.applied;
    const uint64_t wall_micros = wall_micros_ + (now.steady_micros - oldest.steady_micros);
    return {std::min(oldest.applied.micros, wall_micros - std::min(wall_micros, lifetime_micros_))};
  }

 private:
  uint64_t lifetime_micros_;
  uint64_t wall_micros_;
  std::deque<Mark> marks_;  // the first one stays until the second one is old
};

}  // namespace stator::cluster
