// Where `stator restore` puts a table's items. Errors are one sentence.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "archive/line_checker.h"
#include "cli/data/import_writer.h"
#include "model/result.h"
#include "model/table.h"

namespace stator::cli {

class ItemSink {
 public:
  // Unless finish() has succeeded, nothing stays that could be taken for the whole table.
  virtual ~ItemSink() = default;
  virtual model::Result<void, std::string> add(std::string_view json, archive::KeyedItem item) = 0;
  virtual model::Result<void, std::string> finish() = 0;
};

// These write to standard error, and escape control characters, since names come from the archive. Only the first keeps newlines.
void print_restore_error(std::string_view text);
void tell_about_table(const std::string& table, const std::string& text);
void tell_key_is_replaced(const std::string& table, const std::string& key);
void tell_what_stays_behind(const std::string& table, const model::Table& stored, bool key_replaced);

std::string enable_recovery_body(std::string_view table, uint32_t days);

// Creates `table` through DynamoDB's API, where load_sink.h cannot be used. Its stream, time to live, deletion protection and
// point-in-time recovery (`recovery_days`; 0: off) are turned on once it is filled. `items`: about how many it will get; with
// many, its global indexes are added afterwards by UpdateTable. Says on standard error what the table does not get back.
model::Result<std::unique_ptr<ItemSink>, std::string> open_table_sink(const Server& server, const model::Table& table,
                                                                      uint64_t items, uint32_t recovery_days);

}  // namespace stator::cli
