// The texts in an XML answer of a service that speaks S3. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace stator::archive {

// The text of each element called `name`, in order and at any depth. A document that is malformed or cut off has none.
std::vector<std::string> xml_texts(std::string_view xml, std::string_view name);
// In the first one; empty where there is none.
std::string xml_text(std::string_view xml, std::string_view name);

}  // namespace stator::archive
