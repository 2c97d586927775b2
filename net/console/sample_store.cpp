// Keeps the rings within their bounds.
#include "net/console/sample_store.h"

#include <algorithm>

#include "api/json_fields.h"

namespace stator::net {

void SampleStore::add(uint64_t node, int64_t at_ms, std::string sample, int64_t now_ms) {
  Ring& ring = rings_[node];
  ring.updated_ms = now_ms;
  ring.samples.insert_or_assign(at_ms, std::move(sample));
  if (ring.samples.size() > kHistorySamplesMax) ring.samples.erase(ring.samples.begin());
  if (rings_.size() <= kHistoryNodesMax) return;
  const auto updated = [](const auto& one) { return one.second.updated_ms; };
  rings_.erase(std::ranges::min_element(rings_.upper_bound(kSelf), rings_.end(), {}, updated));
}

void SampleStore::add_own(int64_t now_ms, std::string sample) {
  // After a clock was set back, samples from its future would hide the new ones. A neighbour's clock may be a little ahead.
  for (auto& [node, ring] : rings_)
    ring.samples.erase(ring.samples.upper_bound(node == kSelf ? now_ms : now_ms + 60'000), ring.samples.end());
  std::erase_if(rings_, [&](const auto& one) {
    return one.second.samples.empty() || one.second.updated_ms < now_ms - kHistorySpan.count();
  });
  add(kSelf, now_ms, std::move(sample), now_ms);
}

bool SampleStore::add_copies(uint64_t node, std::string_view answer, int64_t now_ms) {
  api::json::Parser parser;
  const auto document = parser.parse(answer);
  if (!document) return false;
  for (const api::json::Value& sample : api::json::objects_field(*document, "samples")) {
    const auto at_ms = api::json::number_field(sample, "at");
    std::string text = simdjson::minify(sample);
    if (at_ms && text.size() <= kSampleBytesMax) add(node, static_cast<int64_t>(*at_ms), std::move(text), now_ms);
  }
  return true;
}

int64_t SampleStore::newest(uint64_t node) const {
  const auto ring = rings_.find(node);
  return ring == rings_.end() ? 0 : ring->second.samples.rbegin()->first;
}

void SampleStore::write_samples(uint64_t node, int64_t since_ms, api::json::Writer& out) const {
  out.key("samples").begin_array();
  if (const auto ring = rings_.find(node); ring != rings_.end()) {
    const auto& samples = ring->second.samples;
    for (auto sample = samples.upper_bound(since_ms); sample != samples.end(); ++sample) out.raw(sample->second);
  }
  out.end_array();
}

void SampleStore::write_held(uint64_t self, api::json::Writer& out) const {
  out.key("held").begin_array();
  for (const auto& [node, ring] : rings_) {
    out.begin_object().key("node").integer(node == kSelf ? self : node);
    out.key("first").integer(ring.samples.begin()->first).key("last").integer(ring.samples.rbegin()->first).end_object();
  }
  out.end_array();
}

}  // namespace stator::net
