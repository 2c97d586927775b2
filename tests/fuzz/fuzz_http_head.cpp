// Fuzz target: the bytes of an HTTP request. Goal: they are read alike with read_plain_head() and by Beast alone.
#include "model/assert.h"
#include "tests/fuzz/fuzz_input.h"
#include "tests/unit/net/http/parser_agreement.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace stator;
  net::HttpLimits limits;
  limits.head_bytes_max = 512;
  limits.header_count_max = 8;
  limits.body_bytes_max = 100;
  const auto bytes = fuzz::text_of_input(data, size);
  STATOR_ASSERT(net::parser_transcript(bytes, limits, false) == net::parser_transcript(bytes, limits, true), "the parsers agree");
  return 0;
}
