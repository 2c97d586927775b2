// Manifests as JSON. A member that is missing or of another type is damage: it is never read as empty.
#include "archive/manifest.h"

#include <algorithm>
#include <utility>

#include "api/record_codec.h"
#include "model/checksum.h"
#include "model/index_kinds.h"

namespace stator::archive {
namespace {

namespace json = api::json;

constexpr uint64_t kOldestFormat = 1;
constexpr uint64_t kRevision = 2;
constexpr uint64_t kVectorManifestFormat = 3;
constexpr std::string_view kChecksumMember = R"(,"Checksum":")";
constexpr size_t kChecksumTailBytes = kChecksumMember.size() + kNumberDigits + 2;
constexpr size_t kFirstBaseMembers = 9, kFirstProgressMembers = 8;
// In the order of Manifest's alternatives.
constexpr std::string_view kManifestKinds[] = {"Base", "Backup", "Progress", "List", "Label", "Claim", "Key", "Idle"};
static_assert(std::size(kManifestKinds) == std::variant_size_v<Manifest>);

void object_info_fields(json::Fields& field, ObjectInfo& object) {
  field("Name", object.name);
  field("Bytes", object.bytes);
  field.text("Checksum", object.checksum, padded_digits, [](std::string_view digits) {
    uint64_t checksum = 0;
    return parse_digits(digits, checksum) ? std::optional(checksum) : std::nullopt;
  });
  field("Count", object.count, json::kOmitEmpty);
  field("Oldest", object.oldest, json::kOmitEmpty);
}

void archived_table_fields(json::Fields& field, model::Table& table) {
  std::string name = table.name, uuid = table.uuid;
  field("TableName", name);
  field("TableId", uuid);
  field.table("Table", table);
  field.require(table.name == name && table.uuid == uuid, "Table");
}

void base_entry_fields(json::Fields& field, BaseEntry& base) {
  object_info_fields(field, base.manifest);
  field("Time", base.time);
  field("FirstList", base.first_list);
}

void repeated_span_fields(json::Fields& field, model::TimeSpan& span) {
  field("From", span.from);
  field("To", span.to);
  field.require(span.from < span.to, "Repeated");
}

void repeated_times_fields(json::Fields& field, RepeatedTimes& repeated) {
  field("ClockSet", repeated.visit.from);
  field("Visited", repeated.visit.to);
  field("Ahead", repeated.ahead);
  if (field.present("SkippedTo", true)) {
    field("SkippedFrom", repeated.skipped.from);
    field("SkippedTo", repeated.skipped.to);
  }
  field.objects("Repeated", repeated.spans, repeated_span_fields);
  for (size_t i = 1; i < repeated.spans.size(); ++i) field.require(repeated.spans[i - 1].to < repeated.spans[i].from, "Repeated");
}

// The members that a progress has had since format 1.
void first_progress_fields(json::Fields& field, Progress& progress) {
  field("Time", progress.time);
  field("Earliest", progress.earliest);
  field("BaseBytes", progress.base_bytes);
  field("ChangedBytes", progress.changed_bytes);
  field("Expired", progress.expired);
  field("Next", progress.next);
  field("Stored", progress.stored);
}

void kind_fields(json::Fields& field, Progress& progress) {
  first_progress_fields(field, progress);
  field("Owner", progress.owner);
  field("Token", progress.token);
  field("Serial", progress.serial, json::kOmitEmpty);
  field("Idle", progress.idle, json::kOmitEmpty);
  field("Branch", progress.branch);
  field.ranged("Days", progress.days, 0, UINT32_MAX);
  if (field.present("Table", progress.table.has_value()))
    archived_table_fields(field, progress.table ? *progress.table : progress.table.emplace());
  field.objects("Bases", progress.bases, base_entry_fields);
  field.require(std::ranges::is_sorted(progress.bases, {}, &BaseEntry::time), "Bases");
  field("Unnamed", progress.unnamed);
  field("FirstList", progress.first_list);
  field.objects("Lists", progress.lists, object_info_fields);
  field.objects("Changes", progress.changes, object_info_fields);
  if (field.present("Visited", progress.repeated.visit.to != model::Stamp{})) repeated_times_fields(field, progress.repeated);
}

void kind_fields(json::Fields& field, Base& base) {
  archived_table_fields(field, base.table);
  field("Time", base.time);
  field("ItemCount", base.items);
  field("From", base.from);
  field.objects("Items", base.objects, object_info_fields);
  field.objects("Changes", base.changes, object_info_fields);
}

void kind_fields(json::Fields& field, BackupEntry& entry) {
  field("BackupName", entry.name);
  field("Created", entry.created);
  field("Expires", entry.expires);
  field("ItemCount", entry.counts.items);
  field("TableBytes", entry.counts.bytes);
  field("Owner", entry.owner);
  std::vector<ObjectInfo> base(field.reading() ? 0 : 1, entry.base);  // stored as a list of one
  field.objects("Base", base, object_info_fields);
  field.require(base.size() == 1, "Base");
  if (field.reading() && !base.empty()) entry.base = base.front();
}

void kind_fields(json::Fields& field, ChangeList& list) { field.objects("Changes", list.changes, object_info_fields); }

void kind_fields(json::Fields& field, Label& label) {
  field("Encrypted", label.encrypted);
  field("Initialized", label.initialized, json::kOmitEmpty);
}

void kind_fields(json::Fields& field, Claim& claim) {
  field("Token", claim.token);
  field.ranged("Period", claim.period_seconds, 0, UINT32_MAX, json::kOmitEmpty);
  if (field.reading()) {
    claim.tentative = field.present("Tentative", false);  // whatever its value is
  } else {
    field("Tentative", claim.tentative, json::kOmitEmpty);
  }
  field("Serial", claim.serial, json::kOmitEmpty);
}

void kind_fields(json::Fields& field, SealedKey& key) {
  field("Origin", key.origin);
  field.bytes("Sealed", key.sealed);
}

void kind_fields(json::Fields& field, IdleMark& mark) {
  field("Token", mark.token);
  field("Time", mark.time);
}

template <size_t... Kinds>
void choose_kind(Manifest& manifest, size_t kind, std::index_sequence<Kinds...>) {
  ((kind == Kinds ? void(manifest.emplace<Kinds>()) : void()), ...);
}

void manifest_fields(json::Fields& field, Manifest& manifest) {
  size_t kind = manifest.index();
  field.named("Kind", kind, kManifestKinds, std::nullopt);
  if (field.reading()) choose_kind(manifest, kind, std::make_index_sequence<std::size(kManifestKinds)>());
  std::visit([&](auto& record) { kind_fields(field, record); }, manifest);
}

// Format 1 has no checksum. Its members are counted, so that a later manifest whose "Revision" is damaged does not pass for one.
void read_first_format(json::Fields& field, const json::Value& body, Manifest& manifest) {
  const bool is_base = json::member(body, "Table").has_value();
  field.require(json::object_of(body).size() == (is_base ? kFirstBaseMembers : kFirstProgressMembers), "Revision");
  if (is_base) {
    Base& base = manifest.emplace<Base>();
    kind_fields(field, base);
    base.first_format = true;
  } else {
    Progress& progress = manifest.emplace<Progress>();
    first_progress_fields(field, progress);
    progress.unnamed = progress.stored;
    progress.first_format = true;
  }
}

// Earlier releases cannot read a table with vector indexes. By this number they know that it is not damaged.
uint64_t format_needed_for(const Manifest& manifest) {
  const auto* base = std::get_if<Base>(&manifest);
  const auto* progress = std::get_if<Progress>(&manifest);
  const bool vectors = (base != nullptr && model::has_vector_indexes(base->table)) ||
                       (progress != nullptr && progress->table && model::has_vector_indexes(*progress->table));
  return vectors ? kVectorManifestFormat : kOldestFormat;
}

std::string checksum_tail(std::string_view before) {
  return std::string(kChecksumMember) + padded_digits(model::checksum_of({before})) + "\"}";
}

bool has_right_checksum(std::string_view bytes) {
  return bytes.size() > kChecksumTailBytes && bytes.ends_with(checksum_tail(bytes.substr(0, bytes.size() - kChecksumTailBytes)));
}

}  // namespace

