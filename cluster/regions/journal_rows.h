// What a partition of a strongly consistent table does for the journal: it turns a client's write into an entry, and a
// committed entry into effects (docs/internals/strong_tables.md). Pure.
#pragma once

#include "api/internal/journal_operations.h"
#include "model/table.h"

namespace stator::cluster {

// Whether the table's writes go through the journal that the request is for.
bool uses_journal_of(const model::Table& table, const api::JournalRequest& request);

// The answer to kEvaluate: a StaticAnswer with the entry, or an error that is no outcome yet, such as throttling.
// `evaluation` is that of the client's write, and `stored` the row that it has read; may be null.
api::Evaluation journal_entry_for(const api::JournalRequest& request, api::Evaluation evaluation, const api::StoredItem* stored,
                                  model::Stamp stamp);

// Of kApply. In the client's region its outcome is the effects' answer, or the error, so that the partition remembers it under
// the request's id. Requires a view that shows tombstones.
api::Evaluation apply_journal_entry(const model::Table& table, const api::ItemView& items, const api::JournalRequest& request);

// Of kFloor.
api::Evaluation raise_journal_floor(const model::Table& table, model::Stamp floor, const api::JournalRequest& request);

}  // namespace stator::cluster
