// DIR, the folder of a local cluster: where its files are, who may change it, how they are written.
//
//   DIR/cluster.json       processes, ports and settings (cli/cluster/local/cluster_state.h)
//   DIR/cluster.lock       locked by the command that changes something
//   DIR/targets.json       Prometheus' targets, read by
//   DIR/prometheus.yml     which loads the rules of DIR/alerts.yml
//   DIR/metrics.token      with which Prometheus reads /metrics, where the admin port has a token
//   DIR/prometheus/        what a Prometheus started as the banner says keeps there
//   DIR/certs/             certificates of the nodes, where they speak TLS with each other (cli/cluster/local/cluster_certs.h)
//   DIR/s3/                local buckets (cli/cluster/launch/shared_buckets.h)
//   DIR/endpoint.log       why the endpoint's process ended (cli/cluster/launch/cluster_endpoint.h)
//   DIR/master.key         kept by a purge for the archive; the next cluster here gets it
//   DIR/archive-elsewhere.txt  the settings have once named an archive
//   DIR/node-N/            a node's data folder, and its stator.log
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "cli/cluster/local/cluster_state.h"
#include "cli/server_names.h"
#include "model/result.h"
#include "server/remote/link_secrets.h"
#include "server/serve/address_files.h"

namespace stator::cli {

bool has_auth(const SettingValues& settings);

// Whether the nodes' admin ports ask for a token, which a setting names or the nodes generate.
inline bool has_admin_token(const SettingValues& settings) { return settings.contains("admin-token-file") || has_auth(settings); }

// Whether the launcher makes the token for Prometheus, so that the admin token never goes there, and no node's folder is needed.
inline bool needs_own_metrics_token(const SettingValues& settings) {
  return has_admin_token(settings) && !settings.contains("metrics-token-file");
}

// Held while a command changes processes or files; released when this goes.
class ClusterLock {
 public:
  explicit ClusterLock(int descriptor) : descriptor_(descriptor) {}
  ~ClusterLock();
  ClusterLock(const ClusterLock&) = delete;
  ClusterLock& operator=(const ClusterLock&) = delete;

 private:
  const int descriptor_;
};

// All errors are one line that names the file and what to do.
class ClusterFolder {
 public:
  explicit ClusterFolder(std::string path) : path_(std::move(path)) {}

  const std::string& path() const { return path_; }
  std::string state_path() const { return path_ + "/cluster.json"; }
  std::string targets_path() const { return path_ + "/targets.json"; }
  std::string alerts_path() const { return path_ + "/alerts.yml"; }
  std::string prometheus_path() const { return path_ + "/prometheus.yml"; }
  std::string prometheus_data_path() const { return path_ + "/prometheus"; }
  std::string metrics_token_path() const { return path_ + "/" + kMetricsTokenFile; }
  std::string buckets_path() const { return path_ + "/s3"; }
  std::string endpoint_log_path() const { return path_ + "/endpoint.log"; }
  std::string certs_path() const { return path_ + "/certs"; }
  // Empty where the nodes speak no TLS with each other.
  std::string certs_path_if_made() const;
  // The same, or the folder that the settings name.
  std::string link_certs(const ClusterState& state) const;
  // Those certificates and, if nodes may be running with --auth on, their master key.
  LinkSecrets link_secrets(const ClusterState& state) const;
  std::string node_path(unsigned node) const { return path_ + "/node-" + std::to_string(node); }
  std::string log_path(unsigned node) const { return node_path(node) + "/stator.log"; }

  bool holds_a_cluster() const;
  // Whether a node has run here, even if cluster.json is gone.
  bool holds_node_data() const;
  // The folder, where it is missing. Refuses one that is the data folder of a single process.
  model::Result<void, std::string> create();
  model::Result<void, std::string> create_node(unsigned node);
  // Waits for up to `patience` while another command holds it.
  model::Result<std::unique_ptr<ClusterLock>, std::string> lock(std::chrono::milliseconds patience);
  // Requires the lock for a state that is then to be saved. Processes of an earlier boot of the machine are
  // none, and neither are, in a copy of a folder, those of the original.
  model::Result<ClusterState, std::string> load() const;
  // cluster.json, targets.json and prometheus.yml, each whole or as it was. Requires the lock.
  model::Result<void, std::string> save(ClusterState& state);
  // Here or elsewhere, also one that the settings no longer name.
  bool may_have_archive(const ClusterState& state) const;
  // What the launcher made, and the folder itself where nothing else is in it. Requires the lock, and that no
  // node runs.
  model::Result<void, std::string> remove(const ClusterState& state);
  // The last step of a purge. The folder stays if something else is in it, and so does its .gitignore if that is data or a key.
  void remove_if_unused();

 private:
  std::string archive_mark_path() const { return path_ + "/archive-elsewhere.txt"; }
  std::string lock_path() const { return path_ + "/cluster.lock"; }

  const std::string path_;
};

inline constexpr std::chrono::milliseconds kLockPatience{10'000};

// prometheus.yml for a cluster, made from the text of monitoring/prometheus.yml: its static targets give way
// to targets.json, beside it, and it names the token and the certificate of `settings`. Pure.
std::string cluster_prometheus(std::string_view configuration, const SettingValues& settings = {});

}  // namespace stator::cli
