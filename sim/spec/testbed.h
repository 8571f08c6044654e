// The cluster of a scenario, and its clients' connections. No fault delays a request.
#pragma once

#include <map>
#include <string>

#include "core/base/keys.h"
#include "core/testing/nodes.h"
#include "sim/draw.h"
#include "sim/spec/altered_commands.h"
#include "sim/spec/live_updates.h"
#include "sim/spec/operations.h"

namespace chasqui::sim::spec {

class Testbed {
 public:
  Testbed(State& state, Dice& dice, std::size_t nodes);

  // Sends the request to a random node, and fetches all pages of a list.
  [[nodiscard]] Response send(const Request& request);
  [[nodiscard]] FileAnswer download(const Login& login, const DownloadCall& file);
  // Runs the cluster until the next step begins. Returns what it has sent to endpoints, and to the sessions that
  // remain.
  [[nodiscard]] Deliveries finish_step();

  // Kills and restarts one node or all, with the state's policy and an empty cache.
  void restart(bool all_nodes);
  void add_cell();
  void break_link();
  // In this step, the nodes lose some kinds of the updates that they push to each other, and get time to repair that.
  void lose_updates();
  [[nodiscard]] bool loses_updates() const { return !lost_kinds_.empty(); }
  // Connects or disconnects a user who is watched, or who has a part in the conversation.
  void change_audience(const ConversationId& conversation);
  void check_altered_commands() { commands_.check(cluster_); }
  // Replaces all disks by a restore of the present state.
  void restore();
  // With a long retention period or none, a sweep deletes the rows that were erased before at an unspecified time.
  void follow_floors();
  [[nodiscard]] testing::Nodes& cluster() { return cluster_; }

  [[nodiscard]] std::uint64_t node_steps() const { return cluster_.steps(); }

 private:
  struct Session {
    testing::Client client;
    std::size_t frames_read = 0;
    std::map<std::uint64_t, std::string> partial_texts = {};  // by digest
    LiveUpdates updates = {};
    std::uint64_t answered_id = 0;
  };

  template <class Condition>
  void await(const Condition& is_done);
  Response call(const Request& request, const Message& body);
  void fetch_other_pages(const Request& request, Response& response);
  bool upload_attachments(const Request& request);
  Response exchange(const testing::Client& client, client::ClientFrame frame);
  Response connect(Login& login);
  void disconnect(LoginId id);
  void end_watch();
  void type_while_watched(const Login& watcher);
  void start_nodes(std::size_t first, std::size_t last);
  void watch_for_repairs();
  void allow_repairs();
  void check_prefetches();
  [[nodiscard]] std::size_t elections() const;
  void drain(std::size_t node);
  void stay_down();
  void collect_frames(LoginId id, Session& session, client::ServerMessage& out);

  State& state_;
  Dice& dice_;
  const Limits limits_;
  testing::Nodes cluster_;
  AlteredCommands commands_{dice_};
  std::map<LoginId, Session> sessions_;
  std::set<peer::PeerFrame::BodyCase> lost_kinds_;
  std::set<std::pair<std::size_t, ShardId>> gaps_;  // the node has missed an update from the shard
  std::int64_t loses_until_ms_ = 0;
  std::int64_t raft_active_ms_ = 0;
  Deliveries seen_;
  LoginId watcher_;
  std::int64_t watched_ms_ = 0;
  std::map<std::size_t, std::size_t> blocking_reads_;        // by node: how many have been checked
  std::map<std::pair<std::size_t, keys::Kind>, int> waits_;  // steps with such a read
  std::uint64_t last_id_ = 1'000'000;                        // above the calls that the cluster numbers itself
  std::uint32_t cells_ = 0;
  std::int64_t disturbed_until_ms_ = INT64_MAX;
  std::int64_t sessions_changed_ms_ = 0;
  std::string repair_;  // that has happened without a fault
};

}  // namespace chasqui::sim::spec
