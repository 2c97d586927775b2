// Wildcards are kept as bytes that UTF-8 does not have, so that `${*}` and a variable's value, whatever a client put there, stand
// for themselves.
#include "api/access/policy/pattern.h"

#include <algorithm>
#include <cstdint>

#include "model/text.h"
#include "model/text_search.h"

namespace stator::policy {
namespace {

constexpr char kAny = '\xFF';
constexpr char kOne = '\xFE';
constexpr size_t kArnParts = 6;
constexpr uint64_t kAttemptSteps = 16;  // of Work, for trying a pattern or a piece

bool is_continuation(char c) { return (static_cast<unsigned char>(c) & 0xC0) == 0x80; }

// After the character at `at`, of one byte or several.
size_t next_character(std::string_view text, size_t at) {
  for (++at; at < text.size() && is_continuation(text[at]); ++at) continue;
  return at;
}

constexpr size_t kNoMatch = std::string_view::npos;

bool has_wildcards(std::string_view text) { return text.find(kAny) != kNoMatch || text.find(kOne) != kNoMatch; }

// A piece is the text between two stars. Returns where it ends if it matches at the start of `text`.
size_t match_piece(std::string_view piece, std::string_view text, bool ignore_case) {
  size_t t = 0;
  for (const char c : piece) {
    if (t == text.size()) return kNoMatch;
    if (c != kOne && c != text[t] && !(ignore_case && model::to_lower(c) == model::to_lower(text[t]))) return kNoMatch;
    t = c == kOne ? next_character(text, t) : t + 1;
  }
  return t;
}

// The Shift-And search, which takes a step for each 64 bytes of the piece and each byte of the text. Bit i of `state` says that
// the first i + 1 bytes of the piece match up to here.
size_t find_piece_by_bits(std::string_view piece, std::string_view text, bool ignore_case, Work& work) {
  const size_t words = (piece.size() + 63) / 64;
  if (!work.add(2 * (words + 1) * (256 + text.size()))) return kNoMatch;
  const auto row = [&](char c) { return words * static_cast<unsigned char>(ignore_case ? model::to_lower(c) : c); };
  std::vector<uint64_t> places(256 * words), state(words);
  for (size_t i = 0; i < piece.size(); ++i) places[row(piece[i]) + i / 64] |= uint64_t{1} << (i % 64);
  const uint64_t* any = &places[row(kOne)];
  for (size_t t = 0; t < text.size(); ++t) {
    const uint64_t* same = &places[row(text[t])];
    const bool inside = is_continuation(text[t]);  // then a `?` keeps the character that it has begun
    uint64_t carry = 1;
    for (size_t w = 0; w < words; ++w) {
      const uint64_t before = state[w], moved = before << 1 | carry;
      state[w] = (moved & same[w]) | ((inside ? before : moved) & any[w]);
      carry = before >> 63;
    }
    if ((state.back() >> ((piece.size() - 1) % 64) & 1) != 0) return next_character(text, t);
  }
  return kNoMatch;
}

// Returns where the first match of the piece ends.
size_t find_piece(std::string_view piece, std::string_view text, bool ignore_case, Work& work) {
  constexpr size_t kShortPieceBytes = 16;
  if (!work.add(kAttemptSteps) || piece.size() > text.size()) return kNoMatch;
  if (!ignore_case && piece.find(kOne) == std::string_view::npos) {
    const size_t at = model::find_text(text, piece);
    work.add(4 * (std::min(at, text.size()) + piece.size()));
    return at == kNoMatch ? kNoMatch : at + piece.size();
  }
  if (piece.size() > kShortPieceBytes) return find_piece_by_bits(piece, text, ignore_case, work);
  for (size_t at = 0; at <= text.size() && work.add(4 + (2 * piece.size())); at = next_character(text, at)) {
    if (const size_t end = match_piece(piece, text.substr(at), ignore_case); end != kNoMatch) return at + end;
  }
  return kNoMatch;
}

bool ends_with_piece(std::string_view piece, std::string_view text, bool ignore_case) {
  size_t at = text.size();
  for (size_t i = piece.size(); i-- > 0;) {
    if (at == 0) return false;
    for (--at; piece[i] == kOne && at > 0 && is_continuation(text[at]);) --at;
  }
  return match_piece(piece, text.substr(at), ignore_case) == text.size() - at;
}

// The first match of each piece is as good as any later one, so no part of the text is searched twice.
bool matches_text(std::string_view pattern, std::string_view text, bool ignore_case, Work& work) {
  // This covers the first and the last piece. A `?` takes any number of bytes where the text is not UTF-8.
  const size_t compared = pattern.find(kOne) == std::string_view::npos ? std::min(pattern.size(), text.size()) : text.size();
  if (!work.add(kAttemptSteps + (pattern.size() / 16) + compared)) return false;
  size_t star = pattern.find(kAny);
  size_t end = match_piece(pattern.substr(0, star), text, ignore_case);
  if (star == std::string_view::npos) return end == text.size();
  while (end != kNoMatch) {
    text.remove_prefix(end);
    pattern.remove_prefix(star + 1);
    star = pattern.find(kAny);
    if (star == std::string_view::npos) return ends_with_piece(pattern, text, ignore_case);
    end = find_piece(pattern.substr(0, star), text, ignore_case, work);
  }
  return false;
}

}  // namespace

model::Result<Pattern, std::string> Pattern::parse(std::string_view text, Reading reading) {
  Pattern pattern;
  pattern.ignore_case_ = reading.ignore_case;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (reading.wildcards && (c == '*' || c == '?')) {
      const bool repeated = c == '*' && pattern.text_.ends_with(kAny) &&
                            (pattern.variables_.empty() || pattern.variables_.back().at < pattern.text_.size());
      if (!repeated) pattern.text_.push_back(c == '*' ? kAny : kOne);
      continue;
    }
    if (!reading.variables || c != '$' || i + 1 >= text.size() || text[i + 1] != '{') {
      pattern.text_.push_back(c);
      continue;
    }
    const size_t end = text.find('}', i);
    if (end == std::string_view::npos) return model::Failure("the variable in '" + std::string(text) + "' has no end");
    std::string_view inside = text.substr(i + 2, end - i - 2);
    i = end;
    if (inside == "*" || inside == "?" || inside == "$") {
      pattern.text_ += inside;
      continue;
    }
    Variable variable{pattern.text_.size(), {}, std::nullopt};
    if (const size_t comma = inside.find(','); comma != std::string_view::npos) {
      const std::string_view fallback = model::trimmed(inside.substr(comma + 1), " ");
      if (fallback.size() < 2 || fallback.front() != '\'' || fallback.back() != '\'')
        return model::Failure("a variable's default stands in quotes: ${key, 'default'}, not ${" + std::string(inside) + "}");
      variable.fallback = fallback.substr(1, fallback.size() - 2);
      inside = inside.substr(0, comma);
    }
    variable.key = model::lower_case(model::trimmed(inside, " "));
    if (variable.key.find(':') == std::string::npos)
      return model::Failure("${" + std::string(inside) + "} is no variable: it names a condition key, as ${aws:username}");
    pattern.variables_.push_back(std::move(variable));
  }
  return pattern;
}

