// pugixml reads no DTD and expands no entities beyond XML's own.
#include "archive/xml_texts.h"

#include <pugixml.hpp>
#include <utility>

namespace stator::archive {
namespace {

class TextCollector final : public pugi::xml_tree_walker {
 public:
  explicit TextCollector(std::string_view name) : name_(name) {}

  bool for_each(pugi::xml_node& node) override {
    if (node.type() != pugi::node_element || node.name() != name_) return true;
    std::string& text = texts.emplace_back();
    for (const pugi::xml_node part : node.children()) text += part.value();
    return true;
  }

  std::vector<std::string> texts;

 private:
  const std::string_view name_;
};

}  // namespace

std::vector<std::string> xml_texts(std::string_view xml, std::string_view name) {
  // An object's key may consist of spaces or contain a carriage return.
  constexpr unsigned kOptions = pugi::parse_cdata | pugi::parse_escapes | pugi::parse_ws_pcdata;
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size(), kOptions, pugi::encoding_utf8)) return {};
  TextCollector collector(name);
  document.traverse(collector);
  return std::move(collector.texts);
}

std::string xml_text(std::string_view xml, std::string_view name) {
  auto texts = xml_texts(xml, name);
  return texts.empty() ? std::string() : std::move(texts.front());
}

}  // namespace stator::archive
