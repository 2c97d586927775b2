// The formatting code that log.h leaves to libfmt. clang mangles its name differently from g++, which built that library, so a
// build with clang needs a copy.
#include "monitoring/log.h"

#if defined(__clang__) && !defined(FMT_HEADER_ONLY) && FMT_VERSION >= 90000 && FMT_VERSION < 100000
template void fmt::detail::vformat_to<char>(buffer<char>&, basic_string_view<char>, basic_format_args<buffer_context<char>>,
                                            locale_ref);
#endif
