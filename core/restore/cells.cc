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
  return user_of_record(key);
}

UserId user_of_record(const keys::Parsed& key) {
  std::uint64_t user = 0;
  for (const char byte : key.name.substr(0, sizeof(user))) user = user << 8 | static_cast<std::uint8_t>(byte);
  return UserId(user);
}

void check_handle(Reconciliation& own, const std::string& handle, UserId holder) {
  Update update;
  update.set_check_handle(handle);
  own.send(holder, {}, std::move(update));
}

void release_unused_handle(Reconciliation& own, const std::string& handle, UserId holder) {
  const State& state = own.state();
  const ShardId home = shard_of(holder, state.shards);
  if (state.store.get(keys::account(home, holder)) || state.store.get(shard::deleted_key(home, holder))) return;
  Update update;
  update.set_release_handle(handle);
  own.send(holder, {}, std::move(update));
}

void claim_handle(Reconciliation& own, const std::string& handle, UserId user) {
  Update update;
  update.set_claim_handle(handle);
  own.send(user, {}, std::move(update));
}

void restore_handle(Editor& editor, const std::string& handle, UserId user) {
  const std::string key = keys::handle(shard_of_handle(handle, editor.state().shards), handle);
  if (editor.state().store.get(key) || CHASQUI_CANARY("restore_loses_handle")) return;
  state::Handle claim;
  claim.set_user(user.value());
  claim.set_claim(editor.first_index());
  editor.put(key, std::move(claim));
}

}  // namespace chasqui::restore
