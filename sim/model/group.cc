#include "sim/model/group.h"

#include <algorithm>

#include "core/base/digest.h"

namespace chasqui::sim {
namespace {

using client::GroupChange;

// "at most 1,023, each once"; "up to 8 intervals"; limits of docs/reference/limits.md.
constexpr std::size_t members_most = 1'024;
constexpr std::size_t links_most = 10;
constexpr std::size_t banned_most = 1'024;
constexpr std::size_t requests_most = 100;
constexpr std::uint32_t grants_level = 11;
constexpr std::uint32_t succession_level = 12;
constexpr std::uint32_t alerts_level = 13;

template <class Users>
bool each_once(const Users& users) {
  std::set<std::uint64_t> all(users.begin(), users.end());
  return all.size() == static_cast<std::size_t>(users.size()) && !all.contains(0) &&
         (all.empty() || *all.rbegin() <= user_id_max);
}

}  // namespace

bool GroupModel::may_know(const ConversationId& id, UserId user, bool took_numbers, LogTime now,
                          const GroupChange* change) const {
  if (knew(user) || took_numbers) return true;
  if (change == nullptr) return false;
  if (change->has_create()) return !exists_ && id.is_group_of(user);
  return change->has_join() && may_join(user, now, change->join().secret());
}

// By a link that works, or (without one) as one who is invited.
bool GroupModel::may_join(UserId user, LogTime now, const std::string& secret) const {
  if (!secret.empty()) return open_link(user, now, secret) != nullptr;
  return grants_.is_invited(user);
}

const GroupGrantsModel::Link* GroupModel::open_link(UserId user, LogTime now, const std::string& secret) const {
  if (members_.empty() || secret.size() != 16 || banned_.contains(user)) return nullptr;
  const auto link = grants_.links().find(std::string(view(blake2b_256(secret))));
  if (link == grants_.links().end()) return nullptr;
  const bool is_old = link->second.expires_ms != 0 && now.ms >= link->second.expires_ms;
  const bool is_used = link->second.uses_max != 0 && link->second.uses >= link->second.uses_max;
  return is_old || is_used ? nullptr : &link->second;
}

bool GroupModel::is_admin(UserId user) const {
  const auto member = members_.find(user);
  return member != members_.end() && member->second.role != client::MEMBER;
}

bool GroupModel::above(UserId actor, UserId other) const {
  const auto target = members_.find(other);
  return is_admin(actor) && (target == members_.end() || target->second.role < members_.at(actor).role);
}

std::uint32_t GroupModel::refuses_message(UserId user, LogTime now, const LoggedSend& send) const {
  const auto member = members_.find(user);
  if (member == members_.end() || member->second.muted_until_ms > now.ms || member->second.role < may_.send()) {
    return client::PERMISSION_DENIED;
  }
  const bool edits = send.timer_s || send.about_kind == client::About::PIN || send.about_kind == client::About::UNPIN;
  if (edits && member->second.role < may_.edit()) return client::PERMISSION_DENIED;
  const bool is_about = send.about_kind != client::About::NOTHING;
  return is_about && !sees(user, send.about) ? std::uint32_t{client::NOT_FOUND} : 0;
}

bool GroupModel::must_be_let_in(UserId user, LogTime now, const GroupChange& change) const {
  if (!change.has_join() || is_member(user)) return false;
  const GroupGrantsModel::Link* link = open_link(user, now, change.join().secret());
  return link != nullptr && link->asks_approval;
}

bool GroupModel::ask(UserId user) {
  if (std::find(requests_.begin(), requests_.end(), user) != requests_.end()) return false;
  requests_.push_back(user);
  if (requests_.size() > requests_most) requests_.pop_front();
  return true;
}

std::uint32_t GroupModel::refuses(std::uint32_t level, UserId user, LogTime now, const GroupChange& change) const {
  if (change.has_create()) {
    const auto& others = change.create().members();
    if (!each_once(others) || std::count(others.begin(), others.end(), user.value()) > 0) {
      return client::INVALID_ARGUMENT;
    }
    return exists_ || static_cast<std::size_t>(others.size()) >= members_most
               ? std::uint32_t{client::FAILED_PRECONDITION}
               : 0;
  }
  if (change.has_join()) {
    if (is_member(user)) return client::FAILED_PRECONDITION;
    if (!may_join(user, now, change.join().secret())) return client::PERMISSION_DENIED;
    return members_.size() >= members_most ? std::uint32_t{client::FAILED_PRECONDITION} : 0;
  }
  const auto self = members_.find(user);
  if (self == members_.end()) return client::PERMISSION_DENIED;
  const client::GroupRole role = self->second.role;
  switch (change.what_case()) {
    case GroupChange::kAdd: {
      const auto& users = change.add().users();
      if (users.empty() || !each_once(users)) return client::INVALID_ARGUMENT;
      if (role < may_.add()) return client::PERMISSION_DENIED;
      std::size_t fresh = 0;
      for (const std::uint64_t one : users) {
        if (banned_.contains(UserId(one))) return client::PERMISSION_DENIED;
        if (!is_member(UserId(one))) ++fresh;
      }
      const bool fits = members_.size() + fresh <= members_most;
      return fresh > 0 && fits ? 0 : std::uint32_t{client::FAILED_PRECONDITION};
    }
    case GroupChange::kRemove: {
      const UserId other(change.remove().user());
      if (!is_valid(other) || other == user) return client::INVALID_ARGUMENT;
      if (level >= grants_level && !change.remove().ban() && grants_.is_invited(other)) {
        return is_admin(user) || grants_.sender_of(other) == user ? 0 : std::uint32_t{client::PERMISSION_DENIED};
      }
      if (!above(user, other)) return client::PERMISSION_DENIED;
      if (!change.remove().ban()) return is_member(other) ? 0 : std::uint32_t{client::NOT_FOUND};
      const bool is_so = banned_.contains(other) || banned_.size() >= banned_most;
      return is_so ? std::uint32_t{client::FAILED_PRECONDITION} : 0;
    }
    case GroupChange::kLeave: return 0;
    case GroupChange::kEdit: {
      const client::EditGroup& edit = change.edit();
      if (!edit.has_title() && !edit.has_description() && !edit.has_picture()) return client::INVALID_ARGUMENT;
      if (level >= alerts_level && self->second.muted_until_ms > now.ms) return client::PERMISSION_DENIED;
      return role < may_.edit() ? std::uint32_t{client::PERMISSION_DENIED} : 0;
    }
    case GroupChange::kSetRole: {
      const UserId other(change.set_role().user());
      if (role != client::OWNER) return client::PERMISSION_DENIED;
      if (other == user || !client::GroupRole_IsValid(change.set_role().role())) return client::INVALID_ARGUMENT;
      if (!is_member(other)) return client::NOT_FOUND;
      return members_.at(other).role == change.set_role().role() ? std::uint32_t{client::FAILED_PRECONDITION} : 0;
    }
    case GroupChange::kSetPermissions: {
      if (!is_admin(user)) return client::PERMISSION_DENIED;
      const client::GroupPermissions& may = change.set_permissions();
      const bool is_known = client::GroupRole_IsValid(may.send()) && client::GroupRole_IsValid(may.edit()) &&
                            client::GroupRole_IsValid(may.add());
      return is_known ? 0 : std::uint32_t{client::INVALID_ARGUMENT};
    }
    case GroupChange::kMute: {
      const UserId other(change.mute().user());
      if (!is_valid(other) || other == user) return client::INVALID_ARGUMENT;
      if (!above(user, other)) return client::PERMISSION_DENIED;
      return is_member(other) ? 0 : std::uint32_t{client::NOT_FOUND};
    }
    case GroupChange::kLiftBan:
      if (!is_admin(user)) return client::PERMISSION_DENIED;
      return banned_.contains(UserId(change.lift_ban().user())) ? 0 : std::uint32_t{client::NOT_FOUND};
    case GroupChange::kCreateLink:
      if (!is_admin(user)) return client::PERMISSION_DENIED;
      if (change.create_link().secret_hash().size() != 32) return client::INVALID_ARGUMENT;
      return grants_.links().size() >= links_most || grants_.links().contains(change.create_link().secret_hash())
                 ? std::uint32_t{client::FAILED_PRECONDITION}
                 : 0;
    case GroupChange::kRevokeLink:
      if (!is_admin(user)) return client::PERMISSION_DENIED;
      return grants_.links().contains(change.revoke_link().secret_hash()) ? 0 : std::uint32_t{client::NOT_FOUND};
    case GroupChange::kAnswer: {
      if (!is_admin(user)) return client::PERMISSION_DENIED;
      const UserId asker(change.answer().user());
      if (std::find(requests_.begin(), requests_.end(), asker) == requests_.end()) return client::NOT_FOUND;
      const bool is_full = change.answer().admit() && members_.size() >= members_most;
      return is_full ? std::uint32_t{client::FAILED_PRECONDITION} : 0;
    }
    case GroupChange::kDeleteGroup: return role == client::OWNER ? 0 : std::uint32_t{client::PERMISSION_DENIED};
    case GroupChange::kCreate:
    case GroupChange::kJoin:
    case GroupChange::WHAT_NOT_SET: break;
  }
  return client::UNIMPLEMENTED;
}

void GroupModel::come(UserId user, Seq seq, client::GroupRole role) {
  members_[user] = {role, muted_when_gone(user)};
  std::erase(requests_, user);
  grants_.use_invitation(user);
  std::deque<Time>& times = times_[user];
  times.push_back({may_.history_to_newcomers() ? Seq(1) : seq, seq, std::nullopt});
  if (times.size() > times_most_) times.pop_front();
}

void GroupModel::go(UserId user, Seq seq) {
  if (keeps_mutes_) muted_when_gone_[user] = members_.at(user).muted_until_ms;
  members_.erase(user);
  times_[user].back().left = seq;
}

// "Who may not be added is not added, but stands as invited": the 100 of last.
void GroupModel::add_or_invite(UserId user, Seq seq, const std::set<UserId>& not_added,
                               const GroupGrantsModel::Issuer& issuer) {
  if (is_member(user)) return;
  if (!not_added.contains(user)) return come(user, seq, client::MEMBER);
  const auto earlier = members_.find(grants_.sender_of(user));
  const bool keeps_sender = earlier != members_.end() && earlier->second.role > members_.at(issuer.user).role;
  grants_.invite(user, issuer, keeps_sender);
}

std::int64_t GroupModel::muted_when_gone(UserId user) const {
  const auto known = muted_when_gone_.find(user);
  return known == muted_when_gone_.end() ? 0 : known->second;
}

void GroupModel::apply(std::uint32_t level, const LoggedSend& send, LogTime now, Seq seq, const GroupChange& change) {
  keeps_mutes_ = level >= 3;
  const UserId user = send.sender;
  const std::set<UserId>& not_added = send.not_added;
  const GroupGrantsModel::Issuer issuer{user, send.key ? DeviceId(send.key->device()) : send.device, now};
  grants_.begin_change(seq, level >= grants_level);
  switch (change.what_case()) {
    case GroupChange::kCreate:
      exists_ = true;
      may_ = change.create().permissions();
      come(user, seq, client::OWNER);
      for (const std::uint64_t one : change.create().members()) add_or_invite(UserId(one), seq, not_added, issuer);
      break;
    case GroupChange::kAdd:
      for (const std::uint64_t one : change.add().users()) add_or_invite(UserId(one), seq, not_added, issuer);
      break;
    case GroupChange::kRemove: {
      const UserId other(change.remove().user());
      if (level >= grants_level && grants_.is_invited(other)) withdrawals_.insert(seq);
      if (level >= grants_level && (is_member(other) || change.remove().ban())) grants_.end_all_of(other);
      grants_.end_invitation(other);
      if (is_member(other)) go(other, seq);
      if (!change.remove().ban()) break;
      banned_.insert(other);
      std::erase(requests_, other);
      break;
    }
    case GroupChange::kLeave:
      if (const UserId heir = heir_of(user, level >= succession_level ? send.passed_over : std::set<UserId>())) {
        members_.at(heir).role = client::OWNER;
        if (level >= succession_level && send.heirs_checked) last_succession_ = {seq, user, heir};
      }
      go(user, seq);
      break;
    case GroupChange::kSetRole:
      if (change.set_role().role() == client::OWNER) members_.at(owner()).role = client::ADMIN;
      members_.at(UserId(change.set_role().user())).role = change.set_role().role();
      break;
    case GroupChange::kSetPermissions:
      may_ = change.set_permissions();
      if (level >= 12 && send.everyone_role && *send.everyone_role <= client::OWNER) {
        everyone_role_ = static_cast<client::GroupRole>(*send.everyone_role);
      }
      break;
    case GroupChange::kMute: members_.at(UserId(change.mute().user())).muted_until_ms = change.mute().until_ms(); break;
    case GroupChange::kLiftBan: banned_.erase(UserId(change.lift_ban().user())); break;
    case GroupChange::kCreateLink: grants_.create_link(change.create_link(), issuer); break;
    case GroupChange::kRevokeLink: grants_.revoke_link(change.revoke_link().secret_hash()); break;
    case GroupChange::kJoin:
      if (!change.join().secret().empty()) grants_.use_link(std::string(view(blake2b_256(change.join().secret()))));
      come(user, seq, client::MEMBER);
      break;
    case GroupChange::kAnswer:
      if (change.answer().admit()) come(UserId(change.answer().user()), seq, client::MEMBER);
      std::erase(requests_, UserId(change.answer().user()));
      break;
    case GroupChange::kDeleteGroup:
      while (!members_.empty()) go(members_.begin()->first, seq);
      break;
    case GroupChange::kEdit:
    case GroupChange::WHAT_NOT_SET: break;
  }
  if (!members_.empty()) return;
  banned_.clear();
  requests_.clear();
  grants_.end_all();
  may_.Clear();
  everyone_role_ = client::MEMBER;
}

bool GroupModel::sees(UserId user, Seq seq) const {
  const auto times = times_.find(user);
  if (times == times_.end()) return false;
  return std::any_of(times->second.begin(), times->second.end(),
                     [&](const Time& time) { return time.from <= seq && (!time.left || seq <= *time.left); });
}

Seq GroupModel::last_seen_by(UserId user, Seq head) const {
  const auto times = times_.find(user);
  if (times == times_.end()) return {};
  const Time& last = times->second.back();
  return last.left ? std::min(*last.left, head) : head;
}

Seq GroupModel::next_seen_by(UserId user, Seq after, Seq head) const {
  const auto times = times_.find(user);
  if (times == times_.end()) return {};
  std::optional<Seq> next;
  for (const Time& time : times->second) {
    const Seq first = std::max(time.from, after.next());
    if (first > head || (time.left && first > *time.left)) continue;
    if (!next || first < *next) next = first;
  }
  return next.value_or(Seq());
}

bool GroupModel::was_member(UserId user, Seq seq) const {
  const auto times = times_.find(user);
  if (times == times_.end()) return false;
  return std::any_of(times->second.begin(), times->second.end(), [&](const Time& time) { return time.holds(seq); });
}

bool GroupModel::was_member_since(UserId user, Seq seq) const {
  const auto times = times_.find(user);
  return times != times_.end() && (!times->second.back().left || *times->second.back().left >= seq);
}

Seq GroupModel::joined(UserId user) const {
  const auto times = times_.find(user);
  if (times == times_.end() || times->second.back().left) return {};
  return times->second.back().joined;
}

Seq GroupModel::left_after(UserId user, Seq seq) const {
  const auto times = times_.find(user);
  if (times == times_.end()) return {};
  for (const Time& time : times->second) {
    if (time.holds(seq) && time.left) return *time.left;
  }
  return {};
}

// By when they were members: a newcomer to whom the history is open is told by what made him one.
std::vector<UserId> GroupModel::who_is_told(Seq seq) const {
  std::vector<UserId> users;
  for (const auto& [user, times] : times_) {
    if (was_member(user, seq)) users.push_back(user);
  }
  return users;
}

std::vector<UserId> GroupModel::who_knew() const {
  std::vector<UserId> users;
  for (const auto& [user, times] : times_) users.push_back(user);
  return users;
}

std::string GroupModel::difference(const client::GroupDescription& told) const {
  if (static_cast<std::size_t>(told.members_size()) != members_.size()) return "how many are there";
  for (const client::GroupMember& member : told.members()) {
    const auto known = members_.find(UserId(member.user()));
    if (known == members_.end()) return "who is there";
    if (member.role() != known->second.role) return "a member's role";
    if (member.muted_until_ms() != known->second.muted_until_ms) return "who is muted";
    if (Seq(member.joined_seq()) != joined(known->first)) return "since when a member is there";
  }
  return {};
}

std::string GroupModel::difference(const state::Group& row) const {
  const auto are = [](const auto& stored, const auto& known) {
    return std::equal(stored.begin(), stored.end(), known.begin(), known.end(),
                      [](std::uint64_t one, UserId other) { return one == other.value(); });
  };
  std::map<UserId, Member> members;
  for (const state::Member& member : row.members()) {
    members[UserId(member.user())] = {static_cast<client::GroupRole>(member.role()), member.muted_until_ms()};
  }
  const auto is_alike = [](const auto& one, const auto& other) {
    return one.first == other.first && one.second.role == other.second.role &&
           one.second.muted_until_ms == other.second.muted_until_ms;
  };
  if (!std::equal(members.begin(), members.end(), members_.begin(), members_.end(), is_alike)) return "its members";
  if (row.permissions().mention_everyone() != static_cast<std::uint32_t>(everyone_role_))
    return "who may mention everyone";
  if (!are(row.banned(), banned_)) return "who is banned";
  if (!are(row.requests(), requests_)) return "who asks to be let in";
  return grants_.difference(row);
}

}  // namespace chasqui::sim
