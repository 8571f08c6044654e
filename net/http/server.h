// The client port: accepts sockets, speaks TLS, HTTP and WebSocket on them, and tells its owner what came.
//
// Everything runs on the one thread of the io_context; the owner's functions are called from its handlers and only
// take notes. What the owner says to sessions is gathered and leaves at flush(), one WebSocket message each; a session
// gives one message at a time and is read again at flush(), so that whoever must slow down can say so in between.
// Bounded: sockets before Hello, sockets per address, header, body, message, and time for each (bounds.h).
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/turns.h"
#include "net/address.h"
#include "net/http/api_request.h"
#include "net/http/body_budget.h"
#include "net/http/descriptor_budget.h"
#include "net/http/exchange.h"
#include "net/http/problem.h"
#include "net/http/request_counts.h"
#include "net/http/trusted_proxies.h"
#include "net/http/turned_away.h"
#include "net/http/web_files.h"
#include "net/tls/stream.h"
#include "net/tls/tls.h"
#include "net/token_bucket.h"

namespace chasqui {

// Of a limit, which counts milliseconds.
[[nodiscard]] constexpr Duration ms(std::uint64_t n) {
  return milliseconds(static_cast<std::int64_t>(n));
}

// A sign that http.trusted_proxies or http.proxy_protocol does not match the proxy in front of this server.
enum class ProxyMismatch : std::uint8_t { IgnoredForwardedFor, UnexpectedProxyHeader, MissingProxyHeader };

// What /v1/diagnostics says about the attachments' bucket. An empty member is left out.
struct BucketDiagnostics {
  std::string state;  // "ok", "failing" or "unknown"
  std::string direct_url;
};

class Server;

class ServerOwner {
 public:
  virtual void on_session_opened(SessionId session, const Address& address) = 0;
  virtual void on_session_frame(SessionId session, std::string bytes) = 0;
  virtual void on_session_writable(SessionId session, std::uint64_t bytes) = 0;
  virtual void on_session_closed(SessionId session) = 0;
  // Returns another thread's server that should serve the session which begins with this message, or null. The session
  // then closes here, without a frame. There it opens with on_session_moved_in(), and delivers all its frames.
  [[nodiscard]] virtual Server* server_for(std::string_view /*first_message*/) { return nullptr; }
  virtual void on_session_moved_in(SessionId session, const Address& address) { on_session_opened(session, address); }
  virtual void on_call_abandoned(CallId call) = 0;
  // Only where the server `has_api`. Answered by Server::answer().
  virtual void on_api_request(CallId /*call*/, ApiRequest /*request*/) {}
  // The response to a call that has waited for too long, and is about to be abandoned. nullopt: a plain 504.
  [[nodiscard]] virtual std::optional<HttpResponse> timeout_response(CallId /*call*/) { return std::nullopt; }
  // exchange.h. Only where the server `has_files`.
  virtual void on_exchange(CallId /*call*/, ExchangeRequest /*request*/) {}
  virtual void on_exchange_bytes(CallId /*call*/, std::string /*bytes*/) {}
  virtual void on_exchange_written(CallId /*call*/) {}
  [[nodiscard]] virtual BucketDiagnostics bucket_diagnostics() { return {}; }
  // Why this server does not serve; empty: it does.
  [[nodiscard]] virtual std::vector<std::string> why_not_ready() = 0;
  // Like why_not_ready(), but without the reasons that apply to every node of a working cluster.
  [[nodiscard]] virtual std::vector<std::string> why_node_not_ready() { return why_not_ready(); }
  virtual void on_limit_reached(LimitId /*limit*/) {}
  // Connections are being refused because the DescriptorBudget is used up. Called at most once a minute.
  virtual void on_descriptors_exhausted(std::uint64_t /*connections_max*/) {}
  virtual void on_proxy_mismatch(ProxyMismatch /*mismatch*/, const Address& /*peer*/) {}

