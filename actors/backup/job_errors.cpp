// From the cause of an error to a failure code.
#include "actors/backup/job_errors.h"

#include <algorithm>

#include "api/imports/encoding.h"
#include "model/utf8_prefix.h"

namespace stator::actors {
namespace {

constexpr uint32_t kMissingAttemptsMax = 3;  // for which shared storage may not show an object yet
constexpr size_t kStorableReasonBytesMax = 1800;

}  // namespace

std::string storable_reason(const std::string& text) {
  std::string reason(model::utf8_prefix(text, kStorableReasonBytesMax));
  if (!imports::is_utf8(reason)) std::ranges::replace_if(reason, [](unsigned char c) { return c > '~'; }, '?');
  return reason;
}

std::optional<JobFailure> failure_of_job(const ArchiveError& error, ErrorPlace place, JobFacts job) {
  const std::string reason = storable_reason(error.text);
  if (error.full) {
    const std::string need =
        job.bytes == 0 ? "" : ". The job needs room for about " + std::to_string(job.bytes) + " bytes or more";
    return JobFailure{api::kNoRoomFailureCode, reason + need + ". Make room, and start it again"};
  }
  if (place != ErrorPlace::kCluster) {
    if (error.denied) return JobFailure{"S3AccessDenied", reason};
    if (error.rejected) return JobFailure{"S3RequestRejected", reason};
    if (error.missing)
      return JobFailure{place == ErrorPlace::kBucket ? "S3NoSuchBucket" : "ObjectModifiedInS3DuringImport", reason};
  }
  if (error.lasting || (error.missing && job.failures >= kMissingAttemptsMax)) return JobFailure{"InternalServerError", reason};
  return std::nullopt;
}

std::optional<JobFailure> failure_of_job(const storage::Error& error, ErrorPlace place, JobFacts job) {
  return failure_of_job(archive_failure(error).error, place, job);
}

}  // namespace stator::actors
