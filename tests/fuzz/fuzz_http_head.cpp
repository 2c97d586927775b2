// Fuzz target: the bytes of an HTTP request. Goal: they are read alike with read_plain_head() and by Beast alone, and a
// header of the PROXY protocol before them is read within its bounds.
#include "model/assert.h"
#include "net/socket/proxy_header.h"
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
  const net::ProxyHeader header = net::parse_proxy_header(bytes);
  STATOR_ASSERT(header.size <= size && header.size <= net::kProxyHeaderBytesMax, "a header is a part of the bytes");
  STATOR_ASSERT(header.status != net::ProxyHeader::Status::kIncomplete || size < net::kProxyHeaderBytesMax, "the wait ends");
  return 0;
}
