// Rebuilds derived rows. A conversation is the source of its members' index entries, and a user is the source of their
// blocks. An index entry has been rebuilt if its version is in the new epoch's range.
#include <algorithm>
#include <map>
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

// Reads one conversation, and sends its members their index entries.
class ConversationIndexer {
 public:
  ConversationIndexer(Reconciliation& own, const keys::Parsed& key)
      : own_(own),
        state_(own.state()),
        shard_(key.shard),
        id_(key.conversation),
        header_(state_.get<state::Header>(keys::header(shard_, id_)).value_or(state::Header())) {}

  void index_direct() {
    for (const UserId user : std::set{id_.lower(), id_.higher()}) {
      const state::DirectMember& member = *shard::member(&header_, id_, user);
      exchange::Membership membership;
      membership.mutable_entry()->set_opened(member.opened());
      membership.mutable_entry()->set_trusted(member.trusted());
      membership.mutable_entry()->set_stance(member.stance());
      std::uint64_t head = header_.head();  // withheld events are never announced
      while (head > 0 && shard::as_seen(event(head), user).withheld()) --head;
      send(user, {head, member.read(), shard::told_counts(member.counts(), header_.messages())}, membership);
    }
  }

  void index_group(const state::Group& group) {
    const auto marks = state_.get<state::GroupMarks>(keys::group_marks(shard_, id_)).value_or(state::GroupMarks());
    exchange::Membership membership;
    membership.set_is_current_group_member(true);
    for (const UserId user : shard::member_users(group))
      send(user, {header_.head(), shard::marks_of(marks, user).read, counts(user, header_.messages())}, membership);
    send_invitations(group);
  }

  void index_former(UserId user, const state::FormerMember& former) {
    const std::uint64_t left = former.intervals().rbegin()->left();
    send(user, {left, former.read(), counts(user, event(left).messages())}, {});
  }

 private:
  [[nodiscard]] client::Event event(std::uint64_t seq) const {
    return state_.get<client::Event>(keys::event(shard_, id_, Seq(seq))).value_or(client::Event());
  }
  [[nodiscard]] Counts counts(UserId user, std::uint64_t messages) const {
    return shard::told_counts(
        state_.get<state::MemberCounts>(keys::member_counts(shard_, id_, user)).value_or(state::MemberCounts()),
        messages);
  }
  void send(UserId user, const IndexMarks& marks, const exchange::Membership& membership) {
    Update update;
    *update.mutable_membership() = membership;
    put_index_marks(marks, *update.mutable_membership()->mutable_entry());
    own_.send(user, id_, std::move(update));
  }

  // Only the user's shard knows whom they have blocked, so it gets each sender's newest invitation.
  void send_invitations(const state::Group& group) {
    std::map<std::uint64_t, Update> invited;
    for (const std::uint64_t user : group.invited()) invited[user];
    for (const state::GroupInvitation& invitation : group.invitations()) {
      if (!invitation.is_announced()) invited.erase(invitation.user());  // its end would not be announced either
    }
    for (std::uint64_t seq = header_.head(); seq > 0 && !invited.empty(); --seq) {
      const client::Event added = event(seq);
      for (const std::uint64_t user : seq == 1 ? added.change().create().invited() : added.change().add().invited()) {
        const auto found = invited.find(user);
        if (found == invited.end() || std::ranges::count(found->second.invited().senders(), added.sender()) > 0)
          continue;
        found->second.mutable_invited()->add_seqs(seq);
        found->second.mutable_invited()->add_senders(added.sender());
      }
    }
    for (auto& [user, update] : invited) {
      if (update.has_invited()) own_.send(UserId(user), id_, std::move(update));
    }
  }

  Reconciliation& own_;
  const State& state_;
  const ShardId shard_;
  const ConversationId id_;
  const state::Header header_;
};

std::uint32_t stance_of(const State& state, UserId user, UserId other) {
  return state.get<state::Gate>(keys::gate(shard_of(user, state.shards), user, other)).value_or(state::Gate()).stance();
}

void put_entry(Editor& editor, UserId user, const ConversationId& id, state::Index entry) {
  editor.apply(shard_of(user, editor.state().shards), [&](const shard::ShardView& view, shard::Effects& effects) {
    if (view.account(user) == nullptr) return;
    const state::Index* old = view.index_entry(user, id);
    const Seq known(old == nullptr ? 0 : old->head());
    if (shard::queues_events(*view.account(user), view.level()) && known < Seq(entry.head())) {
      shard::add_pending_work(view, user, id.bytes(), known, Seq(entry.head()), effects);
    }
    if (old != nullptr && old->version() >= editor.first_index()) {  // a former member who is invited again
      entry.set_invited(old->invited());
      entry.set_invitation_ended(old->invitation_ended());
      entry.set_version(old->version());
    } else {
      entry.set_version(view.index().value());
      shard::move_version(view, user, Version(entry.version()), {Version(), id}, effects);
    }
    entry.set_hides(view.hidden(user, id) != nullptr ? 1 : 0);
    effects.put(keys::index(view.shard(), user, id), std::move(entry));
  });
}

}  // namespace

