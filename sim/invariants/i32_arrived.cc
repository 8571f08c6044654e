#include "sim/invariants/i32_arrived.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "proto/state.pb.h"

namespace chasqui::sim {
namespace {

// A setting holds at once, but what was told before it stands, and what it lets through comes with the next question.
constexpr Time setting_known_after = 70 * second;

}  // namespace

void Arrived::see(Time at, const Fact& fact) {
  if (const auto* committed = fact.get_if<EntryCommitted>()) {
    for (const LoggedCommand& command : committed->entry.commands) {
      if (const auto* privacy = std::get_if<LoggedPrivacy>(&command)) changed_at_[privacy->user] = at;
      if (const auto* said = std::get_if<LoggedGate>(&command)) changed_at_[said->user] = at;
      if (const auto* mark = std::get_if<LoggedMark>(&command)) {
        std::vector<Moved>& moves = marks_[{mark->conversation, mark->user}];
        const Moved before = moves.empty() ? Moved() : moves.back();
        if (mark->delivered <= before.delivered && mark->read <= before.read) continue;
        moves.push_back({at, std::max(before.delivered, mark->delivered), std::max(before.read, mark->read),
                         model_.marks_told(mark->conversation, mark->user)});
      }
    }
  } else if (fact.is<Healed>() || fact.is<PathChanged>() || fact.is<LeadChanged>() || fact.is<PeersLinked>()) {
    fault_ended_at_ = at;
  } else if (const auto* ticks_listed = fact.get_if<TicksListed>()) {
    ticks(at, *ticks_listed);
  } else if (const auto* gate_listed = fact.get_if<GateListed>()) {
    gate(at, *gate_listed);
  } else if (const auto* presence_listed = fact.get_if<PresenceListed>()) {
    presence(at, *presence_listed);
  } else if (const auto* invitation_listed = fact.get_if<InvitationListed>()) {
    invitation(at, *invitation_listed);
  }
}

void Arrived::invitation(Time at, const InvitationListed& fact) {
  const Model::IndexEntry entry = model_.index_entry(fact.user, fact.conversation);
  if (entry.invited <= entry.head) return;  // they are not, or were not to be told
  const GroupModel* group = model_.group(fact.conversation);
  if (!entry.is_invitation() || (group != nullptr && group->grants().must_not_show(fact.user, entry.invited))) {
    return check(!fact.is_invitation, at, [&] {
      return absl::StrCat("device ", fact.device, " still shows the ended invitation of user ", fact.user.value(),
                          " to ", fact.conversation.hex());
    });
  }
  check(fact.is_invitation, at, [&] {
    return absl::StrCat("device ", fact.device, " does not show that user ", fact.user.value(), " is invited to ",
                        fact.conversation.hex());
  });
}

// The watermarks that have had enough time to arrive.
Model::Marks Arrived::due_marks(Time at, const TicksListed& fact) const {
  if (fact.is_final) return model_.marks_told(fact.conversation, fact.other);
  const auto moves = marks_.find({fact.conversation, fact.other});
  if (moves == marks_.end()) return {};
  const auto recent = std::ranges::upper_bound(moves->second, at - convergence_time, {}, &Moved::at);
  return recent == moves->second.begin() ? Model::Marks() : std::prev(recent)->told;
}

// In a large group they are counted; and each hears of the other only while both are members.
bool Arrived::are_told_each(const TicksListed& fact, Seq own) const {
  const GroupModel* group = model_.group(fact.conversation);
  const auto was_there = [&](UserId user) { return group->is_member(user) && group->joined(user) <= own; };
  return group != nullptr && group->size() <= bounds::receipt_names_max && was_there(fact.user) &&
         was_there(fact.other) && !model_.event(fact.conversation, own)->is_change;
}

// Of the last message of this user's own.
void Arrived::ticks(Time at, const TicksListed& fact) {
  if (at < fault_ended_at_ + convergence_time) return;
  Seq own = std::min(fact.taken, model_.head(fact.conversation));
  while (own && model_.event(fact.conversation, own)->sender != fact.user) own = Seq(own.value() - 1);
  if (own && fact.conversation.is_group() && !are_told_each(fact, own)) return;
  if (!own || model_.is_deleted(fact.conversation, own)) return;  // The device may never have seen a deleted one.
  const Model::Marks told = due_marks(at, fact);
  const bool hears_of_reading =
      !model_.accounts().settings(fact.user).reads_private && !changed_at_.contains(fact.user);
  const bool is_read = hears_of_reading && told.read >= own;
  const bool is_delivered = told.delivered >= own;
  check((!is_delivered || fact.delivered >= own) && (!is_read || fact.read >= own), at, [&] {
    return absl::StrCat("device ", fact.device, " knows that user ", fact.other.value(), " has ",
                        fact.conversation.hex(), " delivered to ", fact.delivered.value(), " and read to ",
                        fact.read.value(), ", and has not heard of its own message ", own.value(), ": ",
                        told.delivered.value(), " and ", told.read.value());
  });
}

// client.proto, Gate: OPEN once the user has written there or accepted, REQUEST while the other alone has written.
void Arrived::gate(Time at, const GateListed& fact) {
  const Model::Conversation* known = model_.conversation(fact.conversation);
  if (known == nullptr || !model_.last_for(fact.conversation, fact.user)) return;
  const auto own = known->gates.find(fact.user);
  const bool has_written = own != known->gates.end() && own->second.has_written;
  const std::uint32_t stance = model_.accounts().stance(fact.user, fact.other);
  const bool trusts = own != known->gates.end() && own->second.trusts;
  const bool is_open = has_written || trusts || stance == state::ACCEPTED;
  const client::Gate right = stance == state::BLOCKED ? client::BLOCKED : is_open ? client::OPEN : client::REQUEST;
  check(fact.gate == right, at, [&] {
    return absl::StrCat("device ", fact.device, " of user ", fact.user.value(), " shows the gate towards user ",
                        fact.other.value(), " as ", client::Gate_Name(fact.gate), ", and it is ",
                        client::Gate_Name(right));
  });
}

void Arrived::presence(Time at, const PresenceListed& fact) {
  if (at < fault_ended_at_ + convergence_time) return;
  const AccountsModel& accounts = model_.accounts();
  for (const UserId user : {fact.user, fact.other}) {
    const auto changed = changed_at_.find(user);
    if (changed != changed_at_.end() && at <= changed->second + setting_known_after) return;
  }
  if (!fact.is_there) {
    return check(!fact.is_online, at, [&] {
      return absl::StrCat("device ", fact.device, " shows user ", fact.other.value(), " as online, who left long ago");
    });
  }
  const bool is_blocked = accounts.stance(fact.user, fact.other) == state::BLOCKED ||
                          accounts.stance(fact.other, fact.user) == state::BLOCKED;
  if (is_blocked || accounts.settings(fact.other).presence != client::EVERYONE) return;
  check(fact.is_online, at, [&] {
    return absl::StrCat("device ", fact.device, " watches user ", fact.other.value(),
                        ", who is connected, and does not see it");
  });
}

}  // namespace chasqui::sim
