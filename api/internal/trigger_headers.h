// Which headers a trigger may send to its webhook, and how they are stored. The trigger's own document has only their names.
// The values are sealed in a document of the kind that holds access keys, so a new master key reaches them too. Pure.
#pragma once

#include <optional>
#include <string>

#include "api/internal/trigger.h"
#include "model/document.h"
#include "model/master_key.h"

namespace stator::api {

// Returns why they are refused. It quotes nothing, because a misplaced colon makes a name of a secret.
std::optional<std::string> trigger_headers_error(const TriggerHeaders& headers);

model::DocumentId trigger_headers_id(const std::string& trigger_name);
// Returns the document for the trigger's headers.
std::string seal_trigger_headers(const Trigger& trigger, const model::MasterKeys& keys);
// `document` and `keys` may be null. Headers open only for the webhook that they were given for. The error is a sentence.
model::Result<TriggerHeaders, std::string> open_trigger_headers(const Trigger& trigger, const std::string* document,
                                                                const model::MasterKeys* keys);

}  // namespace stator::api
