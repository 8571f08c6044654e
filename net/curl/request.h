// An HTTP request and its result, as plain data. client.h sends it with libcurl.
//
// A request uses only what its fields say. The proxy variables and SSLKEYLOGFILE have no effect, only HTTP and HTTPS
// are permitted, and a redirect is returned instead of followed, so credentials never reach a host that the caller did
// not name.
#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/now.h"
#include "net/curl/proxy.h"

namespace chasqui::curl {

// Verifies the server against CA certificates that libcurl loads. SSL_CERT_FILE and SSL_CERT_DIR have no effect.
struct TrustFiles {
  std::string ca_file;  // PEM. If it is empty, the system's bundle is used.
  // Also trusts the system's directory of CAs. libcurl then parses the bundle again for every connection.
  bool includes_system_directory = false;
};

// Verifies the server exactly as a stream of TlsContext::client(ca_file) to `host` does (net/tls/tls.h). Each request
// has a connection of its own, and cannot use a proxy.
struct TrustLikeStreams {
  std::string ca_file;
  std::string host;
};

// Accepts every certificate. Use it only for a request without credentials.
struct TrustAnyone {};

using Trust = std::variant<TrustFiles, TrustLikeStreams, TrustAnyone>;

// An empty member sets no limit, except that libcurl abandons a connection attempt after five minutes.
struct Timeouts {
  std::optional<Duration> connect = std::nullopt;  // DNS, TCP and the TLS handshake together.
  std::optional<Duration> stall = std::nullopt;    // Time without any traffic, in whole seconds.
  std::optional<Duration> total = std::nullopt;
};

// A request body that is read while it is sent.
struct Source {
  std::uint64_t size_bytes = 0;
  // Fills a prefix of `buffer` from `offset`, and returns its length, or nullopt to stop the request. An offset can be
  // read again if libcurl finds that a reused connection was closed.
  std::function<std::optional<std::size_t>(std::uint64_t offset, std::span<char> buffer)> read;
  std::size_t buffer_bytes = 64 * 1'024;
};

enum class Connection : std::uint8_t {
  Shared,     // May reuse a connection, and may use HTTP/2.
  Fresh,      // Opens a new connection, which later requests may reuse.
  Isolated,   // Opens an HTTP/1.1 connection that no other request uses.
  Dedicated,  // May reuse a connection. All requests of the Client must have the same server and trust.
};

struct Request {
  std::string url;
  Proxy proxy;
  Trust trust;
  Timeouts timeouts;

  std::string method = "GET";
  std::vector<std::string> headers = {};  // Each is "Name: value". A body follows at once unless there is an Expect.
  std::string user_agent = {};
  std::variant<std::monostate, std::string_view, Source> body = {};  // The bytes of a string_view are not copied.
  Connection connection = Connection::Shared;
  std::size_t response_bytes_max = 64 * 1'024;  // Limits Result::body. Content-Encoding is not decoded.
  bool keeps_dot_segments = false;              // Otherwise "." and ".." are removed from the path.
  bool reports_certificate = false;

  // The callbacks are optional. One that returns false ends the request with Failure::Stopped.
  std::function<bool(std::string_view line)> on_header = {};                  // Also receives the status line.
  std::function<bool(unsigned status, std::string_view bytes)> on_body = {};  // Replaces Result::body and its limit.
  // Is called about once a second even if nothing moves, so it can cancel the request.
  std::function<bool(std::uint64_t sent_bytes, std::uint64_t received_bytes)> on_progress = {};

  // Is asked before each connection attempt, including one to a proxy. It does not see a reused connection.
  std::function<bool(const sockaddr* address, socklen_t size)> permits_address = {};
};

enum class Failure : std::uint8_t {
  None,
  Setup,           // Nothing was sent, because a header has a line break or libcurl rejected a setting.
  Dns,             // The server's name does not resolve.
  ProxyDns,        // The proxy's name does not resolve.
  AddressRefused,  // permits_address refused every address.
  Connect,
  Handshake,    // The TLS handshake failed for another reason than the certificate.
  Certificate,  // The server's certificate was rejected.
  CaFile,       // The trusted certificates cannot be loaded.
  Timeout,
  Interrupted,  // The connection ended before the response was complete.
  Malformed,    // The response is not HTTP, or has more than header_bytes_max bytes of headers.
  TooLarge,     // The body exceeds response_bytes_max. Result::body holds that many bytes.
  Stopped,      // A callback ended the request.
  Other,
};

inline constexpr std::size_t header_bytes_max = 64 * 1'024;

// A request can fail after a part of its response has arrived, so a result can have both a status and a failure.
struct Result {
  Failure failure = Failure::None;
  std::string reason;     // A fixed description of the failure.
  std::string detail;     // A more exact one, which can quote the URL and the response.
  int os_error = 0;       // The errno of a failed connect, send or receive, if it is known.
  bool was_sent = false;  // Whether any part of the request left. With a proxy, its CONNECT request can count.

  unsigned status = 0;                         // It is 0 if there was no response.
  unsigned proxy_status = 0;                   // The proxy's response to CONNECT.
  std::map<std::string, std::string> headers;  // The names are in lower case. A repeated header keeps its last value.
  std::string body;
  std::int64_t retry_after_s = 0;

  std::string local_address;
  unsigned local_port = 0;
  std::int64_t certificate_expires_s = 0;  // Unix time. It is 0 if it is unknown, or without reports_certificate.

  [[nodiscard]] bool is_complete() const { return failure == Failure::None; }
  // `name` is in lower case. Returns an empty string if the header is absent.
  [[nodiscard]] std::string header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? "" : found->second;
  }
};

}  // namespace chasqui::curl
