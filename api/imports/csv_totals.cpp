// A spreadsheet's row of totals has a function for each column: sum, average, minimum, maximum or count.
#include "api/imports/csv_totals.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "api/imports/spelling.h"
#include "model/text.h"

namespace stator::imports {
namespace {

constexpr size_t kTotalRowsMax = 100'000;  // further ones stay items, and are reported
constexpr size_t kTotalLabelBytesMax = 40;
constexpr std::array kDecimalMarks{DecimalMark::kPoint, DecimalMark::kComma};
constexpr auto kTotalWords = std::to_array<std::string_view>(
    {"total", "totals", "subtotal", "sum", "average", "summe", "gesamt", "gesamtsumme", "zwischensumme", "gesamtergebnis",
     "mittelwert", "somme", "total général", "suma", "total general", "totale", "totaal"});

enum class TotalLabel : uint8_t {
  kNone,
  kSuffix,  // "East Total" is a subtotal, but "Colgate Total" is a product
  kWord,
};

TotalLabel total_label_of(std::string_view text) {
  if (text.size() > kTotalLabelBytesMax) return TotalLabel::kNone;
  std::string word = model::lower_case(text);
  if (word.ends_with(':')) word.pop_back();
  if (word == "grand total" || word == "sub total" || std::ranges::find(kTotalWords, word) != kTotalWords.end())
    return TotalLabel::kWord;
  return word.ends_with(" total") ? TotalLabel::kSuffix : TotalLabel::kNone;
}

std::string_view field_at(const CsvRow& row, size_t column) {
  return column < row.fields.size() ? model::trimmed(row.fields[column].text) : std::string_view();
}

// Half a unit of the last digit that is shown.
double rounding_error_of(const std::string& number) {
  const size_t point = number.find('.');
  return 0.5 * std::pow(10.0, point == std::string::npos ? 0.0 : -static_cast<double>(number.size() - point - 1));
}

}  // namespace

CsvTotals::CsvTotals(std::vector<ColumnRole> columns) : columns_(std::move(columns)) {
  table_.columns.resize(columns_.size());
  file_.columns.resize(columns_.size());
}

CsvTotals::Match CsvTotals::match_field(const Part& part, size_t column, std::string_view field) {
  Match best = Match::kNone;
  bool is_number = false;
  for (size_t mark = 0; mark < kDecimalMarks.size(); ++mark) {
    const auto number = plain_number(field, kDecimalMarks[mark]);
    if (!number) continue;
    is_number = true;
    const double value = std::strtod(number->c_str(), nullptr);
    const Statistics& above = part.columns[column][mark];
    const auto equals = [&](double other, double tolerance = 0) {
      return std::abs(value - other) <= tolerance + 1e-6 * std::abs(value);
    };
    if (equals(above.sum) && value != 0) return Match::kSum;
    const auto count = static_cast<double>(above.count);
    const bool is_average = above.count != 0 && equals(above.sum / count, rounding_error_of(*number));
    if (is_average || equals(above.sum) || equals(above.min) || equals(above.max) || equals(count) ||
        equals(static_cast<double>(part.rows)))
      best = Match::kOtherFunction;
  }
  return is_number ? best : Match::kOtherFunction;
}

// The other functions match by chance too easily, so they count only beside a sum or below a row that has one.
bool CsvTotals::matches(const Part& part, const CsvRow& row) const {
  bool has_sum = false;
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (columns_[i].key || columns_[i].stated_text) continue;
    const Match match = match_field(part, i, field_at(row, i));
    if (match == Match::kNone) return false;
    has_sum = has_sum || match == Match::kSum;
  }
  return part.rows >= 2 && (has_sum || !candidates_.empty());
}

void CsvTotals::keep_as_item(const Label& label) {
  if (label.text.empty()) return;  // it has no key, which is an error of its own
  if (++kept_ == 1 || label.line < first_kept_.line) first_kept_ = label;
}

void CsvTotals::add_item(const CsvRow& row) {
  for (const Label& label : std::exchange(candidates_, {})) keep_as_item(label);
  ++table_.rows;
  ++file_.rows;
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (columns_[i].key || columns_[i].stated_text) continue;
    for (size_t mark = 0; mark < kDecimalMarks.size(); ++mark) {
      const auto number = plain_number(field_at(row, i), kDecimalMarks[mark]);
      if (!number) continue;
      const double value = std::strtod(number->c_str(), nullptr);
      for (Part* part : {&table_, &file_}) {
        Statistics& column = part->columns[i][mark];
        column = {column.count + 1, column.sum + value, std::min(column.min, value), std::max(column.max, value)};
      }
    }
  }
}

void CsvTotals::add(const CsvRow& row) {
  Label label{row.line, {}};
  bool has_label = false, lacks_key = false, key_is_word = false;
  for (size_t i = 0; i < columns_.size(); ++i) {
    const std::string_view field = field_at(row, i);
    lacks_key = lacks_key || (columns_[i].key && field.empty());
    const TotalLabel kind = columns_[i].stated_text ? TotalLabel::kNone : total_label_of(field);
    if (kind == TotalLabel::kNone) continue;
    has_label = true;
    key_is_word = key_is_word || (columns_[i].key && kind == TotalLabel::kWord);
    if (columns_[i].key) label.text = field;
  }
  if (!has_label || (label.text.empty() && !lacks_key)) return add_item(row);
  if (lacks_key) label.text.clear();
  const bool may_be_totals = (lacks_key || key_is_word) && lines_.size() + candidates_.size() < kTotalRowsMax;
  if (may_be_totals && (matches(table_, row) || matches(file_, row))) {
    candidates_.push_back(std::move(label));
  } else {
    keep_as_item(label);
  }
}

void CsvTotals::end_table() {
  for (const Label& label : std::exchange(candidates_, {})) lines_.push_back(label.line);
  table_.columns.assign(columns_.size(), {});
  table_.rows = 0;
}

bool CsvTotals::contains(uint64_t line) const { return std::ranges::binary_search(lines_, line); }

std::vector<std::string> CsvTotals::notes() const {
  std::vector<std::string> notes;
  if (!lines_.empty()) {
    notes.push_back("Line " + std::to_string(lines_.front()) + " has the sums of those above it and is left out" +
                    (lines_.size() > 1 ? ", like " + counted(lines_.size() - 1, "more row", "more rows") + " of totals." : "."));
  }
  if (kept_ != 0) {
    notes.push_back(
        "Line " + std::to_string(first_kept_.line) + " has the key " + excerpt(first_kept_.text) + " and is stored as an item" +
        (kept_ > 1 ? ", like " + counted(kept_ - 1, "similar row", "similar rows") : "") + ": remove it if it holds totals.");
  }
  return notes;
}

}  // namespace stator::imports
