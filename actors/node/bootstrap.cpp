// Starting alone, starting as a member, being bootstrapped, joining and registering.
#include "actors/node/bootstrap.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/metadata/membership.h"
#include "cluster/metadata/agreement.h"
#include "monitoring/connection_fault.h"
#include "monitoring/log_limiter.h"

namespace stator::actors {
namespace {

constexpr model::ReplicaId kOnlyMetadataReplica{1};
constexpr std::chrono::milliseconds kJoinCallTimeout{2'000};
constexpr size_t kLoggedRefusalsMax = 64;  // each node of --join may give another reason

using LinkAnswer = model::Result<net::LinkBody, net::CallError>;

// An answer that cannot be read is a reason to ask again.
cluster::JoinReply read_join_reply(const std::string& body) {
  auto reply = cluster::decode_join_reply(body);
  return reply.ok() ? *reply : cluster::JoinReply(cluster::JoinRefusal{"the answer could not be read", true});
}

}  // namespace

model::Result<void, std::string> Bootstrap::start_alone() {
  storage::DataFolder& folder = storage_.store->folder();
  const auto file = storage::read_cluster_file(folder.files(), folder.path());
  if (!file.ok()) return model::Failure(file.error().text());
  if (*file) {
    return model::Failure(std::string(
        "this data folder belongs to a node of a cluster: give --cluster-addr and --node-id as before, or another --data-dir"));
  }
  auto started = replicas_.start_metadata(kOnlyMetadataReplica, {{kOnlyMetadataReplica}, {}}, true);
  return started.ok() ? health_.wait_until_serving() : started;
}

model::Result<void, std::string> Bootstrap::start_in_cluster(net::LinkHandler& handler) {
  const ClusterOptions& cluster = *view_.config.cluster;
  storage::DataFolder& folder = storage_.store->folder();
  const auto file = storage::read_cluster_file(folder.files(), folder.path());
  if (!file.ok()) return model::Failure(file.error().text());
  if (*file && !view_.self()) view_.set_self((*file)->node);
  if (*file && (*file)->node != view_.self()) {
    return model::Failure("this data folder belongs to node " + std::to_string((*file)->node.value) + ", not to node " +
                          std::to_string(view_.self().value) + ": give --node-id or --data-dir as before");
  }
  if (!*file && !storage_.store->recovered().empty()) {
    return model::Failure(
        std::string("this data folder belongs to a cluster of one, which cannot become a node of another: start it "
                    "without --cluster-addr, or make it a cluster's first node with `stator cluster grow --by-hand`. If it "
                    "was a cluster's node, its file CLUSTER is missing"));
  }
  if (*file) {
    view_.members.enter(**file);  // and the folder is committed once group 0 has been read
  } else if (auto committed = storage_.commit(); !committed.ok()) {
    return committed;
  }
  net::LinkOptions options;
  options.host = cluster.listen.host;
  options.port = cluster.listen.port;
  options.tls = cluster.tls;
  options.limits.send_memory = storage_.memory->link;
  options.limits.response_memory = storage_.memory->requests;
  auto link = net::Mesh::start(options, view_.identity(), handler);
  if (!link.ok()) {
    return model::Failure("cannot listen on " + net::to_string(cluster.listen) + ": " + link.error().text +
                          "; choose another address with --cluster-addr");
  }
  link_ = std::move(*link);
  transport_.attach(*link_);
  view_.attach(*link_);
  if (*file) return enter(**file);
  spdlog::info("waiting for a cluster node={} link={}", view_.self().value, net::to_string(cluster.listen));
  return {};
}

void Bootstrap::stop_link() {
  transport_.detach();
  if (link_) link_->stop();
}

std::vector<Job> Bootstrap::jobs() {
  if (view_.alone()) return {};
  const JobDuration interval = 10 * view_.config.cluster->tick;
  return {{.kind = "registration", .interval = interval, .delay = interval, .step = [this](const JobStep& step) {
             if (registered_) return step.finish_job();
             view_.metadata.started ? try_to_register(step) : try_to_join(step);
           }}};
}

// Blocks on the disk, so not on the link's thread.
model::Result<void, std::string> Bootstrap::enter(const storage::ClusterFile& file) {
  raft::Membership members;
  bool lowest = true;
  if (!file.late) {
    for (const model::NodeIdentity& member : file.members) {
      members.voters.push_back(member.metadata_replica);
      lowest = lowest && member.id >= view_.self();
    }
    std::sort(members.voters.begin(), members.voters.end());
  }
  link_->set_identity(view_.identity());
  // The first election is not left to chance; later ones are.
  if (auto started = replicas_.start_metadata(file.metadata_replica, members, lowest && !file.late); !started.ok())
    return started;
  spdlog::info("in cluster id={} node={} members={} late={}", cluster::to_hex(file.cluster_id), view_.self().value,
               file.members.size(), file.late);
  return {};
}

// Makes the file durable, then enters. ClusterMembers has the file already, so this runs only once at a time.
void Bootstrap::enter_in_background(storage::ClusterFile file, Entered done) {
  const auto held = std::make_shared<Entered>(std::move(done));
  const bool accepted = storage_.readers->try_submit([this, file = std::move(file), held] {
    std::string error;
    storage::DataFolder& folder = storage_.store->folder();
    if (const auto written = storage::write_cluster_file(folder.files(), folder.path(), file); !written.ok()) {
      error = written.error().text();
      view_.members.leave();
    } else if (const auto entered = enter(file); !entered.ok()) {
      error = entered.error();
      health_.fail(error);
    }
    (*held)(std::move(error));
  });
  if (accepted) return;
  view_.members.leave();
  (*held)("the node is stopping");
}

void Bootstrap::answer_bootstrap(const std::string& body, net::Reply reply) {
  const auto refuse = [&](std::string reason) { reply(cluster::encode(cluster::BootstrapReply{false, std::move(reason)})); };
  const auto request = cluster::decode_bootstrap(body);
  if (!request.ok()) return refuse("the bootstrap could not be read");
  const std::string label = "node " + std::to_string(view_.self().value);
  const cluster::Member* self = nullptr;
  for (const cluster::Member& member : request->members) {
    if (member.id == view_.self()) self = &member;
  }
  if (self == nullptr) return refuse("the bootstrap does not name " + label);
  if (self->incarnation != view_.incarnation())
    return refuse("the data folder of " + label + " was replaced meanwhile; try again");
  storage::ClusterFile file;
  file.cluster_id = request->cluster_id;
  file.node = view_.self();
  file.metadata_replica = self->metadata_replica;
  // Two nodes that were admitted later would otherwise be a majority of voters with empty logs, and elect a leader of their own.
  file.late = self->metadata_replica.value >= cluster::kFirstLateMetadataReplica;
  file.members = request->members;
  if (!view_.members.enter(file)) {
    const auto known = view_.members.file();
    if (!known || known->cluster_id != request->cluster_id) return refuse(label + " belongs to another cluster already");
    return reply(cluster::encode(cluster::BootstrapReply{true, {}}));
  }
  enter_in_background(std::move(file), [reply = std::move(reply)](std::string error) mutable {
    reply(cluster::encode(cluster::BootstrapReply{error.empty(), std::move(error)}));
  });
}

std::string Bootstrap::why_not_joined() const {
  if (const auto refusal = refusal_.get(); !refusal->empty()) return "has not been admitted to the cluster: " + *refusal;
  const auto unreachable = unreachable_.get();
  return "has not joined a cluster yet. If no node has data, form a new one with `stator cluster init`. Otherwise check that "
         "the other nodes run, and check --join, --master-key and --cluster-certs" +
         (unreachable->empty() ? std::string() : " (" + *unreachable + ")");
}

std::string Bootstrap::join_request() const {
  cluster::JoinRequest request;
  request.self = view_.self_member();
  request.version = view_.config.cluster->version;
  request.format_min = cluster::kLogFormatVersionMin;
  request.format_max = view_.config.formats_max;
  return cluster::encode(request);
}

const net::LinkAddress& Bootstrap::next_seed() {
  return view_.config.cluster->join[seeds_tried_++ % view_.config.cluster->join.size()];
}

// With a new folder. If the seed belongs to no cluster either, both go on waiting for a bootstrap.
void Bootstrap::try_to_join(const JobStep& step) {
  if (view_.config.cluster->join.empty()) return;
  const net::LinkAddress seed = next_seed();
  link_->call_address(seed, cluster::kIdentify, {}, kJoinCallTimeout, [this, seed, step](const LinkAnswer& identified) {
    if (!identified.ok()) {
      unreachable_.set(net::to_string(seed) + ": " + identified.error().text);
      const monitoring::ConnectionFault fault = monitoring::classify_connection_error(identified.error().text);
      if (const bool lacks_key = fault == monitoring::ConnectionFault::kNoCommonKey;
          lacks_key || is_rejected_certificate(fault)) {
        static monitoring::LogLimiter limiter;
        limiter.log_error("this node cannot join; check its {}: {}", lacks_key ? "--master-key" : "--cluster-certs",
                          *unreachable_.get());
      }
      return step.fail(*unreachable_.get());
    }
    unreachable_.set({});
    const auto identity = cluster::decode_identify_reply(**identified);
    if (!identity.ok() || !identity->initialised()) return;
    const cluster::NodeProfile own = view_.config.cluster->profile ? view_.config.cluster->profile() : cluster::NodeProfile{};
    if (const std::string conflict = cluster::master_key_conflict(own, identity->self.id, identity->profile); !conflict.empty())
      return join_answered(cluster::JoinRefusal{"it " + conflict + ". Give it the cluster's key with --master-key"}, step);
    link_->call_address(seed, cluster::kJoin, join_request(), kJoinCallTimeout, [this, seed, step](const LinkAnswer& joined) {
      if (!joined.ok()) return step.fail(net::to_string(seed) + ": " + joined.error().text);
      join_answered(read_join_reply(**joined), step);
    });
  });
}

void Bootstrap::join_answered(const cluster::JoinReply& reply, const JobStep& step) {
  if (const auto* refusal = std::get_if<cluster::JoinRefusal>(&reply)) {
    step.fail(refusal->reason);
    refusal_.set(refusal->reason);
    if (logged_refusals_.size() >= kLoggedRefusalsMax) logged_refusals_.clear();
    if (!logged_refusals_.insert(refusal->reason).second) return;
    if (refusal->again) return spdlog::warn("not admitted to the cluster yet: {}", refusal->reason);
    return spdlog::error("the cluster does not take this node: {}", refusal->reason);
  }
  const auto& welcome = std::get<cluster::JoinWelcome>(reply);
  storage::ClusterFile file;
  file.cluster_id = welcome.cluster_id;
  file.node = view_.self() ? view_.self() : welcome.node;
  file.metadata_replica = welcome.metadata_replica;
  file.late = welcome.late;
  file.members = welcome.members;
  if (!file.node || !view_.members.enter(file)) return;  // the cluster assigns no ids yet, or a bootstrap came first
  view_.set_self(file.node);
  spdlog::info("joining cluster id={} as node {}", cluster::to_hex(welcome.cluster_id), file.node.value);
  enter_in_background(std::move(file), [this, step](const std::string& error) {
    registered_ = error.empty();
    if (error.empty()) return;
    spdlog::error("cannot join the cluster: {}", error);
    step.fail(error);
  });
}

// Tells group 0 where this node listens now, and which formats it reads.
void Bootstrap::try_to_register(const JobStep& step) {
  const ClusterView::StatePtr state = view_.state();
  const model::NodeId leader = state && state->bootstrapped() ? view_.metadata_leader() : model::NodeId{};
  if (!leader) {
    // All nodes may have moved while they were down. --join knows where one of them listens now, and a handshake tells each side
    // where the other is (PeerHandler::refuse()).
    if (view_.config.cluster->join.empty()) return;
    return link_->call_address(next_seed(), cluster::kIdentify, {}, kJoinCallTimeout, [step](const LinkAnswer&) {});
  }
  // As a request of any other node: answered here, or relayed to the leader.
  answer_join(view_, std::make_shared<const std::string>(join_request()), JobClock::now() + kJoinCallTimeout,
              [this, step](const model::Result<std::string, std::string>& answer) {
                if (!answer.ok()) return step.fail(answer.error());
                const cluster::JoinReply reply = read_join_reply(*answer);
                const auto* refusal = std::get_if<cluster::JoinRefusal>(&reply);
                registered_ = refusal == nullptr;
                if (refusal == nullptr) return;
                if (!refusal->again) spdlog::error("the cluster does not take this node: {}", refusal->reason);
                step.fail(refusal->reason);
              });
}

}  // namespace stator::actors
