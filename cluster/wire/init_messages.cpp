// Bodies of the frames that make a cluster: one writer and one reader a message.
#include "cluster/wire/init_messages.h"

#include <algorithm>

#include "cluster/log/body_codec.h"
#include "model/digest.h"
#include "schemas/init.capnp.h"

namespace stator::cluster {
namespace {

using Bytes16 = std::array<uint8_t, 16>;

// --- writing ---

capnp::Data::Reader id_bytes(const Bytes16& id) { return {id.data(), id.size()}; }
std::string_view cut(const std::string& reason) {
  return std::string_view(reason).substr(0, kReasonBytesMax);
}

void write(schemas::Member::Builder out, const Member& member) {
  for (const std::string* text : {&member.link_address, &member.client_address, &member.admin_address, &member.zone})
    STATOR_ASSERT(text->size() <= kMemberTextBytesMax, "addresses and zones are bounded where they are read");
  out.setNode(member.id.value);
  out.setMetadataReplica(member.metadata_replica.value);
  out.setIncarnation(id_bytes(member.incarnation));
  out.setLink(cluster::data_of(member.link_address));
  out.setClient(cluster::data_of(member.client_address));
  out.setAdmin(cluster::data_of(member.admin_address));
  out.setZone(cluster::data_of(member.zone));
}

void write(capnp::List<schemas::Member>::Builder out, const std::vector<Member>& members) {
  STATOR_ASSERT(members.size() <= kMembersMax, "members are bounded where they are made");
  for (uint i = 0; i < out.size(); ++i) write(out[i], members[i]);
}

void write(schemas::IdentifyReply::Builder out, const NodeProfile& profile) {
  if (profile == NodeProfile{}) return;
  auto settings = out.initSettings(static_cast<uint>(profile.settings.size()));
  for (uint i = 0; const auto& [name, value] : profile.settings) {
    settings[i].setName(cluster::data_of(name));
    settings[i++].setValue(cluster::data_of(value));
  }
  out.setNeedsMasterKey(profile.needs_master_key);
  auto keys = out.initMasterKeys(static_cast<uint>(profile.master_keys.size()));
  for (uint i = 0; i < keys.size(); ++i) keys.set(i, cluster::data_of(profile.master_keys[i]));
}

template <class Root, class Write>
std::string message(Write&& write_root) {
  capnp::MallocMessageBuilder builder;
  write_root(builder.initRoot<Root>());
  return flatten(builder);
}

// --- reading: each returns false for what is malformed ---

bool read(capnp::Data::Reader in, Bytes16& out) {
  if (in.size() != out.size()) return false;
  std::memcpy(out.data(), in.begin(), out.size());
  return out != Bytes16{};
}

bool read(capnp::Data::Reader in, std::string& out, size_t bytes_max = kMemberTextBytesMax) {
  if (in.size() > bytes_max) return false;
  out = view_of(in);
  return true;
}

bool read(schemas::Member::Reader in, Member& out, bool numbered = true) {
  out.id = model::NodeId(in.getNode());
  out.metadata_replica = model::ReplicaId(in.getMetadataReplica());
  return (out.id || !numbered) && read(in.getIncarnation(), out.incarnation) && read(in.getLink(), out.link_address) &&
         read(in.getClient(), out.client_address) && read(in.getAdmin(), out.admin_address) && read(in.getZone(), out.zone);
}

bool read(capnp::List<schemas::Member>::Reader in, std::vector<Member>& out) {
  if (in.size() > kMembersMax) return false;
  out.resize(in.size());
  for (uint i = 0; i < in.size(); ++i) {
    if (!read(in[i], out[i])) return false;
  }
  return true;
}

bool read(schemas::IdentifyReply::Reader in, NodeProfile& out) {
  const auto settings = in.getSettings();
  const auto keys = in.getMasterKeys();
  if (settings.size() > kProfileEntriesMax || keys.size() > kProfileEntriesMax) return false;
  for (const auto setting : settings) {
    std::string name;
    if (!read(setting.getName(), name) || !read(setting.getValue(), out.settings[name], kProfileTextBytesMax)) return false;
  }
  for (const auto id : keys) {
    if (!read(id, out.master_keys.emplace_back())) return false;
  }
  out.needs_master_key = in.getNeedsMasterKey();
  return true;
}

bool read(schemas::IdentifyReply::Reader in, IdentifyReply& out) {
  out.awaits_leader = in.getAwaitsLeader();
  if (!read(in, out.profile)) return false;
  if (!read(in.getSelf(), out.self, in.hasClusterId())) return false;
  if (!in.hasClusterId()) return !in.hasMembers();
  return read(in.getClusterId(), out.cluster_id) && read(in.getMembers(), out.members);
}

bool read(schemas::Bootstrap::Reader in, BootstrapRequest& out) {
  return read(in.getClusterId(), out.cluster_id) && read(in.getMembers(), out.members) && !out.members.empty() &&
         std::ranges::count(out.members, model::ReplicaId(), &Member::metadata_replica) == 0;
}

bool read(schemas::BootstrapReply::Reader in, BootstrapReply& out) {
  out.done = in.getDone();
  return read(in.getReason(), out.reason, kReasonBytesMax);
}

bool read(schemas::Join::Reader in, JoinRequest& out) {
  out.format_min = in.getFormatMin();
  out.format_max = in.getFormatMax();
  return read(in.getSelf(), out.self, false) && read(in.getVersion(), out.version);
}

bool read(schemas::JoinReply::Welcome::Reader in, JoinWelcome& out) {
  out.metadata_replica = model::ReplicaId(in.getMetadataReplica());
  out.late = in.getLate();
  out.node = model::NodeId(in.getNode());
  return out.metadata_replica && read(in.getClusterId(), out.cluster_id) &&
         read(in.getMembers(), out.members);
}

bool read(schemas::JoinReply::Refusal::Reader in, JoinRefusal& out) {
  out.again = in.getAgain();
  return read(in.getReason(), out.reason, kReasonBytesMax);
}

bool read(schemas::JoinReply::Reader in, JoinReply& out) {
  switch (in.which()) {
    case schemas::JoinReply::WELCOME:
      return read(in.getWelcome(), out.emplace<JoinWelcome>());
    case schemas::JoinReply::REFUSAL:
      return read(in.getRefusal(), out.emplace<JoinRefusal>());
  }
  return false;
}

template <class Root, class T>
InitMessage<T> decode(std::string_view body) {
  return decode_body<T>(body, InitMessageError::kMalformed, [](BodyReader& reader) -> InitMessage<T> {
    T out;
    if (!read(reader.root<Root>(), out)) return model::Failure(InitMessageError::kMalformed);
    return out;
  });
}

}  // namespace

std::string encode(const IdentifyReply& reply) {
  return message<schemas::IdentifyReply>([&](schemas::IdentifyReply::Builder out) {
    write(out.initSelf(), reply.self);
    write(out, reply.profile);
    out.setAwaitsLeader(reply.awaits_leader);
    if (!reply.initialised()) return;
    out.setClusterId(id_bytes(reply.cluster_id));
    write(out.initMembers(static_cast<uint>(reply.members.size())), reply.members);
  });
}

std::string encode(const BootstrapRequest& bootstrap) {
  return message<schemas::Bootstrap>([&](schemas::Bootstrap::Builder out) {
    out.setClusterId(id_bytes(bootstrap.cluster_id));
    write(out.initMembers(static_cast<uint>(bootstrap.members.size())), bootstrap.members);
  });
}

std::string encode(const BootstrapReply& reply) {
  return message<schemas::BootstrapReply>([&](schemas::BootstrapReply::Builder out) {
    out.setDone(reply.done);
    out.setReason(cluster::data_of(cut(reply.reason)));
  });
}

std::string encode(const JoinRequest& request) {
  return message<schemas::Join>([&](schemas::Join::Builder out) {
    write(out.initSelf(), request.self);
    out.setVersion(cluster::data_of(request.version));
    out.setFormatMin(request.format_min);
    out.setFormatMax(request.format_max);
  });
}

std::string encode(const JoinReply& reply) {
  return message<schemas::JoinReply>([&](schemas::JoinReply::Builder out) {
    if (const auto* welcome = std::get_if<JoinWelcome>(&reply)) {
      auto body = out.initWelcome();
      body.setClusterId(id_bytes(welcome->cluster_id));
      body.setMetadataReplica(welcome->metadata_replica.value);
      body.setLate(welcome->late);
      body.setNode(welcome->node.value);
      write(body.initMembers(static_cast<uint>(welcome->members.size())), welcome->members);
    } else {
      const auto& refusal = std::get<JoinRefusal>(reply);
      auto body = out.initRefusal();
      body.setReason(cluster::data_of(cut(refusal.reason)));
      body.setAgain(refusal.again);
    }
  });
}

InitMessage<IdentifyReply> decode_identify_reply(std::string_view body) {
  return decode<schemas::IdentifyReply, IdentifyReply>(body);
}
InitMessage<BootstrapRequest> decode_bootstrap(std::string_view body) {
  return decode<schemas::Bootstrap, BootstrapRequest>(body);
}
InitMessage<BootstrapReply> decode_bootstrap_reply(std::string_view body) {
  return decode<schemas::BootstrapReply, BootstrapReply>(body);
}
InitMessage<JoinRequest> decode_join_request(std::string_view body) {
  return decode<schemas::Join, JoinRequest>(body);
}
InitMessage<JoinReply> decode_join_reply(std::string_view body) {
  return decode<schemas::JoinReply, JoinReply>(body);
}

std::string to_hex(const Bytes16& id) { return model::hex_of(id); }

bool from_hex(std::string_view text, Bytes16& id) {
  const auto bytes = model::from_hex(text);
  // Ids are also compared as text, so only the spelling in lower case is valid.
  if (!bytes || bytes->size() != id.size() || model::hex_of(*bytes) != text) return false;
  std::ranges::copy(*bytes, id.begin());
  return true;
}

}  // namespace stator::cluster
