// The stages that a request needs on a node. The health check times each of them (docs/internals/health.md).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace stator::model {

// The numbers are sent between nodes. A stage may wait for one that precedes it here, so the first sick one is the cause.
enum class Stage : uint8_t { kLog = 0, kReading = 1, kApplying = 2, kExecutors = 3, kLink = 4 };
inline constexpr std::array kStages{Stage::kLog, Stage::kReading, Stage::kApplying, Stage::kExecutors, Stage::kLink};

template <class Value>
struct PerStage {
  constexpr Value& operator[](Stage stage) { return values[static_cast<size_t>(stage)]; }
  constexpr const Value& operator[](Stage stage) const { return values[static_cast<size_t>(stage)]; }
  bool operator==(const PerStage&) const = default;

  std::array<Value, kStages.size()> values{};
};

inline constexpr PerStage<std::string_view> kStageNames{{"log", "reading", "applying", "executors", "link"}};

}  // namespace stator::model
