// The transfer advances only when no whole line is left, so a slow reader slows the server down.
#include "net/client/http_lines.h"

#include <utility>

#include "net/client/http_transfer.h"

namespace stator::net {
namespace {

constexpr size_t kUnreadBytesMax = 64 * 1024 * 1024;  // a stream record with two images can have 39 MB

HttpTransfer::TimePoint deadline_in(std::chrono::milliseconds time) { return std::chrono::steady_clock::now() + time; }

}  // namespace

HttpLines::HttpLines(HttpEndpoint endpoint, ServerTrust trust)
    : transfer_(std::make_unique<HttpTransfer>(std::move(endpoint), std::move(trust), kUnreadBytesMax)) {}

HttpLines::~HttpLines() = default;

HttpFault HttpLines::fault() const { return transfer_->fault(); }

model::Result<int, std::string> HttpLines::get(const std::string& target, const HttpClient::Headers& headers,
                                               std::chrono::milliseconds connect_timeout, std::chrono::milliseconds silence_max) {
  transfer_->start("GET", target, headers, {}, deadline_in(connect_timeout));
  while (transfer_->running() && !transfer_->has_head())
    transfer_->advance(deadline_in(transfer_->connected() ? silence_max : connect_timeout));
  if (!transfer_->has_head()) return model::Failure(transfer_->cause());
  return transfer_->reply().status;
}

std::optional<std::string> HttpLines::line(std::chrono::milliseconds silence_max) {
  std::string& text = transfer_->reply().body;
  while (true) {
    if (const size_t end = text.find('\n', searched_); end != std::string::npos) {
      std::string out = text.substr(0, end);
      if (out.ends_with('\r')) out.pop_back();
      text.erase(0, end + 1);
      searched_ = 0;
      return out;
    }
    searched_ = text.size();
    if (!transfer_->running()) return std::nullopt;
    transfer_->advance(deadline_in(silence_max));
  }
}

std::string HttpLines::rest(std::chrono::milliseconds silence_max) {
  while (transfer_->running()) transfer_->advance(deadline_in(silence_max));
  searched_ = 0;
  return std::exchange(transfer_->reply().body, {});
}

}  // namespace stator::net
