#include "sim/world/partings.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr Time each_word = 60 * millisecond;
constexpr std::uint64_t words_by_restart = 11;
constexpr std::uint64_t slow_sync_us = 400'000;

enum class Parting : std::uint64_t { Alone, WithSlowDisk, WithOneThatRestarts };

}  // namespace

// Those of the conversation who are connected to that node, or to any other.
std::vector<std::uint32_t> Partings::people_at(std::uint32_t node, bool is_there,
                                               const ConversationId& conversation) const {
  std::vector<std::uint32_t> people;
  for (const auto& device : world_.devices) {
    if (!conversation.may_have_member(device->credentials.user)) continue;
    if (conversation.is_group() && !device->seen.contains(conversation)) continue;
    const Connection* connection = world_.connections.find(device->connection);
    if (connection != nullptr && device->is_in_use() && (connection->node == node) == is_there) {
      people.push_back(device->index);
    }
  }
  return people;
}

void Partings::begin(const Item& item) {
  if (!plan_.is_cluster()) return;
  const auto& conversations = model().conversations();
  if (conversations.empty()) return;
  const std::uint64_t bits = noise(Concern::Narrow, item.object, item.size);
  auto at = std::next(conversations.begin(), static_cast<std::ptrdiff_t>(below(bits, conversations.size())));
  const bool rather_a_group = chance_ppm(another(bits, 1), 700'000);
  Parted parted;
  for (std::size_t tries = 0; tries < 2 * conversations.size(); ++tries) {
    const ConversationId& conversation = at->first;
    if (++at == conversations.end()) at = conversations.begin();
    if (rather_a_group && tries < conversations.size() && !conversation.is_group()) continue;
    const ShardId shard = shard_of(conversation, {plan_.shards});
    const auto leads = [shard](const auto& node) { return node->up() && node->leads.contains(shard); };
    const auto leader = std::ranges::find_if(world_.nodes, leads);
    if (leader == world_.nodes.end()) continue;
    const std::uint32_t node = (*leader)->index;
    if (people_at(node, true, conversation).empty() || people_at(node, false, conversation).empty()) continue;
    parted = {conversation, node, {}, now() + item.length, 0};
    for (const std::uint32_t replica : course_.shape().replicas[shard.value()]) {
      if (plan_.process_of(replica) != plan_.process_of(node)) parted.others.push_back(replica);
    }
    break;
  }
  if (parted.others.empty()) return;
  if (Parting{item.size} == Parting::WithSlowDisk) {
    VirtualNode& leader = *world_.nodes[parted.leader];
    leader.slow_until = std::max(leader.slow_until, parted.until);
    leader.slow_factor = std::max<std::uint64_t>(1, slow_sync_us / plan_.knobs.sync_us);
    see(NodeHindered{leader.index, item.length});
  }
  part(parted, item, true);
  parted_[number_of(item)] = std::move(parted);
  push(now() + each_word, EventKind::ItemEnds, 0, number_of(item));
}

void Partings::part(const Parted& parted, const Item& item, bool on) {
  const std::uint32_t leader = plan_.process_of(parted.leader);
  const bool keeps_one = Parting{item.size} == Parting::WithOneThatRestarts;
  for (std::uint32_t process = 0; process < world_.peers.processes(); ++process) {
    if (keeps_one && process != plan_.process_of(parted.others.back())) continue;
    world_.peers.cut_path(leader, process, false, on);
    world_.peers.cut_path(process, leader, false, on);
  }
}

void Partings::speak(const Item& item) {
  const auto found = parted_.find(number_of(item));
  if (found == parted_.end()) return;
  Parted& parted = found->second;
  if (healed() || now() >= parted.until) {
    if (!healed()) part(parted, item, false);
    parted_.erase(found);
    return;
  }
  const std::uint64_t word = ++parted.words;
  const Parting parting{item.size};
  const std::vector<std::uint32_t> here = people_at(parted.leader, true, parted.conversation);
  const std::vector<std::uint32_t> there = people_at(parted.leader, false, parted.conversation);
  if (!there.empty()) world_.talk.send_text(*world_.devices[there[word % there.size()]], parted.conversation, 10);
  if (!here.empty()) {
    Device& reader = *world_.devices[here[word % here.size()]];
    client::Outputs outputs;
    reader.asked.insert(reader.client->history(reader.now(now()), parted.conversation, Seq(), 3, true, outputs));
    world_.traffic.asked();
    world_.devices.carry_out(reader, outputs);
    if (parting == Parting::WithSlowDisk) world_.talk.send_text(reader, parted.conversation, 10);
  }
  if (parting == Parting::WithOneThatRestarts && word % words_by_restart == 0) {
    VirtualNode& votes = *world_.nodes[parted.others.front()];
    if (votes.up()) world_.processes.crash(votes, 10 * millisecond, false);
  }
  push(now() + each_word, EventKind::ItemEnds, 0, number_of(item));
}

}  // namespace chasqui::sim