std::optional<std::string> Pattern::resolved(const Context& context, size_t values_bytes_max) const {
  if (!context.work().add(text_.size())) return std::nullopt;
  std::string out;
  size_t done = 0;
  for (const Variable& variable : variables_) {
    out.append(text_, done, variable.at - done);
    done = variable.at;
    const ContextValues found = context.look_up(variable.key);
    const bool single = !found.list && found.values.size() == 1;
    if (!single && !variable.fallback) return std::nullopt;
    const std::string& value = single ? found.values.front() : *variable.fallback;
    if (value.size() > values_bytes_max) return std::nullopt;
    values_bytes_max -= value.size();
    context.work().add(value.size());
    if (has_wildcards(value)) return std::nullopt;  // no text: it would act as a wildcard
    out += value;
  }
  return out.append(text_, done);
}

bool Pattern::matches(std::string_view value, const Context& context) const {
  if (variables_.empty()) return matches_text(text_, value, ignore_case_, context.work());
  // Variables stand for plain text, so longer ones cannot match. A client could otherwise have megabytes built for each value.
  const auto text = resolved(context, value.size());
  return text && matches_text(*text, value, ignore_case_, context.work());
}

std::optional<std::string_view> Pattern::literal() const {
  if (ignore_case_ || !variables_.empty() || has_wildcards(text_)) return std::nullopt;
  return text_;
}

bool Pattern::is_resolved(const Context& context) const { return variables_.empty() || resolved(context, SIZE_MAX).has_value(); }

std::vector<Pattern> Pattern::arn_parts() const {
  std::vector<Pattern> parts;
  size_t from = 0;
  while (true) {
    const size_t colon = parts.size() + 1 < kArnParts ? text_.find(':', from) : std::string::npos;
    const size_t end = std::min(colon, text_.size());
    Pattern part;
    part.ignore_case_ = ignore_case_;
    part.text_ = text_.substr(from, end - from);
    for (const Variable& variable : variables_) {
      if (variable.at < from || variable.at > end) continue;
      part.variables_.push_back(variable);
      part.variables_.back().at -= from;
    }
    parts.push_back(std::move(part));
    if (colon == std::string::npos) return parts;
    from = colon + 1;
  }
}

}  // namespace stator::policy
