// The model of who owns a group, and of the server's changes, written from protocol.md ("Changes by the server").
#include <tuple>

#include "core/base/bounds.h"
#include "sim/model/group.h"

namespace chasqui::sim {

UserId GroupModel::owner() const {
  for (const auto& [user, member] : members_) {
    if (member.role == client::OWNER) return user;
  }
  return {};
}

// "The longest-standing admin, else member", and one who is passed over "only if nobody else remains".
UserId GroupModel::heir_of(UserId user, const std::set<UserId>& passed_over) const {
  if (owner() != user) return {};
  const auto rank = [&](UserId one) {
    return std::tuple(passed_over.contains(one), -static_cast<int>(members_.at(one).role), joined(one), one);
  };
  UserId heir;
  for (const auto& [other, member] : members_) {
    if (other != user && (!heir || rank(other) < rank(heir))) heir = other;
  }
  return heir;
}

std::uint32_t GroupModel::refuses_server(const client::GroupChange& change, UserId departed) const {
  const auto unless = [](bool is_allowed, client::Code code) {
    return is_allowed ? 0U : static_cast<std::uint32_t>(code);
  };
  if (members_.empty()) return client::PERMISSION_DENIED;
  if (change.has_add()) {
    std::size_t size = members_.size();
    for (const std::uint64_t user : change.add().users()) {
      if (banned_.contains(UserId(user))) return client::PERMISSION_DENIED;
      if (!is_member(UserId(user))) ++size;
    }
    return unless(size > members_.size() && size <= bounds::group_members_max, client::FAILED_PRECONDITION);
  }
  if (change.has_remove() && !change.remove().ban()) {
    const UserId user(change.remove().user());
    if (user == owner() || (departed && grants_.sender_of(user) != departed)) return client::PERMISSION_DENIED;
    return unless(is_member(user) || grants_.is_invited(user), client::NOT_FOUND);
  }
  if (change.set_role().role() == client::OWNER && (!departed || departed == owner())) {
    const UserId user(change.set_role().user());
    return user == owner() ? std::uint32_t{client::FAILED_PRECONDITION} : unless(is_member(user), client::NOT_FOUND);
  }
  if (!change.has_revoke_link()) return client::PERMISSION_DENIED;
  return unless(grants_.links().contains(change.revoke_link().secret_hash()), client::NOT_FOUND);
}

}  // namespace chasqui::sim
