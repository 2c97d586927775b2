// A child with pipes, or a request.
#include "consumers/delivery.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <functional>
#include <optional>

#include "consumers/kinesis_delivery.h"
#include "consumers/lambda_event.h"
#include "net/client/kept_connections.h"
#include "os/descriptor.h"
#include "os/shell.h"

extern char** environ;  // NOLINT

namespace stator::consumers {
namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kSaidBytesMax = 6 * 1024 * 1024;
constexpr size_t kStderrBytesMax = 4096;

struct Pipe {
  os::Descriptor in, out;
  bool open() {
    std::array<int, 2> ends{};
    if (pipe2(ends.data(), O_CLOEXEC) != 0) return false;
    in.reset(ends[0]);
    out.reset(ends[1]);
    return true;
  }
};

void unblock(int descriptor) { fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_NONBLOCK); }

// 0: it did not start.
pid_t start(const Recipient& recipient, const Pipe& input, const Pipe& output, const Pipe& errors,
            const std::vector<std::pair<std::string, std::string>>& variables) {
  std::vector<std::string> added;
  for (const auto& [name, value] : variables) added.push_back(name + "=" + value);
  if (recipient.environment) added.insert(added.end(), recipient.environment->begin(), recipient.environment->end());
  // A trigger's command may hold secrets, and all accounts of the machine can read the arguments of a process.
  const std::string script = recipient.environment ? R"(eval "unset STATOR_COMMAND; $STATOR_COMMAND")" : recipient.command;
  if (recipient.environment) added.push_back("STATOR_COMMAND=" + recipient.command);
  std::vector<char*> environment;
  for (std::string& one : added) environment.push_back(one.data());
  for (char** one = environ; !recipient.environment && *one != nullptr; ++one) environment.push_back(*one);
  environment.push_back(nullptr);
  os::ShellFiles files{.input = input.in.get(), .output = output.out.get()};
  if (recipient.environment) {
    files.errors = errors.out.get();
    files.close_others = true;
  }
  return os::start_shell(script, files, environment.data());
}

// Takes what is there; false once the other side has closed it.
bool drain(int from, std::string& into) {
  std::array<char, 16 * 1024> piece;
  while (true) {
    const ssize_t got = ::read(from, piece.data(), piece.size());
    if (got < 0) return errno == EAGAIN || errno == EINTR;
    if (got == 0) return false;
    if (into.size() < kSaidBytesMax) into.append(piece.data(), static_cast<size_t>(got));
  }
}

// Reads once, as much as a pipe holds, and keeps the end: that is where a program says why it failed. False once it is closed.
bool read_stderr_tail(int from, std::string& tail) {
  std::array<char, 65'536> piece;
  const ssize_t got = ::read(from, piece.data(), piece.size());
  if (got <= 0) return got < 0 && (errno == EAGAIN || errno == EINTR);
  tail.append(piece.data(), static_cast<size_t>(got));
  if (tail.size() > kStderrBytesMax) tail.erase(0, tail.size() - kStderrBytesMax);
  return true;
}

Delivery run(const Recipient& recipient, const std::string& event,
             const std::vector<std::pair<std::string, std::string>>& variables, const std::stop_token& abort) {
  Delivery delivery;
  Pipe input, output, errors;
  const pid_t pid = input.open() && output.open() && errors.open() ? start(recipient, input, output, errors, variables) : 0;
  if (pid == 0) {
    delivery.problem = std::string("the command does not start: ") + std::strerror(errno);
    return delivery;
  }
  input.in.reset();
  output.out.reset();
  errors.out.reset();
  unblock(errors.in.get());
  unblock(input.out.get());
  unblock(output.in.get());
  const os::Descriptor process(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  const auto deadline = Clock::now() + recipient.timeout;
  size_t sent = 0;
  bool ended = false, late = false;
  std::optional<std::stop_callback<std::function<void()>>> killer(std::in_place, abort, [pid] { kill(-pid, SIGKILL); });
  while (!ended) {
    std::array<pollfd, 4> events = {pollfd{process.get(), POLLIN, 0}, pollfd{output.in.get(), POLLIN, 0},
                                    pollfd{input.out.get(), POLLOUT, 0}, pollfd{errors.in.get(), POLLIN, 0}};
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - Clock::now()).count();
    if (left <= 0 && !late) {
      kill(-pid, SIGKILL);
      late = true;
    }
    (void)poll(events.data(), events.size(), late ? -1 : static_cast<int>(left));
    ended = events[0].revents != 0 || (process.get() < 0 && output.in.get() < 0);  // before Linux 5.3 its output says it
    if (events[1].revents != 0 && !drain(output.in.get(), delivery.said)) output.in.reset();
    if (events[3].revents != 0 && !read_stderr_tail(errors.in.get(), delivery.errors)) errors.in.reset();
    if (events[2].revents == 0) continue;
    const ssize_t wrote = ::write(input.out.get(), event.data() + sent, event.size() - sent);
    if (wrote > 0) sent += static_cast<size_t>(wrote);
    // One that does not read it all has what it wants.
    if (sent == event.size() || (wrote < 0 && errno != EAGAIN && errno != EINTR)) input.out.reset();
  }
  if (output.in.get() >= 0) drain(output.in.get(), delivery.said);
  if (errors.in.get() >= 0) read_stderr_tail(errors.in.get(), delivery.errors);
  killer.reset();  // from here on the number may be another's
  const int status = os::wait_for_shell(pid);
  delivery.truncated = delivery.said.size() >= kSaidBytesMax;
  delivery.taken = !late && WIFEXITED(status) && WEXITSTATUS(status) == 0;
  if (late) {
    delivery.problem = "the command took longer than " + std::to_string(recipient.timeout.count()) + " s";
  } else if (!delivery.taken) {
    delivery.problem = WIFEXITED(status) ? "the command ended with exit code " + std::to_string(WEXITSTATUS(status))
                                         : "the command ended by signal " + std::to_string(WTERMSIG(status));
  }
  return delivery;
}

