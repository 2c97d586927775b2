// One pass over the text. Pure.
#include "api/partiql/lexer.h"

#include <algorithm>

#include "model/text.h"

namespace stator::partiql {
namespace {

bool begins_word(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$'; }
bool is_space(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

class Lexer {
 public:
  Lexer(std::string_view text, std::vector<Token>& tokens) : text_(text), tokens_(tokens) {}

  bool run() {
    while (skip_space()) {
      if (at_ == text_.size()) {
        add(TokenKind::kEnd, 0);
        return true;
      }
      if (!next()) return false;
    }
    return false;
  }

 private:
  char peek(size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0'; }

  void add(TokenKind kind, size_t length) {
    tokens_.push_back({kind, static_cast<uint32_t>(at_), static_cast<uint32_t>(length)});
    at_ += length;
  }

  // False: a comment does not end.
  bool skip_space() {
    while (at_ < text_.size()) {
      if (is_space(text_[at_])) {
        ++at_;
      } else if (peek() == '-' && peek(1) == '-') {
        at_ = std::min(text_.find_first_of("\r\n", at_), text_.size());
      } else if (peek() == '/' && peek(1) == '*') {
        const size_t end = text_.find("*/", at_ + 2);
        if (end == std::string_view::npos) return false;
        at_ = end + 2;
      } else {
        break;
      }
    }
    return true;
  }

  bool next() {
    const char c = peek();
    if (c == '\'') return quoted(TokenKind::kString, c);
    if (c == '"') return quoted(TokenKind::kQuotedName, c);
    if (c == '`') return quoted(TokenKind::kIon, c);
    if (model::is_digit(c) || (c == '.' && model::is_digit(peek(1)))) return number();
    if (begins_word(c) || (c == '@' && begins_word(peek(1)))) {
      size_t end = at_ + 1;
      while (end < text_.size() && (begins_word(text_[end]) || model::is_digit(text_[end]))) ++end;
      if (c == '@') ++at_;  // `@name` is the name
      add(TokenKind::kWord, end - at_);
      return true;
    }
    return symbol(c);
  }

  bool quoted(TokenKind kind, char quote) {
    size_t end = at_ + 1;
    while (true) {
      end = text_.find(quote, end);
      if (end == std::string_view::npos) return false;
      ++end;
      const bool doubled = kind != TokenKind::kIon && end < text_.size() && text_[end] == quote;
      if (!doubled) break;
      ++end;
    }
    add(kind, end - at_);
    return true;
  }

  size_t digits(size_t from) const {
    while (from < text_.size() && model::is_digit(text_[from])) ++from;
    return from;
  }

  // `1..2` and `1e+` are none; what follows a whole number is the next token.
  bool number() {
    size_t end = digits(at_);
    if (end < text_.size() && text_[end] == '.') {
      const size_t after = digits(end + 1);
      if (after == end + 1 && after < text_.size() && text_[after] == '.') return false;
      end = after;
    }
    if (end < text_.size() && (text_[end] == 'e' || text_[end] == 'E')) {
      size_t exponent = end + 1;
      if (exponent < text_.size() && (text_[exponent] == '+' || text_[exponent] == '-')) ++exponent;
      end = digits(exponent);
      if (end == exponent) return false;
    }
    add(TokenKind::kNumber, end - at_);
    return true;
  }

  bool symbol(char c) {
    struct Symbol {
      std::string_view text;
      TokenKind kind;
    };
    static constexpr Symbol kPairs[] = {{"<<", TokenKind::kLeftBag},        {">>", TokenKind::kRightBag},
                                        {"<=", TokenKind::kLessOrEqual},    {"<>", TokenKind::kNotEqual},
                                        {">=", TokenKind::kGreaterOrEqual}, {"!=", TokenKind::kNotEqual},
                                        {"||", TokenKind::kOtherOperator}};
    static constexpr Symbol kSingles[] = {
        {",", TokenKind::kComma},        {".", TokenKind::kDot},        {"*", TokenKind::kStar},
        {"(", TokenKind::kLeftParen},    {")", TokenKind::kRightParen}, {"[", TokenKind::kLeftBracket},
        {"]", TokenKind::kRightBracket}, {"{", TokenKind::kLeftBrace},  {"}", TokenKind::kRightBrace},
        {":", TokenKind::kColon},        {";", TokenKind::kSemicolon},  {"=", TokenKind::kEqual},
        {"<", TokenKind::kLess},         {">", TokenKind::kGreater},    {"+", TokenKind::kPlus},
        {"-", TokenKind::kMinus},        {"?", TokenKind::kParameter},  {"/", TokenKind::kOtherOperator},
        {"%", TokenKind::kOtherOperator}};
    for (const Symbol& pair : kPairs) {
      if (text_.substr(at_, 2) == pair.text) return add(pair.kind, 2), true;
    }
    for (const Symbol& single : kSingles) {
      if (c == single.text.front()) return add(single.kind, 1), true;
    }
    return false;
  }

  const std::string_view text_;
  std::vector<Token>& tokens_;
  size_t at_ = 0;
};

// Bytes that begin a character of UTF-8.
size_t characters(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xC0) != 0x80; }));
}

}  // namespace

bool read_tokens(std::string_view text, std::vector<Token>& tokens) { return Lexer(text, tokens).run(); }

std::string unquoted(std::string_view text, const Token& token) {
  const std::string_view inner = text.substr(token.offset + 1, token.length - 2);
  const char quote = text[token.offset];
  std::string out;
  out.reserve(inner.size());
  for (size_t i = 0; i < inner.size(); ++i) {
    out.push_back(inner[i]);
    if (inner[i] == quote) ++i;  // the second of two
  }
  return out;
}

std::string place_of(std::string_view text, const Token& token) {
  const std::string_view before = text.substr(0, token.offset);
  const size_t line = before.rfind('\n');
  const std::string_view in_line = line == std::string_view::npos ? before : before.substr(line + 1);
  return std::to_string(1 + std::ranges::count(before, '\n')) + ":" + std::to_string(1 + characters(in_line)) + ":" +
         std::to_string(characters(text_of(text, token)));
}

}  // namespace stator::partiql
