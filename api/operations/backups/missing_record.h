// The error for a backup, an export or an import that a request names and group 0 cannot show. Pure.
#pragma once

#include <string>

#include "api/error.h"
#include "api/view.h"
#include "model/document.h"

namespace stator::api {

// `not_found`, with the cause if the record is there and `decode` refuses it: its data may still be in the archive.
template <class Decode>
Error missing_record(const TableView& tables, const model::DocumentId& id, Decode decode, Error not_found) {
  const std::string* document = tables.document(id);
  if (document != nullptr && !decode(id.name, *document)) {
    not_found.message += ". The cluster has a record of it that this version cannot read";
    if (id.kind == model::DocumentKind::kBackup)
      not_found.message += "; `stator restore --from ARCHIVE --backup ID` needs no record";
  }
  return not_found;
}

}  // namespace stator::api
