// Bodies of the frames by which operators are heard.
#include "cluster/wire/administer_messages.h"

#include <algorithm>

#include "cluster/log/body_codec.h"
#include "schemas/init.capnp.h"

namespace stator::cluster {

constexpr std::string_view kCopyProgressPrefix = "; copying replicas: ";

std::string copy_progress_text(uint64_t copied_bytes) {
  const uint64_t megabytes = copied_bytes >> 20U;
  return megabytes == 0 ? std::string() : std::string(kCopyProgressPrefix) + std::to_string(megabytes) + " MB so far";
}

std::string_view without_copy_progress(std::string_view text) { return text.substr(0, text.rfind(kCopyProgressPrefix)); }

std::string encode(const AdministerRequest& request) {
  capnp::MallocMessageBuilder message(8);
  auto out = message.initRoot<schemas::Administer>();
  out.setVerb(static_cast<uint8_t>(request.verb));
  out.setNode(request.node.value);
  if (request.verb == AdministerVerb::kCondemn)
    out.setIncarnation({request.incarnation.data(), request.incarnation.size()});
  if (!request.table.empty()) out.setTable(data_of(request.table));
  out.setPartitions(request.partitions);
  out.setFollows(request.follows);
  if (!request.replicas.empty()) {
    auto replicas = out.initReplicas(static_cast<unsigned>(request.replicas.size()));
    for (unsigned i = 0; i < replicas.size(); ++i) replicas.set(i, request.replicas[i].value);
  }
  return flatten(message);
}

std::string encode(const AdministerReply& reply) {
  capnp::MallocMessageBuilder message(words_for(kReasonBytesMax));
  auto out = message.initRoot<schemas::AdministerReply>();
  out.setState(static_cast<uint8_t>(reply.state));
  out.setText(data_of(std::string_view(reply.text).substr(0, kReasonBytesMax)));
  out.setLeft(reply.left);
  return flatten(message);
}

InitMessage<AdministerRequest> decode_administer_request(std::string_view body) {
  return decode_body<AdministerRequest>(
      body, InitMessageError::kMalformed, [](BodyReader& reader) -> InitMessage<AdministerRequest> {
        auto in = reader.root<schemas::Administer>();
        if (in.getTable().size() > kTableTextMax) return model::Failure(InitMessageError::kMalformed);
        AdministerRequest request{static_cast<AdministerVerb>(in.getVerb()), model::NodeId(in.getNode()), {},
                                  std::string(view_of(in.getTable())), in.getPartitions(), in.getFollows()};
        bool known = request.verb == AdministerVerb::kFinalizeVersion || request.concerns_moves() ||
                     (request.verb == AdministerVerb::kReplace && request.node) ||
                     (request.verb == AdministerVerb::kDecommission && request.node) ||
                     ((request.verb == AdministerVerb::kCancelDecommission || request.concerns_drain()) && request.node) ||
                     (request.verb == AdministerVerb::kSplit && !request.table.empty());
        if (request.verb == AdministerVerb::kCondemn) {
          const std::string_view incarnation = view_of(in.getIncarnation());
          known = request.node && incarnation.size() == request.incarnation.size();
          if (known) std::copy(incarnation.begin(), incarnation.end(), request.incarnation.begin());
          if (in.getReplicas().size() > kDamagedReplicasMax) return model::Failure(InitMessageError::kMalformed);
          for (const uint64_t replica : in.getReplicas()) request.replicas.emplace_back(replica);
        }
        if (!known) return model::Failure(InitMessageError::kMalformed);
        return request;
      });
}

InitMessage<AdministerReply> decode_administer_reply(std::string_view body) {
  return decode_body<AdministerReply>(
      body, InitMessageError::kMalformed, [](BodyReader& reader) -> InitMessage<AdministerReply> {
        auto in = reader.root<schemas::AdministerReply>();
        AdministerReply reply{static_cast<AdministerState>(in.getState()), {}, in.getLeft()};
        const bool known = reply.state >= AdministerState::kDone && reply.state <= AdministerState::kAgain;
        if (!known || in.getText().size() > kReasonBytesMax) return model::Failure(InitMessageError::kMalformed);
        reply.text = view_of(in.getText());
        return reply;
      });
}

}  // namespace stator::cluster
