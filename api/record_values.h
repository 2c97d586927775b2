// The types that a member of a stored record can have, and the rules by which it is written and read (record_codec.h). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "api/json.h"
#include "model/ids.h"
#include "model/protections.h"

namespace stator::api::json {

using Rules = unsigned;
// The member is always written. If it is missing or has another type, it reads as zero or empty. Such elements of a list are
// skipped.
inline constexpr Rules kPlain = 0;
// Zero, false and empty values are not written.
inline constexpr Rules kOmitEmpty = 1;
// A member that is missing or has another type keeps the record's initial value.
inline constexpr Rules kKeepDefault = 2;
// A member or an element of another type refuses the record. So does a missing member, except with kOmitEmpty.
inline constexpr Rules kStrict = 4;
// The member is read as in a request: "yes" is a boolean, a signed integer may have a fraction, and a string or an object of
// another type is an empty one.
inline constexpr Rules kCoerce = 8;
// Unsigned numbers above 2^62 and stamps after the year 9999 count as another type, so that a reader can safely add to them.
inline constexpr Rules kBounded = 16;

// Each returns false if the JSON has another type.
bool read_value(const Value& in, std::string& value, Rules rules);
bool read_value(const Value& in, bool& value, Rules rules);
bool read_value(const Value& in, int64_t& value, Rules rules);
bool read_value(const Value& in, uint64_t& value, Rules rules);
bool read_value(const Value& in, double& value, Rules rules);
bool read_value(const Value& in, model::Stamp& value, Rules rules);
bool read_value(const Value& in, model::Protections& value, Rules rules);

inline void write_value(const std::string& value, Writer& out) { out.string(value); }
inline void write_value(bool value, Writer& out) { out.boolean(value); }
inline void write_value(double value, Writer& out) { out.number(value); }
inline void write_value(model::Stamp value, Writer& out) { out.integer(value.micros); }
inline void write_value(const model::Protections& value, Writer& out) { out.string(value.text()); }

// The keys of a map are the names of an object's members.
inline const std::string& print_key(const std::string& key) { return key; }
inline std::string print_key(uint64_t key) { return std::to_string(key); }
bool parse_key(std::string_view name, std::string& key);
bool parse_key(std::string_view name, uint64_t& key);

// Maps, vectors, sets, optionals, ids, enums and other integers.
template <class T>
void write_value(const T& value, Writer& out) {
  if constexpr (requires { typename T::mapped_type; }) {
    out.begin_object();
    for (const auto& [key, element] : value) write_value(element, out.key(print_key(key)));
    out.end_object();
  } else if constexpr (requires { value.begin(); }) {
    out.begin_array();
    for (const auto& element : value) write_value(element, out);
    out.end_array();
  } else if constexpr (requires { value.has_value(); }) {
    if (value) return write_value(*value, out);
    out.null();
  } else if constexpr (std::is_class_v<T>) {
    out.integer(value.value);
  } else {
    out.integer(static_cast<int64_t>(value));
  }
}

// A container keeps the elements that could be read, even if the result is false.
template <class T>
bool read_value(const Value& in, T& value, Rules rules) {
  if constexpr (requires { typename T::mapped_type; }) {
    bool fits = in.is_object();
    for (const auto& [name, stored] : object_of(in)) {
      typename T::key_type key{};
      typename T::mapped_type element{};
      fits &= parse_key(name, key) && read_value(stored, element, rules) && value.emplace(key, element).second;
    }
    return fits;
  } else if constexpr (requires { value.begin(); }) {
    bool fits = in.is_array();
    for (const Value stored : array_of(in)) {
      if (typename T::value_type element{}; read_value(stored, element, rules)) {
        value.insert(value.end(), std::move(element));
      } else {
        fits = false;
      }
    }
    return fits;
  } else if constexpr (requires { value.has_value(); }) {
    if (!read_value(in, value.emplace(), rules)) value.reset();
    return value.has_value();
  } else {
    static_assert(!std::is_signed_v<T>, "a signed member is an int64_t or a double");
    uint64_t number = 0;
    if (!read_value(in, number, rules)) return false;
    value = static_cast<T>(number);
    return true;
  }
}

}  // namespace stator::api::json
