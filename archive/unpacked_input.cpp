// RFC 1952 by zlib, RFC 8878 by libzstd.
#include "archive/unpacked_input.h"

#include <zstd.h>
#include <zstd_errors.h>

#include <algorithm>

#include "net/http/gzip.h"

namespace stator::archive {
namespace {

using imports::problem;

// One format. Both libraries take bytes from a window and fill a buffer.
class Unpacker {
 public:
  virtual ~Unpacker() = default;
  // The bytes written to `out`. Consumes or writes something, unless `packed` is empty.
  virtual imports::Result<size_t> step(imports::TextWindow& packed, std::string& out) = 0;
  // At the end of the data: whether that is a place where it may end.
  virtual imports::Result<void> finish() const = 0;
};

class GzipUnpacker final : public Unpacker {
 public:
  imports::Result<size_t> step(imports::TextWindow& packed, std::string& out) override {
    std::string_view in = packed.text();
    if (inflater_.at_end() && (in.empty() || in[0] == '\0')) {
      packed.consume(std::min(in.find_first_not_of('\0'), in.size()));  // padding to a block, which gzip ignores too
      return size_t{0};
    }
    const auto written = inflater_.step(in, out);
    if (!written) return problem(0, "its gzip data is damaged");
    packed.consume(packed.text().size() - in.size());
    return *written;
  }
  imports::Result<void> finish() const override {
    if (inflater_.at_end()) return {};
    return problem(0, "its gzip data ends too early: part of it is missing");
  }

 private:
  net::Inflater inflater_{net::Packing::kGzip};
};

class ZstdUnpacker final : public Unpacker {
 public:
  explicit ZstdUnpacker(bool any_window) {
    STATOR_ASSERT(stream_ != nullptr, "libzstd has its 160 KB");
    if (any_window)
      ZSTD_DCtx_setParameter(stream_.get(), ZSTD_d_windowLogMax, ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
  }

  imports::Result<size_t> step(imports::TextWindow& packed, std::string& out) override {
    ZSTD_inBuffer in{packed.text().data(), packed.text().size(), 0};
    if (between_frames_ && in.size == 0) return size_t{0};
    ZSTD_outBuffer room{out.data(), out.size(), 0};
    const size_t status = ZSTD_decompressStream(stream_.get(), &room, &in);
    if (ZSTD_getErrorCode(status) == ZSTD_error_frameParameter_windowTooLarge)
      return problem(0, "its zstd data needs too much memory to unpack: pack it without --long");
    if (ZSTD_getErrorCode(status) == ZSTD_error_dictionary_wrong)
      return problem(0, "its zstd data needs a dictionary: unpack it first");
    if (ZSTD_isError(status) != 0) return problem(0, "its zstd data is damaged");
    between_frames_ = status == 0;
    packed.consume(in.pos);
    return room.pos;
  }
  imports::Result<void> finish() const override {
    if (between_frames_) return {};
    return problem(0, "its zstd data ends too early: part of it is missing");
  }

 private:
  const std::unique_ptr<ZSTD_DStream, size_t (*)(ZSTD_DStream*)> stream_{ZSTD_createDStream(), ZSTD_freeDStream};
  bool between_frames_ = false;
};

class Copier final : public Unpacker {
 public:
  imports::Result<size_t> step(imports::TextWindow& packed, std::string& out) override {
    const size_t copied = packed.text().copy(out.data(), out.size());
    packed.consume(copied);
    return copied;
  }
  imports::Result<void> finish() const override { return {}; }
};

std::unique_ptr<Unpacker> unpacker_for(std::string_view start, const UnpackOptions& options) {
  if (start.starts_with("\x1F\x8B")) return std::make_unique<GzipUnpacker>();
  const bool skippable = start.size() >= 4 && (start[0] & 0xF0) == 0x50 && start.substr(1, 3) == "\x2A\x4D\x18";
  if (skippable || start.starts_with("\x28\xB5\x2F\xFD")) return std::make_unique<ZstdUnpacker>(options.any_window);
  return std::make_unique<Copier>();
}

class UnpackedInput final : public imports::Input {
 public:
  UnpackedInput(std::unique_ptr<imports::Input> input, UnpackOptions options)
      : packed_(std::move(input)), options_(std::move(options)) {}

  imports::Result<std::string_view> read() override {
    while (true) {
      if (options_.cancelled && options_.cancelled()) return problem(0, "reading was cancelled");
      packed_.fill(4);
      if (packed_.failure()) return model::Failure(*packed_.failure());
      if (!unpacker_) unpacker_ = unpacker_for(packed_.text(), options_);
      out_.resize(imports::kInputPieceBytes);
      const bool drained = packed_.text().empty();
      const auto written = unpacker_->step(packed_, out_);
      if (!written) return model::Failure(written.error());
      if (*written != 0) return std::string_view(out_).substr(0, *written);
      if (!drained) continue;
      if (auto finished = unpacker_->finish(); !finished) return model::Failure(std::move(finished).error());
      return std::string_view();
    }
  }

 private:
  imports::TextWindow packed_;
  const UnpackOptions options_;
  std::unique_ptr<Unpacker> unpacker_;
  std::string out_;
};

}  // namespace

std::unique_ptr<imports::Input> unpacked(std::unique_ptr<imports::Input> input, const UnpackOptions& options) {
  return std::make_unique<UnpackedInput>(std::move(input), options);
}

}  // namespace stator::archive
