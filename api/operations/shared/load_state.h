// How far the load of a restored or imported table has come (docs/internals/backups.md). Pure.
//
//   empty ──claim──▶ loading ──all items are stored──▶ loaded ──its global indexes are built──▶ Table::restore is reset
//     ▲                 │
//     └───── restart ───┘   replaces the table by an empty one with another id
//
// A job that continues an interrupted load moves it from loading to resumed, which differs only in whose rows the table takes.
// Earlier releases load no rows in that phase, and restart it.
//
// The state is kept in Restore::attempt: the phase in the low 16 bits, then 12 bits that count restarts and resumptions, and 4
// that count restarts after a failure instead. Earlier releases add one to that number whenever they begin to fill the table,
// which never gives kEmpty, kResumed or kLoaded.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "model/digest.h"
#include "model/table.h"

namespace stator::api {

// Stored; never reuse a number. Other values mean that an earlier release has written to the table.
enum class LoadPhase : uint16_t { kEmpty = 0, kLoading = 1, kResumed = 0x4000, kLoaded = 0x8000 };

inline constexpr unsigned kLoadPhaseBits = 16;

inline LoadPhase load_phase(const model::Restore& restore) { return static_cast<LoadPhase>(restore.attempt & UINT16_MAX); }
inline uint32_t load_restarts(const model::Restore& restore) { return restore.attempt >> kLoadPhaseBits; }
// What a restart after a failure adds to load_restarts(). Others follow a restart of the node or a new leader.
inline constexpr uint32_t kFailedLoad = 1U << 12U;
inline constexpr uint32_t kLoadFailuresMax = 14;
inline uint32_t load_failures(const model::Restore& restore) { return load_restarts(restore) / kFailedLoad; }
inline uint32_t load_attempt(uint32_t restarts, LoadPhase phase) {
  return restarts << kLoadPhaseBits | static_cast<uint32_t>(phase);
}

inline bool is_being_loaded(const model::Restore& restore) {
  return load_phase(restore) == LoadPhase::kLoading || load_phase(restore) == LoadPhase::kResumed;
}

// Loaded rows leave no marks for global indexes, so these must not be built yet.
inline bool awaits_items(const model::Table& table) { return table.restore && load_phase(*table.restore) != LoadPhase::kLoaded; }

// Begins Restore::backup of a table that `stator restore` loads. No job of the server does anything for it.
inline constexpr std::string_view kLoadedByClient = "client:";
inline bool is_loaded_by_client(const model::Table& table) {
  return table.restore && table.restore->backup.starts_with(kLoadedByClient);
}

// All of that text. Each request of a load has the random secret that it was begun with, so that no other user can fill or end
// it.
inline std::string load_owner(std::string_view secret) {
  return std::string(kLoadedByClient) + model::hex_of(model::view_of(model::sha256({secret})));
}

}  // namespace stator::api
