// Rebuilds derived rows. A conversation is the source of its members' index entries, and a user is the source of their
// blocks. An index entry has been rebuilt if its version is in the new epoch's range.
#include <algorithm>
#include <set>

#include "core/base/seq_ranges.h"
#include "core/restore/steps.h"
#include "core/shard/access.h"
#include "core/shard/chat_row.h"
#include "core/shard/counts.h"
#include "core/shard/direct.h"
#include "core/shard/gates.h"
#include "core/shard/group.h"
#include "core/shard/records.h"
#include "core/shard/versions.h"
#include "core/wire/chat_settings.h"

namespace chasqui::restore {
namespace {

class Rebuild {
 public:
  explicit Rebuild(Editor& editor) : editor_(editor), state_(editor.state()) {}

  void run() {
    using enum keys::Kind;
    state_.for_each(false, [this](const keys::Parsed& key, const Row& row) {
      if (key.kind == Hidden) cut_hidden(key, row);
      if (key.kind == Handle) note_leaver(UserId(State::decode<state::Handle>(row.value).user()));
      if (const UserId user = user_outside_first_cell(state_, key)) note_leaver(user);
      if (key.kind == Gate) sync_gate(key.user, ConversationId::direct(key.user, UserId(key.number)));
    });
    state_.for_each(false, [this](const keys::Parsed& key, const Row& row) {
      if (key.kind == Header && !key.conversation.is_group()) {
        index_direct(key.conversation, State::decode<state::Header>(row.value));
        flag_leavers(key);
      }
      if (key.kind == Group) index_group(key.shard, key.conversation, State::decode<state::Group>(row.value));
      if (key.kind == Former) index_former(key, State::decode<state::FormerMember>(row.value));
    });
    state_.for_each(false, [this](const keys::Parsed& key, const Row& row) {
      if (key.kind == Index && State::decode<state::Index>(row.value).version() < editor_.first_index())
        editor_.remove(row.key);
    });
  }

 private:
  [[nodiscard]] state::Header header(const ConversationId& id) const {
    return state_.get<state::Header>(keys::header(shard_of(id, state_.shards), id)).value_or(state::Header());
  }
  [[nodiscard]] client::Event event(const ConversationId& id, std::uint64_t seq) const {
    return state_.get<client::Event>(keys::event(shard_of(id, state_.shards), id, Seq(seq))).value_or(client::Event());
  }
  [[nodiscard]] std::uint32_t stance(UserId user, UserId other) const {
    return state_.get<state::Gate>(keys::gate(shard_of(user, state_.shards), user, other))
        .value_or(state::Gate())
        .stance();
  }
  // Only the user's index records a decline. Call this before the entry is rebuilt.
  [[nodiscard]] bool has_declined(UserId user, const ConversationId& id) const {
    const auto entry = state_.get<state::Index>(keys::index(shard_of(user, state_.shards), user, id));
    return entry && entry->invited() > entry->head() && entry->invitation_ended() == entry->invited();
  }
  [[nodiscard]] Counts counts(ShardId shard, const ConversationId& id, UserId user, std::uint64_t messages) const {
    return shard::told_counts(
        state_.get<state::MemberCounts>(keys::member_counts(shard, id, user)).value_or(state::MemberCounts()),
        messages);
  }

  // A range or a star above the restore point would apply to the new events that reuse its numbers.
  void cut_hidden(const keys::Parsed& key, const Row& row) {
    const auto stored = State::decode<state::Hidden>(row.value);
    shard::ChatRow chat = shard::ChatRow::of(&stored);
    const std::uint64_t last = last_kept_seq(state_, key.conversation);
    chat.hidden.truncate(Seq(last));
    chat.settings.set_deleted_seq(std::min(chat.settings.deleted_seq(), last));
    wire::remove_seqs(*chat.settings.mutable_starred(), [&](std::uint64_t seq) { return seq > last; });
    state::Hidden hidden = chat.encode();
    last == 0 || hidden.ByteSizeLong() == 0 ? editor_.remove(row.key) : editor_.put(row.key, std::move(hidden));
  }

  void sync_gate(UserId user, const ConversationId& id) {
    const std::uint32_t wanted = stance(user, id.other_than(user));
    editor_.apply(shard_of(id, state_.shards), [&](const shard::ShardView& view, shard::Effects& effects) {
      state::Header row = shard::header_or_new(view.header(id), id);
      if (shard::member(row, id, user).stance() == wanted) return;
      shard::learn_stance(view, row, id, user, wanted, editor_.first_index(), effects);
      effects.put(keys::header(view.shard(), id), std::move(row));
    });
  }

