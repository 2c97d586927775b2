// Reports: how far a global table has been replicated, as partitions' leaders tell their region and regions tell each other
// (docs/internals/regions.md). What a report says of stamps stays true, so reports may be old, repeated or out of order.
// Values and their bytes; pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/ids.h"
#include "model/key.h"

namespace stator::cluster {

// Of the lanes to one other member. Only shown to operators.
struct PeerFigures {
  uint16_t member = 0;
  uint64_t lag_micros = 0;  // the age of the oldest change that it has not acknowledged
  uint64_t pending = 0;
  uint64_t conflicts = 0;  // this region's writes that lost there
  bool resyncing = false;
  bool operator==(const PeerFigures&) const = default;
};

// What shows whether a region has lost a part of its history.
struct Continuity {
  model::Stamp complete;  // the lowest Floor::complete
  uint16_t covered = 0;   // the highest Floor::covered
  bool whole = false;     // the summary speaks of all keys
  bool trusted = false;   // some leader knows that the region has forgotten nothing of this epoch
  bool outdated = false;  // some partition lacks writes that a resync cannot bring back
  bool operator==(const Continuity&) const = default;
};

// Of one partition, or of all partitions of a table in one region.
struct LaneSummary {
  uint64_t epoch = 0;
  model::Stamp closed;   // all members have every write of this region up to this stamp; 0: not known
  model::Stamp floor;    // the highest; final for earlier epochs if `closed` is known
  bool filled = false;   // there is a floor, and the global indexes have the items below it
  bool drained = false;  // the region is leaving, writes nothing any more, and all members have what it wrote
  uint64_t tombstones = 0;
  std::vector<PeerFigures> peers;
  Continuity continuity = {};
  bool locked = false;  // the replica's encryption key cannot be used, so it neither sends nor receives
  // While a table is prepared for strong consistency, `drained` says that it is empty for good, `floor` is its highest stamp,
  // and this says that it is not empty.
  bool has_items = false;

  const PeerFigures* peer(uint16_t member) const;
  bool operator==(const LaneSummary&) const = default;
};

struct PartitionReport {
  model::KeyRange range;
  LaneSummary summary;
  bool operator==(const PartitionReport&) const = default;
};

struct RegionReport {
  struct Table {
    uint64_t global_id = 0;
    uint16_t member = 0;  // the reporting region's number
    LaneSummary summary;
    bool operator==(const Table&) const = default;
  };
  model::Stamp clock;  // of the reporting node
  std::vector<Table> tables;
  bool operator==(const RegionReport&) const = default;
};

// A region's summary from its partitions' reports. Those of other epochs are ignored. Unless the rest cover all keys, nothing
// is closed, filled or drained.
LaneSummary summarize(std::vector<PartitionReport> reports, uint64_t epoch);

// The decoders return nothing for damaged bytes.
std::string encode_partition_report(const PartitionReport& report);
std::optional<PartitionReport> decode_partition_report(std::string_view body);
std::string encode_region_report(const RegionReport& report);
std::optional<RegionReport> decode_region_report(std::string_view body);

}  // namespace stator::cluster
