// Lets the blocks of new table files grow with the store while LevelDB is open.
//
// LevelDB takes its block size only when it opens a database, and a node may grow for months without a restart. But it passes
// that option to a leveldb::TableBuilder for each file, whose constructor this program defines too. Where the linker does not
// allow that, as with a static LevelDB, blocks keep their default size.
#pragma once

#include <cstddef>

namespace stator::storage {

// Applies to the table files that the calling thread begins from now on. Each database has its own background thread.
void set_block_bytes_of_this_thread(size_t bytes);

}  // namespace stator::storage
