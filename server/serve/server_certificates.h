// The certificates that a server uses, and when they expire. Any thread.
#pragma once

#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "monitoring/problems.h"
#include "net/socket/tls_context.h"

namespace stator::server {

struct CertificateExpiry {
  std::string use;  // api, cluster, region, cluster_authority or region_authority
  // These differ while an authority is being replaced, and its file holds several certificates.
  time_t first = 0;
  time_t last = 0;
};

struct ServerCertificates {
  std::shared_ptr<net::TlsCredentials> api;      // null without TLS, as are the others
  std::shared_ptr<net::TlsCredentials> cluster;  // between nodes
  std::shared_ptr<net::TlsCredentials> region;   // between regions
  std::string cluster_folder;
  std::string region_folder;

  // Reads the files of the authorities.
  std::vector<CertificateExpiry> expiries() const;
  // Adds those that have expired, or will within 14 days. `node` is this node's subject.
  void add_problems(const std::string& node, monitoring::Problems& problems) const;
};

}  // namespace stator::server
