#include "tests/model/change_maker.h"

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"

namespace chasqui::model {
namespace {

using client::GroupChange;

// One in 16 is nobody: 0, or a user who never has an account.
std::uint64_t somebody(std::uint32_t draw) {
  return draw / 4 % 16 == 15 ? draw % 2 * 5 : person(draw).value();
}

client::GroupRole any_role(std::uint32_t draw) {
  return static_cast<client::GroupRole>(draw % 16 == 15 ? 3 : draw % 3);  // 3: that nobody knows
}

void set_permissions(std::uint32_t draw, client::GroupPermissions& may) {
  if (draw % 2 == 0) return;  // everybody may do all
  may.set_send(draw % 16 == 1 ? client::ADMIN : client::MEMBER);
  may.set_edit(any_role(draw / 2));
  may.set_add(any_role(draw / 8));
  may.set_history_to_newcomers(draw / 32 % 2 == 1);
}

std::string link_secret(std::uint32_t draw) {
  return absl::StrCat("link number ", 1000 + draw / 4 % 2);  // 16 bytes
}

// One in 16 is no hash.
std::string link_hash(std::uint32_t draw) {
  return draw / 8 % 16 == 15 ? "short" : std::string(view(blake2b_256(link_secret(draw))));
}

}  // namespace

UserId person(std::uint32_t draw) {
  return UserId(1 + draw % people);
}

ConversationId any_group(std::uint32_t draw) {
  const std::uint64_t which = draw % 8 == 7 ? 2 : 1;
  return ConversationId::group(UserId(which), which);
}

UserId creator_of(const ConversationId& group) {
  return group.is_group_of(UserId(1)) ? UserId(1) : UserId(2);
}

// One in 16 names the creator, too.
GroupChange any_creation(const Numbers& draw, UserId creator) {
  GroupChange change;
  client::CreateGroup& create = *change.mutable_create();
  create.set_title(absl::StrCat("club ", draw[5]));
  for (std::uint64_t user = 1; user <= people + 1; ++user) {
    const bool may_be = UserId(user) != creator || draw[6] % 16 == 15;
    if (may_be && (draw[7] >> user & 1) == 1) create.add_members(user);
  }
  set_permissions(draw[5], *create.mutable_permissions());
  return change;
}

GroupChange any_change(const Numbers& draw, UserId by) {
  GroupChange change;
  const std::uint32_t whom = draw[7];
  switch (draw[6] % 24) {
    case 0:
    case 1:
    case 2:
    case 3:
      change.mutable_add()->add_users(somebody(whom));
      if (whom % 32 > 20) change.mutable_add()->add_users(person(whom + 1).value());
      break;
    case 4:
    case 5:
    case 6:
      change.mutable_remove()->set_user(somebody(whom));
      change.mutable_remove()->set_ban(draw[6] / 24 % 2 == 1);
      break;
    case 7: change.mutable_leave(); break;
    case 8:
      if (whom % 8 != 0) change.mutable_edit()->set_title(absl::StrCat("club ", whom));
      if (whom % 8 == 0) change.mutable_edit();
      break;
    case 9:
    case 10:
      change.mutable_set_role()->set_user(somebody(whom));
      change.mutable_set_role()->set_role(any_role(draw[6] / 24 + whom / 64));
      break;
    case 11: set_permissions(whom, *change.mutable_set_permissions()); break;
    case 12:
      change.mutable_mute()->set_user(somebody(whom));
      change.mutable_mute()->set_until_ms(draw[6] / 24 * 4'000'000);
      break;
    case 13: change.mutable_lift_ban()->set_user(somebody(whom)); break;
    case 14:
    case 15:
      change.mutable_create_link()->set_secret_hash(link_hash(whom));
      change.mutable_create_link()->set_asks_approval(whom % 2 == 1);
      change.mutable_create_link()->set_uses_max(whom / 64);
      change.mutable_create_link()->set_expires_ms(draw[6] / 24 % 2 * 20'000'000);
      break;
    case 16: change.mutable_revoke_link()->set_secret_hash(link_hash(whom)); break;
    case 17:
    case 18:
    case 19:
      change.mutable_join();
      if (whom % 4 != 0) change.mutable_join()->set_secret(link_secret(whom));
      break;
    case 20:
    case 21:
      change.mutable_answer()->set_user(somebody(whom));
      change.mutable_answer()->set_admit(draw[6] / 24 % 2 == 1);
      break;
    default:
      if (whom % 8 == 0) change.mutable_delete_group();
      if (whom % 8 == 1) return any_creation(draw, by);
      if (whom % 8 == 2) change.set_new_owner(1);  // of a newer program: nothing that is known
      if (whom % 8 > 2) change.mutable_add()->add_users(person(whom).value());
  }
  return change;
}

void put_change(const GroupChange& change, const Numbers& draw, log::Send& body) {
  body.clear_payload();
  body.set_change(draw[5] % 32 == 31 ? "\xff" : change.SerializeAsString());
  if (draw[4] % 4 == 3) body.set_change_lasts_ms(draw[3] * 100'000);
  if (draw[4] % 2 == 0) body.set_everyone_role(draw[3] % 4);
  for (std::uint64_t user = 1; user <= people + 1; ++user) {
    const bool exists = user <= people;
    const bool may_be_added = draw[5] % 4 != 3 || (draw[3] >> user & 1) == 0;
    if (exists && may_be_added) continue;
    body.add_not_added(user);
    if (exists) body.add_invitations(user);
  }
}

}  // namespace chasqui::model
