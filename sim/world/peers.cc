#include "sim/world/peers.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

// A frame that is lost so often keeps back all behind it, heartbeats too, until a follower misses its leader.
constexpr Time missed_after = 400 * millisecond;
constexpr std::uint64_t healthy_queue_kb = 65'536;  // as net/peer/peer_queue.h has it
constexpr std::uint32_t probes_most = 6;            // likewise net/peer/peer_links.cc

using Told = PeerLink::Told;

}  // namespace

Peers::Peers(Course& course, Parts& world)
    : Part(course, world),
      is_on_demand_(plan_.is_large_cluster()),
      net_(plan_.is_cluster() ? plan_.process_of(plan_.nodes - 1) + 1 : 0, is_on_demand_),
      is_machine_gone_(net_.processes()) {}

// The nodes at that side are told about those at the other.
void Peers::tell(PeerLink& link, std::size_t side, Told what) {
  link.sides[side].told = what;
  world_.identities.link_changed(link.ends[side], link.ends[1 - side], what == Told::Reachable);
  for (const auto& node : world_.nodes.of_process(link.ends[side])) {
    for (const auto& peer : world_.nodes.of_process(link.ends[1 - side])) {
      if (peer == node) continue;
      link.sides[side].told_level = peer->level;
      if (what == Told::Reachable) {
        if (!world_.stale_disks.linked(*node, *peer)) continue;
        world_.nodes.feed(*node, PeerReachable{NodeId(peer->index + 1), peer->level});
      } else {
        world_.nodes.feed(*node, PeerUnreachable{NodeId(peer->index + 1), what == Told::Dead});
      }
    }
  }
}

Time Peers::frame_delay(PeerLink& link, std::size_t side) {
  PeerLink::Side& sender = link.sides[side];
  const std::uint64_t entity = direction_of(link.number, side);
  const std::uint64_t bits = noise(Concern::Peers, entity, 2 * sender.draws);
  std::uint64_t rare = noise(Concern::Peers, entity, 2 * sender.draws + 1);
  ++sender.draws;
  if (link.inner()) return static_cast<Time>(log_uniform(bits, 2, 10)) * microsecond;
  const bool is_near = plan_.zone_of(link.ends[0]) == plan_.zone_of(link.ends[1]);
  const std::uint64_t usual = std::max<std::uint64_t>(4, is_near ? plan_.knobs.peer_us : plan_.knobs.zone_us);
  Time delay = static_cast<Time>(log_uniform(bits, usual / 4, 2 * usual)) * microsecond;
  if (!plan_.regions.empty()) {
    const std::size_t from = plan_.region_of(link.ends[side]);
    delay +=
        Time{plan_.region_delays_ms[from * plan_.region_count() + plan_.region_of(link.ends[1 - side])]} * millisecond;
  }
  if (chance_ppm(rare, 1'000)) delay += static_cast<Time>(below(mix(rare, bits), 100'000)) * microsecond;
  if (sender.stall_until > now()) delay += sender.stall;
  const auto slowness_at = [&](std::size_t end) {
    return world_.nodes.of_process(link.ends[end]).front()->slowness.frame_delay(now(), end == side, mix(bits, rare));
  };
  delay += plan_.is_scenario() ? std::max(slowness_at(0), slowness_at(1)) : slowness_at(0) + slowness_at(1);
  // A stream recovers from most losses without a timeout; from the others after 200 ms, doubled for each.
  rare = mix(rare, golden);
  for (Time stall = 200 * millisecond;
       !course_.is_steady() && stall < 10 * second && chance_ppm(rare, plan_.knobs.loss_ppm / 20); stall *= 2) {
    delay += stall;
    rare = mix(rare, golden);
  }
  return delay;
}

// --------------------------------------------------------------------------------------------------------- connections

void Peers::process_rises(std::uint32_t process) {
  if (!plan_.is_cluster() || !world_.processes.is_up(process)) return;
  is_machine_gone_[process] = false;
  (void)net_.between(process, process);
  for (const std::uint32_t number : net_.links_of(process)) {
    PeerLink& link = net_.links()[number];
    if (link.inner()) {
      ++link.epoch;
      link.alive = link.sides[0].open = true;
      link.sides[0].out = PeerQueue();
      link.sides[0].stream.reset();
      tell(link, 0, Told::Reachable);
      continue;
    }
    bool& wants = link.sides[link.side_of(process)].wants;
    if (is_on_demand_ && !wants) continue;
    wants = true;
    link.failures = 0;
    dial_soon(link, 0);
  }
}

