// Links between the processes of a cluster: dialing, frames, stalls, breaks, cuts; and what each end knows of them.
//
// In a small cluster all dial all, until a link stands. In a large one links are made on demand, as
// net/peer/peer_links.h makes them (peer_demand.cc).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <set>

#include "sim/peer_net.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Peers : public Part {
 public:
  Peers(Course& course, Parts& world);

  void send(VirtualNode& node, Time at, PeerSend& send);
  void process_rises(std::uint32_t process);
  // `silently`: its machine is gone, too.
  void process_dies(std::uint32_t process, bool silently);
  void refuse_strangers(std::uint32_t process);  // its map says who is a member no more
  void process_pauses(std::uint32_t process);

  // Items of the plan (peer_faults.cc).
  void part(const Item& item);
  void mend(const Item& item) { partition(item, false); }
  void break_link(const Item& item);
  void stall_link(const Item& item);
  // Of one direction; counted, so that several cuts may overlap. `unnoticed`: the connection stands.
  void cut_path(std::uint32_t from, std::uint32_t to, bool unnoticed, bool on);
  void heal();

  // What was to happen to a link then, and does.
  void dials(PeerLink& link, std::uint64_t last);
  void dialed(PeerLink& link, std::uint64_t dial);
  void arrives(PeerLink& link, std::size_t side, std::uint64_t epoch);
  void learns(PeerLink& link, std::size_t side, std::uint64_t epoch);
  void times_out(PeerLink& link, std::uint64_t epoch);

  [[nodiscard]] PeerLink& link(std::uint32_t number) { return net_.links()[number]; }
  [[nodiscard]] std::uint32_t processes() const { return net_.processes(); }
  [[nodiscard]] bool is_cut(std::uint32_t from, std::uint32_t to) const { return net_.is_cut(from, to); }
  [[nodiscard]] bool has_undetected_failure();  // of a link, at an end that runs
  [[nodiscard]] std::uint64_t breaks() const { return breaks_; }

 private:
  // What is sent over one side of a link, in draws and events.
  static constexpr std::uint64_t direction_of(std::uint32_t link, std::size_t side) {
    return std::uint64_t{link} * 2 + side;
  }
  [[nodiscard]] Time frame_delay(PeerLink& link, std::size_t side);
  void dial_soon(PeerLink& link, Time wait);
  void connect(PeerLink& link);
  void break_off(PeerLink& link, bool told_first, bool told_second);
  void watch(PeerLink& link);
  void put_on_wire(PeerLink& link, std::size_t side, Time at);
  void release(PeerLink& link, std::size_t side);
  void partition(const Item& item, bool on);
  [[nodiscard]] PeerLink* link_of(const Item& item);
  void tell(PeerLink& link, std::size_t side, PeerLink::Told what);

  // On demand.
  void want(PeerLink& link, std::size_t side);
  void dial_failed(PeerLink& link, std::size_t side);
  void close_if_idle(PeerLink& link);
  [[nodiscard]] bool answers_dials(std::uint32_t process) const;  // its machine, be it with a refusal

  const bool is_on_demand_;
  PeerNet net_;
  std::vector<bool> is_machine_gone_;  // by process
  std::uint64_t breaks_ = 0;
  // Cut links whose handshake still passes, as if only large packets were dropped; by their ends, the lower first.
  std::set<std::array<std::uint32_t, 2>> black_holes_;
};

}  // namespace chasqui::sim
