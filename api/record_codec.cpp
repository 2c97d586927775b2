// The parts of the record codec that do not depend on a record's type.
#include "api/record_codec.h"

#include <cstdlib>

#include "api/validation.h"
#include "model/table_record.h"
#include "model/text.h"

namespace stator::api::json {
namespace {

constexpr uint64_t kBoundedNumberMax = uint64_t{1} << 62U;
constexpr uint64_t kBoundedStampMax = 253'402'300'799'000'000;  // the end of the year 9999

bool read_unsigned(const Value& in, uint64_t& value, Rules rules, uint64_t bound) {
  uint64_t number = 0;
  if (in.get(number) != simdjson::SUCCESS || ((rules & kBounded) != 0 && number > bound)) return false;
  value = number;
  return true;
}

}  // namespace

bool read_value(const Value& in, std::string& value, Rules rules) {
  if (!in.is_string() && (rules & kCoerce) == 0) return false;
  value = text_of(in);
  return true;
}

bool read_value(const Value& in, bool& value, Rules rules) {
  if (!in.is_bool() && (rules & kCoerce) == 0) return false;
  value = truth_of(in);
  return true;
}

bool read_value(const Value& in, int64_t& value, Rules rules) {
  return (in.is_int64() || (rules & kCoerce) != 0) && to_integer(in, value);
}

bool read_value(const Value& in, uint64_t& value, Rules rules) { return read_unsigned(in, value, rules, kBoundedNumberMax); }

bool read_value(const Value& in, double& value, Rules /*rules*/) { return in.get(value) == simdjson::SUCCESS; }

bool read_value(const Value& in, model::Stamp& value, Rules rules) {
  return read_unsigned(in, value.micros, rules, kBoundedStampMax);
}

bool read_value(const Value& in, model::Protections& value, Rules /*rules*/) {
  if (in.is_string()) value = model::Protections::parse(text_of(in));
  return in.is_string();
}

bool parse_key(std::string_view name, std::string& key) {
  key = name;
  return true;
}

bool parse_key(std::string_view name, uint64_t& key) {
  const auto number = model::to_number<uint64_t>(name);
  if (number) key = *number;
  return number.has_value();
}

void Fields::require(bool valid, std::string_view name) {
  if (!valid && wrong_.empty()) wrong_ = name;
}

void Fields::bytes(std::string_view name, std::string& value, Rules rules) {
  const auto parse = [](std::string_view stored) { return is_base64(stored) ? std::optional(unbase64(stored)) : std::nullopt; };
  text(name, value, base64, parse, rules);
}

void Fields::table(std::string_view name, model::Table& value) {
  std::string record = reading() ? std::string() : model::encode_table_record(value);
  bytes(name, record);
  if (!reading()) return;
  auto decoded = model::decode_table_record(record);
  require(decoded.ok(), name);
  if (decoded) value = std::move(*decoded);
}

void Fields::digits(std::string_view name, uint64_t& value) {
  std::string stored = std::to_string(value);
  (*this)(name, stored);
  if (reading()) value = std::strtoull(stored.c_str(), nullptr, 10);
}

bool Fields::write_key(std::string_view name, bool empty, Rules rules) {
  if (empty && (rules & kOmitEmpty) != 0) return false;
  out_->key(name);
  return true;
}

std::optional<Value> Fields::find(std::string_view name, Rules rules) {
  const auto found = member(in_, name);
  check_type(found || (rules & kOmitEmpty) != 0, name, rules);
  return found;
}

std::vector<Value> Fields::find_objects(std::string_view name, Rules rules) {
  std::vector<Value> elements;
  const auto list = find(name, rules);
  if (!list) return elements;
  check_type(list->is_array(), name, rules);
  for (const Value element : array_of(*list)) {
    check_type(element.is_object(), name, rules);
    if (element.is_object() || (rules & kCoerce) != 0) elements.push_back(element);
  }
  return elements;
}

}  // namespace stator::api::json
