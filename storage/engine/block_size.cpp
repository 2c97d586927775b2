// The constructor through which LevelDB's table files get their block size (block_size.h).
#include "storage/engine/block_size.h"

#include <dlfcn.h>

#include "leveldb/env.h"
#include "leveldb/options.h"
#include "model/assert.h"

#define STATOR_TABLE_BUILDER_CONSTRUCTOR "_ZN7leveldb12TableBuilderC1ERKNS_7OptionsEPNS_12WritableFileE"

namespace stator::storage {
namespace {

constinit thread_local size_t t_block_bytes = 0;  // 0: as the database was opened

}  // namespace

void set_block_bytes_of_this_thread(size_t bytes) { t_block_bytes = bytes; }

// A constructor cannot call another definition of itself, so this is a function with the constructor's symbol. It is weak so that
// the definition in a static LevelDB can take its place.
[[gnu::weak]] void construct_table_builder(void* builder, const leveldb::Options& options,
                                           leveldb::WritableFile* file) asm(STATOR_TABLE_BUILDER_CONSTRUCTOR);

void construct_table_builder(void* builder, const leveldb::Options& options, leveldb::WritableFile* file) {
  static void* const original = dlsym(RTLD_NEXT, STATOR_TABLE_BUILDER_CONSTRUCTOR);
  STATOR_ASSERT(original != nullptr, "the shared library of LevelDB defines the constructor of TableBuilder");
  leveldb::Options sized = options;  // The builder copies them.
  if (t_block_bytes != 0) sized.block_size = t_block_bytes;
  reinterpret_cast<decltype(&construct_table_builder)>(original)(builder, sized, file);
}

}  // namespace stator::storage
