// The encoding of a LoadReport (schemas/load_report.capnp).
#include "cluster/wire/load_report.h"

#include <utility>

#include "cluster/log/body_codec.h"
#include "cluster/wire/request_wire.h"
#include "schemas/load_report.capnp.h"

namespace stator::cluster {

std::string encode_load_report(const LoadReport& report) {
  capnp::MallocMessageBuilder message(words_for(report.replicas.size() * 64));
  auto out = message.initRoot<schemas::LoadReport>();
  out.setCores(static_cast<float>(report.cores));
  out.setUsedCores(static_cast<float>(report.used_cores));
  out.setWaiting(static_cast<float>(report.waiting));
  out.setHasWaited(report.has_waited);
  auto replicas = out.initReplicas(static_cast<unsigned>(report.replicas.size()));
  for (unsigned i = 0; i < replicas.size(); ++i) {
    const ReplicaLoad& load = report.replicas[i];
    replicas[i].setPartition(load.partition.value);
    replicas[i].setRangeEpoch(load.range_epoch);
    replicas[i].setProvisional(load.provisional);
    replicas[i].setWrites(static_cast<float>(load.work.writes));
    replicas[i].setLeaderReads(static_cast<float>(load.work.leader_reads));
    replicas[i].setReplicaReads(static_cast<float>(load.work.replica_reads));
    replicas[i].setSustainedItems(load.sustained_items);
    replicas[i].setAtPartitionLimit(load.at_partition_limit);
    auto cuts = replicas[i].initCuts(static_cast<unsigned>(load.cuts.size()));
    for (unsigned j = 0; j < cuts.size(); ++j) {
      cuts[j].setAt(data_of(load.cuts[j].at));
      cuts[j].setLeftShare(static_cast<float>(load.cuts[j].left_share));
    }
  }
  return flatten(message);
}

std::optional<LoadReport> decode_load_report(std::string_view body) {
  bool in_range = true;
  const auto checked = [&in_range](double figure) {
    in_range = in_range && figure >= 0 && figure < 1e9;  // false for NaN too, which would break the planner's comparisons
    return figure;
  };
  auto decoded = decode_body<LoadReport>(body, WireError{}, [&](BodyReader& reader) -> model::Result<LoadReport, WireError> {
    const auto in = reader.root<schemas::LoadReport>();
    LoadReport report{checked(in.getCores()), checked(in.getUsedCores())};
    report.waiting = checked(in.getWaiting());
    report.has_waited = in.getHasWaited();
    for (const auto replica : in.getReplicas()) {
      ReplicaLoad& load = report.replicas.emplace_back();
      load.partition = model::PartitionId(replica.getPartition());
      load.range_epoch = replica.getRangeEpoch();
      load.provisional = replica.getProvisional();
      load.work = {checked(replica.getWrites()), checked(replica.getLeaderReads()), checked(replica.getReplicaReads())};
      load.sustained_items = replica.getSustainedItems();
      load.at_partition_limit = replica.getAtPartitionLimit();
      for (const auto cut : replica.getCuts())
        load.cuts.push_back({std::string(view_of(cut.getAt())), checked(cut.getLeftShare())});
    }
    return report;
  });
  if (!decoded.ok() || !in_range) return std::nullopt;
  return std::move(*decoded);
}

}  // namespace stator::cluster
