// Finds an operation's entry in the registry.
#include "api/registry/operation_properties.h"

#include <array>
#include <bit>
#include <cstdint>

#include "api/registry/registered_operation.h"
#include "model/assert.h"

namespace stator::api {
namespace {

// Each request asks several times, so this is an open hash table by address, which needs no division.
class PropertyIndex {
 public:
  PropertyIndex() {
    for (const auto entries : {registered_operations(), registered_own_operations(), registered_other_services()}) {
      for (const RegisteredOperation& entry : entries) add(entry.operation, entry.properties);
    }
    for (const auto entries : {registered_node_operations(), registered_parts()}) {
      for (const InternalOperation& entry : entries) add(entry.operation, entry.properties);
    }
  }

  const OperationProperties* find(const Operation& operation) const {
    if (const OperationProperties* found = slots_[slot_of(operation)].properties) return found;
    for (const Slot& slot : slots_) {
      if (slot.operation != nullptr && slot.operation->name() == operation.name()) return slot.properties;
    }
    return nullptr;
  }

 private:
  static constexpr size_t kSlots = 512;
  struct Slot {
    const Operation* operation = nullptr;
    const OperationProperties* properties = nullptr;
  };

  size_t slot_of(const Operation& operation) const {
    size_t at = ((std::bit_cast<uintptr_t>(&operation) * uint64_t{0x9E3779B97F4A7C15}) >> 48U) % kSlots;
    while (slots_[at].operation != nullptr && slots_[at].operation != &operation) at = (at + 1) % kSlots;
    return at;
  }
  void add(const Operation& operation, const OperationProperties& properties) {
    ++count_;
    STATOR_ASSERT(count_ < kSlots / 2, "the table has room for all operations");
    Slot& slot = slots_[slot_of(operation)];
    STATOR_ASSERT(slot.operation == nullptr, "an operation is registered once");
    slot = {&operation, &properties};
  }

  std::array<Slot, kSlots> slots_{};
  size_t count_ = 0;
};

}  // namespace

const OperationProperties* find_properties(const Operation& operation) {
  static const PropertyIndex kPropertyIndex;
  return kPropertyIndex.find(operation);
}

const OperationProperties& properties_of(const Operation& operation) {
  const OperationProperties* properties = find_properties(operation);
  STATOR_ASSERT(properties != nullptr, "every operation is in the registry");
  return *properties;
}

}  // namespace stator::api
