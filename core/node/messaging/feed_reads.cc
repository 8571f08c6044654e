// What feeds read from the store: rows that a new leader finds, or that had no room, and what is parked.
#include <map>
#include <set>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/node/messaging/feed_exchange.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/group.h"

namespace chasqui {
namespace {

constexpr std::uint64_t feed_rows_per_read = 256;

std::vector<fanout::ParkedRow> parked_rows(const RangeResult& result) {
  std::vector<fanout::ParkedRow> rows;
  for (const Row& row : result.rows) {
    const auto key = keys::parse(row.key);
    state::Parked parked;
    if (!key || key->kind != keys::Kind::Parked || !parked.ParseFromString(row.value)) continue;
    rows.push_back({ShardId(key->number), key->user, key->conversation, Owed::of(parked)});
  }
  return rows;
}

// What each row owes the members of its groups: whose interval holds its head.
void name_members(const ReadDone& done, std::vector<fanout::Feed::StoredRow>& rows) {
  std::map<std::string, state::Group> groups;
  for (const RangeResult& result : done.results) {
    if (result.rows.empty()) continue;
    const auto key = keys::parse(result.rows[0].key);
    state::Group group;
    if (key && group.ParseFromString(result.rows[0].value)) groups[key->conversation.str()] = std::move(group);
  }
  for (fanout::Feed::StoredRow& row : rows) {
    for (const state::FeedItem& item : row.feed.items()) {
      const auto group = item.user() == 0 ? groups.find(item.conversation()) : groups.end();
      if (group == groups.end()) continue;
      std::vector<UserId>& told = row.members[item.conversation()];
      for (const state::Member& member : group->second.members()) {
        if (shard::is_told(member, Seq(item.head()))) told.emplace_back(member.user());
      }
    }
  }
}

}  // namespace

void FeedExchange::read_due(Shard& shard, Now now, Outputs& out) {
  if (shard.leading->feed.wants_rows()) read_rows(shard, out);
  read_parked(shard, now, out);
}

void FeedExchange::read_rows(Shard& shard, Outputs& out) {
  RangeRead range;
  range.begin = keys::feed(shard.id, shard.leading->feed.read_above().next());
  range.end = keys::feed(shard.id, shard.leading->feed.read_up_to().next());
  range.rows_max = feed_rows_per_read;
  const RaftTerm term = shard.replica.term();
  const bool asked = node_.read(
      {range},
      [this, id = shard.id, term](Now, ReadDone& done, Outputs& outputs) {
        Shard& reader = shards_.at(id);
        if (!reader.led() || reader.replica.term() != term || done.results.empty()) return;
        std::vector<fanout::Feed::StoredRow> rows;
        for (const Row& row : done.results[0].rows) {
          const auto key = keys::parse(row.key);
          state::Feed feed;
          if (!key || key->kind != keys::Kind::Feed || !feed.ParseFromString(row.value)) continue;
          rows.push_back({RaftIndex(key->number), std::move(feed), {}});
        }
        if (!rows.empty()) CHASQUI_MARK("feed_read");
        outputs.push_back(Note{NoteKind::FeedResent, id, {}, rows.size(), 0});
        read_members(reader, std::move(rows), done.results[0].more, outputs);
      },
      out);
  if (asked) shard.leading->feed.reading();
}

// Of rows that name groups, not people: who are their members.
void FeedExchange::read_members(Shard& shard, std::vector<fanout::Feed::StoredRow> rows, bool more, Outputs& out) {
  std::set<ConversationId> groups;
  for (const fanout::Feed::StoredRow& row : rows) {
    for (const state::FeedItem& item : row.feed.items()) {
      const auto conversation = ConversationId::parse(item.conversation());
      if (item.user() == 0 && conversation) groups.insert(*conversation);
    }
  }
  shards_.touch(shard.id);
  if (groups.empty()) return shard.leading->feed.rows_read(rows, more);
  std::vector<RangeRead> ranges;
  ranges.reserve(groups.size());
  for (const ConversationId& group : groups) ranges.push_back(RangeRead::row(keys::group(shard.id, group)));
  const RaftTerm term = shard.replica.term();
  const bool asked = node_.read(
      std::move(ranges),
      [this, id = shard.id, term, rows, more](Now, ReadDone& done, Outputs&) mutable {
        Shard& reader = shards_.at(id);
        if (!reader.led() || reader.replica.term() != term) return;
        CHASQUI_MARK("feed_members_read");
        name_members(done, rows);
        reader.leading->feed.rows_read(rows, more);
        shards_.touch(id);
      },
      out);
  if (!asked) shard.leading->feed.rows_read({}, true);  // read once more
}

void FeedExchange::read_parked(Shard& shard, Now now, Outputs& out) {
  while (const auto wanted = shard.leading->feed.wants_parked(now)) {
    RangeRead range;
    range.begin = keys::parked_begin(shard.id, wanted->destination);
    if (wanted->above) {  // no key lies between a key and itself with a byte more
      range.begin =
          keys::parked(shard.id, ShardId(wanted->destination), wanted->above->first, wanted->above->second) + '\0';
    }
    range.end = keys::parked_begin(shard.id, wanted->is_scan ? bounds::shards_max : wanted->destination + 1);
    range.rows_max = wanted->rows_max;
    const RaftTerm term = shard.replica.term();
    const bool asked = node_.read(
        {range},
        [this, id = shard.id, term, wanted = *wanted](Now, ReadDone& done, Outputs&) {
          Shard& reader = shards_.at(id);
          if (!reader.led() || reader.replica.term() != term || done.results.empty()) return;
          const std::vector<fanout::ParkedRow> rows = parked_rows(done.results[0]);
          if (wanted.is_scan && !rows.empty()) CHASQUI_MARK("parked_found");
          reader.leading->feed.parked_read(wanted, rows, done.results[0].more);
          shards_.touch(id);
        },
        out);
    if (!asked) return shard.leading->feed.parked_put_off(now);
    shard.leading->feed.parked_reading(*wanted);
  }
}

}  // namespace chasqui
