// What befalls links between processes, and how they heal.
#include <algorithm>

#include "sim/world/parts.h"
#include "sim/world/peers.h"

namespace chasqui::sim {

void Peers::cut_path(std::uint32_t from, std::uint32_t to, bool unnoticed, bool on) {
  if (from == to) return;
  PeerLink* link = net_.find(from, to);
  const bool was = net_.is_cut(from, to);
  if (on) {
    net_.cut(from, to, unnoticed);
    if (!unnoticed && link != nullptr) watch(*link);
  } else {
    net_.mend(from, to, unnoticed);
  }
  const bool is = net_.is_cut(from, to);
  if (was == is) return;
  see(PathChanged{from, to, !is});
  if (!is && link != nullptr) release(*link, link->side_of(from));
}

// What was held is resent once its sender's timer has run out.
void Peers::release(PeerLink& link, std::size_t side) {
  PeerLink::Side& sender = link.sides[side];
  const std::uint64_t entity = direction_of(link.number, side);
  const std::uint64_t bits = noise(Concern::Peers, ~entity, sender.draws++);
  const Time at = now() + static_cast<Time>(below(bits, 200)) * millisecond;
  for (; sender.held > 0; --sender.held) {
    push(at, EventKind::PeerArrives, static_cast<std::uint32_t>(entity), link.epoch);
  }
  sender.last_arrival = std::max(sender.last_arrival, at);
  if (sender.open && link.alive) put_on_wire(link, side, now());
}

// Of the shapes of a partition, `on` or over.
void Peers::partition(const Item& item, bool on) {
  const std::uint32_t processes = net_.processes();
  const std::uint32_t one = plan_.process_of(item.subject % plan_.nodes);
  if (item.kind == ItemKind::Cut) {
    const std::uint32_t other = plan_.process_of(item.object % plan_.nodes);
    const bool unnoticed = (item.size & 2) != 0;
    const std::array ends{std::min(one, other), std::max(one, other)};
    if ((item.size & 4) != 0 && on) black_holes_.insert(ends);
    if ((item.size & 4) != 0 && !on) black_holes_.erase(ends);
    cut_path(one, other, unnoticed, on);
    if ((item.size & 1) != 0) cut_path(other, one, unnoticed, on);
    return;
  }
  if (item.kind == ItemKind::CutRanges) {
    const std::uint32_t other = plan_.process_of(item.object % plan_.nodes);
    for (std::uint32_t a = one; a < processes && a - one < item.size / cut_range_factor; ++a) {
      for (std::uint32_t b = other; b < processes && b - other < item.size % cut_range_factor; ++b)
        cut_path(a, b, false, on);
    }
    return;
  }
  for (std::uint32_t a = 0; a < processes; ++a) {
    if (item.kind == ItemKind::Isolate) {
      if (item.size != 2) cut_path(a, one, false, on);
      if (item.size != 1) cut_path(one, a, false, on);
      continue;
    }
    for (std::uint32_t b = 0; b < processes; ++b) {
      const bool sees_both = item.object == 1 && (a == one || b == one);
      if ((item.size >> a % split_bits & 1) != (item.size >> b % split_bits & 1) && !sees_both)
        cut_path(a, b, false, on);
    }
  }
}

void Peers::part(const Item& item) {
  if (plan_.is_cluster()) partition(item, true);
}

// The link between the two nodes of an item; nullptr: they share a process.
PeerLink* Peers::link_of(const Item& item) {
  const std::uint32_t one = plan_.process_of(item.subject % plan_.nodes);
  const std::uint32_t other = plan_.process_of(item.object % plan_.nodes);
  if (!plan_.is_cluster() || one == other) return nullptr;
  // Whoever looks at how long a path has stood begins anew; one that is cut stays so.
  if (!net_.is_cut(one, other)) {
    see(PathChanged{one, other, false});
    see(PathChanged{one, other, true});
  }
  return &net_.between(one, other);
}

void Peers::break_link(const Item& item) {
  PeerLink* link = link_of(item);
  if (link == nullptr) return;
  const std::size_t mine = link->side_of(plan_.process_of(item.subject % plan_.nodes));
  const bool late = item.size == 1;
  close_if_idle(*link);
  if (late) see(OperatorStep{item.subject % plan_.nodes, word(item.kind)});
  break_off(*link, mine != 0 || !late, mine != 1 || !late);
}

void Peers::stall_link(const Item& item) {
  PeerLink* link = link_of(item);
  if (link == nullptr) return;
  const std::size_t mine = link->side_of(plan_.process_of(item.subject % plan_.nodes));
  PeerLink::Side& side = link->sides[mine];
  side.stall = static_cast<Time>(item.size) * millisecond;
  side.stall_until = std::max(side.stall_until, now() + item.length);
  see(PathSlowed{link->ends[mine], link->ends[1 - mine], item.length + side.stall});
}

bool Peers::has_undetected_failure() {
  const auto is_undetected = [this](const PeerLink& link) {
    const auto is_frozen = [&](std::size_t side) { return world_.processes.is_frozen(link.ends[side]); };
    const auto relies_on_it = [&](std::size_t side) { return link.sides[side].open && !is_frozen(side); };
    if (link.inner() || black_holes_.contains(link.ends) || (!relies_on_it(0) && !relies_on_it(1))) return false;
    return !link.alive || is_frozen(0) || is_frozen(1) || net_.is_cut(link.ends[0], link.ends[1]) ||
           net_.is_cut(link.ends[1], link.ends[0]);
  };
  return std::ranges::any_of(net_.links(), is_undetected);
}

void Peers::heal() {
  if (!plan_.is_cluster()) return;
  for (std::uint32_t a = 0; a < net_.processes(); ++a) {
    for (std::uint32_t b = 0; b < net_.processes(); ++b) {
      if (net_.is_cut(a, b)) see(PathChanged{a, b, true});
    }
  }
  net_.mend_all();
  black_holes_.clear();
  world_.silences.heal();
  // Shards whose replicas cannot agree on the time serve nobody (R7): so clocks are set right as well.
  for (const auto& node : world_.nodes) node->set_clock_right(now());
  for (PeerLink& link : net_.links()) {
    const std::uint32_t number = link.number;
    for (std::size_t side = 0; side < 2; ++side) {
      link.sides[side].stall_until = std::min(link.sides[side].stall_until, now());
      release(link, side);
      if (!link.alive && link.sides[side].open) {
        push(now() + second, EventKind::PeerLearns, static_cast<std::uint32_t>(direction_of(number, side)), link.epoch);
      }
    }
    if (!link.dialing && (link.sides[0].wants || link.sides[1].wants)) dial_soon(link, 0);
  }
}

}  // namespace chasqui::sim
