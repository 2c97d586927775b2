#pragma once
#include <cstdlib>
#define KNOB(n, d)                                                  \
  ([] {                                                             \
    static const int v = getenv("K_" n) ? atoi(getenv("K_" n)) : d; \
    return v;                                                       \
  }())