void Peers::dial_soon(PeerLink& link, Time wait) {
  link.dial_at = now() + wait;
  push(link.dial_at, EventKind::PeerDials, link.number, link.dials);
}

void Peers::dials(PeerLink& link, std::uint64_t last) {
  if (link.dialing || link.dials != last || link.dial_at > now()) return;
  const auto can = [&](std::size_t side) {
    const std::uint32_t process = link.ends[side];
    return link.sides[side].wants && world_.processes.is_up(process) && !world_.processes.is_frozen(process);
  };
  if (!can(0) && !can(1)) {
    const bool frozen = (link.sides[0].wants && world_.processes.is_frozen(link.ends[0])) ||
                        (link.sides[1].wants && world_.processes.is_frozen(link.ends[1]));
    if (frozen) dial_soon(link, 500 * millisecond);
    return;
  }
  link.dialing = true;
  ++link.dials;
  const std::size_t side = can(0) ? 0 : 1;
  Time takes = 2 * frame_delay(link, side);
  // Who gets no answer tries for a while.
  const std::uint64_t bits = noise(Concern::Connect, ~direction_of(link.number, 0), link.dials);
  const bool silent = (net_.is_cut(link.ends[0], link.ends[1]) || net_.is_cut(link.ends[1], link.ends[0])) &&
                      !black_holes_.contains(link.ends);
  if (silent || (is_on_demand_ && !answers_dials(link.ends[1 - side])))
    takes += static_cast<Time>(between(bits, 500, 3'000)) * millisecond;
  push(now() + takes, EventKind::PeerDialed, link.number, link.dials);
}

void Peers::dialed(PeerLink& link, std::uint64_t dial) {
  if (!link.dialing || link.dials != dial) return;
  link.dialing = false;
  bool stands = link.sides[0].wants || link.sides[1].wants;
  if (!stands) return;
  stands = world_.stores.know_each_other(link.ends[0], link.ends[1]);
  for (std::size_t side = 0; side < 2; ++side) {
    const std::uint32_t process = link.ends[side];
    stands = stands && world_.processes.is_up(process) && !world_.processes.is_frozen(process) &&
             (!net_.is_cut(process, link.ends[1 - side]) || black_holes_.contains(link.ends));
  }
  if (stands) return connect(link);
  const std::uint64_t bits = noise(Concern::Connect, ~direction_of(link.number, 1), link.dials);
  const std::uint64_t cap =
      std::min<std::uint64_t>(2'000, std::uint64_t{50} << std::min<std::uint64_t>(link.failures, 10));
  ++link.failures;
  dial_soon(link, static_cast<Time>(1 + below(bits, cap)) * millisecond);
  for (std::size_t side = 0; side < 2; ++side) {
    if (is_on_demand_) {
      dial_failed(link, side);
    } else if (course_.is_steady() && link.sides[side].wants && link.sides[side].told == Told::Nothing) {
      // As in net/peer, a process also learns about a peer that it has never reached. Faults can delay that.
      tell(link, side, Told::Unreachable);
    }
  }
}

void Peers::connect(PeerLink& link) {
  if (tracing()) trace(absl::StrCat("link of processes ", link.ends[0], " and ", link.ends[1], " stands"));
  ++link.epoch;
  link.alive = true;
  link.failures = 0;
  link.last_frame = now();
  const auto has_lost = [](const PeerLink::Side& side) {
    return side.open || side.told == Told::Unreachable || side.told == Told::Dead;
  };
  if (!is_on_demand_ || std::ranges::any_of(link.sides, has_lost)) see(PeersLinked{});
  for (std::size_t i = 0; i < 2; ++i) {
    PeerLink::Side& side = link.sides[i];
    // Who did not know that the old one was over may be told so now, or only of the new one.
    const std::uint64_t bits = noise(Concern::Learn, direction_of(link.number, i), link.epoch);
    if (side.open && chance_ppm(bits, 500'000)) tell(link, i, Told::Unreachable);
    if (side.open) side.told = Told::Unreachable;
    side.open = true;
    side.wants = false;
    side.other_died = false;
    side.out.drop_left();
    side.held = 0;
    side.last_arrival = now();
    side.stream.reset();
  }
  for (std::size_t i = 0; i < 2; ++i) {
    // Of one that was closed for idleness its nodes know nothing.
    const std::uint32_t level = world_.nodes.of_process(link.ends[1 - i]).front()->level;
    const bool is_known = link.sides[i].told == Told::Reachable && link.sides[i].told_level == level;
    if (!is_known) tell(link, i, Told::Reachable);
    put_on_wire(link, i, now());
  }
  if (black_holes_.contains(link.ends)) watch(link);
}

// Nothing passes any more but what is already on its way, and of that not all. `told` by side: it learns at once.
void Peers::break_off(PeerLink& link, bool told_first, bool told_second) {
  if (!link.alive || link.inner()) return;
  if (tracing()) trace(absl::StrCat("link of processes ", link.ends[0], " and ", link.ends[1], " breaks"));
  link.alive = false;
  ++breaks_;
  const std::uint32_t number = link.number;
  Dice dice(plan_.seed, Concern::Break, (std::uint64_t{1} << 63) | (std::uint64_t{number} << 40) | link.epoch);
  for (std::size_t i = 0; i < 2; ++i) {
    PeerLink::Side& side = link.sides[i];
    side.out.keep(static_cast<std::size_t>(dice.roll(0, side.out.left())));
    const Time soon = static_cast<Time>(dice.roll(0, static_cast<std::uint64_t>(200 * millisecond)));
    // net/peer/peer_link.h gives up an end that does not answer after 2 s; loaded nodes are slower.
    Time late =
        static_cast<Time>(dice.log_roll(static_cast<std::uint64_t>(second), static_cast<std::uint64_t>(8 * second)));
    if (course_.is_steady()) late = std::min(late, 2 * second);
    const bool told = i == 0 ? told_first : told_second;
    push(now() + (told ? soon : late), EventKind::PeerLearns, static_cast<std::uint32_t>(direction_of(number, i)),
         link.epoch);
  }
}

void Peers::learns(PeerLink& link, std::size_t side, std::uint64_t epoch) {
  if (link.epoch != epoch || link.alive || !link.sides[side].open) return;
  link.sides[side].open = false;
  link.sides[side].wants = true;
  link.sides[side].probes = probes_most;
  tell(link, side, link.sides[side].other_died ? Told::Dead : Told::Unreachable);
  const std::uint64_t bits = noise(Concern::Learn, direction_of(link.number, side), link.epoch << 1 | 1);
  if (!link.dialing) dial_soon(link, static_cast<Time>(below(bits, 50)) * millisecond);
}

// A kill is seen at once by whoever can be reached, since the kernel says so; a machine that is gone says nothing.
void Peers::process_dies(std::uint32_t process, bool silently) {
  if (!plan_.is_cluster()) return;
  is_machine_gone_[process] = silently;
  for (const std::uint32_t number : net_.links_of(process)) {
    PeerLink& link = net_.links()[number];
    close_if_idle(link);
    if (link.inner()) {
      link.alive = false;
      link.sides[0].out = PeerQueue();
      continue;
    }
    const std::size_t mine = link.side_of(process);
    const std::uint32_t other = link.ends[1 - mine];
    const bool told = !silently && !net_.is_cut(process, other);
    if (link.alive) break_off(link, mine == 0 || told, mine == 1 || told);
    link.sides[1 - mine].other_died = told;
    PeerLink::Side& side = link.sides[mine];
    side.open = side.wants = false;
    side.told = Told::Nothing;
    side.out.keep(side.out.left());    // what is on its way may still arrive
    link.sides[1 - mine].out.keep(0);  // what was for it is nobody's
  }
}

void Peers::refuse_strangers(std::uint32_t process) {
  for (const std::uint32_t number : net_.links_of(process)) {
    PeerLink& link = net_.links()[number];
    if (!world_.stores.is_member(process, link.ends[1 - link.side_of(process)])) break_off(link, true, true);
    // As in net/peer, frames that were queued for a lost store do not reach its replacement.
    const std::uint32_t other = world_.nodes.of_process(link.ends[1 - link.side_of(process)]).front()->index;
    if (!link.alive && world_.stores.lacks_a_vote(other)) link.sides[link.side_of(process)].out = PeerQueue();
  }
}

void Peers::process_pauses(std::uint32_t process) {
  if (!plan_.is_cluster()) return;
  for (const std::uint32_t number : net_.links_of(process)) watch(net_.links()[number]);
}

void Peers::times_out(PeerLink& link, std::uint64_t epoch) {
  if (link.epoch != epoch || !link.alive) return;
  const bool stuck = net_.is_noticed(link.ends[0], link.ends[1]) || net_.is_noticed(link.ends[1], link.ends[0]) ||
                     world_.processes.is_frozen(link.ends[0]) || world_.processes.is_frozen(link.ends[1]);
  if (!stuck) return;
  Dice dice(plan_.seed, Concern::Learn, (std::uint64_t{1} << 62) | (std::uint64_t{link.number} << 40) | epoch);
  const bool first = dice.chance(700'000);
  const bool second_side = dice.chance(700'000);
  break_off(link, first, second_side);
}

// A connection over which nothing passes is given up after 5 to 15 s, or after 2 s as in net/peer.
void Peers::watch(PeerLink& link) {
  close_if_idle(link);
  if (!link.alive || link.inner()) return;
  const std::uint64_t bits = noise(Concern::Learn, std::uint64_t{link.number} | std::uint64_t{1} << 61, link.epoch);
  const Time patience =
      course_.is_steady() ? 2 * second : static_cast<Time>(between(bits, 5'000, 15'000)) * millisecond;
  push(now() + patience, EventKind::PeerTimesOut, link.number, link.epoch);
}

// -------------------------------------------------------------------------------------------------------------- frames

void Peers::send(VirtualNode& node, Time at, PeerSend& send) {
  const std::uint64_t to = send.to.value();
  if (!plan_.is_cluster() || to == 0 || to > world_.nodes.size() || to == node.index + 1) {
    see(ContractBroken{node.index, absl::StrCat("it writes to node ", to, ", which is no peer of it")});
    return;
  }
  const auto other = static_cast<std::uint32_t>(to - 1);
  PeerLink& link = net_.between(plan_.process_of(node.index), plan_.process_of(other));
  const std::size_t side = link.side_of(plan_.process_of(node.index));
  PeerLink::Side& sender = link.sides[side];
  close_if_idle(link);
  link.last_frame = now();
  if (sender.open && !link.alive) return;  // into the void
  if (!sender.open && is_on_demand_) want(link, side);
  if (!sender.open && !is_on_demand_ && plan_.knobs.peer_keeps == 0) return;  // nobody carries it
  // Small queues are a fault too: one below a single answer would never let that answer through. Nor, where something
  // is always on its way, one below a piece of a stream, so each frame has room beside as much again.
  const std::uint64_t queue_kb = course_.is_steady() ? healthy_queue_kb : plan_.knobs.peer_queue_kb;
  const std::uint64_t bytes_max = std::max<std::uint64_t>(queue_kb * 1024, 2 * send.bytes.size());
  const std::size_t queued = sender.out.size();
  (void)sender.out.push({node.index, other, std::move(send.bytes), course_.event()}, bytes_max);
  if (sender.open && sender.out.size() <= queued) see(ServerFaultBegan{node.index, 0});  // A frame was dropped.
  if (sender.open) put_on_wire(link, side, at);
}

void Peers::put_on_wire(PeerLink& link, std::size_t side, Time at) {
  PeerLink::Side& sender = link.sides[side];
  const auto direction = static_cast<std::uint32_t>(direction_of(link.number, side));
  if (!link.inner() && net_.is_cut(link.ends[side], link.ends[1 - side])) return;
  while (sender.out.left() < sender.out.size()) {
    sender.out.leave(sender.out.left() + 1);
    const Time delay = frame_delay(link, side);
    if (delay >= missed_after) see(PathSlowed{link.ends[side], link.ends[1 - side], delay});
    sender.last_arrival = std::max(sender.last_arrival, at + delay);
    push(sender.last_arrival, EventKind::PeerArrives, direction, link.epoch);
  }
}

void Peers::arrives(PeerLink& link, std::size_t side, std::uint64_t epoch) {
  PeerLink::Side& sender = link.sides[side];
  if (link.epoch != epoch || sender.out.left() == 0) return;  // it was lost
  if (!link.inner() && net_.is_cut(link.ends[side], link.ends[1 - side])) {
    ++sender.held;
    return;
  }
  Parcel parcel = sender.out.pop();
  if (!link.inner() && !link.sides[1 - side].open) return;
  if (plan_.knobs.codec != 0) {
    if (sender.stream == nullptr) sender.stream = std::make_unique<StreamCheck>();
    sender.stream->write(parcel.bytes);
    Dice dice(plan_.seed, Concern::Codec,
              (std::uint64_t{1} << 62) | (direction_of(link.number, side) << 40) | ++sender.draws);
    const std::string wrong = sender.stream->read(parcel.bytes, dice);
    if (!wrong.empty()) see(ContractBroken{parcel.from, wrong});
  }
  if (!world_.silences.leave_out_silent(parcel.bytes)) return;
  if (options_.on_cause) options_.on_cause(parcel.cause);
  world_.nodes.feed(*world_.nodes[parcel.to], PeerFrame{NodeId(parcel.from + 1), std::move(parcel.bytes)});
}

}  // namespace chasqui::sim