model::Result<net::HttpReply, std::string> call_webhook(const Recipient& recipient, const net::HttpEndpoint& webhook,
                                                        const std::string& event, const std::stop_token& abort,
                                                        net::HttpClient::Headers headers) {
  if (recipient.post) return recipient.post(webhook, event, recipient.timeout, abort);
  headers.insert(headers.end(), {{"content-type", "application/json"}, {"user-agent", "stator"}});
  return net::post_on_kept_connection({webhook, {}, kSaidBytesMax}, headers, event, {recipient.timeout}, abort);
}

// Whoever may read a group's status sees its problem, and even a host's name can be a secret.
std::string without_address(std::string problem, const net::HttpEndpoint& webhook) {
  constexpr std::string_view kStandIn = "the webhook";
  const std::string address = webhook.host_header();
  if (problem.starts_with(address)) problem.replace(0, address.size(), kStandIn);
  // The cause follows the colon. That of a failed lookup or certificate names the host again.
  const size_t colon = problem.find(": ");
  if (colon != std::string::npos && problem.find(webhook.host, colon) != std::string::npos)
    problem.replace(colon, std::string::npos, ": its name or its certificate is not accepted");
  return problem;
}

// A handler's error may quote the header that it rejects, or only the token behind a scheme such as Bearer.
std::string without_header_values(std::string problem, const net::HttpClient::Headers& headers) {
  constexpr size_t kSecretBytesMin = 6;  // shorter values would match ordinary words and numbers
  constexpr std::string_view kStandIn = "(hidden)";
  for (const auto& [name, value] : headers) {
    const std::string_view whole = value;
    for (const std::string_view secret : {whole, whole.substr(whole.rfind(' ') + 1)}) {
      if (secret.size() < kSecretBytesMin) continue;
      for (size_t at = problem.find(secret); at != std::string::npos; at = problem.find(secret, at + kStandIn.size()))
        problem.replace(at, secret.size(), kStandIn);
    }
  }
  return problem;
}

}  // namespace

Delivery post_event(const Recipient& recipient, const net::HttpEndpoint& webhook, const std::string& event,
                    const std::stop_token& abort, const net::HttpClient::Headers& headers) {
  Delivery delivery;
  auto reply = call_webhook(recipient, webhook, event, abort, headers);
  if (!reply) {
    delivery.problem = without_address(std::move(reply.error()), webhook);
    return delivery;
  }
  const auto failure = webhook_failure(*reply);
  delivery.taken = !failure;
  delivery.status = reply->status;
  delivery.problem = without_header_values(failure.value_or(""), headers);
  delivery.said = std::move(reply->body);
  return delivery;
}

Delivery deliver(const Recipient& recipient, const std::string& event,
                 const std::vector<std::pair<std::string, std::string>>& variables, const std::stop_token& abort) {
  if (recipient.kinesis) return put_records(*recipient.kinesis, event, abort);
  if (recipient.command.empty()) return post_event(recipient, recipient.webhook, event, abort, recipient.headers);
  return run(recipient, event, variables, abort);
}

}  // namespace stator::consumers
