// ServerReloads: everything that a running server reloads: its certificates, its tokens and its master keys. Any thread, but
// only one starts and stops it.
#pragma once

#include <optional>
#include <string>

#include "monitoring/problems.h"
#include "net/admin/admin_server.h"
#include "server/serve/master_key_keeper.h"
#include "server/serve/port_guard.h"
#include "server/serve/reloader.h"
#include "server/serve/server_certificates.h"

namespace stator::server {

class ServerReloads {
 public:
  // `access` has only the tokens that settings name. `generated` looks after the files of the others; it may be null.
  void watch_files(const ServerCertificates& certificates, const net::AdminAccess& access, PortGuard* generated);
  // Does nothing if the node has no master key.
  void watch_master_keys(MasterKeyKeeper::Parts parts);
  // Call it before the node stops.
  void stop();

  // Handles SIGHUP.
  void request_reload();
  // Adds a problem for each setting that cannot be reloaded, and each certificate that needs renewal. `node` is this node's
  // subject.
  void add_problems(const std::string& node, monitoring::Problems& problems) const;
  // GET /master-keys and POST /master-keys/reseal.
  net::AdminRoutes routes();

 private:
  using KeyTask = std::function<model::Result<std::string, std::string>(const std::stop_token& stop)>;
  void run_key_task(KeyTask task, const net::AdminDone& done);

  std::optional<MasterKeyKeeper> keeper_;  // used only on the thread of `keys_`
  ServerCertificates certificates_;        // set before the admin port starts
  Reloader files_;
  Reloader keys_;  // separate, because it may wait for a command or for the archive
};

}  // namespace stator::server
