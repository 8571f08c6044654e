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
#include "core/node/peer_outbox.h"
#include "core/node/replication/prefetcher.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/gates.h"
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

// Returns what Receipts::tell_due() would read from the store, if all of it is in memory. That is usual, because the
// watermarks have just been applied. Reading the store would force the shard's changed rows out, and wake a thread.
std::optional<ReadDone> cached_receipt_rows(const Shard& shard, const ConversationId& group, Seq above, Seq to) {
  if (to.value() - above.value() > cached_events_max || CHASQUI_MAYBE("row_not_cached")) return std::nullopt;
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
    part->frame.mutable_marks()->add_own_seqs(i < asked_for.own_seqs_size() ? asked_for.own_seqs(i) : 0);
  }
  client::ServerFrame frame;
  frame.mutable_marks();
  asks_.ask_parts(now, in, std::move(parts), std::move(frame), out);
}

// --------------------------------------------------------------------------------------------------- into the log

void Receipts::ack(Now now, gateway::Request& in, ShardId id) {
  const router::Route route = router_.of(id);
  if (route.here) {
    auto request = part_of(in);
    request->asker.node = config_.node;
    request->frame.Swap(&in.frame);
    return ack(now, shards_.at(id), *request, in.request_id);
  }
  if (!route.leader) return;
  peer::Ask& ask = *peers_.before_tick(route.leader, now).asks.add_asks();
  ask.set_shard(static_cast<std::uint32_t>(id.value()));
  ask.set_user(in.user.value());
  ask.set_device(static_cast<std::uint32_t>(in.device.value()));
  ask.set_session(in.session.value());
  ask.set_frame(in.frame.SerializeAsString());
}

void Receipts::ack(Now now, Shard& shard, const ShardRequest& request, std::uint64_t request_id) {
  const client::Ack& ack = request.frame.ack();
  const auto conversation = ConversationId::parse(ack.conversation());
  if (!conversation || !conversation->may_have_member(request.user) || !shard.led()) return;
  const fanout::AckOrigin origin{request.asker.node, request.session, request_id};
  if (conversation->is_group()) {  // as if nobody looked: a group's receipts are told once a second anyway
    if (shard.leading->marks.add(*conversation, request.user, Seq(ack.delivered_seq()), Seq(ack.read_seq()),
                                 HistoryEpoch(ack.history_epoch()), origin, false, now, ack.read_is_private())) {
      shards_.touch(shard.id);
    }
    return;
  }
  const UserId other = conversation->other_than(request.user);
  // Whether a sender looks at his ticks is known where his user is led; elsewhere he is taken to.
  const Shard* home = shards_.led(router_.of_user(other).shard);
  const bool somebody_looks = home == nullptr || home->leading->registry.online(other);
  if (shard.leading->marks.add(*conversation, request.user, Seq(ack.delivered_seq()), Seq(ack.read_seq()),
                               HistoryEpoch(ack.history_epoch()), origin, somebody_looks, now, ack.read_is_private())) {
    shards_.touch(shard.id);
  }
}

void Receipts::propose_due(Shard& shard, Now now, bool at_once, Outputs& out) {
  std::vector<fanout::DueMark> due;
  shard.leading->marks.take(now, at_once, 256, due);
  for (fanout::DueMark& mark : due) {
    const auto conversation = ConversationId::parse(mark.command.conversation());
    CHASQUI_ASSERT(conversation.has_value(), "the ack was checked when it came");
    log::Command command;
    command.mutable_mark()->Swap(&mark.command);
    // Refused, e.g. for want of room: the device hears nothing and says it again.
    Proposer proposer = [this, conversation = *conversation, user = UserId(command.mark().user()),
                         acks = std::move(mark.origins)](Now then, Fate& fate, Outputs& more) {
      const auto* const* reply = std::get_if<const shard::Reply*>(&fate);
      if (reply == nullptr) return;
      const auto* marked = std::get_if<shard::Marked>(*reply);
      CHASQUI_ASSERT(marked != nullptr, "a Mark is answered with marks or refused");
      client::ServerFrame frame;
      frame.mutable_acked()->set_conversation(conversation.str());
      frame.mutable_acked()->set_delivered_seq(marked->delivered.value());
      frame.mutable_acked()->set_read_seq(marked->read.value());
      put_new_counts(conversation, marked->counts, *frame.mutable_acked());
      for (const fanout::AckOrigin& ack : acks) tell_acked(then, user, ack, frame, more);
    };
    node_.prefetcher().propose(now, shard, std::move(command), std::move(proposer), out);
  }
}

// ------------------------------------------------------------------------------------------------------------ pushed