  // Whoever connects should try another server, for the reason given; empty: this one serves, or is about to.
  [[nodiscard]] virtual std::string why_elsewhere() { return {}; }
  // For the log. `what` holds no content and no address in full.
  virtual void on_net_event(std::string what) = 0;

 protected:
  ~ServerOwner() = default;
};

struct ServerConfig {
  Limits limits;
  std::vector<std::string> origins;   // that a browser's page may come from, beside those of `addresses`
  std::string version = "chasqui";    // the Server field of an upgrade
  std::shared_ptr<TlsContext> tls;    // none: plain text
  bool has_files = false;             // its owner serves exchanges
  std::span<const WebFile> web = {};  // the client for browsers; empty: none
  // By which people reach the cluster, this process and others: a page of one may go on at another.
  std::vector<std::string> addresses = {};
  TrustedProxies trusted_proxies = {};
  bool proxy_protocol = false;  // connections from trusted proxies start with a PROXY header
  bool has_api = false;
  std::shared_ptr<DescriptorBudget> descriptors = std::make_shared<DescriptorBudget>();
  std::string file_origin = {};  // from which the web client may also fetch, for direct transfers
};

// Only the HTTP connections whose standing is Unknown count against sockets_before_hello_max.
enum class Standing : std::uint8_t { Unknown, Exchanging, Authenticated, Delayed, Polling };

class Connection;
class HttpConnection;
class WebSocketSession;

// Unavailable: somebody listens there. For servers that share a port: the system would deal sockets out to strangers
// too.
[[nodiscard]] absl::Status check_free(boost::asio::io_context& io, const Endpoint& endpoint);

class Server {
 public:
  Server(boost::asio::io_context& io, ServerConfig config, ServerOwner& owner);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Binds and begins to accept. `is_shared`: other servers of this process have the same port, and the system deals the
  // sockets out. Unavailable: the address is taken or not this machine's.
  [[nodiscard]] absl::Status listen(const Endpoint& endpoint, bool is_shared = false);
  [[nodiscard]] Endpoint endpoint() const;  // with the real port
  // No new sockets, and those that have no session go once their answer is given.
  void stop_accepting();
  // Closes every WebSocket with the code 1001, after which a client reconnects.
  void close_sessions(const std::string& reason);
  // Cuts every socket.
  void abort_all();
  // The operator has named that origin: its pages may connect, and read what is answered.
  [[nodiscard]] bool is_named(std::string_view origin) const;
  void set_tls(std::shared_ptr<TlsContext> tls) { config_.tls = std::move(tls); }  // of sockets from now on

  // From the owner; a session or call that is gone is ignored.
  void send(SessionId session, std::string bytes);
  void close(SessionId session, std::uint16_t code, std::string reason);
  void set_reading(SessionId session, bool on);
  void answer(CallId call, const HttpResponse& response);
  // Ends a call with ApiRequest::unread_body_bytes by reading the body. The complete request becomes a new call.
  void admit_body(CallId call, UserId user);
  // The call is a long poll, which gets `wait` in addition to http_answer_ms. The owner bounds the number of such
  // calls. An exchange gets `wait` in addition to exchange_idle_ms.
  void hold(CallId call, Duration wait);
  // Names the route under which an API call is counted. `pattern` has static storage.
  void set_route(CallId call, std::string_view pattern);
  void read_body(CallId call);
  void write_body(CallId call, BodyPiece piece);
  void cut(CallId call);  // what was promised cannot be given: the other side must not take it for all
  [[nodiscard]] CallId new_call() { return next_call_ = next_call_.next(); }  // also for the owner's own calls
  // Writes what waits, and reads on where one may. While `held`, nothing is read. While `is_saturated`, repeated
  // pushes to many sessions wait for write_linger_ms. The owner may receive on_session_writable() during this call.
  void flush(bool held, bool is_saturated = false);

  [[nodiscard]] std::size_t sessions() const { return sessions_.size(); }
  [[nodiscard]] std::size_t sockets_without_session() const { return https_.size(); }
  [[nodiscard]] const RequestCounts& request_counts() const { return request_counts_; }

