// Random bytes that are fit for secrets. Any thread.
#pragma once

#include <openssl/rand.h>

#include <string>

#include "model/assert.h"

namespace stator::net {

inline std::string random_bytes(size_t count) {
  std::string out(count, '\0');
  const int done = RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(count));
  STATOR_ASSERT(done == 1, "the system has random numbers");
  return out;
}

}  // namespace stator::net
