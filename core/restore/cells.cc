// The steps of a restore that concern the cells other than cell 0.
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/restore/steps.h"
#include "core/shard/apply.h"
#include "core/shard/records.h"

namespace chasqui::restore {

void complete_founding(const State& state, ShardId shard) {
  if (!cell_of(shard, state.shards)) return;
  shard::Machine machine(shard, state.shards, state.store);
  if (machine.level() >= levels::cells) return;
  log::Entry entry;
  entry.add_commands()->mutable_raise_level()->set_level(levels::cells);
  const RaftTerm term(std::max<std::uint64_t>(machine.numbers().applied_term(), 1));
  (void)machine.apply(machine.applied_index().next(), term, true, entry.SerializeAsString());
  WriteBatch batch;
  machine.write_out(batch, 0);
  state.store.write(batch);
}

UserId user_outside_first_cell(const State& state, const keys::Parsed& key) {
  if (!cell_of(key.shard, state.shards)) return {};
  if (key.kind == keys::Kind::Account) return key.user;
  if (key.kind != keys::Kind::Record || key.table != static_cast<char>(shard::Table::Deleted)) return {};
  std::uint64_t user = 0;
  for (const char byte : key.name) user = user << 8 | static_cast<std::uint8_t>(byte);
  return UserId(user);
}

void reconcile_handles(Editor& editor) {
  const State& state = editor.state();
  if (!state.cells.has_added()) return;
  // Cell 0 comes first, so a reservation is removed before the account that has taken it over is visited.
  state.for_each(false, [&](const keys::Parsed& key, const Row& row) {
    if (key.kind == keys::Kind::Handle) {
      const UserId user(State::decode<state::Handle>(row.value).user());
      const ShardId home = shard_of(user, state.shards);
      if (home != key.shard && !state.store.get(keys::account(home, user)) &&
          !state.store.get(shard::deleted_key(home, user)))
        editor.remove(row.key);
    }
    if (key.kind != keys::Kind::Account || !cell_of(key.shard, state.shards)) return;
    const std::string handle = State::decode<state::Account>(row.value).handle();
    const std::string handle_key = keys::handle(shard_of_handle(handle, state.shards), handle);
    if (state.store.get(handle_key) || CHASQUI_CANARY("restore_loses_handle")) return;
    state::Handle claim;
    claim.set_user(key.user.value());
    claim.set_claim(editor.first_index());
    editor.put(handle_key, std::move(claim));
  });
}

}  // namespace chasqui::restore
