// Marks the parts of a message that come from outside, so that logs, problems and bug reports can omit them. Pure.
//
// The marks are quotation marks, so a log file that keeps them is readable, and a bug report can redact it later. Marked text
// cannot contain a mark. If a message is cut, all text on the open side of a lone mark counts as marked.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "model/text.h"

namespace stator::model {

struct TextMarks {
  std::string_view open;
  std::string_view close;
};

inline constexpr TextMarks kConfidentialMarks{"‹", "›"};
inline constexpr TextMarks kLogOnlyMarks{"«", "»"};
inline constexpr std::string_view kRedacted = "[redacted]";

// Replaces each marked part, with its marks.
inline std::string replace_marked(std::string_view text, TextMarks marks, std::string_view replacement) {
  std::string out;
  while (true) {
    const size_t open = text.find(marks.open), close = text.find(marks.close);
    if (open == close) return out.append(text);  // there is neither
    if (open < close) out.append(text.substr(0, open));
    out.append(replacement);
    if (close == std::string_view::npos) return out;
    text.remove_prefix(close + marks.close.size());
  }
}

// Replaces the marks, and keeps the text between them.
inline std::string replace_marks(std::string_view text, std::string_view replacement) {
  std::string out(text);
  for (const std::string_view mark :
       {kConfidentialMarks.open, kConfidentialMarks.close, kLogOnlyMarks.open, kLogOnlyMarks.close}) {
    for (size_t at = out.find(mark); at != std::string::npos; at = out.find(mark, at)) out.replace(at, mark.size(), replacement);
  }
  return out;
}

// The marks within `text` become apostrophes. Removing them could join the bytes around one into a new mark.
inline std::string between_marks(std::string_view text, TextMarks marks) {
  return std::string(marks.open).append(replace_marks(text, "'")).append(marks.close);
}

// For text that may contain a secret or an item, such as another program's output. A log shows it only with --dev.
inline std::string confidential(std::string_view text) { return between_marks(text, kConfidentialMarks); }

// For text that the operator needs in the log, but would not publish, such as a line of a file of --init.
inline std::string log_only(std::string_view text) {
  return between_marks(replace_marked(text, kConfidentialMarks, kRedacted), kLogOnlyMarks);
}

// For problems, statuses and bug reports.
inline std::string redacted(std::string_view message) {
  return replace_marked(replace_marked(message, kConfidentialMarks, kRedacted), kLogOnlyMarks, kRedacted);
}

// Like redacted(), but "TYPE: ‹message›" becomes "TYPE".
inline std::string without_details(std::string_view message) {
  const std::string detail = ": " + std::string(kRedacted);
  std::string out = redacted(message);
  for (size_t at = out.find(detail); at != std::string::npos; at = out.find(detail, at)) out.erase(at, detail.size());
  return out;
}

// For a reader who may see everything, such as the user of a command.
inline std::string unmarked(std::string_view message) { return replace_marks(message, ""); }

// Returns `text` if it has the form of an error's type, such as NoSuchKey or java.io.IOException, and otherwise nothing. The
// limit on digits excludes most keys, tokens and ids.
inline std::string error_type(std::string_view text) {
  constexpr size_t kBytesMax = 128;
  constexpr std::ptrdiff_t kDigitsMax = 4;
  const auto is_letter = [](char c) { return to_lower(c) != to_upper(c); };
  const auto is_allowed = [&](char c) { return is_letter(c) || is_digit(c) || std::string_view("._:$<>\\").contains(c); };
  const bool has_form = text.size() <= kBytesMax && std::ranges::all_of(text, is_allowed) &&
                        std::ranges::any_of(text, is_letter) && std::ranges::count_if(text, is_digit) <= kDigitsMax;
  return std::string(has_form ? text : "");
}

// Another program's error as "TYPE: ‹message›". `fallback` stands in for a type that is missing or has another form.
inline std::string outside_error(std::string_view type, std::string_view message, std::string_view fallback) {
  const std::string kept = error_type(type);
  std::string detail(kept.empty() ? type : "");
  detail.append(detail.empty() || message.empty() ? "" : ": ").append(message);
  return (kept.empty() ? std::string(fallback) : kept) + (detail.empty() ? "" : ": " + confidential(detail));
}

}  // namespace stator::model
