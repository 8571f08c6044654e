// Repeats deletions and restrictive group changes as new events, so that devices which were offline learn of them.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/restore/steps.h"
#include "core/shard/about.h"
#include "core/shard/commands/commands.h"
#include "core/shard/gates.h"
#include "core/shard/group.h"
#include "core/shard/group_change.h"
#include "core/shard/group_grants.h"
#include "core/shard/sending.h"

namespace chasqui::restore {
namespace {

// No device sent this command. The Raft index makes its digest unique.
log::Send command_from(const shard::ShardView& view, UserId sender, client::Payload payload) {
  payload.set_nonce(
      std::string(chasqui::view(blake2b_256(absl::StrCat(view.index().value()))).substr(0, bounds::nonce_bytes)));
  log::Send command;
  command.set_sender(sender.value());
  command.set_payload(payload.SerializeAsString());
  command.set_digest(std::string(chasqui::view(blake2b_256(command.payload()))));
  command.set_about_kind(static_cast<std::uint32_t>(payload.about().kind()));
  command.set_about_seq(payload.about().seq());
  return command;
}

using shard::owner_of;

// All changes are made in the owner's name, because whoever made them may not have had the right at the restore point.
class GroupRestrictions {
 public:
  GroupRestrictions(Editor& editor, const Plan& plan, const keys::Parsed& key, const state::Group& latest,
                    Reapplied& counts)
      : editor_(editor), plan_(plan), shard_(key.shard), id_(key.conversation), latest_(latest), counts_(counts) {}

  void reapply() {
    if (group().members().empty()) return;
    const Seq head(plan_.latest->get<state::Header>(keys::header(shard_, id_)).value().head());
    const auto last = plan_.latest->get<client::Event>(keys::event(shard_, id_, head));
    if (last && last->change().has_delete_group()) deleted_at_ = head;
    set_role(owner_of(latest_), client::OWNER);
    restrict_entry();
    restrict_permissions();
    restrict_everyone();
    const state::Group before = group();
    for (const state::Member& member : before.members()) restrict_member(member);
    for (const std::uint64_t user : latest_.banned()) remove(UserId(user), true);
    if (deleted_at_ && !plan_.skips_deletions) {
      change([](client::GroupChange& next) { next.mutable_delete_group(); });
    } else if (const UserId owner = owner_of(before); has_left(owner)) {
      change([](client::GroupChange& next) { next.mutable_leave(); });
      if (shard::is_banned(latest_, owner)) remove(owner, true);
    }
  }

 private:
  [[nodiscard]] state::Group group() const {
    return editor_.state().get<state::Group>(keys::group(shard_, id_)).value_or(state::Group());
  }

  // For another reason than the deletion of the group.
  [[nodiscard]] bool has_left(UserId user) const {
    const auto former = plan_.latest->get<state::FormerMember>(keys::former(shard_, id_, user));
    return former && Seq(former->intervals().rbegin()->left()) != deleted_at_;
  }

  // Does nothing if the rules of groups refuse the change, for example because it is already in effect.
  void change(const std::function<void(client::GroupChange&)>& describe) {
    client::GroupChange change;
    describe(change);
    editor_.apply(shard_, [&](const shard::ShardView& view, shard::Effects& effects) {
      const state::Group& before = *view.group(id_);
      shard::Changer by{view, id_, owner_of(before), &before, shard::find_member(before, owner_of(before))};
      by.removal_keeps_grants = true;
      if (shard::refuse_change(by, change)) return;
      log::Send command = command_from(view, by.user, {});
      command.set_change(change.SerializeAsString());
      state::Header header = *view.header(id_);
      client::Event event = shard::next_event(view, command, header);
      event.set_withdraws_invitation(shard::withdraws_invitation(by, change));
      std::vector<UserId> gone;
      state::Group after = shard::carry_out_change(by, change, header, gone, effects);
      if (change.has_delete_group()) shard::schedule_erasure(view, id_, after, effects);
      ++(change.has_delete_group() ? counts_.deletions : counts_.group_changes);
      CHASQUI_ASSERT(event.seq() == header.head() && header.head() == view.header(id_)->head() + 1,
                     "a repeated change is one new event");
      *event.mutable_change() = change;
      effects.put(keys::event(shard_, id_, Seq(event.seq())), shard::serialize(event));
      effects.put(keys::group(shard_, id_), std::move(after));
      effects.put(keys::header(shard_, id_), std::move(header));
    });
  }

  void set_role(UserId user, std::uint32_t role) {
    change([&](client::GroupChange& next) {
      next.mutable_set_role()->set_user(user.value());
      next.mutable_set_role()->set_role(static_cast<client::GroupRole>(role));
    });
  }

  void remove(UserId user, bool bans) {
    change([&](client::GroupChange& next) {
      next.mutable_remove()->set_user(user.value());
      next.mutable_remove()->set_ban(bans);
    });
  }

