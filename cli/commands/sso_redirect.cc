#include "cli/commands/sso_redirect.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/args/typed_words.h"
#include "cli/format/outcome.h"
#include "cli/format/url_text.h"
#include "net/clock.h"

namespace chasqui::cli {
namespace {

// Returns false at the end of the input and after an error.
bool append_available(int descriptor, std::string& buffer) {
  std::array<char, 4096> chunk{};
  const ssize_t count = ::read(descriptor, chunk.data(), chunk.size());
  if (count <= 0) return count < 0 && (errno == EINTR || errno == EAGAIN);
  buffer.append(chunk.data(), static_cast<std::size_t>(count));
  return true;
}

std::string plain_text_response(const char* status, const std::string& body) {
  return absl::StrCat("HTTP/1.1 ", status, "\r\nContent-Type: text/plain; charset=utf-8\r\nCache-Control: no-store\r\n",
                      "Connection: close\r\nContent-Length: ", body.size(), "\r\n\r\n", body);
}

}  // namespace

absl::StatusOr<std::uint16_t> SsoRedirect::listen() {
  listener_ = Descriptor(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  if (!listener_.is_open() || ::bind(listener_.get(), generic, size) != 0 ||
      ::listen(listener_.get(), SOMAXCONN) != 0 || ::getsockname(listener_.get(), generic, &size) != 0) {
    return errno_status("cannot listen for the browser on", "127.0.0.1");
  }
  return ntohs(address.sin_port);
}

absl::StatusOr<std::string> SsoRedirect::wait(Duration timeout) {
  const MonoTime deadline = mono_now() + timeout;
  while (!result_) {
    const std::int64_t left_ms = (deadline - mono_now()).ns / 1'000'000;
    if (left_ms <= 0)
      return absl::DeadlineExceededError("the login was not completed in the browser in time: run the command again");
    std::vector<pollfd> inputs{{listener_.get(), POLLIN, 0}, {is_stdin_open_ ? STDIN_FILENO : -1, POLLIN, 0}};
    for (const Connection& connection : connections_) inputs.push_back({connection.socket.get(), POLLIN, 0});
    if (::poll(inputs.data(), inputs.size(), static_cast<int>(left_ms)) < 0 && errno != EINTR) {
      return errno_status("cannot wait for the browser on", "127.0.0.1");
    }
    for (std::size_t i = 0; i < connections_.size(); ++i) {
      if (inputs[i + 2].revents != 0) read_request(connections_[i]);
    }
    std::erase_if(connections_, [](const Connection& connection) { return !connection.socket.is_open(); });
    if (inputs[0].revents != 0) accept_connection();
    if (inputs[1].revents != 0) read_pasted_input();
  }
  return *result_;
}

void SsoRedirect::accept_connection() {
  Descriptor accepted(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!accepted.is_open()) return;
  if (connections_.size() == connections_max) connections_.pop_front();
  connections_.push_back({std::move(accepted), {}});
}

void SsoRedirect::read_request(Connection& connection) {
  const bool is_open = append_available(connection.socket.get(), connection.request);
  const std::string& request = connection.request;
  const bool is_complete = request.find("\r\n\r\n") != std::string::npos;
  if (is_open && !is_complete && request.size() < input_bytes_max) return;
  const bool is_expected =
      is_complete && request.starts_with("GET ") && accept_url(request.substr(0, request.find(" HTTP/")));
  const std::string response =
      is_expected ? plain_text_response("200 OK", "You can close this tab and return to the terminal.\n")
                  : plain_text_response("400 Bad Request", "This is not the login that chasqui is waiting for.\n");
  const Descriptor closing = std::move(connection.socket);
  (void)::send(closing.get(), response.data(), response.size(), MSG_NOSIGNAL);  // the login does not depend on it
}

void SsoRedirect::read_pasted_input() {
  is_stdin_open_ = append_available(STDIN_FILENO, pasted_);
  if (!is_stdin_open_ || pasted_.size() >= input_bytes_max) pasted_ += '\n';
  for (std::size_t end = pasted_.find('\n'); end != std::string::npos && !result_; end = pasted_.find('\n')) {
    const std::string line = without_spaces(tidy_name(pasted_.substr(0, end)));
    pasted_.erase(0, end + 1);
    if (line.empty() || accept_url(line)) continue;
    print_notice(
        "That is not the final address of this login. Paste the whole address that starts with http://127.0.0.1.");
  }
}

bool SsoRedirect::accept_url(const std::string& url) {
  const std::string code = query_parameter(url, "code");
  const std::string error = query_parameter(url, "error");
  if (query_parameter(url, "state") != state_ || (code.empty() && error.empty())) return false;
  if (error.empty()) {
    result_.emplace(code);
  } else {
    result_.emplace(absl::PermissionDeniedError(
        absl::StrCat("the identity provider refused the login (", error, "): try again, or ask your administrator")));
  }
  return true;
}

}  // namespace chasqui::cli
