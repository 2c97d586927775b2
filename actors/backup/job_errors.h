// The policy for the errors of backups, restores, exports, imports and bulk puts: a job either waits, without a limit, or fails.
//
//   cause                                  in the archive or the cluster    in the bucket that a request names
//   outage, throttling, expired keys       wait                             wait
//   denied, rejected                       wait: the operator corrects it   fail: the request is wrong
//   missing                                fail once it is confirmed        fail
//   damaged, no room                       fail                             fail
//
// Point-in-time recovery and the last backup of a deleted table never fail, because nobody could ask for them again. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "actors/backup/archive_client.h"

namespace stator::actors {

// A partition's lack of room counts only after this time, because its log and its compactions give space back.
inline constexpr std::chrono::seconds kNoRoomConfirmationTime{10};

enum class ErrorPlace : uint8_t {
  kCluster,  // its tables, its disks or its archive
  kBucket,
  kInputObject,  // an object of a bucket that was listed before
};

struct JobFacts {
  uint32_t failures = 0;  // of the attempts before this one
  uint64_t bytes = 0;     // the size of the data that the job copies, as far as it is known
};

struct JobFailure {
  std::string code;  // the API's FailureCode
  std::string message;
};

// Returns nothing if the job should wait and try again.
std::optional<JobFailure> failure_of_job(const ArchiveError& error, ErrorPlace place, JobFacts job = {});
std::optional<JobFailure> failure_of_job(const storage::Error& error, ErrorPlace place, JobFacts job = {});

// Errors quote stores and file names, whereas group 0's records need UTF-8 of a bounded length.
std::string storable_reason(const std::string& text);

}  // namespace stator::actors
