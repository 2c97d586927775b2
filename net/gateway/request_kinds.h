// Classifies requests for metrics, memory limits and injected faults.
#pragma once

#include "api/operation.h"

namespace stator::net {

// Whether clients read or write items with it.
inline bool is_on_items(const api::Operation& operation) {
  const api::OperationKind kind = operation.kind();
  return kind == api::OperationKind::kItem || kind == api::OperationKind::kPage || kind == api::OperationKind::kBatch ||
         kind == api::OperationKind::kStatement;
}

// Whether it changes nothing, so that it may be refused after it ran.
inline bool is_read(const api::Request& request) {
  const api::Operation& operation = *request.operation;
  switch (operation.kind()) {
    case api::OperationKind::kPage:
    case api::OperationKind::kStream:
      return true;
    case api::OperationKind::kItem:
      return !static_cast<const api::ItemOperation&>(operation).writes();
    case api::OperationKind::kBatch: {
      const auto& parts = static_cast<const api::BatchOperation&>(operation).parts(request);
      return !parts.empty() && is_read(*parts.front());  // a batch reads or writes, never both
    }
    case api::OperationKind::kStatement:
      return !static_cast<const api::StatementOperation&>(operation).writes(request);
    case api::OperationKind::kTables:
    case api::OperationKind::kStatic:
      return false;
  }
  return false;
}

// `request` is null if it has not been parsed. A batch or a statement then counts as a write.
inline bool may_write_items(const api::Operation& operation, const api::Request* request) {
  if (!is_on_items(operation) || operation.kind() == api::OperationKind::kPage) return false;
  if (request != nullptr) return !is_read(*request);
  return operation.kind() != api::OperationKind::kItem || static_cast<const api::ItemOperation&>(operation).writes();
}

}  // namespace stator::net
