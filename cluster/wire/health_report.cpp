// The bodies of frames of the kinds FrameKind::kHealth, kLateRequests and kJobLeases.
#include "cluster/wire/health_report.h"

#include "cluster/log/body_codec.h"
#include "schemas/health.capnp.h"

namespace stator::cluster {

std::string encode_health_report(const HealthReport& report) {
  capnp::MallocMessageBuilder message(8);
  auto out = message.initRoot<schemas::HealthReport>();
  out.setImpairments(report.verdict.bits());
  out.setSyncKnown(report.sync_ms.has_value());
  out.setSyncMillis(report.sync_ms.value_or(0));
  out.setMetadataIndex(report.metadata_index);
  out.setUnopenedSecrets(report.unopened_secrets);
  out.setHungSeconds(report.hung_seconds);
  out.setWantsReports(report.wants_reports);
  out.setWantsSyncs(report.wants_syncs);
  out.setDiskExhausted(report.disk_exhausted);
  return flatten(message);
}

model::Result<HealthReport, WireError> decode_health_report(std::string_view body) {
  return decode_body<HealthReport>(body, WireError{}, [](BodyReader& reader) -> model::Result<HealthReport, WireError> {
    const auto in = reader.root<schemas::HealthReport>();
    return HealthReport{.verdict = Verdict::from_bits(in.getImpairments()),
                        .sync_ms = in.getSyncKnown() ? std::optional(in.getSyncMillis()) : std::nullopt,
                        .metadata_index = in.getMetadataIndex(),
                        .unopened_secrets = in.getUnopenedSecrets(),
                        .hung_seconds = in.getHungSeconds(),
                        .wants_reports = in.getWantsReports(),
                        .wants_syncs = in.getWantsSyncs(),
                        .disk_exhausted = in.getDiskExhausted()};
  });
}

std::string encode_late_requests(model::LateRequests requests) {
  capnp::MallocMessageBuilder message(4);
  auto out = message.initRoot<schemas::LateRequests>();
  out.setLate(requests.late);
  out.setAll(requests.all);
  return flatten(message);
}

model::Result<model::LateRequests, WireError> decode_late_requests(std::string_view body) {
  using model::LateRequests;
  return decode_body<LateRequests>(body, WireError{}, [](BodyReader& reader) -> model::Result<LateRequests, WireError> {
    const auto in = reader.root<schemas::LateRequests>();
    return LateRequests{.late = in.getLate(), .all = in.getAll()};
  });
}

std::string encode_job_leases(const std::set<std::string>& jobs) {
  capnp::MallocMessageBuilder message;
  auto names = message.initRoot<schemas::JobLeases>().initNames(static_cast<unsigned>(jobs.size()));
  unsigned next = 0;
  for (const std::string& job : jobs) names.set(next++, data_of(job));
  return flatten(message);
}

model::Result<std::set<std::string>, WireError> decode_job_leases(std::string_view body) {
  using Names = std::set<std::string>;
  return decode_body<Names>(body, WireError{}, [](BodyReader& reader) -> model::Result<Names, WireError> {
    Names jobs;
    for (const auto name : reader.root<schemas::JobLeases>().getNames()) jobs.emplace(view_of(name));
    return jobs;
  });
}

}  // namespace stator::cluster
