#include "net/peer/lane_setup.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace chasqui {

LaneSetup::~LaneSetup() {
  for (const Slot& slot : slots_) {
    if (slot.dial) slot.dial->cancel();
    if (slot.dialled) slot.dialled->abort();
  }
}

void LaneSetup::dial(boost::asio::io_context& io, const Endpoint& endpoint, Dialler dialler) {
  dialler_ = std::move(dialler);
  for (Slot& slot : slots_) {
    const auto on_connected = [this, &slot](absl::StatusOr<Socket> socket) {
      // Only a dial of the main connection may conclude that the process is gone.
      if (!socket.ok()) return fail(absl::StatusCode::kUnavailable, socket.status().message());
      slot.dialled = dialler_.make_link(*std::move(socket), *this);
      slot.dialled->start();
    };
    slot.dial =
        dial_peer(io, endpoint.address().to_string(), std::to_string(endpoint.port()), dialler_.timeout, on_connected);
  }
}

void LaneSetup::on_link_open(PeerLink& link) {
  if (const PeerRefusal refusal = dialler_.check_certificate(link); !refusal.cause.empty()) {
    return fail(absl::StatusCode::kUnauthenticated, refusal.sentence);
  }
  const auto slot = std::ranges::find_if(slots_, [&](const Slot& one) { return one.dialled.get() == &link; });
  CHASQUI_ASSERT(slot != slots_.end(), "this object owns only the connections that it has dialled");
  link.say(lane_hello_frame(dialler_.self, token_, static_cast<std::uint32_t>(slot - slots_.begin() + 1)));
  link.park();
  ready_++;
}

bool LaneSetup::accept(PeerLink& link, const peer::PeerHello& hello) {
  if (!is_lane_of({static_cast<std::uint32_t>(slots_.size()), token_}, hello)) return false;
  Slot& slot = slots_[hello.lane() - 1];
  if (slot.accepted) return false;
  slot.accepted.emplace(link.detach());
  ready_++;
  return true;
}

std::vector<DetachedConnection> LaneSetup::take_connections() {
  CHASQUI_ASSERT(missing_lanes() == 0, "a link is established only with all of its lanes");
  std::vector<DetachedConnection> connections;
  for (Slot& slot : slots_) connections.push_back(slot.accepted ? *std::move(slot.accepted) : slot.dialled->detach());
  return connections;
}

void LaneSetup::fail(absl::StatusCode code, absl::string_view reason) {
  if (const std::shared_ptr<PeerLink> main = main_.lock())
    main->end({code, absl::StrCat("an additional connection failed: ", reason)});
}

}  // namespace chasqui
