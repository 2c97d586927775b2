// A repeated flag arrives as lines, and a TOML array arrives joined by commas.
#include "server/settings/init_settings.h"

#include <algorithm>

#include "consumers/options.h"
#include "model/text.h"

namespace stator::server {

SettingError set_init_parameters(InitConfig& config, std::string_view text) {
  config.parameters.clear();
  std::string* value = nullptr;
  for (size_t begin = 0; begin <= text.size() && !text.empty();) {
    const size_t end = std::min(text.find_first_of(",\n", begin), text.size());
    const std::string_view part = text.substr(begin, end - begin);
    const size_t equals = part.find('=');
    const std::string name(model::trimmed(part.substr(0, equals)));
    if (equals != std::string_view::npos && !name.empty()) {
      value = &(config.parameters[name] = part.substr(equals + 1));
    } else if (value != nullptr && text[begin - 1] == ',') {
      value->append(",").append(part);
    } else if (!part.empty()) {
      return "a parameter is not NAME=VALUE, as in Stage=dev";  // it may be a password
    }
    begin = end + 1;
  }
  return {};
}

SettingError set_init_functions(InitConfig& config, std::string_view text) {
  InitConfig pairs;
  if (!set_init_parameters(pairs, text).empty()) return "give NAME=URL, as in Mailer=http://127.0.0.1:3001/mail";
  for (const auto& [name, url] : pairs.parameters) {
    if (const auto webhook = consumers::parse_webhook(url); !webhook) return name + ": " + webhook.error();
  }
  config.functions = std::move(pairs.parameters);
  return {};
}

SettingError set_init_text_columns(InitConfig& config, std::string_view text) {
  config.text_columns.clear();
  for (const std::string_view line : model::split(text, '\n')) {
    for (const std::string_view part : model::split(line, ',')) {
      if (const std::string_view name = model::trimmed(part); !name.empty()) config.text_columns.emplace_back(name);
    }
  }
  return {};
}

SettingError set_init_dates(InitConfig& config, std::string_view text) {
  config.spelling.order.reset();
  if (text == "day-first") config.spelling.order = imports::DateOrder::kDayFirst;
  if (text == "month-first") config.spelling.order = imports::DateOrder::kMonthFirst;
  return text.empty() || config.spelling.order ? "" : "give day-first or month-first";
}

SettingError set_init_decimal(InitConfig& config, std::string_view text) {
  config.spelling.mark.reset();
  if (text == "point") config.spelling.mark = imports::DecimalMark::kPoint;
  if (text == "comma") config.spelling.mark = imports::DecimalMark::kComma;
  return text.empty() || config.spelling.mark ? "" : "give point or comma";
}

}  // namespace stator::server
