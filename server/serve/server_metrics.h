// The metrics that only `stator serve` knows: readiness, the size of the disk, when certificates expire, and what the audit log
// has dropped.
#pragma once

#include <functional>
#include <string_view>

#include "monitoring/audit_log.h"
#include "monitoring/metrics.h"
#include "server/serve/server_certificates.h"
#include "server/settings/config.h"

namespace stator::server {

// "116ac08dd" of "0.1.0+202612240603.g116ac08dd". Empty if the version names no commit.
std::string_view commit_of_version(std::string_view full_version);

// `ready` is called at each scrape, until Metrics::remove_hooks().
void add_server_metrics(monitoring::Metrics& metrics, const ServeConfig& config, ServerCertificates certificates,
                        const monitoring::AuditLog& audit, std::function<bool()> ready);

}  // namespace stator::server
