// The files of the console, which the build puts into the binary (cmake/EmbedFiles.cmake).
#pragma once

#include <span>
#include <string_view>

namespace stator::net {

struct ConsoleAsset {
  std::string_view name;  // without a folder
  std::string_view content;
};

std::span<const ConsoleAsset> console_assets();

}  // namespace stator::net