void Receipts::marks_moved(Now now, Shard& shard, const shard::MarksMoved& moved, Outputs& out) {
  if (moved.conversation.is_group()) {
    // A group's own devices hear of what is read by the index, as of all conversations.
    const Seq above = std::min(moved.delivered_before, moved.read_told_before);
    (void)shard.leading->receipts.add(moved.conversation,
                                      {moved.user, above, std::max(moved.delivered, moved.read_told)}, now);
    shards_.touch(shard.id);
    return;
  }
  const UserId other = moved.conversation.other_than(moved.user);
  tell(now, moved.user, receipt_of(moved.conversation, moved.user, {moved.delivered, moved.read}), out);
  if (other == moved.user || moved.is_private) return;
  tell(now, other, receipt_of(moved.conversation, moved.user, {moved.delivered, moved.read_told}), out);
}

void Receipts::tell(Now now, UserId to, const client::Receipt& receipt, Outputs& out) {
  const router::Route route = router_.of_user(to);
  if (route.here) {
    if (Shard* shard = shards_.led(route.shard)) tell_here(now, *shard, to, receipt, out);
    return;
  }
  if (!route.leader) return;
  std::vector<peer::PeerFrame>& frames = peers_.to(route.leader).others;
  if (frames.empty() || !frames.back().has_receipts() || frames.back().receipts().items_size() >= 1024) {
    frames.emplace_back();
  }
  peer::ReceiptItem& item = *frames.back().mutable_receipts()->add_items();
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

void Receipts::take(Now now, const peer::ReceiptItem& item, Outputs& out) {
  if (item.to_users().empty()) {
    Shard* shard = shards_.led(router_.of_user(UserId(item.to_user())).shard);
    if (shard == nullptr) return;
    client::Receipt receipt;
    receipt.set_conversation(item.conversation());
    receipt.set_user(item.user());
    receipt.set_delivered_seq(item.delivered());
    receipt.set_read_seq(item.read());
    return tell_here(now, *shard, UserId(item.to_user()), receipt, out);
  }
  client::ServerFrame frame;
  if (!frame.ParseFromString(item.frame()) || !frame.has_group_receipts()) return;
  std::map<ShardId, std::vector<UserId>> by_shard;
  for (const std::uint64_t id : item.to_users()) by_shard[router_.of_user(UserId(id)).shard].emplace_back(id);
  for (const auto& [id, users] : by_shard) {
    if (Shard* shard = shards_.led(id)) tell_group_here(now, *shard, users, frame.group_receipts(), out);
  }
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
  Seq above = due.moved.front().above;
  Seq to;
  for (const fanout::GroupReceipts::Moved& moved : due.moved) {
    above = std::min(above, moved.above);
    to = std::max(to, moved.to);
  }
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
  std::size_t counted = 0;
  std::map<std::string, std::pair<client::GroupReceipts, std::vector<UserId>>> alike;
  for (const auto& [sender, own] : passed_senders(due, group, done.results[2])) {
    const state::Member& reader = *shard::find_member(group, sender);
    client::GroupReceipts told;
    told.set_conversation(due.group.str());
    if (shard::is_counted(group)) {
      for (const Seq seq : own) {
        if (!shard::is_told(reader, seq) || ++counted > bounds::receipt_counted_max) continue;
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
    auto& [receipts, users] = alike[told.SerializeAsString()];
    receipts = std::move(told);
    users.push_back(sender);
  }
  for (const auto& [bytes, told] : alike) {
    CHASQUI_MARK("group_receipts_told");
    tell_group(now, told.second, told.first, out);
  }
}

// One frame for each node that leads some of these users.
void Receipts::tell_group(Now now, const std::vector<UserId>& users, const client::GroupReceipts& receipts,
                          Outputs& out) {
  std::map<ShardId, std::vector<UserId>> here;
  std::map<NodeId, std::vector<UserId>> elsewhere;
  for (const UserId user : users) {
    const router::Route route = router_.of_user(user);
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
    peer::ReceiptItem& item = *frames.back().mutable_receipts()->add_items();
    for (const UserId user : some) item.add_to_users(user.value());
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

void Receipts::tell_acked(Now now, UserId user, const fanout::AckOrigin& ack, client::ServerFrame& frame,
                          Outputs& out) {
  if (ack.node == config_.node) return gateway_.acked(now, ack.session, ack.request_id, frame.acked(), out);
  if (!ack.node) return;
  peer::AckedFrame& acked = *peers_.to(ack.node).answers.add_answers()->mutable_acked();
  acked.set_session(ack.session.value());
  acked.set_user(user.value());
  acked.set_request_id(ack.request_id);
  acked.set_frame(frame.SerializeAsString());
}

void Receipts::take(Now now, const peer::AckedFrame& acked, Outputs& out) {
  client::ServerFrame frame;
  if (!frame.ParseFromString(acked.frame()) || !frame.has_acked()) return;
  const SessionId session(acked.session());
  if (gateway_.belongs(session, UserId(acked.user())))
    gateway_.acked(now, session, acked.request_id(), frame.acked(), out);
}

void Receipts::check_invariants(const Shard& shard) {
  shard.leading->marks.check_invariants();
  shard.leading->receipts.check_invariants();
}

}  // namespace chasqui
