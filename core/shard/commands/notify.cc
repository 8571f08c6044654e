// What other shards' feeds owe to the users of this one: up to where a conversation goes (head), up to where the
// user has read it, and what of it is unread. Merged by max into the user's index; never cut at the head, since an
// index may lag behind it. And to its conversations: what a user has said of the other (core/shard/gates.h).
//
// Invariants of the index: (1) an entry's version is the Raft index of its last change; (2) the row `U user v version`
// names, in ascending order, exactly the conversations whose entry has that version: one live row for each entry;
// (3) so a scan of versions above v, downwards, meets each conversation that changed since v once, newest first.
//
// A mark for a user who is not here, or who is no member, is dropped in silence: "no such user" is an acknowledgement.
#include <algorithm>
#include <cstdint>
#include <map>

#include "absl/container/inlined_vector.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/owed.h"
#include "core/shard/access.h"
#include "core/shard/chat_row.h"
#include "core/shard/commands/commands.h"
#include "core/shard/direct.h"
#include "core/shard/gates.h"
#include "core/shard/group_work.h"
#include "core/shard/leavers.h"
#include "core/shard/push_queue.h"
#include "core/shard/records.h"
#include "core/shard/versions.h"

namespace chasqui::shard {
namespace {

using ByConversation = std::map<ConversationId, Owed>;

std::map<UserId, ByConversation> merged(const log::Notify& command) {
  std::map<UserId, ByConversation> users;
  for (const log::IndexMark& mark : command.marks()) {
    const auto conversation = ConversationId::parse(mark.conversation());
    const UserId user(mark.user());
    if (!conversation || !is_valid(user)) continue;
    if (!conversation->is_group() && !conversation->has_direct_member(user)) continue;
    users[user][*conversation].merge(Owed::of(mark));
  }
  return users;
}

// Of what this entry changes.
Version version_of(const ShardView& view) {
  return Version(view.index().value());
}

// What is not there yet is taken to be open.
client::Gate gate_before(const state::Index* entry, const ConversationId& conversation) {
  return entry == nullptr ? client::OPEN : gate_of(*entry, conversation);
}

// A join request is recorded among the admin's chat settings, which every device already follows. Returns whether it is
// new, in which case the caller counts the change in the index entry. Only a shard at level 13 sends one, so no older
// node is left.
bool store_join_request(const ShardView& view, UserId user, const ConversationId& conversation, const Owed& owed,
                        Effects& effects) {
  if (owed.join_request == 0) return false;
  ChatRow chat = ChatRow::of(view.hidden(user, conversation));
  if (owed.join_request <= chat.settings.join_request()) return false;
  chat.settings.set_join_request(owed.join_request);
  effects.put(keys::hidden(view.shard(), user, conversation), chat.encode());
  return true;
}

void merge_into_index(const ShardView& view, UserId user, const state::Account& account, const ByConversation& told,
                      Effects& effects) {
  const Version now = version_of(view);
  absl::InlinedVector<ChangedEntry, 4> changed;
  PushUpdate pushes(view, user, account);
  for (const auto& [conversation, owed] : told) {
    const state::Index* stored = view.index_entry(user, conversation);
    const state::Index& before = stored == nullptr ? state::Index::default_instance() : *stored;
    IndexMarks now_known = index_marks_of(before);
    const bool is_news = !now_known.covers(owed.marks()) || (owed.opened && !before.opened()) ||
                         owed.invited > before.invited() || owed.invitation_ended > before.invitation_ended() ||
                         (owed.trusted && !before.trusted());
    const bool is_join_requested = store_join_request(view, user, conversation, owed, effects);
    if (!is_news && !is_join_requested) continue;
    IndexMarks of_events = now_known;
    now_known.merge(owed.marks());
    of_events.merge({now_known.head, 0, {now_known.counts.messages, 0, 0, 0}});
    state::Index after = before;
    if (stored == nullptr && !conversation.is_group()) {
      const state::Gate* gate = view.gate(user, conversation.other_than(user));
      if (gate != nullptr) after.set_stance(gate->stance());
    }
    after.set_opened(before.opened() || owed.opened);
    after.set_trusted(before.trusted() || owed.trusted);  // only a shard at level 12 sends it
    after.set_invited(std::max(before.invited(), owed.invited));
    // This does not wait for this shard's level. Only a group's shard at level 11 sends it, so no older node is left.
    after.set_invitation_ended(std::max(before.invitation_ended(), owed.invitation_ended));
    if (is_join_requested) after.set_hides(before.hides() + 1);
    put_index_marks(now_known, after);
    CHASQUI_ASSERT(index_marks_of(after).covers(owed.marks()), "an index entry holds all that is acknowledged");
    after.set_version(now.value());
    changed.push_back({Version(before.version()), conversation});
    // Nobody is told of an entry without a head, but of its gate; with the head, then, of all that it holds.
    const bool is_more = before.head() == 0 || !of_events.covers(now_known);
    const client::Gate gate = gate_of(after, conversation);
    // A new version hides the entry from a device that is paging through the index, so even a repetition is pushed.
    const bool is_about_invitation = is_invitation(before) || after.invited() > after.head();
    const bool gate_is_news =
        gate != gate_before(stored, conversation) || is_about_invitation || (after.head() == 0 && gate != client::OPEN);
    effects.consequences.push_back(IndexMoved{user, conversation, now_known, is_more, now, after.hides(), gate,
                                              is_invitation(after), gate_is_news});
    // The review that followed the suspension could not find this group in the index.
    if (before.head() == 0 && after.head() != 0 && conversation.is_group() && account.security().is_suspended())
      add_group_work(view, user, GroupWorkKind::Review, effects);
    pushes.add(conversation, before, after, is_join_requested);
    effects.put(keys::index(view.shard(), user, conversation), std::move(after));
  }
  std::ranges::sort(changed);
  if (!changed.empty()) move_versions(view, user, now, changed, effects);
  pushes.store(effects);
}

// A bot's new events await its webhook or poll. A deleted user must also leave a group that the index did not list yet.
void add_work(const ShardView& view, UserId user, const state::Account* account, const ByConversation& updates,
              Effects& effects) {
  const bool has_work = account != nullptr ? queues_events(*account, view.level())
                                           : view.record(deleted_key(view.shard(), user)) != nullptr;
  if (!has_work) return;
  for (const auto& [conversation, update] : updates) {
    const state::Index* entry = view.index_entry(user, conversation);
    const Seq known(entry == nullptr ? 0 : entry->head());
    if (Seq(update.head) <= known || (account == nullptr && !conversation.is_group())) continue;
    add_pending_work(view, user, conversation.bytes(), known, Seq(update.head), effects);
  }
}

// A first message may have been on its way while the leaver's index was searched for conversations.
void flag_unlisted(const ShardView& view, UserId user, const state::Account* account, const ByConversation& updates,
                   Effects& effects) {
  if (view.level() < levels::organizations) return;
  const bool is_leaver =
      account != nullptr ? account->security().is_suspended() : view.record(deleted_key(view.shard(), user)) != nullptr;
  if (!is_leaver) return;
  for (const auto& [conversation, update] : updates) {
    if (conversation.is_group() || update.head == 0) continue;
    const state::Index* entry = view.index_entry(user, conversation);
    if (entry == nullptr || entry->head() == 0)
      add_leaver_work(view, leaver_work_key(view.shard(), user, conversation.bytes()), effects);
  }
}

// What a user says of another goes to the shard of their conversation, which may be new there.
void merge_into_header(const ShardView& view, UserId user, const ConversationId& conversation, const Owed& owed,
                       std::map<ConversationId, state::Header>& headers, Effects& effects) {
  const bool is_here = shard_of(conversation, view.shards()) == view.shard() ||
                       first_cell_shard_of(conversation, view.shards()) == view.shard();  // as older versions apply it
  if (conversation.is_group() || !is_here) return;
  auto header = headers.find(conversation);
  if (header == headers.end()) {
    const state::Header* stored = view.header(conversation);
    const state::DirectMember* before = member(stored, conversation, user);
    const bool is_news = before == nullptr || before->stance_version() < owed.stance_version;
    if (!is_news || conversation.is_with_oneself()) return;
    header = headers.emplace(conversation, header_or_new(stored, conversation)).first;
  }
  learn_stance(view, header->second, conversation, user, owed.stance, owed.stance_version, effects);
}

}  // namespace

Effects notify(const ShardView& view, const log::Notify& command) {
  if (command.marks_size() > marks_max) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            absl::StrCat("the notify command has ", command.marks_size(), " marks, but the limit is ",
                                         marks_max, ": split it"));
  }
  Effects effects;
  effects.changes.reserve(3 * static_cast<std::size_t>(command.marks_size()));  // an index row and two version rows
  std::map<ConversationId, state::Header> headers;                              // both members of one may say something
  for (const auto& [user, told] : merged(command)) {
    const state::Account* account = view.account(user);
    add_work(view, user, account, told, effects);
    flag_unlisted(view, user, account, told, effects);
    if (account != nullptr) merge_into_index(view, user, *account, told, effects);
    for (const auto& [conversation, owed] : told) {
      if (owed.is_stance()) merge_into_header(view, user, conversation, owed, headers, effects);
    }
  }
  for (auto& [conversation, header] : headers) {
    effects.put(keys::header(view.shard(), conversation), std::move(header));
  }
  return effects;
}

}  // namespace chasqui::shard
