#include "cli/admin/turn_probe.h"

#include <sodium.h>
#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>
#include <boost/system/system_error.hpp>
#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

namespace chasqui::cli {
namespace {

namespace asio = boost::asio;
using Transport = net::TurnUrl::Transport;

// Its methods throw boost::system::system_error. It must not be used after that.
class TurnConnection {
 public:
  TurnConnection(const net::TurnUrl& url, Duration timeout)
      : url_(url), deadline_(std::chrono::steady_clock::now() + std::chrono::nanoseconds(timeout.ns)) {}

  // Returns the server's address.
  std::string connect(const std::string& ca_file) {
    const auto found = asio::ip::tcp::resolver(io_).resolve(url_.host, std::to_string(url_.port));
    if (url_.transport == Transport::Udp) {
      // A datagram socket cannot tell which address works, and more networks have IPv4.
      asio::ip::address address = found.begin()->endpoint().address();
      for (const auto& entry : found) address = address.is_v4() ? address : entry.endpoint().address();
      udp_.connect({address, url_.port});
      return address.to_string();
    }
    asio::async_connect(stream_.next_layer(), found, Done{&result_});
    wait(deadline_);
    if (url_.transport == Transport::Tls) {
      tls_.set_default_verify_paths();
      if (!ca_file.empty()) tls_.load_verify_file(ca_file);
      stream_.set_verify_mode(asio::ssl::verify_peer);
      stream_.set_verify_callback(asio::ssl::host_name_verification(url_.host));
      std::string name = url_.host;
      SSL_ctrl(stream_.native_handle(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
      stream_.async_handshake(asio::ssl::stream_base::client, Done{&result_});
      wait(deadline_);
    }
    return stream_.next_layer().remote_endpoint().address().to_string();
  }

  stun::Response exchange(stun::Request request, const stun::Credentials& credentials) {
    std::string transaction(stun::transaction_bytes, '\0');
    randombytes_buf(transaction.data(), transaction.size());
    const std::string message = stun::encode(request, transaction, credentials);
    for (bool is_first = true;; is_first = false) {
      if (url_.transport == Transport::Udp) {
        exchange_datagrams(message, is_first);
      } else if (url_.transport == Transport::Tls) {
        exchange_on(stream_, message);
      } else {
        exchange_on(stream_.next_layer(), message);
      }
      const std::optional<stun::Response> response = stun::decode(buffer_);
      if (response && response->transaction == transaction) return *response;
      if (!response || url_.transport != Transport::Udp) fail(boost::system::errc::protocol_error);
    }
  }

 private:
  struct Result {
    boost::system::error_code error;
    std::size_t bytes = 0;
  };
  struct Done {
    void operator()(boost::system::error_code error, std::size_t bytes = 0) const { *result = Result{error, bytes}; }
    void operator()(boost::system::error_code error, const asio::ip::tcp::endpoint&) const { (*this)(error); }
    std::optional<Result>* result;
  };

  [[noreturn]] static void fail(boost::system::errc::errc_t code) {
    throw boost::system::system_error(boost::system::errc::make_error_code(code));
  }

  // Returns nullopt if the operation is still pending at `until`.
  std::optional<std::size_t> wait(std::chrono::steady_clock::time_point until) {
    io_.restart();
    io_.run_until(std::min(until, deadline_));
    const std::optional<Result> result = std::exchange(result_, std::nullopt);
    if (!result && std::chrono::steady_clock::now() >= deadline_) fail(boost::system::errc::timed_out);
    if (result && result->error) throw boost::system::system_error(result->error);
    return result ? std::optional(result->bytes) : std::nullopt;
  }

  void exchange_datagrams(const std::string& message, bool sends_at_once) {
    buffer_.resize(2'048);
    udp_.async_receive(asio::buffer(buffer_), Done{&result_});
    if (sends_at_once) udp_.send(asio::buffer(message));
    for (;; udp_.send(asio::buffer(message))) {
      if (const auto bytes = wait(std::chrono::steady_clock::now() + std::chrono::milliseconds(500)))
        return buffer_.resize(*bytes);
    }
  }

  template <class Stream>
  void exchange_on(Stream& stream, const std::string& message) {
    asio::async_write(stream, asio::buffer(message), Done{&result_});
    wait(deadline_);
    buffer_.resize(stun::header_bytes);
    asio::async_read(stream, asio::buffer(buffer_), Done{&result_});
    wait(deadline_);
    buffer_.resize(stun::header_bytes + stun::body_bytes(buffer_));
    asio::async_read(stream, asio::buffer(buffer_) + stun::header_bytes, Done{&result_});
    wait(deadline_);
  }

  const net::TurnUrl& url_;
  const std::chrono::steady_clock::time_point deadline_;
  std::string buffer_;
  std::optional<Result> result_;
  asio::io_context io_;
  asio::ssl::context tls_{asio::ssl::context::tls_client};
  asio::ssl::stream<asio::ip::tcp::socket> stream_{io_, tls_};
  asio::ip::udp::socket udp_{io_};
};

}  // namespace

absl::StatusOr<TurnAllocation> probe_turn(const net::TurnUrl& url, stun::Credentials credentials,
                                          const std::string& ca_file, Duration timeout) {
  std::optional<TurnAllocation> allocation;
  try {
    TurnConnection connection(url, timeout);
    const std::string server_address = connection.connect(ca_file);
    const stun::Response challenge = connection.exchange(stun::Request::Allocate, credentials);
    if (challenge.error_code == 0)
      return absl::FailedPreconditionError("it relays for anyone, without asking for credentials");
    credentials.realm = challenge.realm;
    credentials.nonce = challenge.nonce;
    const stun::Response response = connection.exchange(stun::Request::Allocate, credentials);
    if (response.error_code == 401) return absl::UnauthenticatedError("it rejects the credentials");
    if (response.error_code != 0)
      return absl::FailedPreconditionError(absl::StrCat("it refuses with TURN error ", response.error_code));
    allocation = {server_address, response.relayed_address};
    connection.exchange(stun::Request::Release, credentials);
  } catch (const boost::system::system_error& error) {
    if (!allocation) return absl::UnavailableError(error.code().message());  // An allocation also expires by itself.
  }
  return *allocation;
}

}  // namespace chasqui::cli
