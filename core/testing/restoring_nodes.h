// Runs the real protocol of a parallel restore in memory, under seeded faults, and checks its outcome.
//
// The nodes start at different times, and are killed during any operation. The exchange misbehaves
// (faulty_exchange.h), and the backup grows. An operator runs each command again that was killed or asks for it.
//
// - All nodes finish, with one epoch, one identity and identical replicas.
// - No node succeeds before all nodes have written their stores.
// - Each shard reaches the reported recovery point, which is at least what any node of the run found at its start.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/restore/participant.h"
#include "core/testing/faulty_exchange.h"
#include "core/testing/restored_nodes.h"

namespace chasqui::testing::restoring {

struct Backup {
  wire::Cells cells;
  MemStore captured = {};
  MemStore latest = {};     // see restore::Plan
  restore::Plan plan = {};  // without the epoch, the latest state and the highest index
};

class RestoringNodes : FaultyExchange {
 public:
  // A single node gets no faults. `backup` must outlive this object.
  RestoringNodes(const Backup& backup, std::size_t count, std::uint64_t seed, std::uint64_t faults)
      : FaultyExchange(absl::StrCat("parallel restore ", seed)),
        backup_(backup),
        faults_left_(count == 1 ? 0 : faults),
        version_(faults_left_ == 0 ? complete_version : 1 + static_cast<std::int64_t>(random_.below(2))),
        machines_(count) {
    for (Machine& machine : machines_) {
      machine.id = *shared_.all.emplace(shared_.all.size() + 1).first;
      machine.due = after(5'000);
    }
    for (std::size_t shard = 0; shard < backup.cells.shard_end(); ++shard)
      shared_.owners.emplace_back(1 + random_.below(count));
    shared_.outbox_bytes_max = std::size_t{64} << random_.below(12);
    plan_fault();
  }

  // Returns the first violation, or "".
  [[nodiscard]] std::string run() {
    run_until_idle(machines_, [this](Machine& next) { next.process ? step(next) : start(next); });
    return violation_;
  }

  // After a run without a violation. Each node has a replica of every shard.
  [[nodiscard]] const MemStore::Rows& restored() const { return machines_.front().stores; }
  [[nodiscard]] std::uint64_t starts() const { return starts_; }

 private:
  // A version of the backup is also its recovery point. Earlier ones lack shards, and later ones add no rows.
  static constexpr std::int64_t complete_version = 2;

  struct Work {
    explicit Work(const wire::Cells& cells) : state(restorable(rows, cells)), latest(restorable(latest_rows, cells)) {}
    MemStore rows;
    MemStore latest_rows;
    restore::State state;
    restore::State latest;
    std::int64_t version = 0;
  };
  struct Upload {
    MemStore::Rows rows;
    std::int64_t loaded_version = 0;
    std::int64_t start_version = 0;
  };
  struct Machine : Client {
    bool has_started = false;
    std::int64_t start_version = 0;
    std::int64_t surveyed_version = 0;
    std::optional<Work> work;
    std::optional<Participant> process;
    MemStore::Rows stores;
    std::optional<Summary> written;  // the result from which it has last written its stores
  };
  enum class Fault : std::uint8_t { Kill, Error, Unmount, Growth, None };

  void start(Machine& machine) {
    ++starts_;
    if (version_ < complete_version && starts_ == machines_.size() && random_.below(2) == 0) ++version_;
    machine.start_version = machine.surveyed_version = version_;
    machine.stores.clear();
    Settings settings = shared_;
    settings.self = machine.id;
    settings.nonce = random_.bytes(8);
    settings.coverage = {version_, 0};
    settings.resumes = std::exchange(machine.has_started, true);
    settings.put_now = [this, &machine](const PutObjects& operation) {
      Result unused;
      return perform(machine, operation, unused);
    };
    machine.process.emplace(std::move(settings), now_);
  }

  void run_again(Machine& machine) {
    machine.process.reset();
    machine.due = after(random_.below(2) == 0 ? 50 : 10'000);
  }

  // Polls count less than other operations, so that the faults spread over all steps.
  void plan_fault() { steps_to_fault_ = random_.below((random_.below(4) == 0 ? 3 : 32) * machines_.size()); }
  Fault draw_fault(const Operation& operation) {
    const bool is_poll = std::holds_alternative<ListObjects>(operation) || std::holds_alternative<Pause>(operation);
    if (faults_left_ == 0 || (is_poll && random_.below(16) != 0) || steps_to_fault_-- > 0) return Fault::None;
    --faults_left_;
    plan_fault();
    return static_cast<Fault>(random_.below(static_cast<std::uint64_t>(Fault::None)));
  }

  void step(Machine& machine) {
    const Operation* operation = machine.process->operation();
    if (operation == nullptr) return end(machine);
    // An incomplete backup grows when all nodes have loaded it, and only the coordinator's new start finds the rest.
    if (version_ < complete_version && std::holds_alternative<ClaimHistory>(*operation)) {
      ++version_;
      return run_again(machine);
    }
    const Fault fault = draw_fault(*operation);
    if (fault == Fault::Growth && version_ >= complete_version) ++version_;
    if (fault == Fault::Unmount) machine.unmounted_until = after(std::uint64_t{10} << random_.below(14));
    is_failing_ = fault == Fault::Kill || fault == Fault::Error;
    machine.due = after(random_.below(50) == 0 ? 3'000 : 10);
    Result result;
    result.status = std::visit([&](const auto& kind) { return perform(machine, kind, result); }, *operation);
    if (fault == Fault::Kill) return run_again(machine);
    is_failing_ = is_failing_ && random_.below(2) == 0;  // or else the error is this operation's
    if (fault == Fault::Error && !is_failing_) result.status = injected_error();
    machine.process->finish(now_, std::move(result));
    machine.process->check_invariants();
  }

  void end(Machine& machine) {
    const absl::Status outcome = machine.process->outcome();
    if (absl::IsUnavailable(outcome)) return run_again(machine);
    expect(outcome.ok(), machine, absl::StrCat("fails: ", outcome.message()));
    expect(!machine.stores.empty(), machine, "reports success without stores");
    for (const Machine& other : machines_) {
      expect(other.written.has_value(), machine, "reports success before all nodes have written their stores");
      if (!violation_.empty()) return;
      expect(other.written->epoch() == machine.written->epoch(), machine, "has an epoch of its own");
      expect(other.written->identity() == machine.written->identity(), machine, "has an identity of its own");
      expect(other.stores.empty() || other.stores == machine.stores, machine, "has replicas that differ");
    }
    machine.due = MonoTime::never();
    if (faults_left_ == 0 || random_.below(4) != 0) return;
    --faults_left_;
    run_again(machine);  // it was killed before it could mark its data directory as complete
  }

  using FaultyExchange::perform;
  absl::Status perform(Machine& machine, const SurveyBackup& /*survey*/, Result& result) const {
    result.coverage.point_ms = machine.surveyed_version = version_;
    return absl::OkStatus();
  }
  absl::Status perform(Machine& machine, const LoadShards& /*load*/, Result& result) {
    Work& work = machine.work.emplace(backup_.cells);
    work.version = machine.surveyed_version;
    work.state.is_own =
        work.latest.is_own = [this, id = machine.id](ShardId shard) { return shared_.owners.at(shard.value()) == id; };
    MemStore::Rows rows;
    MemStore::Rows latest;
    std::vector<Summary> parts;
    for (const ShardId shard : work.state.own_shards()) {
      if (work.version < complete_version && shard.value() % 2 == 1) continue;
      copy_shard(backup_.captured, shard, rows);
      copy_shard(backup_.latest, shard, latest);
      const auto numbers =
          restore::State::decode<state::Shard>(backup_.captured.get(keys::numbers(shard)).value_or(""));
      parts.emplace_back().set_highest_index(numbers.applied_index());
      parts.back().set_highest_epoch(numbers.history_epoch());
    }
    work.rows.set_rows(std::move(rows));
    work.latest_rows.set_rows(std::move(latest));
    result.state = &work.state;
    result.summary = restore::sum_of(parts);
    return absl::OkStatus();
  }
  absl::Status perform(Machine& /*machine*/, const ClaimHistory& claim, Result& result) {
    result.epoch = last_epoch_ = std::max(last_epoch_, claim.highest).next();
    result.identity = identities_[last_epoch_] = random_.bytes(16);
    return absl::OkStatus();
  }
  absl::Status perform(Machine& machine, const PreparePlan& prepare, Result& result) const {
    result.plan = backup_.plan;
    result.plan.epoch = HistoryEpoch(prepare.agreed.epoch());
    result.plan.highest_index = prepare.agreed.highest_index();
    result.plan.latest = &machine.work->latest;
    return absl::OkStatus();
  }
  absl::Status perform(Machine& machine, const UploadShards& upload, Result& result) {
    const Object object{upload_path(upload.agreed, machine), ""};
    expect(!uploads_.contains(object.path), machine, "takes part in one run twice");
    uploads_[object.path] = {machine.work->rows.rows(), machine.work->version, machine.start_version};
    return perform(machine, PutObjects{{&object, 1}, upload.required}, result);
  }
  absl::Status perform(Machine& machine, const WriteStores& write, Result& result) {
    const Summary& published = write.published;
    machine.work.reset();
    if (is_failing_) return absl::InternalError("an injected disk error");
    MemStore::Rows rows;
    for (const Machine& owner : machines_) {
      const std::string path = upload_path(published, owner);
      if (absl::Status status = perform(machine, GetObject{path}, result); !status.ok()) return status;
      const Upload& upload = uploads_.at(path);
      expect(upload.loaded_version >= published.recovery_point_ms(), owner, "has not restored the reported point");
      expect(upload.start_version <= published.recovery_point_ms(), owner, "has found more than was restored");
      rows.insert(upload.rows.begin(), upload.rows.end());
    }
    for (const ShardId shard : backup_.cells.shards()) {
      const auto numbers = restore::State::decode<state::Shard>(rows[keys::numbers(shard)]);
      expect(numbers.history_epoch() == published.epoch(), machine, "has a shard of another epoch");
    }
    expect(published.identity() == identities_[HistoryEpoch(published.epoch())], machine,
           "lacks the identity that was chosen with its epoch");
    machine.stores = std::move(rows);
    machine.written = published;
    return absl::OkStatus();
  }
  static std::string upload_path(const Summary& plan, const Machine& owner) {
    return absl::StrCat("rows/", plan.run(), "/", owner.id.value());
  }

  const Backup& backup_;
  std::uint64_t faults_left_;
  std::int64_t version_;
  std::deque<Machine> machines_;
  Settings shared_;
  std::uint64_t steps_to_fault_ = 0;
  std::uint64_t starts_ = 0;
  std::map<std::string, Upload> uploads_;  // by the path of the object that stands for the rows
  HistoryEpoch last_epoch_{1};
  std::map<HistoryEpoch, std::string> identities_;
};

}  // namespace chasqui::testing::restoring
