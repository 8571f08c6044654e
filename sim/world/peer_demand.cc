// Links on demand: dialled by who has something to say, given up when a dial fails, closed when nothing is said.
#include <algorithm>
#include <utility>

#include "sim/world/parts.h"
#include "sim/world/peers.h"

namespace chasqui::sim {
namespace {

constexpr Time idle_after = 60 * second;  // as net/peer/peer_link.h has it

}  // namespace

void Peers::want(PeerLink& link, std::size_t side) {
  if (link.inner() || std::exchange(link.sides[side].wants, true)) return;
  if (!link.dialing) dial_soon(link, std::max<Time>(0, link.dial_at - now()));
}

bool Peers::answers_dials(std::uint32_t process) const {
  return !is_machine_gone_[process] && !world_.processes.is_frozen(process);
}

// What waited is gone. The nodes hear it once, and once more if they had not known of the death.
void Peers::dial_failed(PeerLink& link, std::size_t side) {
  PeerLink::Side& dialler = link.sides[side];
  const std::uint32_t own = link.ends[side];
  const std::uint32_t other = link.ends[1 - side];
  if (!dialler.wants || world_.processes.is_frozen(own)) return;
  const bool is_refused =
      !world_.processes.is_up(other) && answers_dials(other) && !net_.is_cut(own, other) && !net_.is_cut(other, own);
  dialler.out.keep(dialler.out.left());
  dialler.probes = is_refused || dialler.probes == 0 ? 0 : dialler.probes - 1;
  dialler.wants = dialler.probes > 0;
  const PeerLink::Told what = is_refused ? PeerLink::Told::Dead : PeerLink::Told::Unreachable;
  if (dialler.told != what && dialler.told != PeerLink::Told::Dead) tell(link, side, what);
}

// Looked at when it matters, so that a silent link costs no event.
void Peers::close_if_idle(PeerLink& link) {
  if (!is_on_demand_ || link.inner() || !link.alive || now() - link.last_frame < idle_after) return;
  if (!link.sides[0].out.empty() || !link.sides[1].out.empty()) return;
  link.alive = link.sides[0].open = link.sides[1].open = false;
}

}  // namespace chasqui::sim
