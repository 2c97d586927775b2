// Coefficients are copied as whole words where there is room, which is faster than a loop over their bytes.
#include "model/packed_numbers.h"

#include <bit>

#include "model/byte_order.h"

namespace stator::model {
namespace {

constexpr int kPackedExponentBias = 96;
constexpr int kPackedSignBit = 128;

// So every coefficient of 64 bits is within the range of Numbers, whatever its exponent.
static_assert(-kPackedExponentBias >= kNumberExponentMin && kPackedSignBit - kPackedExponentBias + 20 <= kNumberExponentMax);

}  // namespace

std::string pack_numbers(const AttributeList& list) {
  unsigned __int128 used_bits = 1;
  for (const AttributeValue& element : list) {
    const Number* number = element.as_n();
    if (number == nullptr) return {};
    const int exponent = number->exponent() + kPackedExponentBias;
    if (exponent < 0 || exponent >= kPackedSignBit) return {};
    used_bits |= number->coefficient();
  }
  if (list.empty() || used_bits > UINT64_MAX) return {};
  const auto width = static_cast<size_t>(std::bit_width(static_cast<uint64_t>(used_bits)) + 7) / 8;
  const size_t size = 1 + list.size() * (1 + width);
  std::string bytes(size + sizeof(uint64_t), '\0');
  char* at = bytes.data();
  *at++ = static_cast<char>(width);
  for (const AttributeValue& element : list) {
    const Number& number = *element.as_n();
    *at = static_cast<char>((number.is_negative() ? kPackedSignBit : 0) + number.exponent() + kPackedExponentBias);
    store_little_endian(at + 1, static_cast<uint64_t>(number.coefficient()));
    at += 1 + width;
  }
  bytes.resize(size);
  return bytes;
}

bool PackedNumbers::is_valid() const {
  if (bytes_.size() < 2 || width() == 0 || width() > sizeof(uint64_t) || (bytes_.size() - 1) % (1 + width()) != 0) return false;
  for (size_t i = 0, count = size(); i < count; ++i) {
    const uint64_t digits = coefficient(i);
    const bool canonical = digits == 0 ? head(i) == kPackedExponentBias : digits % 10 != 0;
    if (!canonical) return false;
  }
  return true;
}

// Flattened, so that the checks of a coefficient of 128 bits fall away.
[[gnu::flatten]] Number PackedNumbers::operator[](size_t index) const {
  return *Number::from_parts(head(index) >= kPackedSignBit, coefficient(index),
                             head(index) % kPackedSignBit - kPackedExponentBias);
}

uint64_t PackedNumbers::coefficient(size_t index) const {
  const size_t at = 2 + index * (1 + width());
  if (at + sizeof(uint64_t) <= bytes_.size())
    return load_little_endian<uint64_t>(&bytes_[at]) & (UINT64_MAX >> (64 - 8 * width()));
  uint64_t value = 0;
  for (size_t i = 0; i < width(); ++i) value |= uint64_t{static_cast<uint8_t>(bytes_[at + i])} << (8 * i);
  return value;
}

}  // namespace stator::model
