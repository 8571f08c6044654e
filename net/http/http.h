// One socket before it is a session: TLS, then HTTP/1.1 requests one after the other, until one is an upgrade.
//
// Serves the routes of routes.h and the web client, and passes exchanges and API requests to the server's owner. Every
// phase has a deadline. The connection ends after a malformed request or an unread body, because the start of the next
// request is then unknown.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/http/exchange.h"
#include "net/http/http_reader.h"
#include "net/http/routes.h"
#include "net/http/server.h"

namespace chasqui {

class HttpConnection final : public Connection, public std::enable_shared_from_this<HttpConnection> {
 public:
  // `wait`: before the TLS handshake may begin.
  HttpConnection(Server& server, std::uint64_t number, const Address& address, Stream stream);

  void start(Duration wait);
  void admit_body(CallId call, UserId user);
  void hold(CallId call, Duration wait);
  void set_route(std::string_view pattern) {
    if (counted_) counted_->route = pattern;
  }
  // http_exchange.cc: a request about files (exchange.h).
  void answer(CallId call, const HttpResponse& response);
  void read_body(CallId call);
  void write_body(CallId call, BodyPiece piece);
  void abort();
  void finish();  // after the answer under way, or at once if there is none
  [[nodiscard]] bool is_answering() const { return phase_ == Phase::Answering || is_exchanging(); }
  [[nodiscard]] Standing standing() const { return standing_; }
  // To say what it wants, since it could speak: not while it waits for its turn to shake hands.
  [[nodiscard]] bool had_time(MonoTime now, Duration enough) const {
    return phase_ == Phase::Closing || begun_ + enough <= now;
  }

  MonoTime check(MonoTime now) override;

 private:
  enum class Phase { Handshake, Header, Body, Answering, Delaying, Writing, Closing, Ended };

  void enter(Phase phase, Duration at_most);
  // Returns false, and leaves the connection Unknown, if too many connections have that standing.
  bool set_standing(Standing standing);
  // http_proxy.cc: who the client is.
  struct ClientAddress {
    Address address{};
    const char* source = "socket";
    bool is_forwarded = false;
    bool ignored_forwarded_for = false;

    [[nodiscard]] Address for_limits() const { return is_forwarded ? without_loopback_exemption(address) : address; }
  };
  void begin();
  void read_proxy_header();
  void on_proxy_bytes(std::size_t peeked);
  [[nodiscard]] bool expects_proxy_header() const;
  [[nodiscard]] bool rejects_proxy_header(std::string_view first_bytes);
  [[nodiscard]] ClientAddress client_of(const HttpRequest& request);
  [[nodiscard]] HttpResponse diagnostics(const HttpRequest& request);

  void handshake();
  void send_continue(std::function<void()> then);
  void await_body();
  void set_body_deadline();
  void ask_for_tls();
  void read();
  void on_read(ErrorCode error, std::size_t bytes);
  void advance();  // by the state of the reader
  void begin_request(const HttpRequest& request);
  void count_request(unsigned status);
  void on_request(HttpRequest request);
  void serve(const HttpRoute& route, HttpRequest request);
  // http_api.cc
  void on_api_request(HttpRequest request);
  void on_large_body();
  [[nodiscard]] bool answers_preflight(const HttpRequest& request);
  void call_api(const HttpRequest& request, std::string body);
  void release_body();
  [[nodiscard]] bool delays(const HttpResponse& response);
  void send_delayed();

  void begin_exchange(HttpRequest request);
  void on_body_read(ErrorCode error, std::size_t bytes);
  void give_body(std::string bytes);
  void read_some_body();
  void send_file();
  void forget_call();
  void end_exchange();
  [[nodiscard]] bool is_exchanging() const { return file_claim_.has_value(); }
  // Why it cannot be one, or nothing: then `subprotocol` is what to echo.
  [[nodiscard]] std::optional<HttpResponse> refuse_upgrade(const HttpRequest& request, std::string& subprotocol) const;
  void upgrade(HttpRequest request, std::string subprotocol);
  void respond(const HttpResponse& response);
  void on_written(ErrorCode error);
  void shut_down();
  void end();

  Stream stream_;
  HttpReader reader_;
  std::string proxy_header_;             // while it is incomplete
  std::optional<Address> proxied_peer_;  // from the PROXY header

  std::array<char, 4096> in_;
  std::string out_;
  std::optional<CountedRequest> counted_;
  BodyPiece out_piece_;
  MonoTime deadline_ = MonoTime::never();
  MonoTime begun_ = MonoTime::never();
  CallId call_;  // the one that is waited for
  Phase phase_ = Phase::Handshake;
  bool keep_alive_ = true;
  std::string foreign_page_;    // the origin of one that may read the answer that is due; "": there is none
  bool is_head_ = false;        // the request whose answer is due
  bool owes_continue_ = false;  // the client of an exchange or a large body waits for 100 Continue

  bool reading_ = false;
  Standing standing_ = Standing::Unknown;
  MonoTime body_begun_{};
  UserId reserved_for_;
  std::uint64_t reserved_bytes_ = 0;  // of the server's BodyBudget, from admit_body() until the response
  std::unique_ptr<HttpResponse> delayed_;
  std::optional<DescriptorBudget::Claim> file_claim_;  // held for the duration of an exchange, which opens a file
  std::string body_;                                   // of an exchange, being read
  std::size_t body_have_ = 0;                          // so many of its bytes
  std::uint64_t body_left_ = 0;                        // of its request
  std::uint64_t answer_left_ = 0;                      // of its answer, not yet given
};

}  // namespace chasqui
