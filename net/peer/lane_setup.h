// Collects the lanes of a peer link between the two hellos and the moment at which the link is established.
//
//   dialling process                       accepting process
//     hello: the lanes that it wants  -->
//                                     <--  hello: the agreed lanes, and a token
//     on each lane: token and number  -->
//                                     <--  ping, once it has all lanes
//
// A lane carries nothing else until the ping, so no bytes are in flight when it moves to its thread. The token only
// tells attempts apart: each lane is authenticated like the main connection. The timeout of the main connection bounds
// the whole exchange. Destroying a LaneSetup closes the lanes that it still holds. It runs on the thread of PeerLinks.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "net/peer/detached_connection.h"
#include "net/peer/peer_dial.h"
#include "net/peer/peer_hello.h"
#include "net/peer/peer_link.h"

namespace chasqui {

class LaneSetup final : private PeerLinkOwner {
 public:
  struct Dialler {
    ProcessId self;
    Duration timeout;
    std::function<std::shared_ptr<PeerLink>(Socket, PeerLinkOwner&)> make_link;
    std::function<PeerRefusal(PeerLink&)> check_certificate;
  };

  // If a lane fails, `main` is ended. Its owner may destroy this object during that call.
  LaneSetup(const LaneOffer& agreed, const std::shared_ptr<PeerLink>& main)
      : token_(agreed.token), main_(main), slots_(agreed.lanes) {}
  ~LaneSetup();
  LaneSetup(const LaneSetup&) = delete;
  LaneSetup& operator=(const LaneSetup&) = delete;

  // Dialling side: opens all lanes to `endpoint`.
  void dial(boost::asio::io_context& io, const Endpoint& endpoint, Dialler dialler);
  // Accepting side: takes the connection of `link`, which the caller has authenticated. Returns false if this attempt
  // does not expect `hello`.
  [[nodiscard]] bool accept(PeerLink& link, const peer::PeerHello& hello);

  [[nodiscard]] std::size_t missing_lanes() const { return slots_.size() - ready_; }
  // Returns the lanes in the order of their numbers. None may be missing.
  [[nodiscard]] std::vector<DetachedConnection> take_connections();

 private:
  struct Slot {
    std::shared_ptr<PeerDial> dial;
    std::shared_ptr<PeerLink> dialled;
    std::optional<DetachedConnection> accepted;
  };

  void fail(absl::StatusCode code, absl::string_view reason);

  void on_link_open(PeerLink& link) override;
  void on_link_end(PeerLink& /*link*/, const absl::Status& why, const peer::PeerClosing& /*closing*/) override {
    fail(why.code(), why.message());
  }

  const std::uint64_t token_;
  const std::weak_ptr<PeerLink> main_;
  std::vector<Slot> slots_;  // lane 1 is first
  std::size_t ready_ = 0;
  Dialler dialler_;
};

}  // namespace chasqui
