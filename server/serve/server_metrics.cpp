// Samples the server's metrics at each scrape.
#include "server/serve/server_metrics.h"

#include <filesystem>
#include <utility>

#include "monitoring/standard_error.h"

namespace stator::server {
namespace {

void sample_disk_size(const std::string& folder, uint64_t reserve_bytes, monitoring::Scrape& out) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(folder, error);
  if (error) return;
  out.gauge("stator_disk_size_bytes", "Size of the disk of the data folder.", static_cast<double>(space.capacity));
  out.gauge("stator_disk_reserve_bytes", "Writes are refused when less than this is free (--disk-reserve).",
            static_cast<double>(reserve_bytes));
}

void sample_certificates(const ServerCertificates& certificates, monitoring::Scrape& out) {
  auto& expiry =
      out.gauges("stator_certificate_expiry_timestamp_seconds",
                 "When the certificate expires: api for the API and admin ports, cluster between nodes, region between "
                 "regions, and cluster_authority and region_authority for their issuers.",
                 {"use"});
  for (const CertificateExpiry& one : certificates.expiries()) expiry.add({one.use}, static_cast<double>(one.first));
}

void sample_audit_log(const monitoring::AuditLog& audit, monitoring::Scrape& out) {
  using monitoring::AuditLog;
  auto& dropped = out.counters("stator_audit_dropped_total",
                               "Events that were not logged. The reason is rate_limit, buffer_full or write_failed.", {"reason"});
  for (size_t i = 0; i < AuditLog::kDropNames.size(); ++i)
    dropped.add({AuditLog::kDropNames[i]}, static_cast<double>(audit.dropped(static_cast<AuditLog::Drop>(i))));
}

}  // namespace

std::string_view commit_of_version(std::string_view full_version) {
  const size_t mark = full_version.find(".g");
  return mark == std::string_view::npos ? std::string_view() : full_version.substr(mark + 2);
}

void add_server_metrics(monitoring::Metrics& metrics, const ServeConfig& config, ServerCertificates certificates,
                        const monitoring::AuditLog& audit, std::function<bool()> ready) {
  const std::string folder = config.in_memory ? std::string() : config.data_dir;
  const uint64_t reserve_bytes = uint64_t{config.disk_reserve_mib} * 1024 * 1024;
  metrics.on_collect([=, &audit, certificates = std::move(certificates), ready = std::move(ready)](auto& out) {
    out.gauge("stator_ready", "1 while /readyz answers 200.", ready() ? 1 : 0);
    if (!folder.empty()) sample_disk_size(folder, reserve_bytes, out);
    sample_certificates(certificates, out);
    sample_audit_log(audit, out);
    out.counters("stator_log_lines_dropped_total", "Lines of the log that were dropped because stderr was blocked or failed.", {})
        .add({}, static_cast<double>(monitoring::dropped_log_lines()));
  });
}

}  // namespace stator::server
