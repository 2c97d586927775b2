// DiskUsage in a report between nodes. Pure.
#pragma once

#include "cluster/wire/disk_usage.h"
#include "schemas/request.capnp.h"

namespace stator::cluster {

inline void write_disk_usage(const DiskUsage& disk, schemas::Report::Disk::Builder out) {
  out.setSizeBytes(disk.size_bytes);
  out.setFreeBytes(disk.free_bytes);
  out.setReservedBytes(disk.reserved_bytes);
  out.setReplicaBytes(disk.replica_bytes.value_or(0));
  out.setReplicaBytesKnown(disk.replica_bytes.has_value());
  out.setWithheldBytes(disk.withheld_bytes);
}

inline DiskUsage read_disk_usage(schemas::Report::Disk::Reader in) {
  return {in.getSizeBytes(), in.getFreeBytes(), in.getReservedBytes(),
          in.getReplicaBytesKnown() ? std::optional(in.getReplicaBytes()) : std::nullopt, in.getWithheldBytes()};
}

}  // namespace stator::cluster
