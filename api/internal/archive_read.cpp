// Lines of the archive.
#include "api/internal/archive_read.h"

#include "api/archive_view.h"
#include "api/internal/shapes.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/static_answer.h"

namespace stator::api {
namespace {

constexpr Member kArchiveReadMembers[] = {
    {"Table", &kText, kRequired},
    {"Partition", &kNumber, kRequired},
    {"From", &kText},
    {"Index", &kNumber},
    {"Limit", &kNumber},
    {"Stamp", &kNumber},
    {"Skip", &kNumber},
};
constexpr Shape kArchiveReadInput = structure_of("ArchiveReadInput", kArchiveReadMembers);

constexpr size_t kArchivePageBytes = 1024 * 1024;
// A page ends within a log entry only beyond this size, because the next one has to decode the entry again. With one more item,
// whose JSON takes less than 20 MB, it still fits a message between nodes.
constexpr size_t kArchivePageBytesMax = 8 * kArchivePageBytes;
// Bounds the time that a page spends on items that it leaves out. Each counts with its size and the overhead.
constexpr size_t kSkippedBytesMax = 16 * kArchivePageBytes, kSkippedItemOverhead = 256;

struct ArchiveReadRequest : StreamRequest {
  model::PartitionId partition;
  std::string from;
  uint64_t index = 0;
  uint64_t limit = 0;
  model::Stamp stamp;
  std::optional<uint64_t> skip;  // nothing: an earlier version asks, and needs whole entries
};
const ArchiveReadRequest& as_archive_read(const Request& request) { return static_cast<const ArchiveReadRequest&>(request); }

std::string archive_read_body(const ArchiveReadRequest& request) {
  std::string text;
  json::Writer out(text);
  out.begin_object().key("Table").string(request.table_name);
  out.key("Partition").integer(request.partition.value);
  out.key("Index").integer(request.index);
  if (request.operation == &kArchiveItems) {
    out.key("Stamp").integer(request.stamp.micros);
    out.key("From").string(json::base64(request.from)).key("Limit").integer(request.limit);
  }
  if (request.skip) out.key("Skip").integer(*request.skip);
  out.end_object();
  return text;
}

// The last line.
struct End {
  uint64_t count = 0;
  std::string next;
  uint64_t through = 0;
  bool whole = true;
  model::Stamp oldest_lock;
  uint64_t partial = 0;
};

void write_end(const End& end, const ArchiveView::Position& position, std::string& text) {
  json::Writer out(text);
  out.begin_object().key("Count").integer(end.count);
  out.key("Stamp").integer(position.stamp.micros);
  out.key("Applied").integer(position.applied).key("Schema").integer(position.schema_version);
  out.key("Next").string(json::base64(end.next)).key("Through").integer(end.through);
  out.key("OldestLock").integer(end.oldest_lock.micros);
  out.key("Written").integer(position.written.micros);
  out.key("Partial").integer(end.partial);
  out.key("Whole").boolean(end.whole).end_object();
}

Result<Answer> read_items(const ArchiveView& archive, const ArchiveReadRequest& asked) {
  const ArchiveView::Position position = archive.position();
  if (!position.range.contains(asked.from)) return service_unavailable("The partition has split", 50);
  StaticAnswer answer;
  End end;
  size_t skipped = 0;
  const auto read = archive.read_items(asked.from, [&](std::string_view key, const model::ItemRecord& record) {
    if (end.count == asked.limit || answer.json.size() >= kArchivePageBytes || skipped >= kSkippedBytesMax) {
      end.whole = false;
      end.next = key;
      return false;
    }
    // Either number alone could come from another log: the stamp from another region's, the index from before a repair.
    if (asked.index != 0 && record.header.version_index >= asked.index && record.header.stamp > asked.stamp) {
      skipped += record.header.item_bytes + kSkippedItemOverhead;
      return true;
    }
    json::Writer(answer.json).begin_object().key("Item").item(record.item).end_object();
    answer.json += '\n';
    ++end.count;
    return true;
  });
  if (!read) return Failure(read.error());
  if (end.whole) end.next = position.range.to;
  write_end(end, position, answer.json);
  return Answer(std::move(answer));
}

Result<Answer> read_changes(const model::Table& table, const ArchiveView& archive, const ArchiveReadRequest& asked) {
  const ArchiveView::Position position = archive.position();
  StaticAnswer answer;
  End end;
  end.through = std::max(asked.index, uint64_t{1}) - 1;
  bool damaged = false;
  uint64_t of_entry = 0;  // changes of entry `through` so far
  size_t entry_offset = 0;
  const auto read = archive.read_writes(asked.index, [&](const ArchiveView::Write& write) {
    if (write.index != end.through) {
      end.whole = answer.json.size() < kArchivePageBytes;
      of_entry = 0;
      entry_offset = answer.json.size();
    } else if (asked.skip && answer.json.size() >= kArchivePageBytesMax) {
      end.whole = false;
      --end.through;
      // Only the first entry of a page is taken apart, so that its reader never has to hold more than one.
      if (entry_offset == 0) {
        end.partial = of_entry;
      } else {
        answer.json.resize(entry_offset);
        end.count -= of_entry;
      }
    }
    if (!end.whole) return false;
    end.through = write.index;
    if (++of_entry <= asked.skip.value_or(0) && write.index == asked.index) return true;
    json::Writer out(answer.json);
    out.begin_object().key("Stamp").integer(write.stamp.micros);
    out.key("Index").integer(write.index);
    if (write.item) {
      out.key("Item").item(*write.item);
    } else {
      const auto key = model::decode_item_key(table.key, write.key);
      damaged = !key;
      if (damaged) return false;
      out.key("Key").item(*key);
    }
    out.end_object();
    answer.json += '\n';
    ++end.count;
    return true;
  });
  if (!read) return Failure(read.error());
  if (damaged) return internal_error("A change names no key of the table");
  if (end.whole) {
    end.through = std::max(end.through, position.applied);
    const auto oldest_lock = archive.oldest_lock();
    if (!oldest_lock) return Failure(oldest_lock.error());
    end.oldest_lock = *oldest_lock;
  }
  end.next = position.range.to;
  write_end(end, position, answer.json);
  return Answer(std::move(answer));
}

}  // namespace

constinit const ArchiveRead kArchiveItems(true);
constinit const ArchiveRead kArchiveChanges(false);

const Shape& ArchiveRead::input() const { return kArchiveReadInput; }

Result<std::shared_ptr<Request>> ArchiveRead::read(const json::Value& body) const {
  auto request = std::make_shared<ArchiveReadRequest>();
  request->table_name = request->table_given = *read_text(body, "Table");
  request->partition = model::PartitionId(static_cast<uint64_t>(*read_integer(body, "Partition")));
  const std::string_view from = read_text(body, "From").value_or("");
  if (!json::is_base64(from)) return validation_error("From is no key");
  request->from = json::unbase64(from);
  request->index = static_cast<uint64_t>(read_integer(body, "Index").value_or(0));
  request->limit = static_cast<uint64_t>(read_integer(body, "Limit").value_or(0));
  request->stamp = model::Stamp{static_cast<uint64_t>(read_integer(body, "Stamp").value_or(0))};
  if (const auto skip = read_integer(body, "Skip")) request->skip = static_cast<uint64_t>(*skip);
  return std::shared_ptr<Request>(std::move(request));
}

model::PartitionId ArchiveRead::partition(const Request& request) const { return as_archive_read(request).partition; }

Result<Answer> ArchiveRead::evaluate(const model::Table& table, const ChangeView& changes, const Request& request,
                                     model::Stamp) const {
  const ArchiveView* archive = changes.archive();
  if (archive == nullptr) return internal_error("The partition has no view for backups");
  const ArchiveReadRequest& asked = as_archive_read(request);
  if (items_) return read_items(*archive, asked);
  if (asked.index < changes.begin()) return trimmed_data_access();
  return read_changes(table, *archive, asked);
}

void ArchiveRead::write_answer(const Request&, const Answer& answer, json::Writer& out) const {
  write_static_answer(answer, out);
}

TypedCall archive_items_call(std::string_view table, model::PartitionId partition, std::string_view from, size_t limit,
                             const ArchiveStart& start) {
  ArchiveReadRequest request;
  request.table_name = request.table_given = table;
  request.partition = partition;
  request.from = from;
  request.limit = limit;
  request.index = start.index;
  request.stamp = start.stamp;
  return typed_call(kArchiveItems, std::move(request), archive_read_body);
}

TypedCall archive_changes_call(std::string_view table, model::PartitionId partition, uint64_t from, uint64_t skip) {
  ArchiveReadRequest request;
  request.table_name = request.table_given = table;
  request.partition = partition;
  request.index = from;
  request.skip = skip;
  return typed_call(kArchiveChanges, std::move(request), archive_read_body);
}

std::optional<ArchivePage> read_archive_page(std::string answer) {
  const size_t at = answer.rfind('\n') + 1;  // npos + 1 is 0: there is but the last line
  json::Parser parser;
  const auto end = parser.parse(std::string_view(answer).substr(at));
  if (!end) return std::nullopt;
  const auto number = [&](std::string_view name) { return static_cast<uint64_t>(read_integer(*end, name).value_or(0)); };
  ArchivePage page;
  page.count = number("Count");
  page.stamp = model::Stamp{number("Stamp")};
  page.applied = number("Applied");
  page.schema_version = static_cast<uint32_t>(number("Schema"));
  page.next = json::unbase64(read_text(*end, "Next").value_or(""));
  page.through = number("Through");
  page.oldest_lock = model::Stamp{number("OldestLock")};
  page.written = json::member(*end, "Written") ? model::Stamp{number("Written")} : page.stamp;
  page.partial = number("Partial");
  page.whole = read_boolean(*end, "Whole", false);
  answer.resize(at);
  page.lines = std::move(answer);
  return page;
}

}  // namespace stator::api
