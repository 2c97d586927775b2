// The codec of envelopes.
#include "net/link/relay_message.h"

#include "cluster/log/body_codec.h"
#include "schemas/relay.capnp.h"

namespace stator::net {

std::string encode_relay_message(const RelayMessage& message) {
  capnp::MallocMessageBuilder builder(cluster::words_for(message.body.size()));
  auto out = builder.initRoot<schemas::RelayMessage>();
  out.setType(static_cast<uint8_t>(message.type));
  out.setFrom(message.from.value);
  out.setTo(message.to.value);
  out.setTunnel(message.tunnel);
  out.setLinkClass(static_cast<uint8_t>(message.link_class));
  out.setKind(message.kind);
  out.setBody(cluster::data_of(message.body));
  out.setRound(message.round);
  out.setLatestTunnel(message.latest_tunnel);
  out.setWallClockMicros(message.wall_clock_micros);
  out.setHoldMillis(static_cast<uint32_t>(message.hold.count()));
  return cluster::flatten(builder);
}

model::Result<RelayMessage, std::string> decode_relay_message(std::string_view bytes) {
  using Decoded = model::Result<RelayMessage, std::string>;
  const std::string malformed = "the envelope is malformed";
  return cluster::decode_body<RelayMessage>(bytes, malformed, [&](cluster::BodyReader& reader) -> Decoded {
    const auto in = reader.root<schemas::RelayMessage>();
    if (in.getLinkClass() >= kLinkClasses || in.getFrom() == in.getTo()) return model::Failure(malformed);
    return RelayMessage{.type = static_cast<RelayMessage::Type>(in.getType()),
                        .from = model::NodeId(in.getFrom()),
                        .to = model::NodeId(in.getTo()),
                        .tunnel = in.getTunnel(),
                        .link_class = static_cast<LinkClass>(in.getLinkClass()),
                        .kind = in.getKind(),
                        .body = std::string(cluster::view_of(in.getBody())),
                        .round = in.getRound(),
                        .latest_tunnel = in.getLatestTunnel(),
                        .wall_clock_micros = in.getWallClockMicros(),
                        .hold = std::chrono::milliseconds(in.getHoldMillis())};
  });
}

}  // namespace stator::net
