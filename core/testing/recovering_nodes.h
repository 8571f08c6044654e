// Runs the real protocol of a recovery in memory, under seeded faults, and checks its outcome.
//
// The survivors start at different times, and are killed during any operation. Their disks and the exchange fail
// (faulty_exchange.h). If one is permanently lost, the operator repeats the command without it, one node at a time.
//
// - All remaining survivors switch to the same result, and none does so before all have prepared it.
// - The replicas of a shard are identical, and their checksums are right.
// - A shard stays on the nodes that had it. A follower is kept if the source's log reaches back to it, unless
//   one of the two has rotted.
// - Shard 0 has the new map, and each member's index lists each group.
// - A file is lost only if no survivor has it, and the holders of its shard have each of the others.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/restore/survivor.h"
#include "core/shard/group.h"
#include "core/shard/state_verifier.h"
#include "core/testing/faulty_exchange.h"
#include "core/testing/survivor_machine.h"

namespace chasqui::testing::restoring {

class RecoveringNodes : FaultyExchange {
 public:
  // `cluster` must outlive this object. With `loses_survivor`, one of the faults may be a death.
  RecoveringNodes(const DamagedCluster& cluster, std::uint64_t seed, std::uint64_t faults, bool loses_survivor)
      : FaultyExchange(absl::StrCat("recovery ", seed)),
        cluster_(cluster),
        faults_left_(faults),
        may_lose_survivor_(loses_survivor && cluster.survivors.size() > 1),
        outbox_bytes_max_(std::size_t{cluster.survivors.size() > 10 ? 4'096U : 64U} << random_.below(12)) {
    const SurvivorMachine::Hooks hooks{[this] { return is_disk_failing_ ? injected_error() : absl::OkStatus(); },
                                       [this](HistoryEpoch highest) { return claim_history(highest); }};
    for (const auto& [process, disk] : cluster.survivors) {
      Machine& machine = machines_.emplace_back();
      machine.id = *living_.insert(process).first;
      machine.host = std::make_unique<SurvivorMachine>(cluster, disk, hooks);
      machine.due = after(5'000);
      for (const auto& node : disk.nodes) processes_[node.first] = process;
    }
    plan_fault();
  }

  // Returns the first violation, or "".
  [[nodiscard]] std::string run() {
    run_until_idle(machines_, [this](Machine& next) {
      if (next.process && next.named != living_ && now_ >= next.corrected_at) next.process.reset();
      next.process ? step(next) : start(next);
    });
    if (violation_.empty()) result_ ? check_result() : check_refusal();
    return violation_;
  }

  // The rest is for after a run without a violation.
  [[nodiscard]] const absl::Status& refusal() const { return refusal_; }
  [[nodiscard]] const std::optional<Summary>& result() const { return result_; }
  [[nodiscard]] const RecoveredDisk& disk_of(ProcessId process) const {
    return host_of(process).prepared.at(result_.value().run());
  }
  [[nodiscard]] const SurvivorMachine& host_of(ProcessId process) const {
    return *std::ranges::find(machines_, process, &Machine::id)->host;
  }
  [[nodiscard]] const MemStore::Rows& recovered() const { return recovered_; }  // one replica of each shard
  [[nodiscard]] std::uint64_t starts() const { return starts_; }
  [[nodiscard]] std::uint64_t exchanged_bytes() const {
    std::uint64_t bytes = 0;
    for (const auto& [path, object] : objects_) bytes += object.content.size();
    return bytes;
  }

 private:
  struct Machine : Client {
    std::unique_ptr<SurvivorMachine> host;
    std::optional<Survivor> process;
    std::set<ProcessId> named;  // by its command
    MonoTime corrected_at;      // when the operator replaces a command that names a dead survivor
    bool has_switched = false;
  };
  enum class Fault : std::uint8_t { Kill, Error, DiskError, Unmount, Death, None };

  [[nodiscard]] ProcessId process_of(NodeId node) const { return processes_.at(node); }

  Summary claim_history(HistoryEpoch highest) {
    Summary claimed;
    last_epoch_ = std::max(last_epoch_, highest).next();
    claimed.set_epoch(last_epoch_.value());
    claimed.set_identity(random_.bytes(16));
    return claimed;
  }

  void start(Machine& machine) {
    ++starts_;
    Settings settings;
    settings.self = machine.id;
    settings.all = machine.named = living_;
    for (const ProcessId process : living_) absl::StrAppend(&settings.request, process.value(), " ");
    settings.nonce = random_.bytes(8);
    settings.is_recovery = true;
    settings.outbox_bytes_max = outbox_bytes_max_;
    settings.put_now = [this, &machine](const PutObjects& operation) {
      Result unused;
      return perform(machine, operation, unused);
    };
    machine.process.emplace(std::move(settings), cluster_.shards, *machine.host, now_);
  }

  void run_again(Machine& machine) {
    machine.process.reset();
    machine.due = after(random_.below(2) == 0 ? 50 : 10'000);
  }

  void die(Machine& dead) {
    may_lose_survivor_ = false;
    living_.erase(dead.id);
    dead.process.reset();
    dead.due = MonoTime::never();
    for (Machine& machine : machines_) machine.corrected_at = after(20'000) + seconds(1);
  }

  // Only writes count, so that the faults spread over all steps. A run has about twenty for each node.
  void plan_fault() { steps_to_fault_ = random_.below(24 * machines_.size()); }
  Fault draw_fault(const Operation& operation) {
    const bool counts = std::holds_alternative<PutObjects>(operation) || random_.below(16 * machines_.size()) == 0;
    if (faults_left_ == 0 || !counts || steps_to_fault_-- > 0) return Fault::None;
    --faults_left_;
    plan_fault();
    const auto fault = static_cast<Fault>(random_.below(static_cast<std::uint64_t>(Fault::None)));
    return fault == Fault::Death && !may_lose_survivor_ ? Fault::Kill : fault;
  }

  void step(Machine& machine) {
    const Operation* operation = machine.process->operation();
    if (operation == nullptr) return end(machine);
    const Fault fault = draw_fault(*operation);
    if (fault == Fault::Unmount) machine.unmounted_until = after(std::uint64_t{10} << random_.below(14));
    if (fault == Fault::DiskError) failing_disk_ = machine.id;
    is_failing_ = fault == Fault::Kill || fault == Fault::Error || fault == Fault::Death;
    machine.due = after(random_.below(50) == 0 && std::holds_alternative<PutObjects>(*operation) ? 3'000 : 10);
    Result result;
    result.status = std::visit(
        [&](const auto& kind) {
          if constexpr (requires { this->perform(machine, kind, result); }) {
            return this->perform(machine, kind, result);
          } else {
            return absl::InvalidArgumentError("a recovery has asked for an operation of a restore");
          }
        },
        *operation);
    if (fault == Fault::Death) return die(machine);
    if (fault == Fault::Kill) return run_again(machine);
    is_failing_ = is_failing_ && random_.below(2) == 0;  // or else the error is this operation's
    if (fault == Fault::Error && !is_failing_) result.status = injected_error();
    is_disk_failing_ = failing_disk_ == machine.id;
    machine.process->finish(now_, std::move(result));
    machine.process->check_invariants();
  }

  void end(Machine& machine) {
    const absl::Status outcome = machine.process->outcome();
    if (failing_disk_ == machine.id) failing_disk_ = {};
    if (absl::IsUnavailable(outcome) || (!outcome.ok() && machine.named != living_)) return run_again(machine);
    machine.due = MonoTime::never();
    if (absl::IsFailedPrecondition(outcome)) return refuse(outcome);
    expect(outcome.ok(), machine, absl::StrCat("fails: ", outcome.message()));
    if (!outcome.ok()) return;
    if (faults_left_ > 0 && random_.below(4) == 0) {  // it is killed before it has switched
      --faults_left_;
      return run_again(machine);
    }
    if (!result_) result_ = machine.process->result();
    expect(machine.process->result().run() == result_->run(), machine, "switches to another result");
    for (const std::uint64_t other : result_->losses().survivors())
      expect(host_of(ProcessId(other)).has_prepared(result_->run()), machine, "switches before all have prepared");
    machine.has_switched = true;
  }

  // The operator gives up.
  void refuse(const absl::Status& refusal) {
    refusal_ = refusal;
    for (Machine& machine : machines_) machine.due = MonoTime::never();
  }

  void check_refusal() {
    const bool is_known =
        refusal_.message().find("every shard has a majority") != std::string::npos ||
        refusal_.message().find("has no surviving replica") != std::string::npos ||
        (refusal_.message().find("is damaged") != std::string::npos && !cluster_.rotten_shards.empty());
    expect(is_known, absl::StrCat("the recovery is refused: ", refusal_.message()));
  }

  void check_result() {
    for (const Machine& machine : machines_)
      expect(machine.has_switched || !living_.contains(machine.id), machine, "is left behind");
    if (!violation_.empty()) return;
    const state::ClusterMap& map = disk_of(ProcessId(result_->losses().survivors(0))).map;
    const meta::Placement placement(map, {}, cluster_.shards);
    for (const std::uint64_t number : result_->losses().survivors()) {
      const RecoveredDisk& disk = disk_of(ProcessId(number));
      expect(disk.map.SerializeAsString() == map.SerializeAsString() && disk.agreed.identity() == result_->identity(),
             absl::StrCat("node ", number, " has another map or identity"));
    }
    for (const ShardId shard : placement.cells().shards()) {
      check_replicas(shard, placement.replicas_of(shard));
      check_place(shard, placement.replicas_of(shard));
      check_files(shard, placement.replicas_of(shard));
    }
    const auto stored_map = recovered_.find(keys::cluster_map(ShardId(0)));
    expect(stored_map != recovered_.end() && stored_map->second == map.SerializeAsString(), "shard 0 has another map");
    check_indexes();
  }

  // The entries come from other shards, so they show that the survivors have exchanged their updates.
  void check_indexes() {
    for (const auto& [key, value] : recovered_) {
      const auto parsed = keys::parse(key);
      if (!parsed || parsed->kind != keys::Kind::Group) continue;
      for (const UserId user : shard::member_users(restore::State::decode<state::Group>(value))) {
        const ShardId home = shard_of(user, cluster_.shards);
        expect(!recovered_.contains(keys::account(home, user)) ||
                   recovered_.contains(keys::index(home, user, parsed->conversation)),
               absl::StrCat("the index of user ", user.value(), " lacks the group ", parsed->conversation.hex()));
      }
    }
  }

  void check_replicas(ShardId shard, const std::vector<NodeId>& nodes) {
    const auto rows_at = [&](NodeId node) {
      const MemStore::Rows& all = disk_of(process_of(node)).rows.at(node);
      return std::ranges::subrange(all.lower_bound(keys::shard_begin(shard)), all.lower_bound(keys::shard_end(shard)));
    };
    const std::string name = absl::StrCat("shard ", shard.value());
    for (const NodeId node : nodes)
      expect(std::ranges::equal(rows_at(node), rows_at(nodes.front())), name + " has replicas that differ");
    shard::StateVerifier verifier;
    for (const auto& [key, value] : rows_at(nodes.front())) {
      verifier.add(key, value);
      recovered_.emplace(key, value);
    }
    expect(shard::is_complete_copy(verifier.finish()), name + " has wrong checksums");
    const state::Shard numbers = SurvivorMachine::numbers_in(recovered_, shard).value_or(state::Shard());
    expect(numbers.history_epoch() == result_->epoch(), name + " is in another epoch");
  }

  void check_place(ShardId shard, const std::vector<NodeId>& nodes) {
    struct Old {
      NodeId node;
      RaftIndex applied;
      restore::LogPosition last;
      RaftIndex first;
    };
    std::vector<Old> olds;
    for (const std::uint64_t number : result_->losses().survivors()) {
      for (const auto& [node, disk] : cluster_.survivors.at(ProcessId(number)).nodes) {
        if (!disk.logs.contains(shard)) continue;
        const state::Shard numbers = SurvivorMachine::numbers_in(disk.rows, shard).value_or(state::Shard());
        const Old old{node, RaftIndex(numbers.applied_index()), restore::last_position(numbers, disk.logs.at(shard)),
                      disk.logs.at(shard).first_index};
        if (old.last.index) olds.push_back(old);
      }
    }
    if (olds.empty()) return;
    const std::string name = absl::StrCat("shard ", shard.value());
    for (const NodeId node : nodes) expect(std::ranges::count(olds, node, &Old::node) > 0, name + " has moved");
    const auto& at_risk = result_->losses().shards();
    if (std::ranges::count(at_risk, shard.value(), &restore::exchange::Losses::Shard::shard) > 0) return;
    const restore::LogPosition end = std::ranges::max(olds, {}, &Old::last).last;
    std::set<ProcessId> reached;
    for (const Old& old : olds) {
      const auto reaches = [&](const Old& source) {
        return source.last != end || (source.first <= old.applied && source.first <= source.applied);
      };
      if (old.last == end || std::ranges::all_of(olds, reaches)) reached.insert(process_of(old.node));
    }
    for (const restore::exchange::Losses::Shard& dropped : result_->losses().differing()) {
      if (ShardId(dropped.shard()) != shard) continue;
      expect(cluster_.rotten_shards.contains(shard), name + " has replicas that differ after the same entries");
      reached.erase(ProcessId(dropped.process()));
    }
    std::string logs;
    for (const Old& old : olds) {
      absl::StrAppend(&logs, "; node ", old.node.value(), " had entries ", old.first.value(), " to ",
                      old.last.index.value(), " of term ", old.last.term.value(), ", and had applied ",
                      old.applied.value());
    }
    expect(olds.size() > meta::replicas_wanted || nodes.size() >= reached.size(),
           name + " has dropped a replica that the log could bring up to date" + logs);
  }

  void check_files(ShardId shard, const std::vector<NodeId>& nodes) {
    const auto end = recovered_.lower_bound(keys::blob_end(shard));
    for (auto row = recovered_.lower_bound(keys::blob_begin(shard)); row != end; ++row) {
      const std::optional<backup::FileRef> file = backup::FileRef::of({row->first, row->second});
      if (!file || file->is_moved || !file->direct_id.empty()) continue;
      const auto has_it = [&](NodeId node) { return host_of(process_of(node)).has_file(file->hash); };
      expect(std::ranges::any_of(nodes, has_it), absl::StrCat("shard ", shard.value(), " names a file that it lacks"));
    }
    for (const std::string& hash : host_of(process_of(nodes.front())).lost_files) {
      for (const std::uint64_t number : result_->losses().survivors()) {
        expect(!cluster_.survivors.at(ProcessId(number)).files.contains(hash),
               absl::StrCat("a file is lost, although node ", number, " has it"));
      }
    }
  }

  const DamagedCluster& cluster_;
  std::uint64_t faults_left_;
  bool may_lose_survivor_;
  const std::size_t outbox_bytes_max_;
  std::deque<Machine> machines_;
  std::map<NodeId, ProcessId> processes_;
  std::set<ProcessId> living_;
  std::uint64_t steps_to_fault_ = 0;
  ProcessId failing_disk_;        // until its command has ended
  bool is_disk_failing_ = false;  // that of the node whose step this is
  std::uint64_t starts_ = 0;
  HistoryEpoch last_epoch_{1};
  absl::Status refusal_;
  std::optional<Summary> result_;
  MemStore::Rows recovered_;
};

}  // namespace chasqui::testing::restoring
