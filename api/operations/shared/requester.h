// A trigger, a Kinesis destination, an export, an import or a bulk put stores who asked for it, and runs only while that user has
// the rights for it (api/access/caller.h). The node that checked the signature adds the requester to the request's body, because
// group 0's leader is sent only the body. Pure.
#pragma once

#include <string>
#include <string_view>

#include "api/json.h"
#include "api/json_fields.h"

namespace stator::api {

// In request bodies and in stored documents.
inline constexpr std::string_view kRequesterMember = "Stator-Requester";

// Triggers and Kinesis destinations also store who defined them last: a user, or the server's own --init. It is empty if that was
// a client without authentication, or an earlier release. Earlier releases ignore the field.
inline constexpr std::string_view kAuthorField = "Stator-Author";
inline constexpr std::string_view kUserAuthor = "user";
inline constexpr std::string_view kInitAuthor = "init";

// Empty where authentication was off.
inline std::string read_requester(const json::Value& object) { return json::text_field(object, kRequesterMember).value_or(""); }

}  // namespace stator::api
