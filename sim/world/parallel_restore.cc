#include "sim/world/parallel_restore.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/restore/reconciliation.h"

namespace chasqui::sim {
namespace {

void copy_own_rows(const SimStore& from, const restore::State& to) {
  WriteBatch batch;
  for (const auto& [key, value] : from.all()) {
    if (!to.is_elsewhere(keys::shard_of(key).value())) batch.put(key, value);
  }
  if (!batch.writes.empty()) to.store.write(batch);
}

struct RestoringProcess {
  explicit RestoringProcess(const wire::Cells& cells)
      : state(restorable(rows, cells)), latest(restorable(latest_rows, cells)) {}

  SimStore rows;
  SimStore latest_rows;
  restore::State state;
  restore::State latest;
  restore::Plan plan;
  std::optional<restore::Reconciliation> reconciliation;
};

}  // namespace

restore::State restorable(SimStore& store, const wire::Cells& cells) {
  return {store, [&store](const RangeRead& range) { return store.read(range); }, cells.first_count(), cells};
}

void restore_in_parallel(const SimStore& captured, const SimStore& latest, const wire::Cells& cells, restore::Plan plan,
                         std::size_t processes, std::uint64_t seed, SimStore& restored) {
  const auto pick = [=](std::uint64_t salt) { return xxh3_64(absl::StrCat(seed, " ", salt)) % processes; };
  for (const ShardId shard : cells.shards()) {
    const auto numbers = restore::State::decode<state::Shard>(captured.get(keys::numbers(shard)).value_or(""));
    plan.highest_index = std::max(plan.highest_index, numbers.applied_index());
  }
  using Mail = std::vector<std::vector<restore::Update>>;  // by sender, then recipient
  Mail sent(processes * processes);
  std::deque<RestoringProcess> all;
  for (std::size_t from = 0; from < processes; ++from) {
    RestoringProcess& process = all.emplace_back(cells);
    process.state.is_own = process.latest.is_own = [=](ShardId shard) { return pick(shard.value()) == from; };
    copy_own_rows(captured, process.state);
    copy_own_rows(latest, process.latest);
    process.plan = plan;
    process.plan.latest = &process.latest;
    process.reconciliation.emplace(process.state, process.plan, [&, from](ShardId to, const restore::Update& update) {
      sent[from * processes + pick(to.value())].push_back(update);
    });
  }
  for (int round = 0; round < restore::Reconciliation::rounds; ++round) {
    for (RestoringProcess& process : all) process.reconciliation->run_round();
    const Mail arrived = std::exchange(sent, Mail(sent.size()));
    const std::size_t first = pick(shard_ids_max + static_cast<std::uint64_t>(round)) * processes;
    for (std::size_t i = first; i < first + arrived.size(); ++i) {
      for (const restore::Update& update : arrived[i % arrived.size()])
        all[i % processes].reconciliation->receive(update);
    }
  }
  CHASQUI_ASSERT(std::ranges::all_of(sent, &Mail::value_type::empty), "no update of the last round has an answer");
  for (RestoringProcess& process : all) {
    (void)process.reconciliation->finish();
    copy_own_rows(process.rows, restorable(restored, cells));
  }
}

}  // namespace chasqui::sim
