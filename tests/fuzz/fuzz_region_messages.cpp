// Fuzz target: the first byte chooses a decoder of what another region sends, and the rest is its input. Goal: no bytes crash a
// decoder, and what one accepts is the same after it has been encoded and decoded again.
#include <cstdint>
#include <string>
#include <string_view>

#include "api/regions/definition.h"
#include "model/assert.h"
#include "net/regions/region_hello.h"
#include "net/regions/region_messages.h"

namespace stator::net {
namespace {

void fuzz_definition(std::string_view text) {
  const auto definition = api::decode_definition(text);
  if (!definition) return;
  STATOR_ASSERT(api::decode_definition(api::encode_definition(*definition)) == definition, "a definition survives its encoding");
}

void fuzz_region_step(RegionMessage kind, std::string_view body) {
  const auto step = decode_region_step(kind, "eu-west-1", body);
  if (!step) return;
  STATOR_ASSERT(message_of(*step) == kind && step->operation.empty(), "another region can only ask for promises and offer");
  STATOR_ASSERT(decode_region_step(kind, "eu-west-1", encode_region_step(*step)).has_value(), "a step survives its encoding");
  fuzz_definition(step->definition);
}

void fuzz_region_hello(std::string_view body) {
  const auto hello = decode_hello(body);
  const model::Region self{"us-east-1", std::string(32, 'a'), {}, {}};
  if (hello) STATOR_ASSERT(region_refusal(self, nullptr, *hello).has_value(), "nobody is accepted without a pairing");
}

void fuzz_region_message(uint8_t choice, std::string_view body) {
  if (choice == 0) fuzz_region_step(RegionMessage::kPrepare, body);
  if (choice == 1) fuzz_region_step(RegionMessage::kDefinition, body);
  if (choice == 2) fuzz_definition(body);
  if (choice == 3) fuzz_region_hello(body);
  if (const auto answer = choice == 4 ? decode_region_answer(body) : std::nullopt) fuzz_definition(answer->definition);
  if (const auto request = choice == 5 ? decode_forwarded_request(body) : std::nullopt)
    STATOR_ASSERT(decode_forwarded_request(encode_forwarded_request(*request)) == request, "a request survives its encoding");
  if (const auto response = choice == 6 ? decode_forwarded_response(body) : std::nullopt)
    STATOR_ASSERT(response->headers.find("\r\n\r\n") == std::string::npos, "forwarded headers do not end the head");
  if (const auto status = choice == 7 ? decode_region_status(body) : std::nullopt)
    STATOR_ASSERT(decode_region_status(encode_region_status(*status)).has_value(), "a status survives its encoding");
  if (const auto relayed = choice == 8 ? decode_relayed_envelope(body) : std::nullopt)
    STATOR_ASSERT(decode_relayed_envelope(encode_relayed_envelope(*relayed)) == relayed, "an envelope survives its encoding");
}

}  // namespace
}  // namespace stator::net

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size != 0) stator::net::fuzz_region_message(data[0] % 9, {reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
