#include "core/restore/restore.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/bounds.h"
#include "core/restore/steps.h"
#include "core/shard/apply.h"
#include "core/shard/commands/commands.h"
#include "core/shard/direct.h"
#include "core/shard/sender_row.h"

namespace chasqui::restore {
namespace {

constexpr int restore_points_max = 8;

void forget_file(Editor& editor, const keys::Parsed& key) {
  editor.apply(key.shard, [&](const shard::ShardView& view, shard::Effects& effects) {
    const std::int64_t expires_ms = view.blob(key.conversation, key.hash)->expires_ms();
    effects.remove(keys::blob(key.shard, key.hash, key.conversation));
    if (expires_ms == 0) return;
    effects.remove(keys::unnamed_blob(key.shard, expires_ms, key.hash, key.conversation));
    --effects.unnamed_blobs;
  });
}

// Otherwise deleting the message would release a later upload of the same bytes.
void drop_dangling_references(Editor& editor, const keys::Parsed& key, const Row& row) {
  const auto is_lost = [&](const std::string& hash) {
    return hash.size() == bounds::digest_bytes &&
           !editor.state().store.get(keys::blob(key.shard, hash, key.conversation));
  };
  if (key.kind == keys::Kind::Event) {
    auto event = State::decode<client::Event>(row.value);
    auto& blobs = *event.mutable_blobs();
    const auto end = std::remove_if(blobs.begin(), blobs.end(), is_lost);
    if (end == blobs.end()) return;
    blobs.erase(end, blobs.end());
    editor.put(row.key, shard::serialize(event));
  } else if (key.kind == keys::Kind::Group) {
    auto group = State::decode<state::Group>(row.value);
    if (!is_lost(group.picture())) return;
    group.clear_picture();
    editor.put(row.key, std::move(group));
  }
}

// Only the logout of the replaced device counts. The login would get another device ID, and may have failed.
std::optional<log::Command> restriction_in(const log::AddDevice& login, const log::Command& /*whole*/) {
  if (login.ends_device() == 0) return std::nullopt;
  log::Command logout;
  logout.mutable_remove_device()->set_user(login.user());
  logout.mutable_remove_device()->set_device(login.ends_device());
  return logout;
}

std::optional<log::Command> restriction_in(const log::Send& send, const log::Command& whole) {
  if (send.about_kind() != client::About::DELETION && send.change().empty()) return std::nullopt;
  return whole;
}

template <shard::BehindGap rule, class Body>
std::optional<log::Command> select_by(const Body& body, const log::Command& whole) {
  if constexpr (rule == shard::BehindGap::ApplyPart) return restriction_in(body, whole);
  return rule == shard::BehindGap::Apply ? std::optional(whole) : std::nullopt;
}

// Returns the command to apply behind a gap, if any.
std::optional<log::Command> select_behind_gap(const log::Command& command) {
  switch (command.body_case()) {
#define CHASQUI_COMMAND(Message, name, source, behind_gap) \
  case log::Command::k##Message: return select_by<shard::BehindGap::behind_gap>(command.name(), command);
    CHASQUI_COMMANDS(CHASQUI_COMMAND)
#undef CHASQUI_COMMAND
    case log::Command::BODY_NOT_SET: break;
  }
  return std::nullopt;
}

// The upper half of a settings version counts the changes. A condition with a lower count than the stored version
// belongs to a delayed request, and stays. Otherwise the stored count skips the changes that the gap holds. The lower
// half, a hash, still differs from the lost version's, so devices fetch the restored settings.
void skip_settings_in_gap(const State& latest, ShardId shard, log::SetSetting& command) {
  const UserId user(command.user());
  auto account = latest.get<state::Account>(keys::account(shard, user));
  if (!account || command.if_version() >> 32 < account->settings_version() >> 32) return;
  const std::uint64_t skipped = (command.if_version() >> 32) - (account->settings_version() >> 32);
  command.clear_if_version();
  if (skipped == 0) return;
  auto settings = latest.get<client::AccountSettings>(keys::settings(shard, user)).value_or(client::AccountSettings());
  settings.set_version(account->settings_version() + (skipped << 32));
  account->set_settings_version(settings.version());
  WriteBatch batch;
  batch.put(keys::account(shard, user), shard::serialize(*account));
  batch.put(keys::settings(shard, user), shard::serialize(settings));
  latest.store.write(batch);
}

// What these commands expect may have been written in the gap before them.
void drop_preconditions(const State& latest, ShardId shard, log::Command& command) {
  if (command.has_set_credential()) command.mutable_set_credential()->clear_verified_credential();
  if (command.has_delete_account()) command.mutable_delete_account()->clear_verified_credential();
  if (command.has_set_setting()) skip_settings_in_gap(latest, shard, *command.mutable_set_setting());
  if (command.has_send()) command.mutable_send()->clear_heirs_checked_seq();
  if (!command.has_transaction()) return;
  log::Transaction& transaction = *command.mutable_transaction();
  for (log::RecordWrite& write : *transaction.mutable_writes()) {
    if (write.value().empty() || latest.store.get(write.key())) write.clear_expected();
  }
  if (transaction.account().least_mode() == state::MODE_CONFINED)
    transaction.mutable_account()->set_set_confined(true);                 // in place of add_token
  if (transaction.account().has_add_token()) transaction.clear_account();  // the token would get another ID here
  if (!transaction.account().has_redeem_reset()) return;
  const std::string key = keys::account(shard, UserId(transaction.account().user()));
  auto account = latest.get<state::Account>(key);
  if (!account || account->security().reset_link().secret_hash() == transaction.account().redeem_reset().secret_hash())
    return;
  state::ResetLink& link = *account->mutable_security()->mutable_reset_link();
  link.set_secret_hash(transaction.account().redeem_reset().secret_hash());
  link.set_expires_ms(INT64_MAX);
  if (std::ranges::any_of(transaction.writes(),
                          [&](const log::RecordWrite& write) { return latest.store.get(write.key()).has_value(); }))
    return;  // a retry
  WriteBatch batch;
  batch.put(key, shard::serialize(*account));
  latest.store.write(batch);
}

// A send needs the number that its conversation expects now.
bool renumber(shard::Machine& machine, log::Send& send) {
  if (send.has_key()) return true;
  const auto conversation = ConversationId::parse(send.conversation());
  const UserId user(send.sender());
  const DeviceId device(send.device());
  if (!conversation || !conversation->may_have_member(user)) return false;
  const state::SenderRow* row = nullptr;
  if (conversation->is_group()) {
    row = machine.sender(*conversation, user, device);
  } else if (const auto* member = shard::member(machine.header(*conversation), *conversation, user)) {
    row = shard::find_sender(*member, device);
  }
  send.set_outbox_seq(shard::next_outbox_seq(row).value());
  send.set_known_seq(UINT64_MAX);
  return true;
}

}  // namespace

std::uint64_t last_kept_seq(const State& state, const ConversationId& id) {
  const auto header = state.get<state::Header>(keys::header(shard_of(id, state.shards), id));
  return header && !header->restore_points().empty() ? header->restore_points().rbegin()->seq() : 0;
}

void record_restore_point(Reconciliation& own, HistoryEpoch epoch, const keys::Parsed& key, const Row& row) {
  Editor& editor = own.editor();
  auto header = State::decode<state::Header>(row.value);
  if (header.restore_points_size() >= restore_points_max) header.mutable_restore_points()->DeleteSubrange(0, 1);
  state::RestorePoint& point = *header.add_restore_points();
  point.set_epoch(static_cast<std::uint32_t>(epoch.value()));
  point.set_previous_epoch(editor.state().get<state::Shard>(keys::numbers(key.shard)).value().history_epoch());
  point.set_seq(header.head());
  editor.put(row.key, header);
  if (key.conversation.is_group()) return;
  // The conversation may know of a block that was made after the blocker's shard was captured.
  for (const UserId user : {key.conversation.lower(), key.conversation.higher()}) {
    const state::DirectMember& member = shard::member(header, key.conversation, user);
    if (member.stance() != state::BLOCKED) continue;
    Update update;
    update.set_known_block(member.stance_version());
    own.send(user, key.conversation, std::move(update));
  }
}

void adopt_block(Editor& editor, UserId user, UserId other, std::uint64_t version) {
  const auto gate = editor.state().get<state::Gate>(keys::gate(shard_of(user, editor.state().shards), user, other));
  if (!gate || gate->version() < version) block(editor, user, other);
}

void forget_lost_files(Editor& editor, const Plan& plan) {
  std::set<std::pair<ShardId, ConversationId>> conversations;
  for (const std::string& key : plan.lost_files) {
    const keys::Parsed file = keys::parse(key).value();
    forget_file(editor, file);
    conversations.emplace(file.shard, file.conversation);
  }
  const State::Visit drop = std::bind_front(drop_dangling_references, std::ref(editor));
  for (const auto& [shard, id] : conversations) {
    editor.state().for_each_in(keys::event(shard, id, Seq()), keys::event(shard, id, Seq(UINT64_MAX)), true, drop);
    if (id.is_group()) editor.state().for_each_in(keys::group(shard, id), keys::group(shard, id) + '\0', false, drop);
  }
}

Reapplied reapply_restrictions(Editor& editor, const Plan& plan) {
  using enum keys::Kind;
  Reapplied counts;
  // A conversation's events sort before its group row, so deletions still reach the members who are then removed.
  plan.latest->for_each(!plan.skips_deletions, [&](const keys::Parsed& key, const Row& row) {
    if (key.kind == Event) reapply_deletion(editor, plan, key, State::decode<client::Event>(row.value), counts);
    if (key.kind == Group) reapply_group(editor, plan, key, State::decode<state::Group>(row.value), counts);
    const UserId user = key.kind == Handle ? UserId(State::decode<state::Handle>(row.value).user())
                                           : user_outside_first_cell(*plan.latest, key);
    if (user && shard_of(user, plan.latest->shards) == key.shard) reapply_account(editor, plan, user, counts);
    if (key.kind == Revocations) editor.put(row.key, row.value);
    if (key.kind == Hidden && !plan.skips_deletions)
      reapply_hidden(editor, key, State::decode<state::Hidden>(row.value));
    if (key.kind == Gate && State::decode<state::Gate>(row.value).stance() == state::BLOCKED) {
      if (block(editor, key.user, UserId(key.number))) ++counts.blocks;
    }
  });
  return counts;
}

records::Audit restore_entry(const char* action, WallTime now, std::string detail) {
  records::Audit entry;
  entry.set_time_ms(now.ms);
  entry.set_action(action);
  entry.set_detail(std::move(detail));
  return entry;
}

HistoryEpoch next_epoch(HistoryEpoch highest_known, WallTime now) {
  constexpr std::int64_t seconds_max = 4'000'000'000;  // leaves room in 32 bits if the clock is far ahead
  const auto seconds = static_cast<std::uint64_t>(std::clamp<std::int64_t>(now.ms / 1'000, 2, seconds_max));
  return std::max(highest_known.next(), HistoryEpoch(seconds));
}

void apply_restrictions(const State& latest, ShardId shard, const log::Entry& entry) {
  for (const log::Command& archived : entry.commands()) {
    std::optional<log::Command> selected = select_behind_gap(archived);
    if (!selected) continue;
    log::Command& command = *selected;
    drop_preconditions(latest, shard, command);
    shard::Machine machine(shard, latest.shards, latest.store);
    if (command.has_send() && !renumber(machine, *command.mutable_send())) continue;
    log::Entry single;
    single.set_log_time_ms(entry.log_time_ms());
    *single.add_commands() = std::move(command);
    (void)machine.apply(machine.applied_index().next(), RaftTerm(machine.numbers().applied_term()), true,
                        single.SerializeAsString());
    WriteBatch batch;
    machine.write_out(batch, 0);
    latest.store.write(batch);
  }
}

}  // namespace chasqui::restore
