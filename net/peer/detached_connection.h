// An open peer connection that belongs to no event loop, so that it can move to another thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "absl/status/statusor.h"
#include "net/tls/stream.h"

namespace chasqui {

// Returns a stream without a limit on its read rate: the queues of both processes bound a peer's traffic.
[[nodiscard]] Stream make_peer_stream(Socket socket, SslPointer ssl);

class DetachedConnection {
 public:
  // Takes the descriptor and the TLS session of `stream`, which is closed afterwards. The stream must have no read in
  // progress, and hold no received bytes. A failure is reported by attach().
  explicit DetachedConnection(Stream& stream);
  DetachedConnection(DetachedConnection&& other) noexcept;
  DetachedConnection& operator=(DetachedConnection&&) = delete;
  ~DetachedConnection();

  // Call it once, on the thread of `io`. Returns Unavailable if the descriptor cannot be used.
  [[nodiscard]] absl::StatusOr<Stream> attach(boost::asio::io_context& io);

 private:
  boost::asio::ip::tcp protocol_ = boost::asio::ip::tcp::v4();
  int descriptor_ = -1;
  SslPointer ssl_;
};

}  // namespace chasqui
