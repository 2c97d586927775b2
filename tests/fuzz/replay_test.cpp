// Goal: what fuzzing once found stays mended: each target runs the inputs that are kept of it (tests/data/fuzz; corpus.py says how
// a line is read), with any compiler and in any build.
#include <gtest/gtest.h>

#include <cstdint>
#include <fstream>
#include <string>

#include "tests/test_data.h"

#define STATOR_FUZZ_TARGET(name, entry) extern "C" int entry(const uint8_t* data, size_t size);
#include "fuzz_targets.inc"
#undef STATOR_FUZZ_TARGET

namespace {

struct Target {
  const char* name;
  int (*run)(const uint8_t*, size_t);
};

constexpr Target kTargets[] = {
#define STATOR_FUZZ_TARGET(name, entry) {#name, &entry},
#include "fuzz_targets.inc"
#undef STATOR_FUZZ_TARGET
};

std::string unescaped(const std::string& line) {
  std::string out;
  for (size_t i = 0; i < line.size(); ++i) {
    if (line.compare(i, 2, "\\x") != 0) {
      out.push_back(line[i]);
      continue;
    }
    out.push_back(static_cast<char>(std::stoi(line.substr(i + 2, 2), nullptr, 16)));
    i += 3;
  }
  return out;
}

class FuzzReplay : public ::testing::TestWithParam<Target> {};

TEST_P(FuzzReplay, KeptInputsPass) {
  std::ifstream file(stator::test_data() + "/fuzz/" + GetParam().name + ".txt");
  ASSERT_TRUE(file) << "nothing is kept of " << GetParam().name << ": tests/fuzz/run.py --keep";
  size_t inputs = 0;
  for (std::string line; std::getline(file, line); ++inputs) {
    const std::string input = unescaped(line);
    EXPECT_EQ(GetParam().run(reinterpret_cast<const uint8_t*>(input.data()), input.size()), 0);
  }
  EXPECT_GT(inputs, 0u);
}

INSTANTIATE_TEST_SUITE_P(Targets, FuzzReplay, ::testing::ValuesIn(kTargets),
                         [](const auto& info) { return std::string(info.param.name); });

}  // namespace
