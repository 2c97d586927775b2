// What an operator, or a node that is in trouble, asks of a running cluster, on the wire (schemas/init.capnp): sent to any node's
// link, which hands it to group 0's leader. A request may be repeated: the answer says how far it has come. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/wire/init_messages.h"
#include "model/ids.h"

namespace stator::cluster {

// The kind of the frame; of the list in init_messages.h.
inline constexpr uint16_t kAdminister = 35;  // an AdministerRequest; answered with an AdministerReply

inline constexpr size_t kTableTextMax = 511;  // two names of 255 and a slash
inline constexpr size_t kDamagedReplicasMax = 1'000;

// On the wire: never reuse a number.
enum class AdministerVerb : uint8_t {
  kDecommission = 1,     // `node`
  kFinalizeVersion = 2,
  kCondemn = 3,          // `node`, whose data folder `incarnation` is damaged, wants to wipe it (condemn_plan.h). kDone: it may
  kSplit = 4,            // `table`, `partitions`
  kCancelDecommission = 16,  // `node`
  kDrain = 17,               // `node`, which carries it out itself, as it does the next
  kUndrain = 18,
  kPauseMoves = 19,
  kResumeMoves = 20,
  kReplace = 21,  // `node`, whose id goes to the process that is waiting for it
};

struct AdministerRequest {
  AdministerVerb verb = AdministerVerb::kDecommission;
  model::NodeId node = {};
  Incarnation incarnation{};  // kCondemn
  std::string table = {};     // kSplit: TABLE or TABLE/INDEX; at most kTableTextMax bytes
  uint32_t partitions = 0;    // kSplit: that it is to have, at least; 0: how many has it?
  // The command was accepted before, and this only asks for its progress. So it does not undo a cancellation.
  bool follows = false;
  // kCondemn: it is enough to replace these, at most kDamagedReplicasMax. The reply is then kUnderWay, with the number of those
  // that are not replaced yet. A leader that does not know this field condemns the whole folder.
  std::vector<model::ReplicaId> replicas = {};
  bool concerns_drain() const { return verb == AdministerVerb::kDrain || verb == AdministerVerb::kUndrain; }
  bool concerns_moves() const { return verb == AdministerVerb::kPauseMoves || verb == AdministerVerb::kResumeMoves; }
  bool operator==(const AdministerRequest&) const = default;
};

// On the wire: never reuse a number.
enum class AdministerState : uint8_t {
  kDone = 1,
  kUnderWay,  // ask again to see how far it is
  kRefused,   // the text says why
  kAgain,     // not now: the text says what is missing
};

struct AdministerReply {
  AdministerState state = AdministerState::kDone;
  std::string text;   // a sentence for the operator; cut to kReasonBytesMax
  uint32_t left = 0;  // kDecommission, under way: replicas that are still on the node; kSplit: partitions that there are
  bool operator==(const AdministerReply&) const = default;
};

// The end of a reply's text while replicas are being copied. It is empty for less than a megabyte.
std::string copy_progress_text(uint64_t copied_bytes);
std::string_view without_copy_progress(std::string_view text);

std::string encode(const AdministerRequest& request);
std::string encode(const AdministerReply& reply);
// kMalformed for what is no such body, a verb or a state that is not known, and a missing node.
InitMessage<AdministerRequest> decode_administer_request(std::string_view body);
InitMessage<AdministerReply> decode_administer_reply(std::string_view body);

}  // namespace stator::cluster
