// I71. Chat continues while a fault lasts. Wherever ProgressRule applies, within its bounds:
// - each request succeeds, or is refused for a reason of its own or at a stated limit;
// - each new event reaches the index and the sessions of its recipients, and each receipt reaches the sender;
// - the node passes its load balancer's check, and becomes ready.
// A node that is cut off from all others fails that check, and closes its sessions.
//
// Everything is observed at the nodes, so a device's own network and crashes excuse nothing.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "sim/invariants/i71_rule.h"
#include "sim/invariants/invariant.h"
#include "sim/model/model.h"
#include "sim/progress_counts.h"

namespace chasqui::sim {

class Progress : public Invariant {
 public:
  Progress(const Model& model, const Limits& limits, std::uint32_t shards, const ClusterShape& shape)
      : Invariant(71, "progress"), model_(model), limits_(limits), shards_{shards}, rule_(limits, shape) {}

  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool needed() const override { return false; }  // A campaign requires it instead (ProgressShare).
  [[nodiscard]] bool tapped() const override { return true; }
  [[nodiscard]] ProgressRule& rule() { return rule_; }
  [[nodiscard]] const ProgressCounts& counts() const { return counts_; }

 private:
  using SessionKey = std::pair<std::uint32_t, SessionId>;
  enum class Channel : std::uint8_t { Session, Call, Api };
  using RequestKey = std::tuple<std::uint32_t, Channel, std::uint64_t, std::uint64_t>;  // the node is first
  struct Request {
    Time began = 0;
    std::string_view name;
    ProgressRule::Shards shards;
    int steps = 0;  // consecutive requests to leaders
    bool is_timed = true;
  };
  struct Session {
    UserId user;
    DeviceId device;
    Time receives_since = 0;  // It is logged in, and has kept up with its frames.
    bool is_behind = false;
    std::map<ConversationId, Seq> heads = {};      // that it has received
    std::map<ConversationId, Seq> own = {};        // its device's message, if that is the last one and needs a receipt
    std::map<ConversationId, Seq> delivered = {};  // to the other member, as it has received
  };
  struct Duty {
    enum class Kind : std::uint8_t { Deliver, StoreAck, SendReceipt };
    Time began = 0;
    Kind kind{};
    ConversationId conversation;
    UserId user;
    Seq seq;
    SessionKey session = {};  // that has sent the Ack, or awaits the receipt
  };

  // i71_progress.cc
  void see_call(Time at, const Fact& fact);
  [[nodiscard]] Request request_of(Time at, const FrameTaken& taken);
  void begin(const RequestKey& key, Request request);
  void end(Time at, const RequestKey& key, client::Code code, std::string_view message);
  void check_readiness(Time at, const NodeMeasured& node);

  // i71_delivery.cc
  void see_session(Time at, const Fact& fact);
  void receive(Time at, const FrameLeft& left);
  void acknowledge(Time at, const FrameTaken& taken);
  void commit(Time at, const LoggedEntry& entry);
  void note_own_messages(const LoggedEntry& entry);
  void close(const SessionKey& key);
  void check_duties(Time at);
  void check_delivery(Time at, const Duty& duty, const ProgressRule::Shards& shards);
  void check_receipt(Time at, const Duty& duty, const ProgressRule::Shards& shards);
  [[nodiscard]] bool must_receive(const Duty& duty, const SessionKey& key, const ProgressRule::Shards& shards);

  const Model& model_;
  Limits limits_;
  ShardCount shards_;
  ProgressRule rule_;
  ProgressCounts counts_;
  std::map<RequestKey, Request> requests_;
  std::map<std::uint32_t, Time> unready_since_;                    // by node, while the rule applies to it
  std::map<std::pair<UserId, ConversationId>, Time> changes_end_;  // the deadline of a user's last change of a group
  std::set<std::uint32_t> copying_;  // nodes that need a copy of a shard, and have not been ready since
  std::set<SessionKey> honest_;
  std::map<SessionKey, Session> sessions_;  // honest ones that are logged in
  std::map<UserId, std::set<SessionKey>> sessions_of_;
  std::deque<Duty> duties_;  // oldest first
};

}  // namespace chasqui::sim
