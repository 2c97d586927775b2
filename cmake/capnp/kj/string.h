// Lets Cap'n Proto 0.9's headers compile as C++23. capnp/blob.h compares a const char* with a kj::StringPtr, whose operators are
// members, and C++23 does not try a member with its operands exchanged if operator!= is declared beside it. Version 1.0.1 has the
// fix (capnproto#1622). With older versions, Dependencies.cmake puts this header before the one that blob.h asks for.
#pragma once

#include_next <kj/string.h>

namespace kj {

inline bool operator==(const char* a, const StringPtr& b) { return b.operator==(StringPtr(a)); }
inline bool operator!=(const char* a, const StringPtr& b) { return !b.operator==(StringPtr(a)); }

}  // namespace kj
