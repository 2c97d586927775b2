// What `stator kms` asks for: commands of AccessChange and AccessRead whose names have "EncryptionKey" in them. Pure.
#pragma once

#include <string>
#include <string_view>

#include "api/access/command.h"
#include "api/answer.h"
#include "api/view.h"

namespace stator::api {

inline bool is_encryption_key_command(std::string_view command) {
  return command.find("EncryptionKey") != std::string_view::npos;
}

Evaluation change_encryption_key(const TableView& tables, const AccessRequest& request, model::Stamp now);
// As JSON: {"Entries": [...]}.
std::string list_encryption_keys(const TableView& tables, const AccessRequest& request, model::Stamp now);

}  // namespace stator::api
