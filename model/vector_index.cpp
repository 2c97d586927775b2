// Converts between lists of Numbers and packed floats, and checks items against a vector index.
#include "model/vector_index.h"

#include <array>
#include <bit>
#include <charconv>
#include <cstring>
#include <string>
#include <utility>

#include "model/assert.h"
#include "model/limits.h"
#include "model/short_decimal.h"
#include "model/size.h"
#include "model/text.h"

namespace stator::model {
namespace {

static_assert(std::endian::native == std::endian::little, "packed vectors are copied without swapping bytes");

// There is one for each exponent that a Number can have.
constexpr auto kDoublePowersOfTen = [] {
  std::array<double, kNumberDigitsMax - kNumberExponentMin> powers{1.0};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();
// Bounds the relative error of estimate_magnitude(), which is the result of fewer than 200 roundings.
constexpr double kEstimateError = 1e-13;
constexpr double kSafelyBelowFloatMax = 3e38;

double estimate_magnitude(const Number& number) {
  const auto low = static_cast<uint64_t>(number.coefficient());  // 128 bits are converted by a library call
  const double coefficient = low == number.coefficient() ? static_cast<double>(low) : static_cast<double>(number.coefficient());
  return number.exponent() < 0 ? coefficient / kDoublePowersOfTen[static_cast<size_t>(-number.exponent())]
                               : coefficient * kDoublePowersOfTen[static_cast<size_t>(number.exponent())];
}

// If both ends of the estimate's interval round to one float, so does the number. Returns whether they do.
inline bool round_estimate(double magnitude, bool negative, float& out) {
  if (magnitude >= kSafelyBelowFloatMax) return false;
  const auto rounded = static_cast<float>(magnitude * (1 - kEstimateError));
  // The signs of a vector are random, so a branch would be mispredicted.
  out = std::bit_cast<float>(std::bit_cast<uint32_t>(rounded) | static_cast<uint32_t>(negative) << 31U);
  return rounded == static_cast<float>(magnitude * (1 + kEstimateError));
}

IndexKeyFailure vector_failure(const GlobalIndex& index, VectorError error, const KeyAttribute& attribute,
                               const AttributeValue& value, uint64_t size = 0, uint64_t size_max = 0) {
  const KeyError key_error = value.is(attribute.type) ? KeyError::kTooLong : KeyError::kWrongType;
  return {index.name, {key_error, attribute.name, attribute.type, value.type(), false}, size, size_max, error};
}

std::optional<IndexKeyFailure> check_vector_list(const GlobalIndex& index, const AttributeValue& value) {
  const VectorSpec& spec = *index.vector;
  const auto fail = [&](VectorError error, const AttributeValue& wrong, uint64_t size) {
    IndexKeyFailure failure = vector_failure(index, error, {spec.attribute, AttributeType::kL}, wrong, size, spec.dimensions);
    if (const Number* number = wrong.as_n()) failure.component = estimate_magnitude(*number) * (number->is_negative() ? -1 : 1);
    return failure;
  };
  const AttributeList* list = value.as_l();
  if (list == nullptr) return fail(VectorError::kNotAList, value, 0);
  if (list->size() != spec.dimensions) return fail(VectorError::kDimensions, value, list->size());
  for (size_t i = 0; i < list->size(); ++i) {
    const Number* number = (*list)[i].as_n();
    if (number == nullptr) return fail(VectorError::kComponentType, (*list)[i], i);
    // A coefficient is below 1E38, so only a positive exponent can make a Number too large.
    if (number->exponent() > 0 && !vector_component(*number)) return fail(VectorError::kComponentRange, (*list)[i], i);
  }
  return std::nullopt;
}

std::optional<IndexKeyFailure> check_search_value(const GlobalIndex& index, const KeyAttribute& attribute,
                                                  const AttributeValue& value) {
  if (!value.is(attribute.type)) return vector_failure(index, VectorError::kSchemaType, attribute, value);
  const bool hash = index.is_key(attribute.name);
  const uint64_t size = size_bytes(value);
  const uint64_t size_max = hash ? kPartitionKeySizeMax : kInlineFilterSizeMax;
  if (size <= size_max) return std::nullopt;
  return vector_failure(index, hash ? VectorError::kHashTooLong : VectorError::kFilterTooLong, attribute, value, size, size_max);
}

}  // namespace

std::optional<float> vector_component(const Number& number) {
  const double estimate = estimate_magnitude(number);
  if (float rounded = 0; round_estimate(estimate, number.is_negative(), rounded)) return rounded;
  const auto parsed = to_number<float>(number.to_string());
  return parsed || estimate > 1 ? parsed : 0.0F;  // an underflow is no error
}

std::optional<float> vector_component(std::string_view number) {
  if (const auto value = to_number<float>(number)) return value;
  const auto parsed = Number::parse(number);  // it has a plus sign, or overflows or underflows
  return parsed ? vector_component(*parsed) : std::nullopt;
}

size_t read_vector_component(std::string_view text, float& component) {
  const ShortDecimal decimal = read_short_decimal(text);
  const double estimate = static_cast<double>(decimal.digits) / kDoublePowersOfTen[decimal.decimals];
  if (text.substr(decimal.length).starts_with('"') && round_estimate(estimate, decimal.negative, component))
    return decimal.length;
  text = text.substr(0, text.find('"'));
  const auto number = Number::parse(text);
  const auto rounded = number ? vector_component(*number) : std::nullopt;
  component = rounded.value_or(0);
  return rounded ? text.size() : 0;
}

std::optional<IndexKeyFailure> check_vector_attributes(const GlobalIndex& index, const Item& item, const Item* before) {
  const auto changed = [&](const std::string& name) {
    const AttributeValue* value = item.find(name);
    const AttributeValue* old = value != nullptr && before != nullptr ? before->find(name) : nullptr;
    return old != nullptr && *old == *value ? nullptr : value;
  };
  if (const AttributeValue* value = changed(index.vector->attribute)) {
    if (auto failure = check_vector_list(index, *value)) return failure;
  }
  for (const auto* attributes : {&index.partition_key, &index.vector->filters}) {
    for (const KeyAttribute& attribute : *attributes) {
      const AttributeValue* value = changed(attribute.name);
      if (value == nullptr) continue;
      if (auto failure = check_search_value(index, attribute, *value)) return failure;
    }
  }
  return std::nullopt;
}

[[gnu::flatten]] AttributeValue pack_vector(const AttributeList& numbers) {
  std::string bytes(numbers.size() * sizeof(float), '\0');
  for (size_t i = 0; i < numbers.size(); ++i) {
    const float component = *vector_component(*numbers[i].as_n());
    std::memcpy(bytes.data() + i * sizeof(float), &component, sizeof(float));
  }
  return AttributeValue::b(std::move(bytes));
}

bool unpack_vector(const VectorSpec& spec, const Item& entry, std::vector<float>& out) {
  const AttributeValue* value = entry.find(spec.attribute);
  const Binary* packed = value != nullptr ? value->as_b() : nullptr;
  if (packed == nullptr || packed->bytes.size() != spec.dimensions * sizeof(float)) return false;
  out.resize(spec.dimensions);
  std::memcpy(out.data(), packed->bytes.data(), packed->bytes.size());
  return true;
}

AttributeValue vector_value(std::span<const float> vector) {
  AttributeList numbers;
  numbers.reserve(vector.size());
  for (const float component : vector) {
    std::array<char, 32> text{};  // the fewest digits that give this float again
    const char* end = std::to_chars(text.data(), text.data() + text.size(), component, std::chars_format::scientific).ptr;
    const auto number = Number::parse({text.data(), static_cast<size_t>(end - text.data())});
    STATOR_ASSERT(number.ok(), "stored components are finite");
    numbers.push_back(AttributeValue::n(*number));
  }
  return AttributeValue::l(std::move(numbers));
}

}  // namespace stator::model