  void note_leaver(UserId user) {
    const auto account = state_.get<state::Account>(keys::account(shard_of(user, state_.shards), user));
    if (!account || account->security().is_suspended()) leavers_.insert(user);
  }

  // The shards were captured at different times, and the index of a deleted user does not survive the restore.
  void flag_leavers(const keys::Parsed& key) {
    for (const UserId user : {key.conversation.lower(), key.conversation.higher()}) {
      if (!leavers_.contains(user) || key.conversation.is_with_oneself()) continue;
      state::Header row = header(key.conversation);
      shard::member(row, key.conversation, user).set_leaver_flag(editor_.first_index());
      editor_.put(keys::header(key.shard, key.conversation), std::move(row));
    }
  }

  void put_entry(UserId user, const ConversationId& id, const IndexMarks& marks, state::Index entry = {}) {
    put_index_marks(marks, entry);
    editor_.apply(shard_of(user, state_.shards), [&](const shard::ShardView& view, shard::Effects& effects) {
      if (view.account(user) == nullptr) return;
      const state::Index* old = view.index_entry(user, id);
      const Seq known(old == nullptr ? 0 : old->head());
      if (shard::queues_events(*view.account(user), view.level()) && known < Seq(marks.head)) {
        shard::add_pending_work(view, user, id.bytes(), known, Seq(marks.head), effects);
      }
      if (old != nullptr && old->version() >= editor_.first_index()) {  // a former member who is invited again
        entry.set_invited(old->invited());
        entry.set_invitation_ended(old->invitation_ended());
        entry.set_version(old->version());
      } else {
        entry.set_version(view.index().value());
        shard::move_versions(view, user, Version(entry.version()), {}, {id.str()}, effects);
      }
      entry.set_hides(view.hidden(user, id) != nullptr ? 1 : 0);
      effects.put(keys::index(view.shard(), user, id), std::move(entry));
    });
  }

  void index_direct(const ConversationId& id, const state::Header& row) {
    for (const UserId user : std::set{id.lower(), id.higher()}) {
      const state::DirectMember& member = *shard::member(&row, id, user);
      state::Index entry;
      entry.set_opened(member.opened());
      entry.set_trusted(member.trusted());
      entry.set_stance(stance(user, id.other_than(user)));
      if (entry.stance() != member.stance()) sync_gate(user, id);
      std::uint64_t head = row.head();  // withheld events are never announced
      while (head > 0 && shard::as_seen(event(id, head), user).withheld()) --head;
      if (head == 0 && entry.stance() == state::NOTHING_SAID) continue;
      put_entry(user, id, {head, member.read(), shard::told_counts(member.counts(), row.messages())}, std::move(entry));
    }
  }

  void index_group(ShardId shard, const ConversationId& id, const state::Group& group) {
    const state::Header row = header(id);
    const auto marks = state_.get<state::GroupMarks>(keys::group_marks(shard, id)).value_or(state::GroupMarks());
    for (const UserId user : shard::member_users(group)) {
      put_entry(user, id, {row.head(), shard::marks_of(marks, user).read, counts(shard, id, user, row.messages())});
    }
    std::set<std::uint64_t> invited(group.invited().begin(), group.invited().end());
    for (const state::GroupInvitation& invitation : group.invitations()) {
      if (!invitation.is_announced()) invited.erase(invitation.user());  // its end would not be announced either
    }
    for (std::uint64_t seq = row.head(); seq > 0 && !invited.empty(); --seq) {
      const client::Event added = event(id, seq);
      for (const std::uint64_t user : seq == 1 ? added.change().create().invited() : added.change().add().invited()) {
        if (stance(UserId(user), UserId(added.sender())) == state::BLOCKED || invited.erase(user) == 0) continue;
        state::Index entry;
        entry.set_invited(seq);
        if (has_declined(UserId(user), id)) entry.set_invitation_ended(seq);
        put_entry(UserId(user), id, {}, std::move(entry));
      }
    }
  }

  void index_former(const keys::Parsed& key, const state::FormerMember& former) {
    const std::uint64_t left = former.intervals().rbegin()->left();
    const std::uint64_t messages = event(key.conversation, left).messages();
    put_entry(key.user, key.conversation,
              {left, former.read(), counts(key.shard, key.conversation, key.user, messages)});
  }

  Editor& editor_;
  const State& state_;
  std::set<UserId> leavers_;
};

}  // namespace

void rebuild_derived_rows(Editor& editor) {
  Rebuild(editor).run();
}

}  // namespace chasqui::restore
