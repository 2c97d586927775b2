// The codecs of this folder, for the registry. An operation may also define its codec in its own files. Pure.
#pragma once

#include "api/wire/codec.h"

namespace stator::api::wire {

// read_codecs.cpp
extern const Codec kArchiveReadCodec;
extern const Codec kGetItemCodec;
extern const Codec kGetRecordsCodec;
extern const Codec kQueryCodec;
extern const Codec kReplicaRowsCodec;
extern const Codec kScanCodec;

// write_codecs.cpp
extern const Codec kBatchWriteCodec;
extern const Codec kBulkWindowCodec;
extern const Codec kIndexWritesCodec;
extern const Codec kItemWriteCodec;
extern const Codec kJournalCallCodec;
extern const Codec kJournalRowCodec;
extern const Codec kLoadRowsCodec;
extern const Codec kRegionWritesCodec;
extern const Codec kTransactionStepCodec;

// metadata_codecs.cpp
extern const Codec kAccessChangeCodec;
extern const Codec kArchiveReportCodec;
extern const Codec kChangeDefinitionCodec;
extern const Codec kChangeRegionsCodec;
extern const Codec kChangeSpaceCodec;
extern const Codec kCreateTokenTableCodec;
extern const Codec kGrantRestoreCodec;
extern const Codec kIndexBuiltCodec;
extern const Codec kKinesisReportCodec;
extern const Codec kKinesisStreamsCodec;
extern const Codec kLoadStepCodec;
extern const Codec kPurgeDeletedCodec;
extern const Codec kReportProtectionsCodec;
extern const Codec kRestoreFromRegionCodec;
extern const Codec kScaleCapacityCodec;

}  // namespace stator::api::wire
