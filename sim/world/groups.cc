#include "sim/world/groups.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "sim/payload_text.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

// One draw made into the next.
std::uint64_t more(std::uint64_t& bits) {
  bits = mix(bits, golden);
  return bits;
}

constexpr std::int64_t mute_ms = 5'000;

client::GroupRole drawn_role(std::uint64_t bits) {
  return static_cast<client::GroupRole>(below(bits, 3));
}

void draw_permissions(std::uint64_t& bits, client::GroupPermissions& may) {
  if (chance_ppm(more(bits), 100'000)) may.set_send(drawn_role(more(bits)));
  if (chance_ppm(more(bits), 500'000)) may.set_edit(drawn_role(more(bits)));
  if (chance_ppm(more(bits), 300'000)) may.set_add(drawn_role(more(bits)));
  may.set_history_to_newcomers(chance_ppm(more(bits), 250'000));
}

}  // namespace

void Groups::create(Device& device, const Item& item) {
  std::uint64_t bits = noise(Concern::Groups, item.object, item.size);
  const ConversationId id = device.client->draw_group();
  client::GroupChange change;
  client::CreateGroup& create = *change.mutable_create();
  create.set_title(absl::StrCat("group ", all_.size() % 2));
  draw_permissions(bits, *create.mutable_permissions());
  std::set<UserId> members{device.credentials.user};
  std::vector<UserId> people;
  const std::uint64_t size = std::min<std::uint64_t>(item.size, 1'024);
  for (std::uint64_t tries = 0; members.size() < size && tries < 2 * size; ++tries) {
    UserId user = world_.people.drawn_near(device, more(bits));
    // Beyond those who live here: people who are no more, or never were.
    const bool is_here = tries < size && user;
    if (!is_here) user = UserId(1 + (more(bits) >> 12));
    if (!members.insert(user).second) continue;
    create.add_members(user.value());
    if (is_here) people.push_back(user);
  }
  all_.push_back({id, plan_.cluster_of(device.person), {}, device.index});
  all_.back().people = std::move(people);
  send_change(device, id, std::move(change));
}

void Groups::talk(Device& device, const Item& item) {
  std::uint64_t bits = noise(Concern::Groups, item.object, item.subject);
  const ConversationId group = drawn(device, more(bits));
  if (group != ConversationId()) world_.talk.send_text(device, group, item.size);
}

void Groups::change(Device& device, const Item& item) {
  std::uint64_t bits = noise(Concern::Groups, item.object, item.subject);
  const ConversationId group = drawn(device, more(bits));
  if (group == ConversationId()) return;
  client::GroupChange change;
  drawn_change(device, group, more(bits), change);
  if (change.what_case() != client::GroupChange::WHAT_NOT_SET) send_change(device, group, std::move(change));
}

// One of those of the device's cluster; nullptr: there is none.
CreatedGroup* Groups::near(const Device& device, std::uint64_t bits) {
  std::vector<CreatedGroup*> here;
  for (CreatedGroup& group : all_) {
    if (group.cluster == plan_.cluster_of(device.person)) here.push_back(&group);
  }
  return here.empty() ? nullptr : here[below(bits, here.size())];
}

// Whoever created the group makes a link, answers who asked, or ends it all; others come by the link while it stands.
void Groups::come_in(Device& device, const Item& item) {
  std::uint64_t bits = noise(Concern::Groups, item.object, ~std::uint64_t{item.subject});
  CreatedGroup* found = near(device, more(bits));
  if (found == nullptr) return;
  CreatedGroup& group = *found;
  Device& creator = world_.devices.at(group.creator);
  const std::uint64_t kind = below(more(bits), 100);
  client::GroupChange change;
  if (group.door.empty() || kind < 15) {
    if (!creator.up()) return;
    if (!group.door.empty() && chance_ppm(more(bits), 500'000)) {
      change.mutable_revoke_link()->set_secret_hash(std::string(view(blake2b_256(std::exchange(group.door, "")))));
      return send_change(creator, group.id, std::move(change));
    }
    // Links of different groups have the same secrets.
    group.door = absl::StrCat("door ", ++group.doors_made, "................").substr(0, 16);
    group.is_asked = chance_ppm(more(bits), 300'000);
    client::CreateLink& link = *change.mutable_create_link();
    link.set_secret_hash(std::string(view(blake2b_256(group.door))));
    link.set_asks_approval(group.is_asked);
    link.set_uses_max(static_cast<std::uint32_t>(below(more(bits), 4)));
    return send_change(creator, group.id, std::move(change));
  }
  if (!group.askers.empty() && kind < 60) {
    if (!creator.up()) return;
    change.mutable_answer()->set_user(group.askers.front().value());
    change.mutable_answer()->set_admit(kind < 50);
    group.askers.pop_front();
    return send_change(creator, group.id, std::move(change));
  }
  if (kind >= 98 && creator.up()) {
    change.mutable_delete_group();
    return send_change(creator, group.id, std::move(change));
  }
  if (group.is_asked) group.askers.push_back(device.credentials.user);
  change.mutable_join()->set_secret(group.door);
  send_change(device, group.id, std::move(change));
}

// Whoever created the group names two admins. From then on these do to each other, and to the creator, what a role
// allows towards lower ones only; they mute people, who go on answering.
void Groups::try_roles(Device& device, const Item& item) {
  std::uint64_t bits = noise(Concern::Groups, item.object, (std::uint64_t{1} << 33) + item.subject);
  CreatedGroup* group = near(device, more(bits));
  if (group == nullptr || group->people.empty()) return;
  const auto one_of = [&](const std::vector<UserId>& users) { return users[below(more(bits), users.size())]; };
  client::GroupChange change;
  const UserId creator = world_.devices.at(group->creator).credentials.user;
  if (group->admins.size() < std::min<std::size_t>(2, group->people.size())) {
    const UserId next = one_of(group->people);
    Device* by = device_of(creator);
    if (by == nullptr || std::ranges::count(group->admins, next) > 0) return;
    group->admins.push_back(next);
    change.mutable_set_role()->set_user(next.value());
    change.mutable_set_role()->set_role(client::ADMIN);
    return send_change(*by, group->id, std::move(change));
  }
  const std::uint64_t kind = below(more(bits), 100);
  if (group->muted && kind < 45) {
    if (Device* muted = device_of(group->muted)) world_.talk.answer_last(*muted, group->id, more(bits));
    return;
  }
  Device* admin = device_of(one_of(group->admins));
  if (admin == nullptr) return;
  const UserId peer = chance_ppm(more(bits), 300'000) ? creator : one_of(group->admins);
  if (kind < 60) {
    change.mutable_remove()->set_user(peer.value());
    change.mutable_remove()->set_ban(kind < 50);
  } else {
    group->muted = kind < 70 ? peer : one_of(group->people);
    change.mutable_mute()->set_user(group->muted.value());
    change.mutable_mute()->set_until_ms(admin->now(now()).wall.ms + 12 * mute_ms);
  }
  send_change(*admin, group->id, std::move(change));
}

Device* Groups::device_of(UserId user) {
  const auto found =
      std::ranges::find_if(world_.devices, [&](const auto& one) { return one->up() && one->credentials.user == user; });
  return found == world_.devices.end() ? nullptr : found->get();
}

// The guest lets nobody add them, so that they will be invited.
void Groups::begin_grant_trial(Device& guest, std::uint64_t bits) {
  const CreatedGroup* group = near(guest, more(bits));
  if (group == nullptr) return;
  const UserId owner = world_.devices.at(group->creator).credentials.user;
  const UserId admin = world_.people.drawn_near(guest, more(bits));
  const UserId user = guest.credentials.user;
  if (!admin || admin == owner || admin == user || owner == user) return;
  trial_ = GrantTrial{group->id, owner, admin, user, absl::StrCat("trial", bits, "................").substr(0, 16)};
  client::SetPrivacy privacy;
  privacy.set_adds(client::NOBODY);
  client::Outputs outputs;
  (void)guest.client->set_privacy(guest.now(now()), privacy, outputs);
  world_.devices.carry_out(guest, outputs);
  client::GroupChange change;
  change.mutable_remove()->set_user(user.value());
  send_change_as(owner, trial_->group, change);
  change.mutable_add()->add_users(admin.value());
  send_change_as(owner, trial_->group, change);
  change.mutable_set_role()->set_user(admin.value());
  change.mutable_set_role()->set_role(client::ADMIN);
  send_change_as(owner, trial_->group, change);
}

// The guest previews the invitation and the link. A decline does not prevent a later join.
void Groups::consider_grants(const GrantTrial& trial, bool declines) {
  Device* guest = device_of(trial.guest);
  if (guest == nullptr) return;
  std::vector<client::ClientFrame> frames(2);
  for (client::ClientFrame& frame : frames) frame.mutable_preview_group()->set_conversation(trial.group.str());
  frames.back().mutable_preview_group()->set_secret(trial.secret);
  if (declines) frames.emplace_back().mutable_decline_invitation()->set_conversation(trial.group.str());
  client::Outputs outputs;
  for (const client::ClientFrame& frame : frames) {
    (void)guest->client->request(guest->now(now()), frame, outputs);
    world_.traffic.asked();
  }
  world_.devices.carry_out(*guest, outputs);
}

void Groups::try_ended_grants(Device& device, const Item& item) {
  std::uint64_t bits = noise(Concern::Groups, item.object, (std::uint64_t{1} << 34) + item.subject);
  if (!trial_) return begin_grant_trial(device, bits);
  const GrantTrial trial = *trial_;
  client::GroupChange change;
  switch (trial.next) {
    case GrantTrial::Step::Issue:
      trial_->next = GrantTrial::Step::End;
      change.mutable_create_link()->set_secret_hash(std::string(view(blake2b_256(trial.secret))));
      send_change_as(trial.admin, trial.group, change);
      change.mutable_add()->add_users(trial.guest.value());
      return send_change_as(trial.admin, trial.group, change);
    case GrantTrial::Step::End: {
      trial_->next = GrantTrial::Step::Join;
      const std::uint64_t kind = below(more(bits), 100);
      change.mutable_remove()->set_user((kind < 45 ? trial.guest : trial.admin).value());
      consider_grants(trial, kind >= 80);
      if (kind >= 90) change.mutable_leave();  // this ends neither grant
      return send_change_as(kind < 20 || kind >= 90 ? trial.admin : trial.owner, trial.group, change);
    }
    case GrantTrial::Step::Join:
      trial_.reset();
      change.mutable_join();
      send_change_as(trial.guest, trial.group, change);
      change.mutable_join()->set_secret(trial.secret);
      return send_change_as(trial.admin, trial.group, change);
  }
}

void Groups::send_change_as(UserId user, const ConversationId& group, client::GroupChange change) {
  if (Device* device = device_of(user)) send_change(*device, group, std::move(change));
}

void Groups::send_change(Device& device, const ConversationId& group, client::GroupChange change) {
  ++device.messages;
  if (change.has_leave()) device.left_group = group;
  std::string tag = absl::StrCat("change ", device.messages, " of device ", device.index);
  set_name(change, tag);
  client::Outputs outputs;
  const std::uint64_t before = device.handed;
  client::Payload payload;
  if (change.mute().until_ms() != 0) {
    payload.set_lasts_ms(static_cast<std::uint64_t>(change.mute().until_ms() - device.now(now()).wall.ms));
  }
  // The drawn role for `edit` serves as a second random role.
  if (change.has_set_permissions()) payload.set_everyone_role(change.set_permissions().edit());
  *payload.mutable_change() = std::move(change);
  const auto number = device.client->send_payload(device.now(now()), group, std::move(payload), outputs);
  if (number.ok()) {
    see(MessageSent{device.index, group, *number, tag});
    device.doubts.push_back({before, before + outputs.persist.size(), group, {}, std::move(tag)});
  }
  world_.devices.carry_out(device, outputs);
}

ConversationId Groups::drawn(const Device& device, std::uint64_t bits) const {
  std::vector<ConversationId> known;
  for (const auto& [conversation, seq] : device.seen) {
    if (conversation.is_group()) known.push_back(conversation);
  }
  if (!known.empty() && !chance_ppm(more(bits), 50'000)) return known[below(more(bits), known.size())];
  if (chance_ppm(more(bits), 300'000)) {
    const UserId somebody = world_.people.drawn_near(device, more(bits));
    return somebody ? ConversationId::group(somebody, more(bits)) : ConversationId();
  }
  std::vector<ConversationId> here;
  for (const CreatedGroup& group : all_) {
    if (group.cluster == plan_.cluster_of(device.person)) here.push_back(group.id);
  }
  return here.empty() ? ConversationId() : here[below(more(bits), here.size())];
}

void Groups::drawn_change(const Device& device, const ConversationId& group, std::uint64_t bits,
                          client::GroupChange& change) {
  const std::uint64_t kind = below(more(bits), 100);
  const UserId whom = world_.people.drawn_near(device, more(bits));
  const auto known = std::find_if(all_.begin(), all_.end(), [&](const CreatedGroup& one) { return one.id == group; });
  if (!whom) return;
  if (kind < 28) {
    change.mutable_add()->add_users(whom.value());
    const UserId other = world_.people.drawn_near(device, more(bits));
    if (other && other != whom) change.mutable_add()->add_users(other.value());
  } else if (kind < 48) {
    change.mutable_remove()->set_user(whom.value());
    change.mutable_remove()->set_ban(kind >= 44);
  } else if (kind < 56) {
    change.mutable_leave();
  } else if (kind < 64) {
    change.mutable_edit()->set_title(absl::StrCat("title ", kind));
  } else if (kind < 74) {
    change.mutable_set_role()->set_user(whom.value());
    change.mutable_set_role()->set_role(drawn_role(more(bits)));
  } else if (kind < 78) {
    draw_permissions(bits, *change.mutable_set_permissions());
  } else if (kind < 82) {
    const bool is_mute = chance_ppm(more(bits), 600'000);
    change.mutable_mute()->set_user(whom.value());
    change.mutable_mute()->set_until_ms(is_mute ? device.now(now()).wall.ms + mute_ms : 0);
  } else if (kind < 85) {
    change.mutable_lift_ban()->set_user(whom.value());
  } else if (kind < 90) {
    std::string secret = absl::StrCat("secret", bits, "................").substr(0, 16);
    client::CreateLink& link = *change.mutable_create_link();
    link.set_secret_hash(std::string(view(blake2b_256(secret))));
    link.set_asks_approval(chance_ppm(more(bits), 300'000));
    link.set_uses_max(static_cast<std::uint32_t>(below(more(bits), 4)));
    if (known != all_.end()) known->secrets.push_back(std::move(secret));
  } else if (kind < 95) {
    const bool has_link = known != all_.end() && !known->secrets.empty();
    const std::string secret =
        has_link ? known->secrets[below(more(bits), known->secrets.size())] : std::string(16, '?');
    // Or none: as one who is invited, be it so or not.
    change.mutable_join()->set_secret(chance_ppm(more(bits), 400'000) ? "" : secret);
  } else if (kind < 98) {
    change.mutable_answer()->set_user(whom.value());
    change.mutable_answer()->set_admit(kind != 97);
  } else if (kind < 99) {
    change.mutable_delete_group();
  } else {
    change.mutable_create()->set_title("once more");
  }
}

}  // namespace chasqui::sim
