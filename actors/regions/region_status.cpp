// For each paired region: whether this node reaches it, and how far each shared table has been sent there.
#include "actors/regions/region_status.h"

#include <algorithm>

#include "api/internal/requirements.h"
#include "api/regions/region_records.h"
#include "api/regions/replica_damage.h"
#include "api/regions/replica_description.h"
#include "model/outdated_replica.h"

namespace stator::actors {
namespace {

struct SharedTable {
  const model::Table* table;
  api::Definition definition;
  cluster::TableProgress progress;
};

struct PairFigures {
  uint64_t lag_micros = 0, pending_writes = 0, conflicts = 0, tombstones = 0;
};

void write_pair_figures(const PairFigures& figures, api::json::Writer& out) {
  out.key("lag_ms").integer(figures.lag_micros / 1'000);
  out.key("pending_writes").integer(figures.pending_writes);
  out.key("conflicts").integer(figures.conflicts);
  out.key("tombstones").integer(figures.tombstones);
}

// Why one of the two replicas does not take part, and the remedy; empty if it does.
std::string replica_problem(const api::Definition& definition, const std::string& region, bool outdated, bool locked) {
  if (const api::Replica& member = *definition.find(region); member.damaged) return api::damage_of(definition, member);
  const std::string& table = definition.settings.name;
  if (!locked) return outdated ? model::outdated_replica_text(table, region) : std::string();
  return "The replica of " + table + " in " + region +
         " neither sends nor receives writes, because its KMS key cannot be used. The removal of a replica waits for unsent "
         "writes. Run `stator kms enable` in that region";
}

void write_shared_tables(const std::string& region, const std::vector<SharedTable>& tables, api::json::Writer& out) {
  PairFigures sum;
  out.key("tables").begin_array();
  for (const auto& [table, definition, progress] : tables) {
    const api::Replica* member = definition.find(region);
    if (member == nullptr) continue;
    const auto reported = std::ranges::find(progress.peers, member->number, &cluster::PeerProgress::member);
    const cluster::PeerProgress peer = reported == progress.peers.end() ? cluster::PeerProgress{} : *reported;
    out.begin_object().key("name").string(model::client_name(*table));
    out.key("state").string(api::replica_status_name(definition, *member));
    if (table->strong()) {  // it has no lanes, which is what the figures are about
      out.key("consistency").string("STRONG").key("witness").boolean(member->witness).end_object();
      continue;
    }
    out.key("resyncing").boolean(peer.resyncing);
    std::string problem = replica_problem(definition, api::own_region_of(*table), progress.outdated, progress.locked);
    if (problem.empty()) problem = replica_problem(definition, region, peer.outdated, peer.locked);
    if (!problem.empty()) out.key("problem").string(problem);
    write_pair_figures({peer.lag_micros, peer.pending_writes, peer.conflicts, progress.tombstones}, out);
    out.end_object();
    sum = {std::max(sum.lag_micros, peer.lag_micros), sum.pending_writes + peer.pending_writes, sum.conflicts + peer.conflicts,
           sum.tombstones + progress.tombstones};
  }
  out.end_array();
  write_pair_figures(sum, out);
}

void write_damaged_replicas(const api::TableView& tables, api::json::Writer& out) {
  out.key("damaged_replicas").begin_array();
  tables.list({}, [&](const model::Table& table) {
    for (const api::DamagedReplica& replica : api::damaged_replicas(table)) {
      out.begin_object().key("table").string(model::client_name(table)).key("region").string(replica.region);
      out.key("problem").string(replica.text).end_object();
    }
    return true;
  });
  out.end_array();
}

}  // namespace

void write_region_status(const std::string& region, const api::TableView& tables, const std::vector<net::RegionReach>& reach,
                         const ProgressOf& progress, api::json::Writer& out) {
  std::vector<SharedTable> shared;
  tables.list_documents(model::DocumentKind::kGlobalTable, {}, [&](const std::string& name, const std::string&) {
    const model::Table* table = tables.find(name);
    if (auto definition = table ? api::definition_of(*table) : std::nullopt)
      shared.push_back({table, std::move(*definition), progress(*table)});
    return true;
  });
  out.key("region").string(region);
  write_damaged_replicas(tables, out);
  out.key("regions").begin_array();
  for (const model::PairedRegion& paired : api::paired_regions(tables)) {
    const auto way = std::ranges::find(reach, paired.region.name, &net::RegionReach::region);
    const bool connected = way != reach.end() && way->connected;
    const char* problem = paired.cut ? "cut" : way != reach.end() && way->stalled ? "stalled" : "unreachable";
    const char* state = paired.removing ? "removing" : connected ? "connected" : problem;
    out.begin_object().key("name").string(paired.region.name).key("state").string(state);
    if (way != reach.end() && !way->error.empty()) out.key("error").string(way->error);
    if (way != reach.end() && way->offered) {
      const std::string why = api::why_region_is_weaker(tables, paired.region.name, *way->offered);
      if (!why.empty()) out.key("weaker").string(why);
    }
    out.key("delay_ms").integer(paired.delay_ms);
    write_shared_tables(paired.region.name, shared, out);
    out.end_object();
  }
  out.end_array();
}

monitoring::Problems find_region_problems(const api::TableView& tables, const std::vector<net::RegionReach>& reach) {
  using monitoring::ProblemKind;
  monitoring::Problems problems;
  tables.list({}, [&](const model::Table& table) {
    for (const api::DamagedReplica& replica : api::damaged_replicas(table)) {
      const std::string subject = "table " + std::string(model::client_name(table)) + " in " + replica.region;
      problems.push_back(make_problem(ProblemKind::kRegionReplicaDamaged, subject, replica.text));
    }
    return true;
  });
  for (const model::PairedRegion& paired : api::paired_regions(tables)) {
    const std::string subject = "region " + paired.region.name;
    if (paired.cut) problems.push_back(make_problem(ProblemKind::kRegionCut, subject, subject + " is cut off"));
    const auto way = std::ranges::find(reach, paired.region.name, &net::RegionReach::region);
    if (way == reach.end()) continue;
    const std::string weaker = way->offered ? api::why_region_is_weaker(tables, paired.region.name, *way->offered) : "";
    if (!weaker.empty()) problems.push_back(make_problem(ProblemKind::kWeakProtections, subject, weaker));
    // Without an error, the first attempt to connect is still under way.
    if (paired.cut || paired.removing || way->connected || way->error.empty()) continue;
    const std::string text = subject + (way->stalled ? " is stalled: " : " is unreachable: ") + way->error;
    problems.push_back(make_problem(ProblemKind::kRegionUnreachable, subject, text));
  }
  return problems;
}

}  // namespace stator::actors
