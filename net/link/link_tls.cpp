// The ways to dial, and the files of a folder (link_tls.h).
#include "net/link/link_tls.h"

#include <utility>

namespace stator::net {

std::vector<std::string> LinkTls::shared_keys() const {
  return keys && mode != LinkTlsMode::kRequired ? keys->derive("link") : std::vector<std::string>();
}

std::vector<LinkDialling> LinkTls::ways_to_dial() const {
  std::vector<LinkDialling> ways;
  // While a master key is being replaced, a peer may have only one of ours.
  for (std::string& key : shared_keys())
    ways.push_back({credentials ? credentials->current() : context_without_certificates(), {std::move(key)}});
  if (ways.empty() && credentials) ways.push_back({credentials->current()});
  // A closed node that has nothing to prove still dials, so that it learns the remedy from the refusal.
  if (ways.empty() || (mode != LinkTlsMode::kRequired && !is_closed()))
    ways.insert(mode == LinkTlsMode::kOff ? ways.begin() : ways.end(), LinkDialling{});
  return ways;
}

model::Result<LinkTls, std::string> load_link_tls(LinkTlsMode mode, const std::string& folder) {
  LinkTls tls{mode, nullptr};
  if (mode == LinkTlsMode::kOff) return tls;
  auto credentials = TlsCredentials::load({.certificate = folder + "/" + kNodeCertificateFile,
                                           .key = folder + "/" + kNodeKeyFile,
                                           .authority = folder + "/" + kAuthorityFile});
  if (!credentials) return model::Failure(credentials.error() + "; `stator cluster certs` makes these files");
  tls.credentials = std::move(*credentials);
  return tls;
}

}  // namespace stator::net
