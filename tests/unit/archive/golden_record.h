// Compares an encoded record with its line in tests/data/records.txt.
#pragma once

#include <gtest/gtest.h>

#include <fstream>
#include <functional>
#include <string>

#include "tests/test_data.h"

namespace stator::golden {

// Decodes a text and encodes the result. Returns an empty string if the text is refused.
using Recode = std::function<std::string(const std::string&)>;

// Each line of the file has a name, a space and a text. The tests never rewrite it, since a release has stored these texts. Only
// the base64 of a table, and a checksum over it, may change, when the table's schema gains a field. `recode` may be null.
inline void expect_record(const std::string& name, const std::string& encoded, const Recode& recode) {
  std::ifstream file(test_data() + "/records.txt");
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with(name + " ")) continue;
    const std::string stored = line.substr(name.size() + 1);
    EXPECT_EQ(encoded, stored) << name;
    if (recode) EXPECT_EQ(recode(stored), stored) << name;
    return;
  }
  ADD_FAILURE() << "tests/data/records.txt lacks this line:\n" << name << " " << encoded;
}

}  // namespace stator::golden
