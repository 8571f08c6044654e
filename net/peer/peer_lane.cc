#include "net/peer/peer_lane.h"

#include <boost/asio/post.hpp>

namespace chasqui {

void PeerLane::start(DetachedConnection connection) {
  boost::asio::post(io_, [self = shared_from_this(), moved = std::move(connection)]() mutable { self->open(moved); });
}

// If close() has been called in the meantime, its handler follows this one and ends the connection.
void PeerLane::open(DetachedConnection& connection) {
  absl::StatusOr<Stream> stream = connection.attach(io_);
  if (!stream.ok()) return report_end(stream.status(), {});
  PeerLinkOwner& owner = *this;
  const auto link =
      std::make_shared<PeerLink>(*std::move(stream), false, Address{}, options_.self, options_.times, owner);
  link_ = link;
  link->resume(options_.peer);
  write();
}

void PeerLane::flush(std::size_t calling_thread) {
  if (calling_thread == options_.thread) return write();
  boost::asio::post(io_, [self = shared_from_this()] { self->write(); });
}

// A connection that is busy or not yet open comes back here by itself.
void PeerLane::write() {
  const std::shared_ptr<PeerLink> link = link_.lock();
  if (link && link->can_write()) link->write(options_.outbox->take(options_.number, this));
}

void PeerLane::close(const std::optional<peer::PeerClosing>& closing) {
  {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }
  // The handler also keeps this object alive for as long as the connection refers to it.
  boost::asio::post(io_, [self = shared_from_this(), closing = closing] {
    if (const std::shared_ptr<PeerLink> link = self->link_.lock())
      closing ? link->finish(closing->reason(), closing->why()) : link->abort();
  });
}

MonoTime PeerLane::last_received_frame() const {
  const std::lock_guard lock(mutex_);
  return last_received_;
}

void PeerLane::on_link_frame(PeerLink& link, const wire::PeerAddress& address, std::string frame) {
  const std::lock_guard lock(mutex_);
  if (is_closed_) return;
  last_received_ = link.last_received_frame();
  options_.on_frame(address, std::move(frame));
}

void PeerLane::report_end(const absl::Status& why, const peer::PeerClosing& closing) {
  const std::lock_guard lock(mutex_);
  if (!is_closed_) options_.on_end(why, closing);
}

}  // namespace chasqui
