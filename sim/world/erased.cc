// What was erased, or was to disappear by itself, is nowhere any more once all has settled.
#include "sim/world/findings.h"

#include <algorithm>
#include <limits>

#include "core/base/keys.h"
#include "core/shard/records.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

void search(const std::string& value, const HashIndex<std::string, std::pair<ConversationId, Seq>>& erased,
            std::vector<std::pair<ConversationId, Seq>>& found) {
  constexpr std::size_t nonce_bytes = 16;
  for (std::size_t at = 0; at + nonce_bytes <= value.size(); ++at) {
    if (const auto* event = erased.find(value.substr(at, nonce_bytes))) found.push_back(*event);
  }
}

// Whether that user was told of the deletion that erased the event, or its time was over: he may have been away then.
bool is_told(const Model& model, UserId user, const ConversationId& id, Seq seq) {
  const Model::Event& erased = *model.event(id, seq);
  const Seq target = erased.about_kind == client::About::EDIT ? erased.about : seq;
  for (Seq later = target.next(); later <= model.head(id); later = later.next()) {
    const Model::Event* event = model.event(id, later);
    if (event->about_kind != client::About::DELETION || event->about != target) continue;
    return model.sees(id, user, later);
  }
  return target.value() > model.conversation(id)->retention_seq;  // retention erases only on the server
}

}  // namespace

// Of each shard only the stores that hold all that anybody has applied: the others are behind, and will have it.
void Findings::search_disks() const {
  // What was due by the clock of every node has disappeared too. Where it does not, a mark of its time is missing. A
  // node may need a minute to see that its clock has jumped ahead (fanout::DueRows::look_again).
  constexpr std::int64_t due_takes_ms = 5'000;
  constexpr Time jump_unseen = 65 * second;
  std::int64_t due_ms = !world_.settling.has_settled() ? 0 : std::numeric_limits<std::int64_t>::max();
  for (const auto& node : world_.nodes) {
    const bool is_right = node->jumped_ahead_at + jump_unseen <= now();
    WallTime time = node->now(now()).wall;
    if (node->up() && node->wall_offset_ms != 0) time = node->node->watch(node->now(now())).permit.time;  // R7
    due_ms = is_right ? std::min(due_ms, time.ms - due_takes_ms) : 0;
    if (!is_right) break;
  }
  Erased erased;
  std::uint64_t count = 0;
  std::vector<std::string> live_nonces;
  for (const auto& [id, conversation] : model().conversations()) {
    for (std::size_t i = 0; i < conversation.events.size(); ++i) {
      const Model::Event& event = conversation.events[i];
      const bool is_due =
          event.expires_ms != 0 && event.expires_ms <= due_ms && event.about_kind != client::About::EDIT;
      const bool is_group_due =
          conversation.erase_ms != 0 && conversation.erase_ms <= due_ms && event.about_kind == client::About::NOTHING;
      if (event.nonce.empty()) continue;
      if (!event.erased && !is_due && !is_group_due) {
        live_nonces.push_back(event.nonce);
        continue;
      }
      erased.insert(event.nonce, {id, Seq(i + 1)});
      ++count;
    }
  }
  if (count == 0) return;
  // A malicious client can send the same payload twice, and the message that was not erased keeps it.
  for (const std::string& nonce : live_nonces) erased.erase(nonce);
  for (const auto& node : world_.nodes) {
    if (!node->up()) continue;
    DiskSearched searched{node->index, count, {}};
    for (const ShardId shard : world_.operators.cells().shards()) {
      if (!is_up_to_date(*node, shard)) continue;
      RangeRead all;
      all.begin = keys::shard_begin(shard);
      all.end = keys::shard_end(shard);
      all.rows_max = ~std::uint64_t{0};
      all.bytes_max = ~std::uint64_t{0};
      // A report keeps its copy of a message until it is resolved.
      const std::string open_reports = shard::record_key(shard, shard::Table::Reports, "");
      for (const Row& row : node->store.read(all).rows) {
        if (!row.key.starts_with(open_reports)) search(row.value, erased, searched.found);
      }
    }
    see(std::move(searched));
  }
  search_journals(erased, count);
}

// Of devices that are there and have taken all: a deletion included, but not of a group that they had left before it,
// be they back by now or not.
// What disappears by itself does so by the device's own clock, which may be wrong.
void Findings::search_journals(const Erased& erased, std::uint64_t count) const {
  for (const auto& device : world_.devices) {
    if (!device->has_account || !device->up() || device->ended || device->outdated || !device->unsynced.empty())
      continue;
    DiskSearched searched{device->node, count, {}, device->index};
    for (const std::string& record : device->journal) search(record, erased, searched.found);
    std::erase_if(searched.found, [&](const std::pair<ConversationId, Seq>& found) {
      const auto& [conversation, seq] = found;
      const Model::Event* event = model().event(conversation, seq);
      const Seq last = model().last_for(conversation, device->credentials.user);
      return event == nullptr || model().conversation(conversation)->erase_ms != 0 || event->expires_ms != 0 ||
             last < model().head(conversation) || device->client->taken(conversation) < last ||
             !is_told(model(), device->credentials.user, conversation, seq);
    });
    see(std::move(searched));
  }
}

}  // namespace chasqui::sim
