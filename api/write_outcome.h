// What an error says about a write that has been sent more than once, by an SDK or by a router. Most temporary errors only say
// that this attempt was not carried out. Whoever knows of an earlier attempt reports them through with_earlier_attempt(), so
// that no client takes a write for undone that may have been done (docs/internals/protocols.md, protocol 9). Pure.
#pragma once

#include <utility>

#include "api/error.h"

namespace stator::api {

// Whether the error refuses one attempt, and leaves open what has become of earlier ones.
inline bool is_inconclusive(const Error& error) {
  return is_retriable(error) && error.code != ErrorCode::kInternalServerError && error.cause != ErrorCause::kNoAttemptApplied;
}

// For whoever has made sure that no earlier attempt has taken effect, and that none will.
inline void make_conclusive(Error& error) {
  if (is_inconclusive(error)) error.cause = ErrorCause::kNoAttemptApplied;
}

inline Error unknown_outcome(const Error& cause) {
  Error unknown = internal_error("The outcome of an earlier attempt of this write is unknown. " + cause.message).error;
  unknown.retry_after_ms = cause.retry_after_ms;
  return unknown;
}

// The error for the client of a write that had an earlier attempt.
inline Error with_earlier_attempt(Error error) { return is_inconclusive(error) ? unknown_outcome(error) : std::move(error); }

}  // namespace stator::api
