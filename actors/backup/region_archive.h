// Both ends of reading another region's archive for a restore (api/regions/restore_grant.h). The source decrypts the objects
// with its own keys, and the link between the regions protects them.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "actors/backup/restore_place.h"
#include "actors/runtime/blocking_pool.h"
#include "net/regions/region_transport.h"
#include "os/published.h"

namespace stator::actors {

// The part of the other region's archive that one grant covers. It cannot be written. Calls block.
class RegionArchive final : public archive::ObjectStore {
 public:
  // `client` outlives this.
  RegionArchive(ArchiveClient& client, std::string region, std::string grant)
      : client_(client), region_(std::move(region)), grant_(std::move(grant)) {}

  // Waits for a while if that archive does not have the moment yet.
  ArchiveResult<RestorePlace> locate() const;

  archive::Result<std::string> get(const std::string& name) const override;
  archive::Result<std::vector<std::string>> list(const std::string& prefix) const override;
  archive::Result<void> put(const std::string& name, std::string_view bytes) override;
  archive::Result<void> remove(const std::string& name) override;

 private:
  ArchiveClient& client_;
  const std::string region_;
  const std::string grant_;
};

// Answers RegionMessage::kArchiveRead. Any thread.
class RegionArchiveServer {
 public:
  // `node` and `services.clock_runs` are used until stop().
  RegionArchiveServer(NodeContext& node, const ArchiveServices& services)
      : node_(node), store_(services.store), clock_([services] { return services.clock(); }) {}

  void receive(const std::string& from, const std::string& body, net::Reply reply);
  void stop();

 private:
  struct Read;
  struct Object {
    std::string name;
    std::string bytes;
    uint64_t checksum = 0;
  };

  std::string answer(const std::string& from, const Read& read);
  archive::Result<std::shared_ptr<const Object>> object_for(const Read& read);

  NodeContext& node_;
  const std::shared_ptr<archive::ObjectStore> store_;  // null if there is no archive
  const std::function<archive::OwnClock()> clock_;
  os::Published<std::shared_ptr<const Object>> unfinished_;  // the last object of which pieces remain to be sent
  BlockingPool pool_{"region-archive", 2};
};

}  // namespace stator::actors
