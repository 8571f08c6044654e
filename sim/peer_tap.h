// Reads what a node of a cluster says to its peers, and says as facts what a judge of consensus must know of it.
//
// Only what is new is a fact: a leader's first words in a term, each vote, each append result that says more than the
// one before.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "proto/peer.pb.h"
#include "sim/disk/sim_log.h"
#include "sim/history.h"
#include "sim/virtual_node.h"

namespace chasqui::sim {

class PeerTap {
 public:
  PeerTap(std::uint32_t node, const SimLog& log) : node_(node), log_(log) {}

  // The facts point into this object, and are valid until the next call.
  void frame_out(const VirtualNode& sender, const PeerSend& send, std::vector<Fact>& facts);
  void report_heartbeats() { reports_heartbeats_ = true; }
  void node_crashed() {
    said_.clear();
    registered_.clear();
    asked_.clear();
  }

 private:
  void read(ControlFrameSent sent, std::vector<Fact>& facts);
  void message(const peer::RaftMessage& message, std::vector<Fact>& facts);

  struct Said {  // of a shard's replica
    RaftTerm led;
    RaftTerm result_term;
    RaftIndex result;
  };
  std::uint32_t node_;
  const SimLog& log_;
  bool reports_heartbeats_ = false;
  peer::PeerFrame frame_;    // kept, so that its memory is used again
  peer::PeerFrame carried_;  // in `frame_`, if that belongs to a tunnel
  std::map<std::uint32_t, Said> said_;
  std::map<std::uint32_t, std::uint64_t> registered_;  // by shard: the last round
  std::map<std::uint64_t, std::uint64_t> asked_;       // by the id of an Ask: how often it was sent
};

}  // namespace chasqui::sim
