// JsonStream: runs a NodeReader over a stream of any length. What is parsed in one go is bounded by kRecordBytesMax. Pure.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "api/imports/input.h"
#include "api/imports/node.h"

namespace stator::imports {

class JsonStream {
 public:
  JsonStream(std::unique_ptr<Input> input, Syntax syntax) : window_(std::move(input)), syntax_(syntax) {}

  // Calls `parse` with a reader at the current position, and again with more text for as long as it runs into the end of the
  // window. Consumes nothing: accept() does.
  template <class Parse>
  auto attempt(const Parse& parse) -> decltype(parse(std::declval<NodeReader&>())) {
    while (true) {
      const auto [text, whole] = visible();
      NodeReader reader(text, syntax_, line_, &symbols_);
      auto result = parse(reader);
      end_ = reader.position();
      end_line_ = reader.line();
      cut_off_ = !whole && end_ + kLookaheadBytes > text.size();
      if (!cut_off_) return result;
      if (!window_.grow()) return problem(line_, kRecordTooLarge);
    }
  }
  // Of the last attempt: whether it ended only because of kRecordBytesMax, and what it read.
  bool cut_off() const { return cut_off_; }
  std::string_view attempted() const { return window_.text().substr(0, end_); }
  void accept();

  // Between values. `comments`: also in JSON, as people put them above its values.
  void skip_space(bool comments = false);
  void skip_line();
  // After a failed attempt at a top-level value: goes to the next line that can start one. Whether that is the very next line.
  bool recover();
  bool take(std::string_view mark);
  char peek();  // '\0' at the end
  bool at_end() { return window_.fill(1), window_.text().empty(); }

  // Ion's $ion_symbol_table::{...}, and $ion_1_0, which empties it.
  Result<void> define_symbols(const Node& table);
  void reset_symbols() { symbols_.clear(), symbol_bytes_ = 0; }

  Syntax syntax() const { return syntax_; }
  uint64_t line() const { return line_; }
  uint64_t position() const { return window_.position(); }
  // Where a comment opened that took the rest of the stream; 0: none did.
  uint64_t open_comment_line() const { return open_comment_line_; }
  const std::optional<Problem>& failure() const { return window_.failure(); }

 private:
  static constexpr size_t kLookaheadBytes = 16;  // NodeReader looks no further beyond where it stops

  // The text for an attempt, and whether more would not change it.
  std::pair<std::string_view, bool> visible() const;

  TextWindow window_;
  const Syntax syntax_;
  uint64_t line_ = 1;
  uint64_t indentation_ = 0;  // spaces since the last line end that skip_space() passed
  uint64_t open_comment_line_ = 0;
  size_t end_ = 0;
  uint64_t end_line_ = 1;
  bool cut_off_ = false;
  // Up to here a failed attempt has read, and values are read line by line: else each line could scan all that follow.
  uint64_t failed_until_ = 0;
  std::vector<std::string> symbols_;
  size_t symbol_bytes_ = 0;
};

}  // namespace stator::imports
