// Decides whether a running server may replace its certificate. Open connections would hide a wrong one until the next
// reconnect, which then fails on all nodes at once. Any thread.
#pragma once

#include <string>

#include "model/result.h"

namespace stator::net {

// The contents of a server's files, in PEM.
struct CertificateTexts {
  std::string chain;  // the certificate, followed by its intermediates
  std::string key;
  std::string authorities;  // may be empty
  bool operator==(const CertificateTexts&) const = default;
};

// Succeeds if `next` is valid now, and if a peer that still has `used` and one that has `next` accept each other. With `mutual`,
// the certificate must also serve a client. Otherwise, authorities are ignored unless they issued the certificate in use.
// The error completes the sentence "The certificate ...".
model::Result<void, std::string> check_renewal(const CertificateTexts& used, const CertificateTexts& next, bool mutual);

}  // namespace stator::net
