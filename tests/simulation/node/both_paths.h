// For scripted tests, which have a fixed seed and therefore run once on each path.
#pragma once

#include <gtest/gtest.h>

#include <iostream>

#include "tests/simulation/node/path.h"

namespace stator::simulated {

inline void run_on_both_paths(void (*test)(Path)) {
  for (const Path path : kPaths) {
    std::cerr << path_label(path) << '\n';  // an exception or an abort would not show the trace below
    SCOPED_TRACE(path_label(path));
    test(path);
    if (::testing::Test::HasFailure()) return;
  }
}

}  // namespace stator::simulated

// Like TEST. The body has the parameter `path`.
#define TEST_ON_BOTH_PATHS(suite, name)                                      \
  void suite##name(::stator::simulated::Path path);                          \
  TEST(suite, name) { ::stator::simulated::run_on_both_paths(suite##name); } \
  void suite##name(::stator::simulated::Path path)
