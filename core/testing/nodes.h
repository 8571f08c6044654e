// A cluster of several nodes in a perfect world: logs are synced and reads answered at once, and a frame arrives in the
// order in which it was sent, after link_ms. Nodes can be killed and restarted, links cut and mended. For tests of the
// whole core; everything worse is the simulator's business.
//
//   Nodes world(3);                               // runs until every shard has a leader
//   const Login ana = world.provision("ana");
//   const Client phone = world.connect(1, ana);   // a session at node 1
//   world.send_frame(phone, frame); world.run_for(milliseconds(50));
//   world.received(phone)                         // every ServerFrame so far
//   Nodes mixed(3, {6}, Limits{}, {2, 2, 1});     // the third runs an older program (core/base/levels.h)
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/meta/placement.h"
#include "core/node.h"
#include "core/testing/login.h"
#include "core/testing/mem_store.h"
#include "proto/client.pb.h"
#include "proto/peer.pb.h"

namespace chasqui::testing {

struct Client {
  std::size_t node = 0;  // from 1
  SessionId session;
  friend auto operator<=>(const Client&, const Client&) = default;
};

class Nodes {
 public:
  explicit Nodes(std::size_t count, ShardCount shards = {6}, const Limits& limits = Limits{},
                 const std::vector<std::uint32_t>& levels = {}, bool confirms_upgrades = false,
                 std::size_t nodes_per_process = 1);

  void run_for(Duration time);
  void set_wall_clock(WallTime time);  // of all nodes
  // Until every shard has a leader that all running nodes know. False: not within `most`.
  [[nodiscard]] bool run_until_ready(Duration most = seconds(10));

  Login provision(const std::string& handle, std::size_t at = 1);
  CallId begin_provision(const std::string& handle, const std::string& secret, std::size_t at);
  [[nodiscard]] const HttpAnswer* http_answer(CallId call) const {  // null until there is one
    return answers_.contains(call) ? &answers_.at(call) : nullptr;
  }
  // With a file: its bytes are at that node. No answer within five seconds: one with code ABORTED.
  FileAnswer call(std::size_t node, const Login& login, decltype(FileCall::body) body);
  void give_blob(std::size_t node, const std::string& hash) { at(node).blobs.insert(hash); }
  [[nodiscard]] bool has_blob(std::size_t node, const std::string& hash) { return at(node).blobs.contains(hash); }
  Client open(std::size_t node);
  Address client_address{};  // of new sessions
  Client connect(std::size_t node, const Login& login, Version synced = Version(), std::uint64_t generation = 1);
  void send_frame(const Client& client, client::ClientFrame frame);
  [[nodiscard]] const std::vector<client::ServerFrame>& received(const Client& client) { return received_[client]; }
  [[nodiscard]] std::vector<client::ServerFrame> received(const Client& client, client::ServerFrame::BodyCase kind);
  [[nodiscard]] bool closed(const Client& client) const { return closed_.contains(client); }

  void input(std::size_t node, Input input);
  void kill(std::size_t node, bool noticed = true);  // noticed: the others are told that its process is dead
  void restart(std::size_t node);
  // The policy applies from a node's next start.
  void set_account_policy(const AccountPolicy& policy) { config_.accounts = policy; }
  void set_disk_bytes(std::uint64_t bytes) { config_.disk_bytes = bytes; }  // likewise
  // With a program that applies up to that feature level. False: the node's store refuses it, and it stays down.
  [[nodiscard]] bool restart_as(std::size_t node, std::uint32_t level);
  // Its process dies, and its disk with it. restart() gives it an empty one, with which the others know it only once an
  // operator has said so.
  void lose_store(std::size_t node, bool keeps_map = false);
  void quarantine_store(std::size_t node);  // like lose_store(), but the node knows that it is being rebuilt
  // A copy of its disk as it is now. Called, it kills the node and puts that back.
  [[nodiscard]] std::function<void()> image_of(std::size_t node);
  // Kills the node and replaces its disk, as a restore does.
  void set_disk(std::size_t node, MemStore::Rows rows, const std::vector<LogAppend>& logs, std::string map = "");
  [[nodiscard]] std::string store_id(std::size_t node) const;
  // An operator, at the node `at`: `node` has lost its store for good, and has the one that it has now.
  MapAnswer say_replaced(std::size_t at, std::size_t node);
  MapAnswer wish(std::size_t at, const peer::MapWish& wish);
  MapAnswer raise_level(std::size_t at, bool is_trial = false);
  // One more node is invited there, admitted and started. Returns its number.
  std::size_t join(std::size_t at = 1, const std::string& region = "");
  [[nodiscard]] meta::Placement placement(std::size_t node) const;  // by the map that it has kept
  [[nodiscard]] bool has_log(std::size_t node, ShardId shard) const { return machines_[node - 1].log.contains(shard); }
  [[nodiscard]] const ReplicaImage& log_of(std::size_t node, ShardId shard) { return at(node).log.at(shard); }
  void flush(std::size_t node);            // its state survives a crash from now on
  void cut(std::size_t a, std::size_t b);  // both ways; both are told
  void mend(std::size_t a, std::size_t b);
  void hold_syncs(std::size_t node, bool held);  // its disk stands still; all is synced when it goes on
  void stop(std::size_t node, bool stopped);     // its process stands still; what comes meanwhile waits for it
  void mute(ShardId shard, bool is_mute);        // no Raft message of it arrives anywhere: it loses its leader

