// What people see on their devices once all has settled: what they have and hide, ticks, gates, and who is there.
#include "sim/world/findings.h"

#include <algorithm>
#include <set>

#include "core/base/levels.h"
#include "sim/conversations_by_user.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

void Findings::list_all(Time known_after) const {
  search_disks();
  list_rows();
  list_hidden();
  list_files();
  list_accounts();
  list_records();
  list_unread(known_after);
  if (!world_.settling.has_settled()) return;
  list_ticks(progress(), known_after, true);
  list_index(known_after);
  list_gates();
  list_levels();
  list_presences();
  world_.http_api.list_chats();
}

void Findings::list_heads() const {
  for (const auto& device : world_.devices) {
    if (!device->has_account || !device->up()) continue;
    ListSeen list{device->index, {}};
    for (const ConversationId& conversation : device->client->conversations()) {
      const Seq taken = device->client->taken(conversation);
      if (taken) list.heads.emplace_back(conversation, taken);
    }
    see(std::move(list));
  }
}

// When each user read something last, on whichever device.
std::map<UserId, Time> Findings::last_readings() const {
  std::map<UserId, Time> read_at;
  for (const auto& device : world_.devices) {
    Time& last = read_at[device->credentials.user];
    last = std::max(last, device->read_at);
  }
  return read_at;
}

// Of people whose reading has had its time to be known everywhere.
void Findings::list_unread(Time known_after) const {
  if (!world_.settling.has_settled()) return;
  const std::map<UserId, Time> read_at = last_readings();
  const ConversationsByUser conversations(model().conversations());
  for (const auto& device : world_.devices) {
    if (!device->has_account || !device->up() || device->ended || !device->client->is_connected()) continue;
    const UserId user = device->credentials.user;
    if (read_at.at(user) > now() - known_after) continue;
    for (const ConversationId& conversation : conversations.of(user)) {
      // Of a group that one is merely invited into nothing is unread.
      if (!model().has_part(conversation, user) && !device->client->is_invitation(conversation)) continue;
      const Counts counts = device->client->unread(conversation);
      see(CountsHeard{device->node, device->index, user, conversation, counts.unread(), counts.unread_mentions(),
                      true});
    }
  }
}

void Findings::list_hidden() const {
  if (plan_.knobs.hide_ppm == 0 || !world_.settling.has_settled()) return;
  for (const auto& device : world_.devices) {
    if (!device->has_account || !device->up() || device->ended || !device->client->is_connected()) continue;
    for (const ConversationId& conversation : device->client->conversations()) {
      const Seq taken = device->client->taken(conversation);
      if (!taken) continue;
      see(HiddenListed{device->node, device->index, device->credentials.user, conversation, taken,
                       device->client->hidden(conversation).numbers()});
    }
  }
}

// Its session has not been too slow for receipts and presence within the time that their repair may take.
bool Findings::keeps_up(const Device& device) const {
  const Connection* connection = world_.connections.find(device.connection);
  return device.is_in_use() && connection != nullptr && !connection->is_behind &&
         connection->caught_up_at <= now() - convergence_time;
}

// It has also been connected for that long, and has received all that its node has sent.
bool Findings::is_up_to_date(const Device& device) const {
  const Connection* connection = world_.connections.find(device.connection);
  return keeps_up(device) && device.greeted_at <= now() - convergence_time && !connection->cut &&
         connection->device_reads && connection->down.empty() && connection->node_open;
}

// Such a node confirms no batches, so their loss is not noticed.
bool Findings::runs_older_program() const {
  return plan_.is_cluster() && std::any_of(world_.nodes.begin(), world_.nodes.end(), [](const auto& node) {
           return node->up() && node->level < levels::repairs;
         });
}