  void restrict_member(const state::Member& member) {
    const UserId user(member.user());
    if (has_left(user)) return remove(user, false);
    const state::Member* later = shard::find_member(latest_, user);
    if (later == nullptr) return;
    if (later->role() < member.role()) set_role(user, later->role());
    if (later->muted_until_ms() <= member.muted_until_ms()) return;
    change([&](client::GroupChange& next) {
      next.mutable_mute()->set_user(user.value());
      next.mutable_mute()->set_until_ms(later->muted_until_ms());
    });
  }

  // Links and invitations that have ended or are used up stay so, whatever has ended them. A user who is a member in
  // the latest state keeps the invitation, in order to join again.
  void restrict_entry() {
    state::Group restored = group();
    std::vector<std::string> revoked;
    for (state::Link& link : *restored.mutable_links()) {
      const auto later = std::ranges::find(latest_.links(), link.secret_hash(), &state::Link::secret_hash);
      later == latest_.links().end() ? revoked.push_back(link.secret_hash()) : link.set_uses(later->uses());
    }
    const auto is_void = [this](std::uint64_t user) {
      return std::ranges::count(latest_.invited(), user) == 0 && shard::find_member(latest_, UserId(user)) == nullptr;
    };
    auto& invited = *restored.mutable_invited();
    invited.erase(std::remove_if(invited.begin(), invited.end(), is_void), invited.end());
    state::Group earlier;
    earlier.mutable_invitations()->Swap(restored.mutable_invitations());
    for (const std::uint64_t id : invited) {
      const UserId user(id);
      const state::Group& source =
          shard::has_invitation(latest_, user) ? latest_ : earlier;  // it may have a new sender
      if (const auto* invitation = shard::find_invitation(source, user)) *restored.add_invitations() = *invitation;
    }
    editor_.put(keys::group(shard_, id_), std::move(restored));
    for (const std::string& hash : revoked)
      change([&](client::GroupChange& next) { next.mutable_revoke_link()->set_secret_hash(hash); });
  }

  void restrict_permissions() {
    if (latest_.members().empty()) return;
    const state::GroupPermissions before = group().permissions();
    const state::GroupPermissions& later = latest_.permissions();
    const bool hides_history = before.history_to_newcomers() && !later.history_to_newcomers();
    if (later.send() <= before.send() && later.edit() <= before.edit() && later.add() <= before.add() && !hides_history)
      return;
    change([&](client::GroupChange& next) {
      client::GroupPermissions& strictest = *next.mutable_set_permissions();
      strictest.set_send(static_cast<client::GroupRole>(std::max(before.send(), later.send())));
      strictest.set_edit(static_cast<client::GroupRole>(std::max(before.edit(), later.edit())));
      strictest.set_add(static_cast<client::GroupRole>(std::max(before.add(), later.add())));
      strictest.set_history_to_newcomers(before.history_to_newcomers() && !hides_history);
    });
  }

  void restrict_everyone() {
    state::Group restored = group();
    const std::uint32_t role = latest_.permissions().mention_everyone();
    if (role <= restored.permissions().mention_everyone()) return;
    restored.mutable_permissions()->set_mention_everyone(role);
    editor_.put(keys::group(shard_, id_), std::move(restored));
  }

  Editor& editor_;
  const Plan& plan_;
  const ShardId shard_;
  const ConversationId id_;
  const state::Group& latest_;
  Reapplied& counts_;
  Seq deleted_at_;
};

}  // namespace

void reapply_deletion(Editor& editor, const Plan& plan, const keys::Parsed& key, const client::Event& latest,
                      Reapplied& counts) {
  if (latest.erased_by() == 0 || latest.about().kind() == client::About::EDIT) return;  // an edit goes with its message
  const ConversationId& id = key.conversation;
  const client::Event original =
      plan.latest->get<client::Event>(keys::event(key.shard, id, Seq(latest.erased_by()))).value_or(latest);
  editor.apply(key.shard, [&](const shard::ShardView& view, shard::Effects& effects) {
    std::optional<client::Event> target = view.event(id, Seq(latest.seq()));
    if (!target || target->digest() != latest.digest() || target->erased_by() != 0 || target->expired()) return;
    client::Payload payload;
    payload.mutable_about()->set_kind(client::About::DELETION);
    payload.mutable_about()->set_seq(latest.seq());
    const log::Send command = command_from(view, UserId(original.sender()), std::move(payload));
    state::Header header = *view.header(id);
    client::Event event = shard::next_event(view, command, header);
    event.set_withheld(original.withheld());
    event.set_by_moderator(original.by_moderator());
    if (!id.is_group()) shard::note_withheld(id, false, event, header);
    shard::carry_out(view, id, command, std::move(target), event, header, effects);
    CHASQUI_ASSERT(event.seq() == header.head() && header.head() == view.header(id)->head() + 1,
                   "a repeated deletion is one new event");
    effects.put(keys::event(key.shard, id, Seq(event.seq())), shard::serialize(event));
    effects.put(keys::header(key.shard, id), std::move(header));
    ++counts.deletions;
  });
}

void reapply_group(Editor& editor, const Plan& plan, const keys::Parsed& key, const state::Group& latest,
                   Reapplied& counts) {
  GroupRestrictions(editor, plan, key, latest, counts).reapply();
}

}  // namespace chasqui::restore
