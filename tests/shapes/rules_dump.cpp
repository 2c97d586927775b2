// Prints the access rule of every operation and route as JSON, with the members of the operation's request, for
// tests/clients/test_access_rules.py. A program of one thread.
#include <cstdio>
#include <string>

#include "api/json.h"
#include "api/registry/internal_operations.h"
#include "api/registry/registered_operation.h"

namespace {

using stator::api::json::Writer;

void write_rule(std::string_view name, const stator::access::Rule& rule, Writer& out) {
  out.key("name").string(name).key("actions").string(rule.actions).key("resource").string(rule.resources.type);
  out.key("lasting").boolean(rule.resources.lasting).key("items").boolean((rule.keys & stator::access::kAttributes) != 0);
}

void write_operation(std::string_view prefix, const stator::api::RegisteredOperation& entry, Writer& out) {
  write_rule(entry.operation.name(), entry.rule, out.begin_object());
  out.key("target").string(std::string(prefix).append(entry.operation.name())).key("members").begin_object();
  for (const stator::api::Member& member : entry.operation.input().members()) {
    out.key(member.name).begin_object().key("required").boolean(member.presence == stator::api::kRequired);
    if (!member.shape->enum_values.empty()) out.key("example").string(member.shape->enum_values.front());
    out.end_object();
  }
  out.end_object().end_object();
}

}  // namespace

int main() {
  std::string text;
  Writer out(text);
  out.begin_array();
  for (const auto& entry : stator::api::registered_operations())
    write_operation(entry.operation.of_streams() ? "DynamoDBStreams_20120810." : "DynamoDB_20120810.", entry, out);
  for (const auto& entry : stator::api::registered_own_operations()) write_operation(stator::api::kOwnTargetPrefix, entry, out);
  for (const auto& entry : stator::api::registered_other_services()) write_operation("", entry, out);
  for (const auto* route : stator::api::registered_routes()) {
    write_rule(route->name, route->rule, out.begin_object());
    out.end_object();
  }
  out.end_array();
  return std::puts(text.c_str()) < 0 ? 1 : 0;
}