std::string encode_manifest(const Manifest& manifest) {
  std::string text;
  json::Writer out(text);
  const uint64_t format = format_needed_for(manifest);
  out.begin_object().key("Format").integer(format).key("Revision").integer(std::max(format, kRevision));
  json::write_fields(manifest, manifest_fields, out);
  text += checksum_tail(text);
  return text;
}

Result<Manifest> decode_manifest(std::string_view bytes) {
  json::Parser parser;
  const auto body = parser.parse(bytes);
  if (!body) return damaged_object({}, "it is not JSON");
  json::Fields field(*body, json::kStrict | json::kBounded);
  uint64_t format = 0;
  field("Format", format);
  const bool first_format = !json::member(*body, "Revision");
  const bool known = format == kOldestFormat || (format == kVectorManifestFormat && !first_format);
  if (!known && format > kOldestFormat && has_right_checksum(bytes))
    return Failure(storage::Error{storage::ErrorCode::kFormat, "A later version of Stator wrote this archive: use that one", {}});
  field.require(known, "Format");
  Manifest manifest;
  if (first_format) {
    read_first_format(field, *body, manifest);
  } else {
    manifest_fields(field, manifest);
  }
  if (!field.wrong().empty()) return damaged_object({}, "its member " + std::string(field.wrong()) + " is missing or wrong");
  if (!first_format && !has_right_checksum(bytes)) return damaged_object({}, "its checksum does not match");
  return manifest;
}

}  // namespace stator::archive
