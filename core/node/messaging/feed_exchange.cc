#include "core/node/messaging/feed_exchange.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/accounts/sessions.h"
#include "core/node/api/event_polls.h"
#include "core/node/peer_outbox.h"
#include "core/node/replication/prefetcher.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/group.h"

namespace chasqui {
namespace {

bool tells_groups(const peer::NotifyBatch& batch) {
  return std::any_of(batch.items().begin(), batch.items().end(),
                     [](const peer::NotifyItem& item) { return !item.users().empty(); });
}

// Batches for several shards of one node, which mostly tell the same events of groups.
struct ToldTogether {
  peer::PeerFrame frame;
  std::map<std::pair<std::string, std::uint64_t>, std::uint32_t> places;  // of events, by conversation and seq
  std::size_t bytes = 0;

  void add(peer::NotifyBatch& batch) {
    peer::Notifies& notifies = *frame.mutable_notifies();
    for (peer::NotifyItem& item : *batch.mutable_items()) {
      if (item.event().empty() || item.users().empty()) continue;
      const auto [place, is_new] = places.try_emplace({item.conversation(), item.head()}, notifies.events_size() + 1);
      if (is_new) {
        bytes += item.event().size();
        *notifies.add_events() = std::move(*item.mutable_event());
      }
      item.clear_event();
      item.set_event_at(place->second);
    }
    bytes += batch.ByteSizeLong();
    notifies.add_batches()->Swap(&batch);
  }
  peer::PeerFrame take() {
    places.clear();
    bytes = 0;
    return std::exchange(frame, {});
  }
};

}  // namespace

// -------------------------------------------------------------------------------------------------------- in the log

void FeedExchange::propose_due(Shard& shard, Now now, bool at_once, Outputs& out) {
  if (auto notify = shard.leading->notify.take(now, at_once)) {
    log::Command command;
    *command.mutable_notify() = std::move(notify->marks);
    Proposer proposer = [this, &shard, notify = *std::move(notify)](Now then, Fate& fate, Outputs&) {
      if (!shard.led()) return;
      if (std::holds_alternative<Outcome>(fate)) {
        CHASQUI_MARK("notify_given_back");
        return shard.leading->notify.give_back(notify, then);
      }
      for (const fanout::BatchName& name : shard.leading->notify.applied(notify, then)) acknowledge(name, then);
    };
    node_.prefetcher().propose(now, shard, std::move(command), std::move(proposer), out);
  }
  propose_parking(shard, now);
}

void FeedExchange::propose_cursor(Shard& shard, Now now, bool at_once) {
  Leading& leading = *shard.leading;
  const RaftIndex movable = leading.feed.movable();
  if (leading.cursor_proposed || movable <= leading.feed.committed()) return;
  if (leading.cursor_due == MonoTime::never()) {
    leading.cursor_due = leading.tick.next(now, config_.limits.cursor_linger_ms);
  }
  // Sharing an entry is cheaper than an entry of its own, and rows that are dropped early never reach the store.
  const Duration early = at_once ? limit_ms(config_.limits.cursor_linger_ms * 7 / 8) : Duration();
  if (now.mono + early < leading.cursor_due && leading.feed.rows_done() < config_.limits.cursor_rows_max) return;
  log::Command command;
  command.mutable_move_cursor()->set_index(movable.value());
  Proposer proposer = [&shard](Now, Fate& fate, Outputs& out) {
    if (!shard.led()) return;
    Leading& moved = *shard.leading;
    moved.cursor_proposed = false;
    if (std::holds_alternative<Outcome>(fate)) return;
    moved.feed.cursor_moved(RaftIndex(shard.machine.numbers().feed_cursor()));
    // The machine moves it by a bounded piece at a time: go on at once if more is acknowledged.
    if (moved.feed.rows_done() > 0 || moved.feed.movable() > moved.feed.committed()) {
      moved.cursor_due = MonoTime::never();
    }
    out.push_back(Note{NoteKind::CursorMoved, shard.id, {}, moved.feed.committed().value(), 0});
  };
  leading.cursor_proposed =
      !node_.enqueue(shard, command, std::move(proposer), now, MonoTime::never(), false).has_value();
  leading.cursor_due = MonoTime::never();
}

// ---------------------------------------------------------------------------------------------------- to other shards

void FeedExchange::look(const Shard& shard, Now now) {
  if (shard.leading->feed.has_batches(now)) feeding_.insert(shard.id);
}

// One walk for all that became known in a step: at a start each shard does.
void FeedExchange::resend_to_new_leaders(Now now) {
  if (led_anew_.empty()) return;
  for (Shard* source : shards_.held()) {
    if (!source->led() || source->leading->feed.owes_nothing()) continue;
    for (const ShardId shard : led_anew_) {
      if (!source->leading->feed.owes(shard)) continue;
      source->leading->feed.resend_to(shard, now);
      shards_.touch(source->id);
    }
  }
  led_anew_.clear();
}

void FeedExchange::move(Now now, Outputs& out) {
  absl::btree_set<ShardId> sources;
  sources.swap(feeding_);
  std::map<NodeId, ToldTogether> together;
  for (const ShardId id : sources) {
    Shard& source = shards_.at(id);
    if (!source.led()) continue;
    std::vector<peer::NotifyBatch> batches;
    source.leading->feed.take_batches(now, batches);
    for (peer::NotifyBatch& batch : batches) {
      CHASQUI_ASSERT(batch.from_shard() == id.value(), "a feed speaks for its own shard (R8)");
      const router::Route route = router_.of(ShardId(batch.to_shard()));
      if (route.here) {
        take(shards_.at(route.shard), batch, config_.node, now, out);
      } else if (route.leader && tells_groups(batch)) {
        ToldTogether& told = together[route.leader];
        told.add(batch);
        if (told.bytes > frame_bytes_aimed_at) peers_.to(route.leader).others.push_back(told.take());
      } else if (route.leader) {
        peer::PeerFrame frame;
        frame.mutable_notify()->Swap(&batch);
        peers_.to(route.leader).others.push_back(std::move(frame));
      } else {
        source.leading->feed.not_sent(std::move(batch), now);  // it comes again: at once when a leader is known
      }
    }
    shards_.touch(source.id);
  }
  for (auto& [node, told] : together) {
    if (told.bytes > 0) peers_.to(node).others.push_back(told.take());
  }
}

// What another node's feeds tell the shards that are led here, with events that were sent once.
void FeedExchange::take(Now now, NodeId from, peer::Notifies& notifies, Outputs& out) {
  for (peer::NotifyBatch& batch : *notifies.mutable_batches()) {
    for (peer::NotifyItem& item : *batch.mutable_items()) {
      const std::uint32_t at = item.event_at();
      if (at > 0 && at <= static_cast<std::uint32_t>(notifies.events_size())) {
        item.set_event(notifies.events(static_cast<int>(at - 1)));
      }
    }
    take(now, from, batch, out);
  }
}

void FeedExchange::take(Now now, NodeId from, const peer::NotifyBatch& batch, Outputs& out) {
  if (!shards_.may_have_data(batch.to_shard()) || !shards_.may_have_data(batch.from_shard())) return;
  // Marks count only from the leader of the shard that owns them (R8).
  if (RaftTerm(batch.from_term()) < router_.term(ShardId(batch.from_shard()))) return;
  // An update for a made-up ID may have been parked for cell 0 below feature level 15. It must not fail its batch.
  const auto belongs = [&](const auto& id) {
    const ShardId to(batch.to_shard());
    return shard_of(id, config_.shards) == to || first_cell_shard_of(id, config_.shards) == to;
  };
  const auto is_there = [&](std::uint64_t user) { return belongs(UserId(user)); };
  for (const peer::NotifyItem& item : batch.items()) {
    const Owed owed = Owed::of(item);
    const auto conversation = ConversationId::parse(item.conversation());
    if (owed.is_stance() && (!conversation || !belongs(*conversation))) return;
    Owed of_index = owed;
    of_index.stance_version = 0;
    const bool is_for_index = !owed.is_stance() || !of_index.says_nothing();
    if (is_for_index && item.users().empty() && !is_there(item.user())) return;
    if (!std::all_of(item.users().begin(), item.users().end(), is_there)) return;
  }
  if (Shard* shard = shards_.led(ShardId(batch.to_shard()))) take(*shard, batch, from, now, out);
}

void FeedExchange::take(Shard& destination, const peer::NotifyBatch& batch, NodeId from, Now now, Outputs& out) {
  if (!destination.led() || CHASQUI_MAYBE("notify_refused") || !destination.leading->notify.add(batch, from, now)) {
    CHASQUI_MARK("notify_refused");
    return;  // it comes again
  }
  const auto is_offline = [&](std::uint64_t user) { return !destination.leading->registry.online(UserId(user)); };
  for (const peer::NotifyItem& item : batch.items()) {
    if (item.head() == 0 || item.event().empty()) continue;
    // Push notifications and webhooks start from the index.
    if (item.users().empty() ? is_offline(item.user()) : std::ranges::any_of(item.users(), is_offline))
      destination.leading->notify.hurry(now);
    if (!item.users().empty()) {
      sessions_.tell_group_push(now, destination, item, out);
      continue;
    }
    sessions_.tell_push(now, destination, item, out);
  }
  polls_.announce(now, destination, batch, out);
  shards_.touch(destination.id);
}

void FeedExchange::acknowledge(const fanout::BatchName& name, Now now) {
  peer::NotifyAck ack;
  ack.set_from_shard(static_cast<std::uint32_t>(name.from_shard.value()));
  ack.set_to_shard(static_cast<std::uint32_t>(name.to_shard.value()));
  ack.set_from_term(name.from_term.value());
  ack.add_batches(name.batch);
  if (name.from == config_.node) return take(now, ack);
  std::vector<peer::PeerFrame>& frames = peers_.before_tick(name.from, now).others;
  if (!frames.empty() && frames.back().has_notify_ack()) {
    peer::NotifyAck& last = *frames.back().mutable_notify_ack();
    if (last.from_shard() == ack.from_shard() && last.to_shard() == ack.to_shard() &&
        last.from_term() == ack.from_term()) {
      last.add_batches(name.batch);
      return;
    }
  }
  frames.emplace_back().mutable_notify_ack()->Swap(&ack);
}

void FeedExchange::take(Now now, const peer::NotifyAck& ack) {
  Shard* source = shards_.led(ShardId(ack.from_shard()));
  if (source == nullptr) return;
  source->leading->feed.acknowledged(ack, now);
  shards_.touch(source->id);
}

// --------------------------------------------------------------------------------------------------------- parking

void FeedExchange::propose_parking(Shard& shard, Now now) {
  if (log::Park marks; shard.leading->feed.take_park(now, marks)) {
    log::Command park;
    *park.mutable_park() = std::move(marks);
    Proposer proposer = [&shard, parked = park.park()](Now then, Fate& fate, Outputs& out) {
      if (std::holds_alternative<Outcome>(fate)) {
        if (shard.led()) shard.leading->feed.park_refused(then);
        return;
      }
      CHASQUI_ASSERT(shard.led(), "only a leader hears what was applied");
      shard.leading->feed.park_applied(parked);
      out.push_back(Note{NoteKind::FeedParked, shard.id, {}, static_cast<std::uint64_t>(parked.marks_size()), 0});
    };
    if (node_.enqueue(shard, park, std::move(proposer), now, MonoTime::never(), false))
      shard.leading->feed.park_refused(now);
  }
  log::Unpark marks;
  if (!shard.leading->feed.take_unpark(now, marks)) return;
  log::Command unpark;
  *unpark.mutable_unpark() = std::move(marks);
  const auto count = static_cast<std::uint64_t>(unpark.unpark().marks_size());
  Proposer proposer = [&shard, count](Now then, Fate& fate, Outputs& out) {
    if (std::holds_alternative<Outcome>(fate)) {
      if (shard.led()) shard.leading->feed.unpark_refused(then);
      return;
    }
    CHASQUI_ASSERT(shard.led(), "only a leader hears what was applied");
    shard.leading->feed.unpark_applied();
    out.push_back(Note{NoteKind::FeedUnparked, shard.id, {}, count, 0});
  };
  if (node_.enqueue(shard, unpark, std::move(proposer), now, MonoTime::never(), false))
    shard.leading->feed.unpark_refused(now);
}

void FeedExchange::check_invariants() const {
  for (const ShardId id : feeding_) CHASQUI_ASSERT(shards_.find(id) != nullptr, "only shards that are here send");
  CHASQUI_ASSERT(led_anew_.empty() || shards_.may_have_data(led_anew_.rbegin()->value()),
                 "updates go to shards with data");
}

void FeedExchange::check_invariants(const Shard& shard) {
  const Leading& leading = *shard.leading;
  leading.feed.check_invariants();
  leading.notify.check_invariants();
  CHASQUI_ASSERT(leading.feed.committed() <= RaftIndex(shard.machine.numbers().feed_cursor()),
                 "the feed's cursor is moved by the log");
  CHASQUI_ASSERT(!leading.cursor_proposed || leading.cursor_due == MonoTime::never(), "by one command at a time");
}

}  // namespace chasqui