void send_index_entries(Reconciliation& own, const keys::Parsed& key, const Row& row) {
  using enum keys::Kind;
  if (key.kind == Header && !key.conversation.is_group()) ConversationIndexer(own, key).index_direct();
  if (key.kind == Group) ConversationIndexer(own, key).index_group(State::decode<state::Group>(row.value));
  if (key.kind == Former)
    ConversationIndexer(own, key).index_former(key.user, State::decode<state::FormerMember>(row.value));
}

void index_membership(Reconciliation& own, UserId user, const ConversationId& id,
                      const exchange::Membership& membership) {
  const ShardId home = shard_of(user, own.state().shards);
  state::Index entry = membership.entry();
  if (membership.is_current_group_member() && own.state().store.get(shard::deleted_key(home, user))) {
    own.editor().apply(home, [&](const shard::ShardView& view, shard::Effects& effects) {
      shard::add_pending_work(view, user, id.bytes(), Seq(), Seq(), effects);  // to leave the group
    });
  }
  if (!id.is_group()) {
    entry.set_stance(stance_of(own.state(), user, id.other_than(user)));
    if (entry.stance() != membership.entry().stance()) send_stance(own, user, id);
    // The shards were captured at different times, and the index of a deleted user does not survive the restore.
    if (own.is_leaver(user) && !id.is_with_oneself()) {
      Update update;
      update.set_is_leaver(true);
      own.send(user, id, std::move(update));
    }
    if (entry.head() == 0 && entry.stance() == state::NOTHING_SAID) return;
  }
  put_entry(own.editor(), user, id, std::move(entry));
}

void index_invitation(Editor& editor, UserId user, const ConversationId& id, const exchange::Invited& invited) {
  const State& state = editor.state();
  const auto is_heard = [&](std::uint64_t sender) { return stance_of(state, user, UserId(sender)) != state::BLOCKED; };
  const auto sender = std::ranges::find_if(invited.senders(), is_heard);
  if (sender == invited.senders().end()) return;
  state::Index entry;
  entry.set_invited(invited.seqs(static_cast<int>(sender - invited.senders().begin())));
  // Only the user's index records a decline.
  const auto old = state.get<state::Index>(keys::index(shard_of(user, state.shards), user, id));
  if (old && old->invited() > old->head() && old->invitation_ended() == old->invited())
    entry.set_invitation_ended(entry.invited());
  put_entry(editor, user, id, std::move(entry));
}

void ask_kept_seq(Reconciliation& own, UserId user, const ConversationId& id) {
  Update update;
  update.set_wants_kept_seq(true);
  own.send(user, id, std::move(update));
}

void tell_kept_seq(Reconciliation& own, UserId user, const ConversationId& id) {
  Update update;
  update.set_kept_seq(last_kept_seq(own.state(), id));
  own.send(user, id, std::move(update));
}

// A range or a star above the restore point would apply to the new events that reuse its numbers.
void cut_hidden(Editor& editor, UserId user, const ConversationId& id, std::uint64_t kept) {
  const std::string key = keys::hidden(shard_of(user, editor.state().shards), user, id);
  const auto stored = editor.state().get<state::Hidden>(key);
  if (!stored) return;
  shard::ChatRow chat = shard::ChatRow::of(&*stored);
  chat.hidden.truncate(Seq(kept));
  chat.settings.set_deleted_seq(std::min(chat.settings.deleted_seq(), kept));
  wire::remove_seqs(*chat.settings.mutable_starred(), [&](std::uint64_t seq) { return seq > kept; });
  state::Hidden hidden = chat.encode();
  hidden.ByteSizeLong() == 0 ? editor.remove(key) : editor.put(key, std::move(hidden));
}

void send_stance(Reconciliation& own, UserId user, const ConversationId& id) {
  Update update;
  update.set_stance(stance_of(own.state(), user, id.other_than(user)));
  own.send(user, id, std::move(update));
}

void sync_gate(Editor& editor, UserId user, const ConversationId& id, std::uint32_t stance) {
  editor.apply(shard_of(id, editor.state().shards), [&](const shard::ShardView& view, shard::Effects& effects) {
    state::Header row = shard::header_or_new(view.header(id), id);
    if (shard::member(row, id, user).stance() == stance) return;
    shard::learn_stance(view, row, id, user, stance, editor.first_index(), effects);
    effects.put(keys::header(view.shard(), id), std::move(row));
  });
}

void flag_leaver(Editor& editor, UserId user, const ConversationId& id) {
  const std::string key = keys::header(shard_of(id, editor.state().shards), id);
  state::Header header = editor.state().get<state::Header>(key).value();
  shard::member(header, id, user).set_leaver_flag(editor.first_index());
  editor.put(key, std::move(header));
}

}  // namespace chasqui::restore
