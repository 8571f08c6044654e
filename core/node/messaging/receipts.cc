#include "core/node/messaging/receipts.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/accounts/sessions.h"
#include "core/node/answers.h"
#include "core/node/asks.h"
#include "core/node/messaging/loss_notices.h"
#include "core/node/peer_outbox.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/gates.h"
#include "core/shard/passive_members.h"
#include "core/shard/receipts.h"

namespace chasqui {
namespace {

constexpr char too_many_asked[] = "a Marks request can list at most 64 conversations";
constexpr std::uint64_t events_bytes_max = 256 * 1024;
constexpr std::uint64_t cached_events_max = 16;
constexpr std::size_t groups_per_step = 16;
constexpr std::size_t own_counted_max = 8;  // messages of one member, at a time

// Whose messages have the marks passed? Of each such member the newest few, newest first.
std::map<UserId, std::vector<Seq>> passed_senders(const fanout::GroupReceipts::Due& due, const state::Group& group,
                                                  const RangeResult& events) {
  std::map<UserId, std::vector<Seq>> senders;
  for (const Row& row : events.rows) {
    client::Event event;
    if (!event.ParseFromString(row.value)) continue;
    const Seq seq(event.seq());
    const UserId sender(event.sender());
    const bool is_passed = std::any_of(due.moved.begin(), due.moved.end(), [&](const auto& moved) {
      return moved.user != sender && moved.above < seq && seq <= moved.to;
    });
    if (!is_passed || shard::find_member(group, sender) == nullptr) continue;
    std::vector<Seq>& own = senders[sender];
    if (own.size() < own_counted_max) own.push_back(seq);
  }
  return senders;
}

// The watermarks have passed events above the first seq, up to the second.
std::pair<Seq, Seq> passed_range(const fanout::GroupReceipts::Due& due) {
  std::pair<Seq, Seq> range{due.moved.front().above, Seq()};
  for (const fanout::GroupReceipts::Moved& moved : due.moved)
    range = {std::min(range.first, moved.above), std::max(range.second, moved.to)};
  return range;
}

// Returns what Receipts::tell_due() would read from the store, if all of it is in memory. That is usual, because the
// watermarks have just been applied. Reading the store would force the shard's changed rows out, and wake a thread.
std::optional<ReadDone> cached_receipt_rows(const Shard& shard, const ConversationId& group, Seq above, Seq to) {
  if (to.value() - above.value() > cached_events_max) return std::nullopt;
  ReadDone done;
  done.results.resize(3);
  std::size_t bytes = 0;
  const auto add = [&](RangeResult& result, std::string key) {
    std::optional<CachedRow> row = shard.machine.peek(key);
    if (row && row->value) {
      bytes += row->value->size();
      result.rows.push_back({std::move(key), *std::move(row->value)});
    }
    return row.has_value() && bytes <= events_bytes_max;
  };
  if (!add(done.results[0], keys::group(shard.id, group)) || !add(done.results[1], keys::group_marks(shard.id, group)))
    return std::nullopt;
  for (std::uint64_t seq = to.value(); seq > above.value(); --seq) {
    if (!add(done.results[2], keys::event(shard.id, group, Seq(seq)))) return std::nullopt;
  }
  return done;
}

}  // namespace

// ------------------------------------------------------------------------------------------------------------ asked

// One ask for each shard that a Marks request concerns; the answers are put together again.
void Receipts::ask_marks(Now now, const gateway::Request& in, Outputs& out) {
  const client::Marks& asked_for = in.frame.marks();
  if (static_cast<std::uint64_t>(asked_for.conversations_size()) > bounds::marks_asked_max) {
    return gateway_.refuse(now, in.session, in.request_id, {client::INVALID_ARGUMENT, too_many_asked, 0, OutboxSeq()},
                           out);
  }
  ShardAsks::Parts parts;
  for (int i = 0; i < asked_for.conversations_size(); ++i) {
    const std::string& bytes = asked_for.conversations(i);
    const auto conversation = ConversationId::parse(bytes);
    if (!conversation || !conversation->may_have_member(in.user)) continue;
    std::shared_ptr<ShardRequest>& part = parts[router_.of_conversation(*conversation).shard];
    if (part == nullptr) part = part_of(in);
    part->frame.mutable_marks()->add_conversations(bytes);
    const Seq own(i < asked_for.own_seqs_size() ? asked_for.own_seqs(i) : 0);
    part->frame.mutable_marks()->add_own_seqs(own.value());
    gateway_.await_receipts(in.session, *conversation, own, std::nullopt);
  }
  client::ServerFrame frame;
  frame.mutable_marks();
  asks_.ask_parts(now, in, std::move(parts), std::move(frame), out);
}

// ------------------------------------------------------------------------------------------------------------ pushed

void Receipts::marks_moved(Now now, Shard& shard, const shard::MarksMoved& moved, Outputs& out) {
  if (moved.conversation.is_group()) {
    // A group's own devices hear of what is read by the index, as of all conversations.
    const bool is_delivered = moved.delivered > moved.delivered_before;
    const bool is_read = moved.read_told > moved.read_told_before;
    if (!is_delivered && !is_read) return;
    const fanout::GroupReceipts::Moved passed{moved.user, is_read ? moved.read_told_before : moved.delivered_before,
                                              is_delivered ? moved.delivered : moved.read_told};
    if (!shard.leading->receipts.add(moved.conversation, passed, now))
      tell_unqueued(now, shard, {moved.conversation, {passed}}, out);
    shards_.touch(shard.id);
    return;
  }
  const UserId other = moved.conversation.other_than(moved.user);
  tell(now, shard.id, moved.user, receipt_of(moved.conversation, moved.user, {moved.delivered, moved.read}), out);
  if (other == moved.user || moved.is_private) return;
  tell(now, shard.id, other, receipt_of(moved.conversation, moved.user, {moved.delivered, moved.read_told}), out);
}

// If a departure has made the group small enough for receipts by name, its members have so far received only counts.
void Receipts::event_stored(Now now, Shard& shard, const ConversationId& conversation, std::size_t audience) {
  const state::Group* group = audience > bounds::receipt_names_max ? shard.machine.group(conversation) : nullptr;
  if (group == nullptr || shard::is_counted(*group)) return;
  for (const state::Member& member : group->members()) losses_.lost(now, UserId(member.user()), shard.id);
}

void Receipts::passive_changed(Now now, Shard& shard, const ConversationId& conversation, Outputs& out) {
  const state::Group& group = *shard.machine.group(conversation);
  const std::vector<UserId> members = shard::member_users(group);
  // Each member has other counts, and a pending read would push the old flags later. The gateways then refresh.
  if (shard::is_counted(group) || groups_being_read_.contains(conversation)) {
    for (const UserId member : members) losses_.lost(now, member, shard.id);
    return;
  }
  client::GroupReceipts receipts;
  receipts.set_conversation(conversation.str());
  for (const std::uint64_t user : shard::passive_users(group)) receipts.add_passive(user);
  tell_group(now, shard.id, members, receipts, out);
}

void Receipts::tell(Now now, ShardId source, UserId to, const client::Receipt& receipt, Outputs& out) {
  const router::Route route = losses_.route(now, to, source);
  if (route.here) {
    if (Shard* shard = shards_.led(route.shard)) tell_here(now, *shard, to, receipt, out);
    return;
  }
  if (!route.leader) return;
  std::vector<peer::PeerFrame>& frames = peers_.to(route.leader).others;
  if (frames.empty() || !frames.back().has_receipts() || frames.back().receipts().items_size() >= 1024) {
    frames.emplace_back();
  }
  peer::ReceiptBatch& batch = *frames.back().mutable_receipts();
  batch.set_number(losses_.track(now, route.leader, batch.number(), to, source));
  peer::ReceiptItem& item = *batch.add_items();
  item.set_to_user(to.value());
  item.set_conversation(receipt.conversation());
  item.set_user(receipt.user());
  item.set_delivered(receipt.delivered_seq());
  item.set_read(receipt.read_seq());
}

void Receipts::tell_here(Now now, Shard& shard, UserId to, const client::Receipt& receipt, Outputs& out) {
  for (const NodeId node : shard.leading->registry.nodes_of(to)) {
    if (node == config_.node) {
      gateway_.receipt(now, to, receipt, out);
    } else {
      sessions_.new_tell(shard, node, to).set_receipt(receipt.SerializeAsString());
    }
  }
}

void Receipts::take(Now now, NodeId from, const peer::ReceiptBatch& batch, Outputs& out) {
  bool is_complete = losses_.take(now, from, batch);
  for (const peer::ReceiptItem& item : batch.items()) is_complete = take(now, item, out) && is_complete;
  if (is_complete) losses_.confirm(now, from, batch.number());
}

bool Receipts::take(Now now, const peer::ReceiptItem& item, Outputs& out) {
  if (item.to_users().empty()) {
    Shard* shard = shards_.led(router_.of_user(UserId(item.to_user())).shard);
    if (shard == nullptr) return false;
    client::Receipt receipt;
    receipt.set_conversation(item.conversation());
    receipt.set_user(item.user());
    receipt.set_delivered_seq(item.delivered());
    receipt.set_read_seq(item.read());
    tell_here(now, *shard, UserId(item.to_user()), receipt, out);
    return true;
  }
  client::ServerFrame frame;
  if (!frame.ParseFromString(item.frame()) || !frame.has_group_receipts()) return true;
  std::map<ShardId, std::vector<UserId>> by_shard;
  for (const std::uint64_t id : item.to_users()) by_shard[router_.of_user(UserId(id)).shard].emplace_back(id);
  for (const auto& [id, users] : by_shard) {
    if (Shard* shard = shards_.led(id)) tell_group_here(now, *shard, users, frame.group_receipts(), out);
  }
  return std::ranges::all_of(by_shard, [this](const auto& entry) { return shards_.led(entry.first) != nullptr; });
}

// The queue of groups is full. If there is no room for a read either, the members' gateways must refresh.
void Receipts::tell_unqueued(Now now, Shard& shard, const fanout::GroupReceipts::Due& due, Outputs& out) {
  const state::Group* group = try_tell(now, shard, due, out) ? nullptr : shard.machine.group(due.group);
  if (group == nullptr) return;
  for (const state::Member& member : group->members()) losses_.lost(now, UserId(member.user()), shard.id);
}

bool Receipts::may_push_older(const client::MarksPage& page) const {
  const auto is_being_read = [this](const auto& marks) {
    return groups_being_read_.contains(ConversationId::parse(marks.conversation()).value_or(ConversationId()));
  };
  return std::ranges::any_of(page.receipts(), is_being_read) || std::ranges::any_of(page.counts(), is_being_read);
}

void Receipts::tell_due(Now now, Shard& shard, Outputs& out) {
  for (const fanout::GroupReceipts::Due& due : shard.leading->receipts.take(now, groups_per_step)) {
    if (try_tell(now, shard, due, out)) continue;
    // The group is due again a second later.
    for (const fanout::GroupReceipts::Moved& moved : due.moved)
      (void)shard.leading->receipts.add(due.group, moved, now);
  }
}

// Returns false if there is no room for a read, or if newer watermarks could overtake those of a pending read.
bool Receipts::try_tell(Now now, const Shard& shard, const fanout::GroupReceipts::Due& due, Outputs& out) {
  if (groups_being_read_.contains(due.group)) return false;
  CHASQUI_ASSERT(!due.moved.empty(), "a group is due because a mark has moved");
  const auto [above, to] = passed_range(due);
  if (const auto cached = cached_receipt_rows(shard, due.group, above, to)) {
    tell_senders(now, due, *cached, out);
    return true;
  }
  RangeRead events;
  events.begin = keys::event(shard.id, due.group, above.next());
  events.end = keys::event(shard.id, due.group, to.next());
  events.rows_max = bounds::receipt_events_max;
  events.bytes_max = events_bytes_max;
  events.backwards = true;
  const auto on_read = [this, due](Now then, ReadDone& done, Outputs& more) {
    groups_being_read_.erase(due.group);
    tell_senders(then, due, done, more);
  };
  groups_being_read_.insert(due.group);
  const bool is_started = node_.read({RangeRead::row(keys::group(shard.id, due.group)),
                                      RangeRead::row(keys::group_marks(shard.id, due.group)), std::move(events)},
                                     on_read, out);
  if (!is_started) groups_being_read_.erase(due.group);
  return is_started;
}

void Receipts::tell_senders(Now now, const fanout::GroupReceipts::Due& due, const ReadDone& done, Outputs& out) {
  if (done.results.size() != 3) return;
  const auto group = parsed_or_empty<state::Group>(done, 0);
  const auto marks = parsed_or_empty<state::GroupMarks>(done, 1);
  const std::vector<std::uint64_t> passive = shard::passive_users(group);
  std::size_t counted = 0;
  std::map<std::string, std::pair<client::GroupReceipts, std::vector<UserId>>> alike;
  const ShardId source = router_.of_conversation(due.group).shard;
  const auto senders = passed_senders(due, group, done.results[2]);
  // Any other member may have sent one of the events that were not read, or that retention has deleted.
  if (const auto [above, to] = passed_range(due); done.results[2].rows.size() < to.value() - above.value()) {
    for (const state::Member& member : group.members()) {
      if (!senders.contains(UserId(member.user()))) losses_.lost(now, UserId(member.user()), source);
    }
  }
  for (const auto& [sender, own] : senders) {
    const state::Member& reader = *shard::find_member(group, sender);
    client::GroupReceipts told;
    told.set_conversation(due.group.str());
    if (shard::is_counted(group)) {
      for (const Seq seq : own) {
        if (!shard::is_told(reader, seq)) continue;
        if (++counted > bounds::receipt_counted_max) {
          if (told.counts().empty()) losses_.lost(now, sender, source);
          break;
        }
        *told.add_counts() = shard::counted_receipts(group, marks, reader, seq);
      }
    } else {
      for (const fanout::GroupReceipts::Moved& moved : due.moved) {
        if (shard::find_member(group, moved.user) == nullptr) continue;
        const shard::ToldMarks of_user = shard::told_of(shard::marks_of(marks, moved.user), moved.user, reader);
        if (!of_user.delivered) continue;
        client::MemberMarks& line = *told.add_members();
        line.set_user(moved.user.value());
        line.set_delivered_seq(of_user.delivered.value());
        line.set_read_seq(of_user.read.value());
      }
    }
    if (told.members().empty() && told.counts().empty()) continue;
    if (told.counts().empty()) told.mutable_passive()->Add(passive.begin(), passive.end());
    auto& [receipts, users] = alike[told.SerializeAsString()];
    receipts = std::move(told);
    users.push_back(sender);
  }
  for (const auto& [bytes, told] : alike) {
    CHASQUI_MARK("group_receipts_told");
    tell_group(now, source, told.second, told.first, out);
  }
}

// One frame for each node that leads some of these users.
void Receipts::tell_group(Now now, ShardId source, const std::vector<UserId>& users,
                          const client::GroupReceipts& receipts, Outputs& out) {
  std::map<ShardId, std::vector<UserId>> here;
  std::map<NodeId, std::vector<UserId>> elsewhere;
  for (const UserId user : users) {
    const router::Route route = losses_.route(now, user, source);
    if (route.here) {
      here[route.shard].push_back(user);
    } else if (route.leader) {
      elsewhere[route.leader].push_back(user);
    }
  }
  for (const auto& [id, some] : here) {
    if (Shard* shard = shards_.led(id)) tell_group_here(now, *shard, some, receipts, out);
  }
  client::ServerFrame frame;
  *frame.mutable_group_receipts() = receipts;
  for (const auto& [node, some] : elsewhere) {
    std::vector<peer::PeerFrame>& frames = peers_.to(node).others;
    if (frames.empty() || !frames.back().has_receipts() || frames.back().receipts().items_size() >= 256) {
      frames.emplace_back();
    }
    peer::ReceiptBatch& batch = *frames.back().mutable_receipts();
    peer::ReceiptItem& item = *batch.add_items();
    for (const UserId user : some) {
      item.add_to_users(user.value());
      batch.set_number(losses_.track(now, node, batch.number(), user, source));
    }
    item.set_frame(frame.SerializeAsString());
  }
}

void Receipts::tell_group_here(Now now, Shard& shard, const std::vector<UserId>& users,
                               const client::GroupReceipts& receipts, Outputs& out) {
  std::map<NodeId, std::vector<UserId>> at;
  for (const UserId user : users) {
    for (const NodeId node : shard.leading->registry.nodes_of(user)) at[node].push_back(user);
  }
  client::ServerFrame frame;
  *frame.mutable_group_receipts() = receipts;
  for (const auto& [node, some] : at) {
    if (node == config_.node) {
      gateway_.group_receipts(now, some, receipts, out);
      continue;
    }
    peer::GroupTold& told = *sessions_.new_tell(shard, node, UserId()).mutable_group_told();
    for (const UserId user : some) told.add_users(user.value());
    told.set_frame(frame.SerializeAsString());
  }
}

void Receipts::check_invariants(const Shard& shard) {
  shard.leading->marks.check_invariants();
  shard.leading->receipts.check_invariants();
}

}  // namespace chasqui