Findings::Progress Findings::progress() const {
  constexpr std::size_t devices_most = 200;  // all of them are compared with each other
  Progress taken;
  if (world_.devices.size() > devices_most) return taken;
  for (const auto& device : world_.devices) {
    if (!device->is_in_use()) continue;
    for (const ConversationId& conversation : device->client->conversations())
      taken[{device->index, conversation}] = device->client->taken(conversation);
  }
  return taken;
}

void Findings::list_converged(const Progress& earlier) const {
  if (earlier.empty() || runs_older_program()) return;
  list_ticks(earlier, 0, false);
  list_presences();
  for (const auto& device : world_.devices) list_absences(*device);
}

// Of people whose reading has had its time to be known everywhere.
void Findings::list_ticks(const Progress& progress, Time known_after, bool is_final) const {
  if (runs_older_program()) return;
  const std::map<UserId, Time> read_at = last_readings();
  for (const auto& [key, taken] : progress) {
    const auto& [index, conversation] = key;
    const Device& device = world_.devices.at(index);
    if (is_final ? !keeps_up(device) : !is_up_to_date(device)) continue;
    const UserId user = device.credentials.user;
    for (const auto& [other, last] : read_at) {
      if (other == user || last > now() - known_after || !conversation.may_have_member(other)) continue;
      if (conversation.is_group() && !model().has_part(conversation, other)) continue;
      const auto heard = device.ticks.find({conversation, other});
      const Device::Ticks ticks = heard == device.ticks.end() ? Device::Ticks() : heard->second;
      see(TicksListed{device.node, index, user, conversation, other, taken, ticks.delivered, ticks.read, is_final});
    }
  }
}

void Findings::list_gates() const {
  for (const auto& device : world_.devices) {
    if (!device->is_in_use()) continue;
    const UserId user = device->credentials.user;
    for (const ConversationId& conversation : device->client->conversations()) {
      if (conversation.is_group() || conversation.is_with_oneself()) continue;
      const UserId other = user == conversation.lower() ? conversation.higher() : conversation.lower();
      see(GateListed{device->node, device->index, user, conversation, other, device->client->gate(conversation)});
    }
    for (const CreatedGroup& group : world_.groups) {
      if (group.cluster != plan_.cluster_of(device->person)) continue;
      see(InvitationListed{device->node, device->index, user, group.id, device->client->is_invitation(group.id)});
    }
  }
}

void Findings::list_presences() const {
  if (runs_older_program()) return;
  std::set<UserId> there;
  for (const auto& device : world_.devices) {
    if (is_up_to_date(*device)) there.insert(device->credentials.user);
  }
  for (const auto& device : world_.devices) {
    if (!is_up_to_date(*device)) continue;
    for (const UserId other : device->watched) {
      if (!there.contains(other)) continue;
      see(PresenceListed{device->node, device->index, device->credentials.user, other, true,
                         device->online.contains(other)});
    }
  }
}

void Findings::list_absences(const Device& device) const {
  // If the end of a node's last session in a shard is lost, the leader waits for that node's lease to expire.
  const Time known_after = plan_.is_cluster() ? 22 * second : convergence_time;
  if (device.online.empty() || (plan_.is_cluster() && (!healed() || runs_older_program()))) return;
  if (!is_up_to_date(device) || world_.nodes[device.node]->frozen_until > now() - known_after) return;
  std::set<UserId> away(device.online);
  for (const auto& other : world_.devices) {
    if (other->left_at > now() - known_after) away.erase(world_.people[other->person]);
  }
  for (const auto& other : world_.connections) {
    if (other == nullptr || !other->node_open || is_hostile(other->device)) continue;
    away.erase(world_.people[world_.devices.at(other->device).person]);
  }
  for (const auto& [person, auditor] : world_.auditors.by_person()) {
    if (auditor.busy() || auditor.left_at > now() - known_after) away.erase(world_.people[person]);
  }
  for (const UserId user : away) {
    see(PresenceListed{device.node, device.index, device.credentials.user, user, false, true});
  }
}

}  // namespace chasqui::sim