 private:
  friend class Connection;
  friend class HttpConnection;
  friend class WebSocketSession;

  void accept();
  void on_accepted(Socket socket);
  void refuse_for_lack_of_descriptors(Socket socket, MonoTime now);
  // Of a new socket while too many have no session yet. True: the oldest, which had time enough, was closed for it.
  [[nodiscard]] bool make_room();
  [[nodiscard]] Duration turn_of_next(MonoTime now);
  [[nodiscard]] bool admits(const Address& address);

  // For connections.
  void replace(HttpConnection& connection, std::shared_ptr<WebSocketSession> by);
  void adopt(Stream stream, const Address& address);  // from another server's thread
  void abandon(CallId call);
  [[nodiscard]] std::shared_ptr<HttpConnection> connection_of(CallId call) const;
  [[nodiscard]] std::size_t sockets_that_wait() const;
  void forget(HttpConnection& connection);
  void forget(WebSocketSession& session);
  void wants_flush(SessionId session) { to_flush_.push_back(session); }
  void wants_read(SessionId session) { to_read_.push_back(session); }
  // How long a socket may take to close: who does not close their side must not hold up the end of the process.
  [[nodiscard]] std::uint64_t close_ms_max() const;
  // Has the connection checked at that time, or before.
  void wake_at(Connection& connection, MonoTime time);
  void cancel_wake(Connection& connection);
  void arm_timer();
  void on_timer();
  void flush_later(SessionId session);

  boost::asio::io_context& io_;
  ServerConfig config_;
  ServerOwner& owner_;
  boost::asio::basic_socket_acceptor<boost::asio::ip::tcp, boost::asio::io_context::executor_type> acceptor_;
  Timer accept_timer_;  // after a failed accept
  Timer timer_;         // for the earliest of wakes_; not armed if there is none
  MonoTime timer_armed_ = MonoTime::never();
  std::set<std::pair<MonoTime, std::uint64_t>> wakes_;  // by connection number

  std::uint64_t next_connection_ = 0;
  CallId next_call_;
  std::map<std::uint64_t, std::shared_ptr<HttpConnection>> https_;                  // by number: oldest first
  absl::flat_hash_map<std::uint64_t, std::shared_ptr<WebSocketSession>> sessions_;  // number == SessionId
  std::unordered_map<std::uint64_t, std::uint64_t> calls_;                          // call -> connection
  std::array<std::size_t, 5> standings_{};  // the connections of each Standing but Unknown
  BodyBudget bodies_{config_.limits.http_bodies_bytes_max};
  TokenBucket rejections_{config_.limits.http_rejection_burst, config_.limits.http_rejections_per_s};
  std::vector<SessionId> to_flush_;
  std::vector<SessionId> lingering_;  // they move to to_flush_ when linger_timer_ expires
  Timer linger_timer_{io_.get_executor()};
  std::vector<SessionId> to_read_;
  absl::flat_hash_map<Address, TokenBucket> address_rates_;
  TokenBucket handshakes_;
  TurnedAway turned_away_;
  RequestCounts request_counts_;
  Turns turns_;  // of those who were turned away
  MonoTime next_descriptor_warning_;
  bool is_stopping_ = false;
};

// What both kinds of connection have: a number, a peer, and a time at which to look after it.
class Connection {
 public:
  Connection(Server& server, std::uint64_t number, const Address& address)
      : server_(server), number_(number), address_(address), socket_claim_(server.config_.descriptors) {}
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  virtual ~Connection() = default;

  [[nodiscard]] std::uint64_t number() const { return number_; }
  [[nodiscard]] const Address& address() const { return address_; }
  // Does what is due; returns when to look again.
  virtual MonoTime check(MonoTime now) = 0;

 protected:
  Server& server_;

 private:
  friend class Server;
  std::uint64_t number_;
  Address address_;
  DescriptorBudget::Claim socket_claim_;
  MonoTime wake_ = MonoTime::never();
};

}  // namespace chasqui
