// Amazon Resource Names. Pure; any thread.
#include "api/arn.h"

#include <algorithm>

#include "api/arn_watch.h"

namespace stator::api {

std::optional<Arn> parse_arn(std::string_view text) {
  constexpr std::string_view kScheme = "arn:";
  if (!text.starts_with(kScheme)) return std::nullopt;
  text.remove_prefix(kScheme.size());
  Arn arn;
  for (std::string_view* part : {&arn.partition, &arn.service, &arn.region, &arn.account}) {
    const size_t colon = text.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    *part = text.substr(0, colon);
    text.remove_prefix(colon + 1);
  }
  arn.resource = text;
  return arn;
}

std::optional<TableArn> parse_table_arn(std::string_view text) {
  const auto arn = parse_arn(text);
  if (!arn || arn->service != "dynamodb" || !arn->resource.starts_with(TableArn::kPrefix)) return std::nullopt;
  ArnWatch::note(arn->region, text);
  TableArn parsed;
  parsed.resource = arn->resource;
  std::string_view rest = arn->resource.substr(TableArn::kPrefix.size());
  for (std::string_view* part : {&parsed.table, &parsed.kind}) {
    *part = rest.substr(0, rest.find('/'));
    rest.remove_prefix(std::min(part->size() + 1, rest.size()));
  }
  parsed.name = rest;
  return parsed;
}

std::string table_arn(std::string_view region, std::string_view table) {
  return "arn:aws:dynamodb:" + std::string(region) + ":000000000000:table/" + std::string(table);
}

}  // namespace stator::api
