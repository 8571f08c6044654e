// The order of the steps. An update from another process arrives before the next round, and the answer to it before
// the round after that.
#include "core/restore/reconciliation.h"

#include <utility>

#include "core/restore/steps.h"

namespace chasqui::restore {
namespace {

using enum keys::Kind;

constexpr std::uint32_t skipped_device_ids = 100;  // lost logins have used some, and IDs are never reused

// Returns `state`, so that it can run before the editor is constructed.
const State* with_founded_shards(const State& state, const Plan& plan) {
  for (const ShardId shard : state.own_shards()) {
    complete_founding(state, shard);
    if (plan.latest != nullptr && plan.latest->store.get(keys::numbers(shard))) complete_founding(*plan.latest, shard);
  }
  return &state;
}

}  // namespace

Reconciliation::Reconciliation(const State& state, const Plan& plan, Send send)
    : plan_(plan), send_(std::move(send)), editor_(*with_founded_shards(state, plan), plan.epoch, plan.highest_index) {}

void Reconciliation::run_round() {
  CHASQUI_ASSERT(rounds_run_ < rounds, "each round runs once");
  switch (++rounds_run_) {
    case 1: return mark_restore_points();
    case 2: return reapply_and_ask();
    case 3: return index_conversations();
    default: return complete_users();
  }
}

// Sends the blocks that only conversations know.
void Reconciliation::mark_restore_points() {
  state().for_each(false, [&](const keys::Parsed& key, const Row& row) {
    if (key.kind == Header) record_restore_point(*this, plan_.epoch, key, row);
    if (key.kind == Feed || key.kind == Parked || key.kind == Version || key.kind == ClusterMap)
      editor_.remove(row.key);
    if (key.kind != Blob || plan_.keeps_direct_objects) return;
    auto blob = State::decode<state::Blob>(row.value);
    if (blob.direct_id().empty() && !blob.is_moved()) return;
    blob.clear_direct_id();
    blob.clear_is_moved();
    editor_.put(row.key, std::move(blob));
  });
  forget_lost_files(editor_, plan_);
}

// After this, accounts and blocks are final. Sends the users' stances, and the questions about conversations and
// reserved usernames.
void Reconciliation::reapply_and_ask() {
  if (plan_.latest != nullptr) {
    counts_ = reapply_restrictions(editor_, plan_);
    reapply_records(editor_, plan_);
  }
  record_restore(editor_, plan_);
  survey_passive_members(editor_);
  state().for_each_outside_conversations([&](const keys::Parsed& key, const Row& row) {
    if (key.kind == Record) rewind_record(*this, key, row);
    if (key.kind == Hidden) ask_kept_seq(*this, key.user, key.conversation);
    if (key.kind == Gate) send_stance(*this, key.user, ConversationId::direct(key.user, UserId(key.number)));
    if (const UserId user = user_outside_first_cell(state(), key)) note_leaver(user);
    if (key.kind != Handle) return;
    const UserId user(State::decode<state::Handle>(row.value).user());
    is_in_first_cell(user, state().shards) ? note_leaver(user) : check_handle(*this, key.handle, user);
  });
}

// The answers about restore points precede these index entries, which depend on them.
void Reconciliation::index_conversations() {
  state().for_each(false, [&](const keys::Parsed& key, const Row& row) { send_index_entries(*this, key, row); });
}

// All unused reservations have been released, so the accounts can claim their usernames.
void Reconciliation::complete_users() {
  state().for_each_outside_conversations([&](const keys::Parsed& key, const Row& row) {
    // Devices find a chat's settings through its index entry, so the two are removed together.
    if (key.kind == Index || key.kind == Hidden) {
      const auto entry = key.kind == Index
                             ? State::decode<state::Index>(row.value)
                             : state().get<state::Index>(keys::index(key.shard, key.user, key.conversation));
      if (!entry || entry->version() < editor_.first_index()) editor_.remove(row.key);
    }
    if (key.kind != Account) return;
    auto account = State::decode<state::Account>(row.value);
    if (cell_of(key.shard, state().shards)) claim_handle(*this, account.handle(), key.user);
    account.set_last_device(account.last_device() + skipped_device_ids);
    editor_.put(row.key, std::move(account));
  });
}

Reapplied Reconciliation::finish() {
  CHASQUI_ASSERT(rounds_run_ == rounds, "all rounds have run");
  editor_.finish();
  check_postconditions(editor_, plan_);
  return counts_;
}

void Reconciliation::note_leaver(UserId user) {
  const auto account = state().get<state::Account>(keys::account(shard_of(user, state().shards), user));
  if (!account || account->security().is_suspended()) leavers_.insert(user);
}

ShardId Reconciliation::destination_of(const Update& update) const {
  const ShardCount shards = state().shards;
  if (update.has_release_handle()) return shard_of_handle(update.release_handle(), shards);
  if (update.has_claim_handle()) return shard_of_handle(update.claim_handle(), shards);
  if (update.has_wants_kept_seq() || update.has_stance() || update.has_is_leaver())
    return shard_of(ConversationId::parse(update.conversation()).value(), shards);
  return shard_of(UserId(update.user()), shards);
}

void Reconciliation::send(UserId user, const ConversationId& conversation, Update update) {
  update.set_user(user.value());
  if (conversation != ConversationId()) update.set_conversation(conversation.str());
  const ShardId to = destination_of(update);
  state().is_elsewhere(to) ? send_(to, update) : receive(update);
}

void Reconciliation::receive(const Update& update) {
  CHASQUI_ASSERT(!state().is_elsewhere(destination_of(update)), "an update arrives at the process that has its shard");
  const UserId user(update.user());
  const ConversationId id = ConversationId::parse(update.conversation()).value_or(ConversationId());
  switch (update.body_case()) {
    case Update::kKnownBlock: return adopt_block(editor_, user, id.other_than(user), update.known_block());
    case Update::kWantsKeptSeq: return tell_kept_seq(*this, user, id);
    case Update::kKeptSeq:
      rewind_pending_work(editor_, user, id, update.kept_seq());
      return cut_hidden(editor_, user, id, update.kept_seq());
    case Update::kStance: return sync_gate(editor_, user, id, update.stance());
    case Update::kMembership: return index_membership(*this, user, id, update.membership());
    case Update::kInvited: return index_invitation(editor_, user, id, update.invited());
    case Update::kIsLeaver: return flag_leaver(editor_, user, id);
    case Update::kCheckHandle: return release_unused_handle(*this, update.check_handle(), user);
    case Update::kReleaseHandle: return editor_.remove(keys::handle(destination_of(update), update.release_handle()));
    case Update::kClaimHandle: return restore_handle(editor_, update.claim_handle(), user);
    case Update::kEntries:
    case Update::kFilePart:
    case Update::kRowChanges:
    case Update::BODY_NOT_SET: break;
  }
  CHASQUI_ASSERT(false, "an update has a body for a shard");
}

Reapplied begin_new_history(const State& state, const Plan& plan) {
  CHASQUI_ASSERT(!state.is_own, "one process has all shards");
  Reconciliation all(state, plan, nullptr);
  for (int round = 0; round < Reconciliation::rounds; ++round) all.run_round();
  return all.finish();
}

}  // namespace chasqui::restore
