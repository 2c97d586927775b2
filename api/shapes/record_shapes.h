// The ARNs of backups, exports and imports, as the API's model has them. Read by the operations' input tables. Source: the
// public API model, version 2012-08-10, as of August 2026. Constants; pure.
#pragma once

#include "api/shapes/item_shapes.h"

namespace stator::api::shapes {

inline constexpr Shape kBackupArn = string_of("BackupArn", {37, 1024});
inline constexpr Shape kExportArn = string_of("ExportArn", {37, 1024});
inline constexpr Shape kImportArn = string_of("ImportArn", {37, 1024});

// Of exports, imports and bulk puts.
inline constexpr Shape kS3Bucket = string_of("S3Bucket", {Bounds{}.min, 255});
inline constexpr Shape kS3BucketOwner = string_of("S3BucketOwner");
inline constexpr Shape kS3Prefix = string_of("S3Prefix", {Bounds{}.min, 1024});
inline constexpr Shape kClientToken = string_of("ClientToken");
inline constexpr std::string_view kS3SseAlgorithmValues[] = {"AES256", "KMS"};
inline constexpr Shape kS3SseAlgorithm = enum_of("S3SseAlgorithm", kS3SseAlgorithmValues);
inline constexpr Shape kS3SseKmsKeyId = string_of("S3SseKmsKeyId", {1, 2048});
inline constexpr std::string_view kInputCompressionTypeValues[] = {"GZIP", "ZSTD", "NONE"};
inline constexpr Shape kInputCompressionType = enum_of("InputCompressionType", kInputCompressionTypeValues);

}  // namespace stator::api::shapes
