// Encodes and decodes the JSON records that Stator stores or sends between nodes. Pure.
//
// A record has one field list: a function that names its members in the order in which they are written. The same function runs
// for both directions, so it must not change the record unless reading() is true.
//
//   void group_fields(json::Fields& field, Group& group) {
//     field("Id", group.id);
//     field("Created", group.created, json::kOmitEmpty);
//   }
//   std::string text = json::encode(group, group_fields);
//   std::optional<Group> again = json::decode(text, group_fields);
//
// Documents are compared by their bytes, and nodes of earlier releases search them as text, so the order of members and the rules
// for leaving them out are part of the format (tests/data/records.txt).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "api/json.h"
#include "api/record_values.h"
#include "model/table.h"

namespace stator::api::json {

// The members of one JSON object, which is either being written or being read. Unknown members are ignored. Names must outlive
// this object.
class Fields {
 public:
  explicit Fields(Writer& out) : out_(&out) {}  // the caller writes the braces
  explicit Fields(const Value& in, Rules rules = kPlain) : in_(in), rules_(rules) {}

  bool reading() const { return out_ == nullptr; }
  // The first member for which the record is refused, or empty. Reading continues after it.
  std::string_view wrong() const { return wrong_; }
  // Refuses the record unless `valid`. Writers ignore this.
  void require(bool valid, std::string_view name);
  // Guards members that come together: returns `written` to a writer, and tells a reader whether the object has `name`.
  bool present(std::string_view name, bool written) const { return reading() ? member(in_, name).has_value() : written; }

  // A member of one of the types of record_values.h.
  template <class T>
  void operator()(std::string_view name, T& value, Rules rules = kPlain) {
    if (!reading()) {
      if (write_key(name, value == T{}, rules)) write_value(value, *out_);
      return;
    }
    rules |= rules_;
    if ((rules & kKeepDefault) == 0) value = T{};
    if (const auto found = find(name, rules)) check_type(read_value(*found, value, rules), name, rules);
  }

  // A number that is stored as another type of number.
  template <class Stored, class T>
  void as(std::string_view name, T& value, Rules rules = kPlain) {
    auto stored = static_cast<Stored>(value);
    (*this)(name, stored, rules);
    if (reading()) value = static_cast<T>(stored);
  }

  // An unsigned number or an enum. The record is refused unless it is in [first, last].
  template <class T>
  void ranged(std::string_view name, T& value, std::type_identity_t<T> first, std::type_identity_t<T> last,
              Rules rules = kPlain) {
    auto stored = static_cast<uint64_t>(value);
    (*this)(name, stored, rules);
    require(stored >= static_cast<uint64_t>(first) && stored <= static_cast<uint64_t>(last), name);
    if (reading()) value = static_cast<T>(stored);
  }

  // A value that is stored as the string print(value). `parse` gets an empty string for a missing member, and may return an empty
  // std::optional to refuse the record.
  template <class T, class Print, class Parse>
  void text(std::string_view name, T& value, Print print, Parse parse, Rules rules = kPlain) {
    std::string stored = reading() ? std::string() : std::string(print(value));
    (*this)(name, stored, rules);
    if (!reading()) return;
    std::optional<T> parsed = parse(stored);
    require(parsed.has_value(), name);
    if (parsed) value = std::move(*parsed);
  }

  // An enum that is stored as names[value]. Any other name reads as `unknown`, or refuses the record if there is none.
  template <class T, size_t N>
  void named(std::string_view name, T& value, const std::string_view (&names)[N], std::type_identity_t<std::optional<T>> unknown,
             Rules rules = kPlain) {
    const auto parse = [&](std::string_view stored) {
      const auto* found = std::find(names, names + N, stored);
      return found == names + N ? unknown : static_cast<T>(found - names);
    };
    text(name, value, [&](T known) { return names[static_cast<size_t>(known)]; }, parse, rules);
  }

  // These two are stored in base64. The record is refused if the string cannot be decoded.
  void bytes(std::string_view name, std::string& value, Rules rules = kPlain);
  void table(std::string_view name, model::Table& value);
  // Stored as a string of digits, because a Writer's integers have only 63 bits.
  void digits(std::string_view name, uint64_t& value);

  // An object with the field list `list`.
  template <class T, class List>
  void object(std::string_view name, T& value, List list) {
    if (!reading()) {
      out_->key(name);
      write_object(value, list);
    } else if (const auto found = find(name, rules_)) {
      read_object(*found, value, list);
    }
  }

  // A std::vector of such objects.
  template <class Vector, class List>
  void objects(std::string_view name, Vector& values, List list, Rules rules = kPlain) {
    if (reading()) {
      for (const Value& element : find_objects(name, rules | rules_)) read_object(element, values.emplace_back(), list);
    } else if (write_key(name, values.empty(), rules)) {
      out_->begin_array();
      for (auto& value : values) write_object(value, list);
      out_->end_array();
    }
  }

  // A std::map that is stored as a list of objects, each with the two members `key` and `value`.
  template <class Map>
  void entries(std::string_view name, Map& map, std::string_view key, std::string_view value) {
    std::vector<std::pair<typename Map::key_type, typename Map::mapped_type>> pairs(map.begin(), map.end());
    objects(name, pairs, [&](Fields& field, auto& pair) {
      field(key, pair.first);
      field(value, pair.second);
    });
    if (!reading()) return;
    for (auto& pair : pairs) map[pair.first] = std::move(pair.second);
  }

 private:
  // Returns false if the member is left out.
  bool write_key(std::string_view name, bool empty, Rules rules);
  std::optional<Value> find(std::string_view name, Rules rules);
  std::vector<Value> find_objects(std::string_view name, Rules rules);
  void check_type(bool fits, std::string_view name, Rules rules) { require(fits || (rules & kStrict) == 0, name); }

  template <class T, class List>
  void write_object(T& value, List list) {
    out_->begin_object();
    list(*this, value);
    out_->end_object();
  }
  template <class T, class List>
  void read_object(const Value& object, T& value, List list) {
    const Value outer = std::exchange(in_, object);
    list(*this, value);
    in_ = outer;
  }

  Writer* out_ = nullptr;
  Value in_;
  Rules rules_ = kPlain;  // for reading every member, in nested objects too
  std::string_view wrong_;
};

template <class T>
using FieldList = void (*)(Fields&, T&);

// Adds the record's members to an object that is open.
template <class T>
void write_fields(const T& record, FieldList<T> list, Writer& out) {
  Fields fields(out);
  list(fields, const_cast<T&>(record));  // a field list changes nothing while it writes
}

template <class T>
std::string encode(const T& record, FieldList<T> list) {
  std::string text;
  Writer out(text);
  write_fields(record, list, out.begin_object());
  out.end_object();
  return text;
}

// Returns nothing if the record is refused. `rules` apply to all members.
template <class T>
std::optional<T> read_fields(const Value& object, FieldList<T> list, Rules rules = kPlain) {
  T record{};
  Fields fields(object, rules);
  list(fields, record);
  if (!fields.wrong().empty()) return std::nullopt;
  return record;
}

// Returns nothing if the text is not a JSON object, or the record is refused.
template <class T>
std::optional<T> decode(std::string_view text, FieldList<T> list) {
  Parser parser;
  const auto object = parser.parse(text);
  return object ? read_fields(*object, list) : std::nullopt;
}

// The same for the result of TableView::document(), which may be null.
template <class T>
std::optional<T> decode(const std::string* document, FieldList<T> list) {
  return document != nullptr ? decode(*document, list) : std::nullopt;
}

}  // namespace stator::api::json