  [[nodiscard]] bool runs(std::size_t node) const { return machines_.at(node - 1).node != nullptr; }
  [[nodiscard]] Node& node(std::size_t node) { return *machines_.at(node - 1).node; }
  [[nodiscard]] MemStore& store(std::size_t node) { return machines_.at(node - 1).store; }
  [[nodiscard]] std::size_t count() const { return machines_.size(); }
  [[nodiscard]] Now now() const { return now_; }
  [[nodiscard]] std::uint64_t steps() const { return steps_; }  // of all nodes
  [[nodiscard]] std::size_t shards_led(std::size_t node) const { return machines_.at(node - 1).leads.size(); }
  // Which running node leads the shard; 0: none.
  [[nodiscard]] std::size_t leader_of(ShardId shard) const;
  [[nodiscard]] ShardCount shards() const { return config_.shards; }
  [[nodiscard]] bool are_neighbours(std::size_t a, std::size_t b) const;  // in the initial placement

  [[nodiscard]] std::size_t count_notes(std::size_t node, NoteKind kind) const {
    const auto found = notes_.find({node, kind});
    return found == notes_.end() ? 0 : found->second;
  }
  [[nodiscard]] const MemStore& store_of(std::size_t node) const { return machines_.at(node - 1).store; }

  // How many frames each node has sent to each other, by the two; to be cleared.
  std::map<std::pair<std::size_t, std::size_t>, std::size_t> frames_sent;
  std::function<bool(std::size_t from, std::size_t to, const std::string& frame)> is_dropped;  // as by a full queue

  std::function<void(std::size_t node, StreamRowsRead&)> on_stream_read;  // may falsify the result
  std::function<void(std::size_t node, ReadDone&)> on_read;               // may falsify the result
  std::map<std::size_t, std::int64_t> clock_ahead_ms;                     // by node
  std::function<void(const Output&)> on_output;                           // sees the outputs of all nodes
  std::function<void(std::size_t node, const Read&)> on_prefetch;         // if set, the test must deliver the ReadDone
  std::map<CallId, ApiAnswer> api_answers;
  // Returns the response to ExternalWork, or nullopt for none.
  std::function<std::optional<std::string>(const std::string& request)> on_external_work;
  std::function<PasswordHashed(const PasswordWork&)> on_password_work;  // by default, every password is right
  Duration link_time = milliseconds(1);
  bool files_travel = true;  // from node to node

 private:
  struct Machine {
    std::unique_ptr<Node> node;
    std::uint32_t level = levels::newest;       // of its program
    std::uint32_t store_level = levels::first;  // it refuses programs below
    MemStore store;
    MemStore::Rows flushed;
    std::map<ShardId, ReplicaImage> log;
    std::deque<Input> inputs;
    bool holds_syncs = false;
    bool is_stopped = false;
    std::deque<LogAppend> unsynced;
    std::set<ShardId> leads;
    std::set<std::string> blobs;                  // that it has, by hash
    std::map<StreamId, MemStore::Rows> frozen;    // what is kept for others
    std::map<StreamId, std::vector<Row>> staged;  // and what came of theirs
    std::uint64_t stores_lost = 0;
    bool has_quarantined = false;
    std::string map;  // the cluster map that it has kept
    std::uint8_t incarnation = 0;
    std::uint64_t link_incarnation = 0;
  };
  struct Frame {
    NodeId from;
    NodeId to;
    std::string bytes;
    std::uint64_t incarnations = 0;  // of both ends when it left: it dies with either
  };

  Machine& at(std::size_t node) { return machines_.at(node - 1); }
  void start(std::size_t node);
  [[nodiscard]] PeerReachable reachable(std::size_t node) const { return {NodeId(node), machines_[node - 1].level}; }
  bool step_once();  // false: nothing is left to do now
  void step(std::size_t node, Input input);
  void carry_out(std::size_t node, Outputs& outputs);
  void take_blob(std::size_t node, const BlobWanted& wanted);
  void compare_blobs(std::size_t node, const CompareBlobs& compare);
  static void sync(Machine& machine);
  static void carry_out_stream(Machine& machine, Output& output);
  [[nodiscard]] std::string without_mute(std::string frame) const;
  [[nodiscard]] bool linked(std::size_t a, std::size_t b) const;
  [[nodiscard]] bool knows_store(std::size_t node, std::size_t other) const;
  void keep_map(std::size_t node, const KeepClusterMap& keep);
  MapAnswer answer_to(CallId call);
  [[nodiscard]] MonoTime next() const;
  [[nodiscard]] std::uint64_t incarnations(std::size_t a, std::size_t b) const;

  NodeConfig config_;
  std::deque<Machine> machines_;  // a store does not move
  std::deque<std::pair<MonoTime, Frame>> frames_;
  std::set<std::pair<std::size_t, std::size_t>> cuts_;
  std::set<ShardId> mute_;
  Now now_{MonoTime{1'000'000'000}, WallTime{1'700'000'000'000}};
  std::int64_t wall_at_zero_ms_ = 1'700'000'000'000;
  std::uint64_t last_session_ = 0;
  std::uint64_t last_call_ = 0;
  std::uint64_t steps_ = 0;
  std::uint64_t breaks_ = 0;
  std::map<Client, std::vector<client::ServerFrame>> received_;
  std::set<Client> closed_;
  std::map<CallId, HttpAnswer> answers_;
  std::map<CallId, FileAnswer> file_answers_;
  std::map<CallId, MapAnswer> replaced_;
  std::map<std::pair<std::size_t, NoteKind>, std::size_t> notes_;
};

}  // namespace chasqui::testing
