// Every request of a copy passes through here.
#include "cli/copy/copy_client.h"

#include <algorithm>

#include "model/calendar.h"
#include "os/retry.h"
#include "os/wall_clock.h"
#include "server/output/terminal.h"

namespace stator::cli {

model::Result<Server, Message> choose_copy_server(ServiceOptions options, const AwsSettings& settings, const std::string& flag,
                                                  const std::string& command) {
  if (options.endpoint == "aws") {
    const std::string region = options.region.empty() ? settings.region : options.region;
    if (region.empty() || region.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos)
      return usage_error(command + ": " + flag + " aws needs a region, as in " + flag + "-region eu-west-1");
    if (settings.source.is_static() && settings.credentials.access_key.empty() && settings.credentials_problem.empty())
      return usage_error(command + ": " + flag + " aws needs credentials: give " + flag + "-profile");
    options.endpoint = "https://dynamodb." + region + (region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
  }
  auto server = choose_server(options, settings);
  if (!server) return server;
  server->side_flag = flag;
  server->warn = [side = flag == "--from" ? "the source: " : "the target: "](const std::string& text) {
    print_error(side + text);
  };
  return server;
}

model::Result<Server, Message> find_copy_server(const ServiceOptions& options, const std::string& flag,
                                                const std::string& command) {
  const auto settings = find_aws_settings(environment_variable, read_text_file, options.profile);
  if (!settings) return model::Failure(Message{"stator: " + command + ": " + flag + ": " + settings.error(), 1});
  return choose_copy_server(options, *settings, flag, command);
}

model::Result<std::string, api::ServiceError> CopyClient::call(std::string_view operation, std::string_view body,
                                                               const std::function<void()>& before_retry) {
  STATOR_ASSERT(side_.writable || is_reading_operation(operation), "a read-only side gets only reads");
  if (operation == "DescribeStream") {
    constexpr std::chrono::milliseconds kInterval{125};  // AWS allows ten calls a second
    const os::MutexLock lock(side_.listing_mutex);
    os::sleep_for(side_.next_listing_at - std::chrono::steady_clock::now(), stop_);
    side_.next_listing_at = std::chrono::steady_clock::now() + kInterval;
  }
  auto response = client_.call(operation, body, before_retry);
  last_response_bytes_ = response ? response->size() : 0;
  was_denied_ = !response && response.error().type == "AccessDeniedException";
  return response;
}

uint64_t CopyClient::latest_clock_seconds() const {
  const double date = model::parse_utc(model::kHttpDateFormat, client_.last_date()).value_or(0);
  return static_cast<uint64_t>(std::max(date, static_cast<double>(os::system_clock_seconds())));
}

model::Failure<std::string> CopyClient::failure(const api::ServiceError& error) const {
  return model::Failure(side_.name + ": " + error_text(error));
}

model::Failure<std::string> CopyClient::unreadable(std::string_view what) const {
  return model::Failure(side_.name + " returned " + std::string(what) + " that cannot be read");
}

}  // namespace stator::cli
