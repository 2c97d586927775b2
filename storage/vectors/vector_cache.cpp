// Why a search sees every write that was applied before it: the write's key is in changed_ until vectors_ has its row or leaves
// it to the disk, and the search takes both at one moment.
#include "storage/vectors/vector_cache.h"

#include <algorithm>
#include <mutex>
#include <shared_mutex>
#include <utility>

#include "model/backoff.h"
#include "os/release_pages.h"

namespace stator::storage {
namespace {

constexpr size_t kVectorRowsPerStep = 512;
constexpr size_t kVectorBytesPerStep = 4 * 1024 * 1024;
// A search that was slow for lack of floats is reported for this long, so that occasional ones keep the problem listed.
constexpr std::chrono::minutes kLackOfFloatsReported{5};
// A cache that only just fits may soon be coarse again, so it pauses before it reads all of its rows once more.
constexpr std::chrono::minutes kTightRefiningPause{1};
// Up to both limits, a search needs only a few milliseconds to compare the vectors one by one.
constexpr uint64_t kDeferredVectorsMax = 100'000;
constexpr uint64_t kDeferredComponentsMax = 50'000'000;
constexpr std::chrono::minutes kSearchedFor{1};
constexpr model::Backoff<std::chrono::seconds> kVectorLoadBackoff(std::chrono::seconds(5), std::chrono::hours(1));

model::Failure<std::string> unreadable_vector(std::string_view why) {
  return model::Failure("a row cannot be read: " + std::string(why));
}

uint64_t bytes_left_of(uint64_t limit, uint64_t used) { return limit - std::min(limit, used); }

void release_saved_graphs(SavedGraphs& graphs) {
  for (auto& [prefix, graph] : graphs) {
    os::release_pages(graph.nodes);
    os::release_pages(graph.links);
  }
}

}  // namespace

VectorCache::VectorCache(const VectorServices& services, VectorTotals& totals, const model::Table& table, PartitionId partition,
                         SpaceId space)
    : services_(services),
      totals_(totals),
      name_("partition " + std::to_string(partition.value) + " of the vector index " + table.name),
      index_(table.global_indexes.front()),
      partition_(partition),
      space_(space),
      status_{partition, table.name} {}

VectorCacheStatus VectorCache::status() const {
  const os::MutexLock lock(status_mutex_);
  VectorCacheStatus status = status_;
  status.recall = recall_.value();
  return status;
}

std::string VectorCache::export_graphs() const {
  const std::shared_lock between_steps(step_gate_);
  const std::shared_lock reading(gate_);
  const std::optional<SavedGraphs> graphs = searchable_ ? vectors_->save_graphs() : std::nullopt;
  return graphs && !graphs->empty() ? encode_saved_graphs(*graphs) : std::string();
}

void VectorCache::import_graphs(std::string encoded) {
  const os::MutexLock lock(status_mutex_);
  imported_ = std::move(encoded);
  status_.loading = true;
}

void VectorCache::rows_applied(const ApplyBatch& batch) {
  for (const RowChange& row : batch.rows) {
    if (row.kind == RowKind::kItem) changed_.add(row.key);
  }
}

VectorCandidates VectorCache::search(const VectorSearch& search) const {
  searched_until_.store(Clock::now() + kSearchedFor, std::memory_order_relaxed);
  const std::shared_lock reading(gate_);
  auto changed = searchable_ ? changed_.within(search.range) : std::nullopt;
  if (!changed) return {};
  KeySet excluded = search.excluded;
  std::erase_if(*changed, [&](const std::string& key) { return !excluded.insert(key).second; });
  SetCandidates found = vectors_->search({search.range, search.query, search.count, excluded});
  for (const std::string& key : found.crowded) crowded_.add(key);
  if (found.sample) {
    ++totals_.recall_checks;
    const os::MutexLock lock(status_mutex_);
    recall_.add(*found.sample);
  }
  for (std::string& key : *changed) found.rows.push_back({std::move(key), std::nullopt});
  return {found.method, std::move(found.rows), std::move(found.uncached)};
}

bool VectorCache::step() {
  const std::lock_guard stepping(step_gate_);
  if (vectors_ && !changed_.is_complete()) unload();
  take_import();
  defers_graphs_ = false;
  Progress more = Clock::now() < next_load_ ? Progress(false) : advance();
  if (!more) {
    if (!std::exchange(failed_, true) && is_live()) services_.warn(name_ + " is searched on disk, because " + more.error());
    if (vectors_) next_load_ = Clock::now() + kVectorLoadBackoff.after(failed_loads_++);
    discard();
    return false;
  }
  if (vectors_) more = shrink_to_share(*more);
  if (lacks_memory() && !std::exchange(warned_of_memory_, true))
    services_.warn(name_ + " does not fit into memory, so its searches are slower; raise --vector-memory");
  publish_totals();
  return *more;
}

// Returns whether there is more to do, which is `more` if the cache fits.
bool VectorCache::shrink_to_share(bool more) {
  // While codes are refined, two pools have a partly used chunk. That passes, and must not undo the work.
  if (reload_from_ && fits_refined()) return more;
  if (reload_from_) has_coarse_codes_ = vectors_->space().coarse_codes() != 0;
  reload_from_.reset();
  if (coarsen_to(planned_bytes())) return true;
  if (vectors_->bytes() <= share_bytes_) return more;
  const std::lock_guard writing(gate_);
  vectors_->shed_to(share_bytes_);
  searchable_ = true;
  return !changed_.first(1).empty();  // what was shed is not loaded again at once
}

void VectorCache::take_import() {
  os::MutexLock lock(status_mutex_);
  std::string imported = std::exchange(imported_, {});
  lock.unlock();
  auto graphs = decode_saved_graphs(imported);
  os::release_pages(imported);
  if (!graphs) return;
  for (const auto& [prefix, graph] : *graphs) unsaved_nodes_ += graph.nodes.size() + graph.twins.size();
  unrestored_ = std::move(graphs);
  has_read_file_ = true;
}

VectorCache::Progress VectorCache::advance() {
  const auto state = services_.items.partition_state(partition_);
  if (!state) return unreadable_vector(state.error().text());
  rows_ = state->applied.items;
  share_bytes_ = totals_.shares.share(wanted_bytes_, services_.options.memory_bytes);
  if (!vectors_) {
    changed_.start();
    vectors_ = std::make_unique<PartitionVectors>(index_, services_.options.graph_min, state->applied.range);
    return true;
  }
  if (state->applied.range != vectors_->range()) {
    const std::lock_guard writing(gate_);
    vectors_->shrink_to(state->applied.range);
  }
  if (!changed_.first(1).empty()) burst_until_ = Clock::now() + kVectorBurstGap;
  // Changes come first, because every search reads their rows.
  if (Progress more = read_rows(changed_, VectorPrecision::kBytes); !more || *more) return more;
  if (reload_from_) return load_rows();
  if (vectors_->uncached()) {
    if (vectors_->row_growth_bytes() <= spare_bytes()) return load_rows();
    if (start_refining() || make_room(vectors_->row_growth_bytes())) return true;
    unrestored_.reset();
    has_read_file_ = false;
    unsaved_nodes_ = 0;
    set_searchable(true);
    return false;
  }
  if (!std::exchange(has_read_file_, true)) unrestored_ = services_.files.load(partition_);
  if (unrestored_) {
    restore_graphs();
    return true;
  }
  const bool extended = extend_graphs();
  save_if_due();
  if (start_refining()) return true;
  const Progress raised = read_floats();
  return raised && extended ? Progress(true) : raised;
}

VectorCache::Progress VectorCache::read_rows(ChangedKeys& keys, VectorPrecision precision) {
  const std::vector<ChangedKeys::Change> changes = keys.first(kVectorRowsPerStep);
  if (changes.empty()) return false;
  std::vector<std::optional<VectorRow>> rows;
  size_t bytes = 0;
  while (rows.size() < changes.size() && bytes < kVectorBytesPerStep) {
    const std::string& key = changes[rows.size()].key;
    rows.emplace_back();
    if (!vectors_->covers(key)) continue;
    const auto record = services_.items.get(space_, RowKind::kItem, key);
    if (!record) return unreadable_vector(record.error().text());
    if (!*record) continue;
    auto row = vectors_->decode(key, **record, precision);
    if (!row) return unreadable_vector(model::record_error_text(row.error()));
    rows.back() = std::move(*row);
    bytes += (*record)->size();
  }
  const std::lock_guard writing(gate_);
  for (size_t i = 0; i < rows.size(); ++i) {
    vectors_->set(changes[i].key, rows[i]);
    keys.remove(changes[i]);
  }
  return rows.size() == kVectorRowsPerStep || bytes >= kVectorBytesPerStep;
}

// Each piece is read as of now, so no snapshot is held for long, and none can undo a change that was read before.
VectorCache::Progress VectorCache::load_rows() {
  const auto rest = reload_from_ ? model::intersect({*reload_from_, {}}, vectors_->range()) : vectors_->uncached();
  const bool reloads = std::exchange(reload_from_, std::nullopt).has_value();
  if (!rest) return true;
  std::vector<std::pair<std::string, std::optional<VectorRow>>> piece;
  RowIterator rows = services_.items.scan(space_, RowKind::kItem, *rest, {.fill_cache = false});
  for (size_t bytes = 0; rows.valid() && piece.size() < kVectorRowsPerStep && bytes < kVectorBytesPerStep; rows.next()) {
    auto row = vectors_->decode(rows.key(), rows.value(), VectorPrecision::kBytes);
    if (!row) return unreadable_vector(model::record_error_text(row.error()));
    piece.emplace_back(rows.key(), std::move(*row));
    bytes += rows.value().size();
  }
  if (const auto status = rows.status(); !status) return unreadable_vector(status.error().text());
  const auto next = rows.valid() ? std::optional(std::string(rows.key())) : std::nullopt;

  const std::lock_guard writing(gate_);
  if (reloads) {
    reload_from_ = next;
    next_tight_refining_ = Clock::now() + kTightRefiningPause;
  } else {
    vectors_->cover_until(next);
  }
  for (const auto& [key, row] : piece) {
    if (!reloads && vectors_->row_growth_bytes() > spare_bytes()) {
      vectors_->cover_until(key);
      break;
    }
    vectors_->set(key, row);
  }
  return true;
}

void VectorCache::restore_graphs() {
  uint64_t bytes = 0;
  for (const auto& [prefix, graph] : *unrestored_) bytes += VectorGraph::bytes_for(graph.nodes.size());
  // They may take the part of the share that is left for writes, as they may have when they were saved.
  if (!searchable_ && make_room(bytes_left_of(bytes, share_bytes_ - planned_bytes()))) return;
  {
    const std::lock_guard writing(gate_);
    vectors_->restore_graphs(*unrestored_, share_bytes_);
    vectors_->renew_graphs(spare_bytes());
  }
  release_saved_graphs(*unrestored_);
  unrestored_.reset();
  has_file_ = services_.files.exists(partition_);
  set_searchable(true);
}

// Returns whether there is more to do. Points for which a graph has no memory stay outside it, and are searched exactly.
bool VectorCache::extend_graphs() {
  if (vectors_->needs_new_graphs()) {
    const std::lock_guard writing(gate_);
    vectors_->renew_graphs(spare_bytes());
  }
  graphs_lack_memory_ = vectors_->needs_new_graphs();  // a worn graph needs wider searches
  const uint64_t before = vectors_->backlog();
  if (before == 0) return false;
  if (const uint64_t growth = vectors_->choose_graph(spare_bytes()); growth > spare_bytes()) {
    std::unique_lock writing(gate_);
    if (vectors_->cancel_renewals()) return true;
    writing.unlock();
    graphs_lack_memory_ = true;
    return make_room(growth);
  }
  defers_graphs_ = should_defer_graphs();
  if (defers_graphs_) return false;
  vectors_->prepare_graph(*services_.build_threads);
  const std::lock_guard writing(gate_);
  vectors_->change_graph(*services_.build_threads);
  unsaved_nodes_ += before > vectors_->backlog() ? before - vectors_->backlog() : 1;
  return true;
}

// While an index is being loaded and nobody searches it, its graphs help no client, and linking would slow those who are late.
// Where memory is short, the vectors would meanwhile take what the graphs need.
bool VectorCache::should_defer_graphs() const {
  const Clock::time_point now = Clock::now();
  if (now >= burst_until_ || now < searched_until_.load(std::memory_order_relaxed) || !fits_refined()) return false;
  if (vectors_->backlog() >= std::min(kDeferredVectorsMax, kDeferredComponentsMax / index_.vector->dimensions)) return false;
  return services_.budget != nullptr && services_.budget->rate() < os::BackgroundRate::kInitial;
}

// The limit is the one at which codes become coarse, so a shortage in the past does not decide whether a cache fits.
bool VectorCache::start_refining() {
  if (!has_coarse_codes_ || !fits_refined()) return false;
  const bool is_tight = vectors_->wanted_bytes(rows_) > planned_bytes() - planned_bytes() / 8;
  if (is_tight && Clock::now() < next_tight_refining_) return false;
  has_coarse_codes_ = false;
  reload_from_ = vectors_->range().from;
  return true;
}

// Floats wait for memory to be plentiful, so that they are not soon dropped again.
VectorCache::Progress VectorCache::read_floats() {
  if (has_coarse_codes_ || totals_.bytes > services_.options.memory_bytes / 4 * 3) {
    if (!crowded_.first(1).empty()) floats_lack_memory_until_ = Clock::now() + kLackOfFloatsReported;
    crowded_.start();
    return false;
  }
  floats_lack_memory_until_ = {};
  if (crowded_.first(1).empty()) {
    if (!crowded_.is_complete()) crowded_.start();
    return false;
  }
  const Progress read = read_rows(crowded_, VectorPrecision::kFloats);
  return read ? Progress(true) : read;
}

// Another cache may have more than its share until its next step.
uint64_t VectorCache::spare_bytes() const {
  const uint64_t left_by_others = bytes_left_of(services_.options.memory_bytes, totals_.bytes - counted_bytes_);
  return bytes_left_of(std::min(planned_bytes(), left_by_others), vectors_->bytes());
}

// Returns whether it has freed some. It does nothing if there is room already, or if there cannot be enough.
bool VectorCache::make_room(uint64_t bytes) {
  return vectors_->bytes() + bytes <= planned_bytes() + vectors_->space().coarsening_bytes() &&
         coarsen_to(planned_bytes() - bytes);
}

// Returns whether it has changed something.
bool VectorCache::coarsen_to(uint64_t bytes) {
  const auto continues = [&] { return vectors_->bytes() > bytes && vectors_->space().coarsening_bytes() != 0; };
  if (!continues()) return false;
  const std::lock_guard writing(gate_);
  if (vectors_->cancel_renewals()) return true;
  const size_t before = vectors_->space().coarse_codes();
  // It frees more than a step adds.
  for (size_t i = 0; i < 4 * kVectorRowsPerStep && continues(); ++i) vectors_->coarsen();
  if (vectors_->space().coarse_codes() > before) has_coarse_codes_ = true;
  return true;
}

bool VectorCache::lacks_memory() const {
  return searchable_ &&
         (has_coarse_codes_ || graphs_lack_memory_ || vectors_->uncached() || Clock::now() < floats_lack_memory_until_);
}

void VectorCache::set_searchable(bool searchable) {
  if (searchable) {
    failed_ = false;
    failed_loads_ = 0;
  }
  if (searchable == searchable_) return;
  const std::lock_guard writing(gate_);
  searchable_ = searchable;
}

// A few unsaved nodes are quickly added again after a crash, so they do not justify writing the whole file.
void VectorCache::save_if_due() {
  const auto start = Clock::now();
  if (start < next_save_) return;
  if (100 * unsaved_nodes_ > vectors_->size() || (has_file_ && !services_.files.exists(partition_))) save();
  next_save_ = start + kVectorCheckInterval + 100 * (Clock::now() - start);
}

void VectorCache::save() {
  if (!services_.has_room) return;
  std::optional<SavedGraphs> graphs = vectors_->save_graphs();
  if (!graphs)
    return services_.warn("the graphs of " + name_ + " were not saved: a file in memory cannot be written through /proc");
  if (graphs->empty()) {
    services_.files.remove(partition_);
  } else {
    std::string encoded = encode_saved_graphs(*graphs);
    release_saved_graphs(*graphs);
    if (!services_.has_room(encoded.size())) return;
    if (const auto saved = services_.files.save(partition_, std::move(encoded)); !saved)
      return services_.warn("the graphs of " + name_ + " were not saved: " + saved.error().text());
  }
  has_file_ = !graphs->empty();
  unsaved_nodes_ = 0;
}

void VectorCache::unload() {
  if (searchable_ && unsaved_nodes_ != 0 && is_live()) save();
  failed_ = false;
  discard();
}

void VectorCache::discard() {
  set_searchable(false);
  vectors_.reset();
  changed_.stop();
  crowded_.stop();
  reload_from_.reset();
  unrestored_.reset();
  has_read_file_ = has_coarse_codes_ = graphs_lack_memory_ = false;
  unsaved_nodes_ = 0;
  publish_totals();
}

void VectorCache::publish_totals() {
  const auto publish = [](std::atomic<uint64_t>& total, uint64_t& counted, uint64_t now) {
    total += now - std::exchange(counted, now);
  };
  const uint64_t wanted = vectors_ ? vectors_->wanted_bytes(rows_) / 7 * 8 : 0;
  totals_.shares.change(std::exchange(wanted_bytes_, wanted), wanted);
  publish(totals_.bytes, counted_bytes_, vectors_ ? vectors_->bytes() : 0);
  publish(totals_.backlog, counted_backlog_, searchable_ ? vectors_->backlog() : 0);
  publish(totals_.vectors, counted_vectors_, searchable_ ? vectors_->size() : 0);
  publish(totals_.partitions_on_disk, counted_on_disk_, failed_ || (searchable_ && vectors_->uncached()) ? 1 : 0);
  const os::MutexLock lock(status_mutex_);
  status_.loading = !imported_.empty() || (!failed_ && (!searchable_ || unrestored_));
  status_.lacks_memory = lacks_memory();
  status_.vectors = counted_vectors_;
  status_.backlog = counted_backlog_;
}

}  // namespace stator::storage
