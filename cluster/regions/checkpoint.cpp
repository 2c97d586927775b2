// The value of a checkpoint row: a LaneCheckpoint message, then its checksum.
#include "cluster/regions/checkpoint.h"

#include "cluster/log/body_codec.h"
#include "model/byte_order.h"
#include "model/checksum.h"
#include "schemas/region_writes.capnp.h"

namespace stator::cluster {

model::RowWrite checkpoint_row(const Checkpoint& checkpoint) {
  capnp::MallocMessageBuilder message(words_for(256));
  auto out = message.initRoot<schemas::LaneCheckpoint>();
  out.setEpoch(checkpoint.epoch);
  out.setFloor(checkpoint.floor.stamp.micros);
  out.setCovered(checkpoint.floor.covered);
  out.setComplete(checkpoint.floor.complete.micros);
  out.setFloorElsewhere(checkpoint.floor_elsewhere.micros);
  out.setPromise(checkpoint.promise.micros);
  out.setReceived(checkpoint.received);
  auto lanes = out.initLanes(static_cast<uint>(checkpoint.lanes.size()));
  for (uint i = 0; i < lanes.size(); ++i) {
    const LanePlace& place = checkpoint.lanes[i];
    lanes[i].setMember(place.member);
    lanes[i].setNext(place.next);
    lanes[i].setResyncing(place.scan.has_value());
    if (place.scan) lanes[i].setScan(data_of(*place.scan));
    lanes[i].setBehindSince(place.behind_since.micros);
    lanes[i].setPending(place.pending);
    lanes[i].setConflicts(place.conflicts);
  }
  std::string value = flatten(message);
  const uint64_t checksum = model::checksum_of({value});
  value.resize(value.size() + sizeof checksum);
  model::store_little_endian(value.data() + value.size() - sizeof checksum, checksum);
  return {model::RowKind::kCheckpoint, {}, std::move(value)};
}

std::optional<Checkpoint> decode_checkpoint(std::string_view value) {
  if (value.size() < sizeof(uint64_t)) return std::nullopt;
  const std::string_view body = value.substr(0, value.size() - sizeof(uint64_t));
  if (model::load_little_endian<uint64_t>(value.data() + body.size()) != model::checksum_of({body})) return std::nullopt;
  auto decoded = decode_body<Checkpoint>(body, false, [](BodyReader& reader) -> model::Result<Checkpoint, bool> {
    const auto in = reader.root<schemas::LaneCheckpoint>();
    const Floor floor{model::Stamp{in.getFloor()}, in.getCovered(), model::Stamp{in.getComplete()}};
    Checkpoint checkpoint{in.getEpoch(), floor, {}, model::Stamp{in.getFloorElsewhere()}};
    checkpoint.promise = model::Stamp{in.getPromise()};
    checkpoint.received = in.getReceived();
    for (const auto lane : in.getLanes()) {
      LanePlace& place = checkpoint.lanes.emplace_back();
      place.member = lane.getMember();
      place.next = lane.getNext();
      if (lane.getResyncing()) place.scan = view_of(lane.getScan());
      place.behind_since = model::Stamp{lane.getBehindSince()};
      place.pending = lane.getPending();
      place.conflicts = lane.getConflicts();
    }
    return checkpoint;
  });
  return decoded.ok() ? std::optional(std::move(*decoded)) : std::nullopt;
}

}  // namespace stator::cluster
