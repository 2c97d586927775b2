// Turns the error of a failed connection into a reason and advice that an operator can act on. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "monitoring/problems.h"

namespace stator::monitoring {

enum class ConnectionFault : uint8_t {
  kOther,
  kRefused,
  kSilent,
  kNoCommonKey,
  kNoCertificate,
  kExpiredCertificate,  // of either side
  kForeignCertificate,  // likewise
};

// `error` comes from the link between nodes or from an HTTP client.
ConnectionFault classify_connection_error(std::string_view error);

inline bool is_rejected_certificate(ConnectionFault fault) {
  return fault == ConnectionFault::kExpiredCertificate || fault == ConnectionFault::kForeignCertificate;
}

// Sets the reason, the advice and the runbook's section of a problem with the connection to `peer`, which is "it" or "node 3". An
// empty `error` changes nothing.
void explain_connection_error(std::string_view peer, std::string_view error, Problem& problem);

}  // namespace stator::monitoring
