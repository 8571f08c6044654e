#include "net/peer/detached_connection.h"

#include <openssl/ssl.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"

namespace chasqui {

Stream make_peer_stream(Socket socket, SslPointer ssl) {
  Limits unlimited;
  unlimited.socket_read_burst_bytes = unlimited.socket_read_bytes_per_s = std::uint64_t{1} << 40;
  return {std::move(socket), std::move(ssl), unlimited};
}

DetachedConnection::DetachedConnection(Stream& stream) {
  ErrorCode error;
  protocol_ = stream.socket().local_endpoint(error).protocol();
  // Without its TLS session, the connection would continue in plain text.
  if (!error && (!stream.is_tls() || SSL_up_ref(stream.ssl()) == 1)) {
    ssl_.reset(stream.ssl());
    descriptor_ = stream.socket().release(error);
  }
  stream.close();
}

DetachedConnection::DetachedConnection(DetachedConnection&& other) noexcept
    : protocol_(other.protocol_), descriptor_(std::exchange(other.descriptor_, -1)), ssl_(std::move(other.ssl_)) {}

DetachedConnection::~DetachedConnection() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

absl::StatusOr<Stream> DetachedConnection::attach(boost::asio::io_context& io) {
  Socket socket(io.get_executor());
  ErrorCode error;
  socket.assign(protocol_, descriptor_, error);
  if (error) {
    return absl::UnavailableError(absl::StrCat("cannot move a connection to its thread: ", error.message()));
  }
  descriptor_ = -1;
  return make_peer_stream(std::move(socket), std::move(ssl_));
}

}  // namespace chasqui
