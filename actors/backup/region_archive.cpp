// Objects travel in pieces, so that no message occupies a slow link for long.
#include "actors/backup/region_archive.h"

#include "actors/runtime/clock.h"
#include "actors/streams/holds.h"
#include "api/regions/region_records.h"
#include "api/regions/restore_grant.h"
#include "archive/catalog.h"
#include "cluster/log/body_codec.h"
#include "cluster/metadata/state_view.h"
#include "model/checksum.h"
#include "net/regions/region_body.h"
#include "os/once_value.h"
#include "schemas/region_archive.capnp.h"

namespace stator::actors {
namespace {

using ArchiveReadStep = schemas::RegionArchiveRead::Step;
using ArchiveReadOutcome = schemas::RegionArchiveAnswer::Outcome;

constexpr size_t kArchivePieceBytes = size_t{128} * 1024;
constexpr uint64_t kRemoteObjectBytesMax = uint64_t{256} << 20U;
constexpr std::chrono::seconds kArchiveReadTimeout{30};
// A failed restore repeats some of its work, so single calls are repeated for about half a minute.
constexpr std::chrono::milliseconds kArchiveReadPause{250};
constexpr int kArchiveReadPausesMax = 120;

struct RemoteArchiveAnswer {
  ArchiveReadOutcome outcome = ArchiveReadOutcome::DONE;
  std::string error = {};
  std::vector<std::string> names = {};
  std::string piece = {};
  uint64_t size = 0;
  uint64_t checksum = 0;
};

std::string encode_archive_answer(const RemoteArchiveAnswer& answer) {
  capnp::MallocMessageBuilder message(cluster::words_for(answer.piece.size()));
  auto out = message.initRoot<schemas::RegionArchiveAnswer>();
  out.setOutcome(answer.outcome);
  out.setError(answer.error);
  auto names = out.initNames(static_cast<unsigned>(answer.names.size()));
  for (unsigned i = 0; i < names.size(); ++i) names.set(i, answer.names[i]);
  out.setPiece(cluster::data_of(answer.piece));
  out.setSize(answer.size);
  out.setChecksum(answer.checksum);
  return cluster::flatten(message);
}

RemoteArchiveAnswer decode_archive_answer(std::string_view body) {
  const auto read = [](schemas::RegionArchiveAnswer::Reader in) {
    RemoteArchiveAnswer answer{in.getOutcome(), in.getError(),   {}, std::string(cluster::view_of(in.getPiece())),
                               in.getSize(),    in.getChecksum()};
    for (const auto name : in.getNames()) answer.names.emplace_back(name);
    return answer;
  };
  return net::decode_region_body<RemoteArchiveAnswer, schemas::RegionArchiveAnswer>(body, read)
      .value_or(RemoteArchiveAnswer{ArchiveReadOutcome::FAILED, "its answer is malformed"});
}

std::string encode_archive_read(const std::string& grant, ArchiveReadStep step, const std::string& name = {},
                                uint64_t offset = 0) {
  capnp::MallocMessageBuilder message;
  auto out = message.initRoot<schemas::RegionArchiveRead>();
  out.setGrant(grant);
  out.setStep(step);
  out.setName(name);
  out.setOffset(offset);
  return cluster::flatten(message);
}

std::string encode_archive_error(const ArchiveError& error) {
  const ArchiveReadOutcome passing = error.missing ? ArchiveReadOutcome::MISSING : ArchiveReadOutcome::FAILED;
  return encode_archive_answer({error.lasting ? ArchiveReadOutcome::REFUSED : passing, error.text});
}

// A place that is not mounted lacks every object. The restore then waits, like one in this region.
std::string encode_store_error(const archive::ObjectStore& store, const storage::Error& error) {
  if (error.code == storage::ErrorCode::kNotFound && !store.get(std::string(archive::kLabelName)))
    return encode_archive_error({"it is unreachable: its label " + std::string(archive::kLabelName) + " is not there"});
  return encode_archive_error(archive_failure(error).error);
}

RemoteArchiveAnswer call_archive_once(net::RegionTransport& transport, const std::string& region, const std::string& body) {
  const auto answer = std::make_shared<os::OnceValue<RemoteArchiveAnswer>>();
  auto done = [answer](const model::Result<net::LinkBody, net::CallError>& result) {
    answer->set(result ? decode_archive_answer(**result) : RemoteArchiveAnswer{ArchiveReadOutcome::FAILED, result.error().text});
  };
  transport.send(region, {net::RegionMessage::kArchiveRead, body, kArchiveReadTimeout, net::RegionPriority::kCopy},
                 std::move(done));
  return std::move(answer->wait());
}

archive::Result<RemoteArchiveAnswer> call_archive(ArchiveClient& client, const std::string& region, const std::string& body) {
  const auto failure = [&](storage::ErrorCode code, const std::string& why) {
    return archive::Failure(storage::Error{code, "The archive of region " + region + " cannot be read: " + why, {}});
  };
  net::RegionTransport* transport = client.services().regions;
  if (transport == nullptr) return failure(storage::ErrorCode::kIo, "this node runs without --region");
  for (int pauses = 0;; ++pauses) {
    if (client.stopping()) return failure(storage::ErrorCode::kClosed, "the restore stops");
    if (const auto state = client.node().state(); state && !api::is_paired(cluster::StateView(*state), region))
      return failure(storage::ErrorCode::kFormat, "it is no longer paired with this region");
    RemoteArchiveAnswer answer = call_archive_once(*transport, region, body);
    if (answer.outcome == ArchiveReadOutcome::DONE) return answer;
    if (answer.outcome == ArchiveReadOutcome::MISSING) return failure(storage::ErrorCode::kNotFound, answer.error);
    if (answer.outcome == ArchiveReadOutcome::REFUSED) return failure(storage::ErrorCode::kFormat, answer.error);
    if (pauses == kArchiveReadPausesMax || !client.wait(kArchiveReadPause)) return failure(storage::ErrorCode::kIo, answer.error);
  }
}

archive::Failure region_archive_is_read_only() {
  return archive::Failure(storage::Error{storage::ErrorCode::kPermission, "Another region's archive cannot be changed", {}});
}

}  // namespace

ArchiveResult<RestorePlace> RegionArchive::locate() const {
  const auto answer = call_archive(client_, region_, encode_archive_read(grant_, ArchiveReadStep::LOCATE));
  if (!answer) return archive_failure(answer.error());
  if (answer->names.size() != 2) return ArchiveFailure(ArchiveError{"The answer of region " + region_ + " is malformed"});
  return RestorePlace{answer->names.front(), answer->names.back()};
}

archive::Result<std::string> RegionArchive::get(const std::string& name) const {
  std::string bytes;
  for (;;) {
    const auto answer = call_archive(client_, region_, encode_archive_read(grant_, ArchiveReadStep::GET, name, bytes.size()));
    if (!answer) return archive::Failure(answer.error());
    bytes += answer->piece;
    if (bytes.size() < answer->size && !answer->piece.empty() && answer->size <= kRemoteObjectBytesMax) continue;
    if (model::checksum_of({bytes}) == answer->checksum) return bytes;
    return archive::Failure(storage::Error{storage::ErrorCode::kIo, "It changed while region " + region_ + " sent it", name});
  }
}

archive::Result<std::vector<std::string>> RegionArchive::list(const std::string& prefix) const {
  auto answer = call_archive(client_, region_, encode_archive_read(grant_, ArchiveReadStep::LIST, prefix));
  if (!answer) return archive::Failure(answer.error());
  return std::move(answer->names);
}

archive::Result<void> RegionArchive::put(const std::string& /*name*/, std::string_view /*bytes*/) {
  return region_archive_is_read_only();
}

archive::Result<void> RegionArchive::remove(const std::string& /*name*/) { return region_archive_is_read_only(); }

struct RegionArchiveServer::Read {
  std::string grant;
  ArchiveReadStep step = ArchiveReadStep::LOCATE;
  std::string name;
  uint64_t offset = 0;
};

void RegionArchiveServer::receive(const std::string& from, const std::string& body, net::Reply reply) {
  const auto read = net::decode_region_body<Read, schemas::RegionArchiveRead>(body, [](schemas::RegionArchiveRead::Reader in) {
    return Read{in.getGrant(), in.getStep(), in.getName(), in.getOffset()};
  });
  if (!read) return reply(model::Failure(std::string("the message is malformed")));
  const auto shared = std::make_shared<net::Reply>(std::move(reply));
  if (!pool_.try_run([this, from, read = *read, shared] { (*shared)(answer(from, read)); }))
    (*shared)(encode_archive_error({"other restores are reading it"}));
}

void RegionArchiveServer::stop() {
  if (store_) store_->stop();
  pool_.stop();
}

archive::Result<std::shared_ptr<const RegionArchiveServer::Object>> RegionArchiveServer::object_for(const Read& read) {
  std::shared_ptr<const Object> object = *unfinished_.get();
  if (read.offset == 0 || !object || object->name != read.name) {
    auto bytes = store_->get(read.name);
    if (!bytes) return archive::Failure(bytes.error());
    const uint64_t checksum = model::checksum_of({*bytes});
    object = std::make_shared<const Object>(Object{read.name, std::move(*bytes), checksum});
  }
  unfinished_.set(read.offset + kArchivePieceBytes < object->bytes.size() ? object : nullptr);
  return object;
}

std::string RegionArchiveServer::answer(const std::string& from, const Read& read) {
  const auto state = node_.state();
  if (!state || !store_) return encode_archive_error({"a node of it is starting, or has no --archive"});
  // A node that lags behind group 0 does not know a new grant, so this counts only once it was found several times.
  const auto granted = api::find_restore_grant(cluster::StateView(*state), from, read.grant, model::Stamp{wall_clock_micros()});
  if (!granted)
    return encode_archive_error({.text = "the restore began a week ago, or too many have begun since", .missing = true});
  if (awaits_archive(*state, *granted)) return encode_archive_answer({ArchiveReadOutcome::NOT_YET, "it lacks the moment so far"});
  const auto place = locate_restore(*state, *granted);
  if (!place.ok()) return encode_archive_error(place.error());
  if (read.step == ArchiveReadStep::LOCATE) {
    // Only this region knows whether its clock was set back since the table was last archived.
    if (!place->timeline.empty()) {
      const auto opened = archive::open_recovery(*store_, place->timeline, granted->time, granted->time, clock_());
      if (!opened) return encode_store_error(*store_, opened.error());
    }
    return encode_archive_answer({.names = {place->manifest, place->timeline}});
  }

  const std::string folder = granted->backup.empty() ? place->timeline : archive::backup_folder(granted->backup);
  if (!read.name.starts_with(folder) || read.name.find("..") != std::string::npos)
    return encode_archive_error({"the restore has no right to read " + read.name, true});
  if (read.step == ArchiveReadStep::LIST) {
    auto names = store_->list(read.name);
    return names ? encode_archive_answer({.names = std::move(*names)}) : encode_store_error(*store_, names.error());
  }
  const auto object = object_for(read);
  if (!object) return encode_store_error(*store_, object.error());
  const std::string& bytes = (*object)->bytes;
  return encode_archive_answer({.piece = bytes.substr(std::min<uint64_t>(read.offset, bytes.size()), kArchivePieceBytes),
                                .size = bytes.size(),
                                .checksum = (*object)->checksum});
}

}  // namespace stator::actors
