// What replicas have stored of each conversation, once all has settled: read as the core reads it, row by row.
#include "sim/world/findings.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/keys.h"
#include "proto/state.pb.h"
#include "sim/conversations_by_user.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

template <class Row>
std::optional<Row> row_of(const VirtualNode& node, const std::string& key) {
  Row row;
  const auto bytes = node.store.get(key);
  return bytes && row.ParseFromString(*bytes) ? std::optional(std::move(row)) : std::nullopt;
}

}  // namespace

// A store lags behind what its node has applied.
bool Findings::is_up_to_date(const VirtualNode& node, ShardId shard) const {
  const auto numbers = row_of<state::Shard>(node, keys::numbers(shard));
  const std::uint32_t cluster = plan_.is_cluster() ? 0 : node.index;
  return numbers && RaftIndex(numbers->applied_index()) >= model().applied({cluster, shard});
}

// Those that run, and may hold the shard.
std::vector<const VirtualNode*> Findings::holders_of(ShardId shard) const {
  std::vector<const VirtualNode*> nodes;
  if (plan_.is_cluster()) {
    for (const std::uint32_t node : course_.shape().replicas[shard.value()]) nodes.push_back(world_.nodes[node].get());
  } else {
    for (const auto& node : world_.nodes) nodes.push_back(node.get());
  }
  std::erase_if(nodes, [](const VirtualNode* node) { return !node->up(); });
  return nodes;
}

void Findings::list_rows() const {
  for (const auto& [id, known] : model().conversations()) {
    const ShardId shard = shard_of(id, ShardCount{plan_.shards});
    for (const VirtualNode* node : holders_of(shard)) {
      const auto header = row_of<state::Header>(*node, keys::header(shard, id));
      // Elsewhere: other nodes have it, or another cluster.
      if (!header || !is_up_to_date(*node, shard)) continue;
      const auto group = row_of<state::Group>(*node, keys::group(shard, id));
      std::vector<client::Event> events;
      for (std::uint64_t seq = 1; seq <= header->head(); ++seq) {
        if (auto event = row_of<client::Event>(*node, keys::event(shard, id, Seq(seq)))) {
          events.push_back(*std::move(event));
        }
      }
      const auto floor = row_of<state::Floor>(*node, keys::floor(shard, id));
      see(RowsFound{node->index, id, &*header, group ? &*group : nullptr, &events, floor ? &*floor : nullptr});
    }
  }
}

// Once all is over, of each replica that has all that its shard has committed.
void Findings::list_files() const {
  if (!world_.settling.has_settled()) return;
  for (const auto& [named, blob] : model().blobs()) {
    const ShardId shard = shard_of(named.first, {plan_.shards});
    for (const VirtualNode* node : holders_of(shard)) {
      const auto row = node->store.get(keys::blob(shard, named.second, named.first));
      state::Blob kept;
      if (row && kept.ParseFromString(*row) && is_up_to_date(*node, shard)) {
        const bool is_here = node->blobs.contains(named.second) || node->moved_blobs.contains(named.second);
        see(BlobListed{node->index, named.first, is_here, named.second, kept.names(), kept.direct_id(),
                       kept.is_moved()});
      } else if (!row && plan_.clusters() == 1 && is_up_to_date(*node, shard)) {
        see(BlobRowMissing{node->index, named.first});
      }
    }
  }
}

void Findings::list_accounts() const {
  for (const auto& [handle, user] : model().accounts().handles()) {
    const ShardId shard = shard_of(user, ShardCount{plan_.shards});
    for (const VirtualNode* node : holders_of(shard)) {
      const bool is_of_other_cluster = plan_.clusters() > 1 && !node->store.get(keys::handle(shard, handle));
      if (is_of_other_cluster || !is_up_to_date(*node, shard)) continue;
      const auto account = row_of<state::Account>(*node, keys::account(shard, user));
      see(AccountRowFound{node->index, user, account ? &*account : nullptr});
    }
  }
}

void Findings::list_records() const {
  if (plan_.clusters() > 1) return;
  for (const ShardId shard : world_.operators.cells().founded().shards()) {
    for (const VirtualNode* node : holders_of(shard)) {
      if (is_up_to_date(*node, shard)) see(ShardRowsFound{node->index, shard, &node->store});
    }
  }
}

// Where all programs have been up for so long that each shard must have heard what they apply.
void Findings::list_levels() const {
  if (!plan_.is_cluster() || plan_.plan_class == PlanClass::Beyond) return;
  constexpr Time heard_after = 60 * second;
  std::uint32_t due = levels::newest;
  for (const auto& node : world_.nodes) {
    const bool is_known = node->up() && !node->wiped && !node->refused && node->risen_at + heard_after <= now();
    due = is_known ? std::min(due, node->level) : 0;
    if (!is_known) break;
  }
  for (std::uint32_t i = 0; i < plan_.shards; ++i) {
    for (const VirtualNode* node : holders_of(ShardId(i))) {
      const auto numbers = row_of<state::Shard>(*node, keys::numbers(ShardId(i)));
      if (!numbers || !is_up_to_date(*node, ShardId(i))) continue;
      see(LevelFound{node->index, ShardId(i), numbers->feature_level(), due});
    }
  }
}

// Of people whose reading has had its time to be known everywhere.
void Findings::list_index(Time known_after) const {
  const std::map<UserId, Time> read_at = last_readings();
  const ConversationsByUser conversations(model().conversations());
  for (const auto& [user, last] : read_at) {
    const ShardId shard = shard_of(user, ShardCount{plan_.shards});
    for (const VirtualNode* node : holders_of(shard)) {
      if (!user || !is_up_to_date(*node, shard)) continue;
      if (const auto account = row_of<state::Account>(*node, keys::account(shard, user))) {
        see(AccountFound{node->index, user, account->gates()});
      }
      if (last > now() - known_after) continue;
      for (const ConversationId& id : conversations.of(user)) {
        if (!model().has_part(id, user)) continue;
        const auto row = row_of<state::Index>(*node, keys::index(shard, user, id));
        if (!row) continue;
        see(IndexFound{node->index, user, id, Seq(row->head()), Seq(row->read()),
                       row->messages() - row->messages_read(), row->mentions() - row->mentions_read(),
                       row->mentions()});
      }
    }
  }
}

}  // namespace chasqui::sim
