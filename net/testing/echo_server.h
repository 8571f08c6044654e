// A Server on a thread of its own, with an owner that answers by itself: for tests of the client port.
#pragma once

#include <atomic>
#include <boost/asio/post.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "net/http/server.h"
#include "net/testing/server_thread.h"

namespace chasqui::testing {

// Answers every message with itself, twice; closes the session at "bye". It responds to an API request with the
// request's body, or with 401 if its Authorization header is "invented".
class Echo final : public ServerOwner {
 public:
  explicit Echo(const Limits& limits, std::shared_ptr<TlsContext> tls = nullptr)
      : thread_(ServerConfig{.limits = limits,
                             .origins = {"https://good.example"},
                             .version = "test",
                             .tls = std::move(tls),
                             .has_api = true},
                *this) {}
  [[nodiscard]] std::uint16_t port() const { return thread_.port(); }
  // On the server's thread.
  template <class Function>
  auto ask(Function function) {
    return thread_.ask(std::move(function));
  }
  void push_to_all(const std::string& bytes, bool is_saturated = false) {
    ask([&](Server& server) {
      for (const SessionId session : sessions_) server.send(session, bytes);
      server.flush(false, is_saturated);
    });
  }

  std::atomic<Echo*> moves_to{nullptr};  // gets the sessions, and must outlive this server
  std::atomic<int> opened{0};
  std::atomic<int> closed{0};
  std::atomic<int> abandoned{0};
  std::atomic<int> admitted{0};
  std::atomic<int> rejected{0};
  std::atomic<bool> answers{true};
  std::atomic<std::uint64_t> written_bytes{0};

 private:
  void on_session_opened(SessionId session, const Address&) override {
    sessions_.push_back(session);
    opened++;
  }
  Server* server_for(std::string_view) override {
    return moves_to != nullptr ? &moves_to.load()->thread_.server() : nullptr;
  }
  void on_session_frame(SessionId session, std::string bytes) override {
    if (bytes == "bye") {
      thread_.server().send(session, "farewell");
      return thread_.server().close(session, 1000, "as you wish");
    }
    thread_.server().send(session, bytes);
    thread_.server().send(session, std::move(bytes));
  }
  void on_session_writable(SessionId, std::uint64_t bytes) override { written_bytes += bytes; }
  void on_session_closed(SessionId) override { closed++; }
  void on_api_request(CallId call, ApiRequest request) override {
    if (answers)
      boost::asio::post(thread_.io(), [this, call, request = std::move(request)] { respond(call, request); });
  }
  void respond(CallId call, const ApiRequest& request) {
    const bool is_stranger = request.authorization == "invented";
    if (!is_stranger && request.unread_body_bytes > 0) {
      admitted++;
      return thread_.server().admit_body(call, UserId(1));
    }
    HttpResponse response{is_stranger ? 401U : 200U, "application/json", request.body, {}};
    response.sender = is_stranger ? HttpResponse::Sender::Stranger : HttpResponse::Sender::User;
    thread_.server().answer(call, response);
    if (is_stranger) rejected++;
  }
  void on_call_abandoned(CallId) override { abandoned++; }
  std::vector<std::string> why_not_ready() override { return {"it is only a test"}; }
  void on_net_event(std::string) override {}

  std::vector<SessionId> sessions_;
  ServerThread thread_;
};

inline bool becomes(const std::function<bool()>& condition) {
  for (int i = 0; i < 500; i++) {
    if (condition()) {
      return true;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return false;
}

}  // namespace chasqui::testing
