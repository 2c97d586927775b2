// Recognizes the files that Terraform and OpenTofu write, and cuts their JSON down to what concerns DynamoDB. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/imports/problem.h"

namespace stator::server {

// `sample`: a file's first and last bytes, in any encoding.
bool looks_like_terraform_output(std::string sample);
// Whether the bytes begin like the binary file of `plan -out`.
bool is_binary_terraform_plan(std::string_view bytes);

// Returns the JSON of a plan or a state, in which all else than DynamoDB's resources is null. What remains stays on its line.
// Returns nothing if the text is JSON of another kind. A problem says why the file is of no use and what to do, and has a line
// only if tables are lost with it.
imports::Result<std::optional<std::string>> condense_terraform_json(std::string_view text);

}  // namespace stator::server
