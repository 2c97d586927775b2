// ImportFile: a file as a stream of UTF-8 text, whatever it was: plain or packed by gzip or zstd, in any encoding. Each pass
// over it unpacks it again, so that memory stays small for files of any size and nothing is written to a disk.
#pragma once

#include <string>

#include "api/imports/encoding.h"
#include "api/imports/input.h"
#include "archive/unpacked_input.h"

namespace stator::archive {

// The problem with which a pass ends if its bytes were not those of the first pass.
inline constexpr std::string_view kImportFileChanged = "the file has changed while it was read";

struct ImportFile {
  imports::OpenInput text;
  imports::FoundEncoding encoding;
  std::string fingerprint;  // of the bytes: their number and their checksum
};

// Reads `bytes` once, so that damage and the encoding are known before the first item is. `encoding`: empty: found.
imports::Result<ImportFile> open_import_file(imports::OpenInput bytes, const UnpackOptions& options,
                                             const std::string& encoding = {});

}  // namespace stator::archive
