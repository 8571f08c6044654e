#include "core/node/messaging/ephemeral.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/accounts/sessions.h"
#include "core/node/asks.h"
#include "core/node/messaging/loss_notices.h"
#include "core/node/peer_outbox.h"
#include "core/node/replication/prefetcher.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/group.h"

namespace chasqui {
namespace {

constexpr char too_many_watched[] = "a session can watch at most 64 users at a time";
constexpr char not_led[] = "this shard has no leader right now: try again";
constexpr char too_many_watchers[] = "too many sessions are watching this user: try again later";

std::int64_t last_seen_ms(const RangeResult& devices) {
  std::int64_t last_ms = 0;
  for (const Row& row : devices.rows) {
    state::Device device;
    if (!device.ParseFromString(row.value)) continue;
    last_ms = std::max({last_ms, device.last_seen_ms(), device.created_ms()});  // the first to the hour alone
  }
  return last_ms;
}

// What is read of each user that is watched: account, devices, gate towards who watches, index entry of both.
constexpr std::size_t rows_per_watched = 4;

// May who watches see that user?
bool may_see(const RangeResult* of_user, bool is_oneself) {
  state::Account account;
  state::Gate gate;
  state::Index entry;
  const auto parse = [](const RangeResult& found, auto& row) {
    return !found.rows.empty() && row.ParseFromString(found.rows[0].value);
  };
  if (!parse(of_user[0], account)) return false;
  (void)parse(of_user[2], gate);
  (void)parse(of_user[3], entry);
  if (gate.stance() == state::BLOCKED) return false;
  if (account.presence() == static_cast<std::uint32_t>(client::EVERYONE)) return true;
  const bool is_contact = is_oneself || gate.stance() == state::ACCEPTED || entry.opened();
  return account.presence() == static_cast<std::uint32_t>(client::CONTACTS) && is_contact;
}

}  // namespace

// --------------------------------------------------------------------------------------------------- at the gateway

// One ask for each shard that leads some of them; the answers are put together again.
void Ephemeral::ask_watch(Now now, const gateway::Request& in, const std::vector<UserId>& hidden, Outputs& out) {
  const client::Watch& wanted = in.frame.watch();
  if (static_cast<std::uint64_t>(wanted.users_size()) > bounds::watched_max) {
    return gateway_.refuse(now, in.session, in.request_id, {client::INVALID_ARGUMENT, too_many_watched, 0, OutboxSeq()},
                           out);
  }
  std::vector<UserId> users;
  for (const std::uint64_t user : wanted.users()) {
    if (is_valid(UserId(user))) users.emplace_back(user);
  }
  std::sort(users.begin(), users.end());
  gateway_.wants_to_watch(in.session, users);
  if (users.empty()) return ask_watched(now, in, {}, out);
  // Whom this user has blocked he does not see: his own shard says who that is.
  peer::GateQuery query;
  query.set_who(in.user.value());
  for (const UserId user : users) query.add_others(user.value());
  const auto then = [this, in, users, hidden](Now later, Outcome& what, Outputs& more) {
    const auto* told = std::get_if<peer::GateAnswers>(&what);
    if (told == nullptr || static_cast<std::size_t>(told->answers_size()) != users.size()) {
      return gateway_.refuse(later, in.session, in.request_id, {client::UNAVAILABLE, not_led, 0, OutboxSeq()}, more);
    }
    std::vector<UserId> blocked;
    for (std::size_t i = 0; i < users.size(); ++i) {
      const bool is_blocked = told->answers(static_cast<int>(i)).stance() == state::BLOCKED;
      if (is_blocked || std::ranges::count(hidden, users[i]) > 0) {
        blocked.push_back(users[i]);
      } else {
        gateway_.may_watch(in.session, users[i]);
      }
    }
    ask_watched(later, in, blocked, more);
  };
  node_.ask_shard(now, router_.of_user(in.user).shard, in.deadline, ShardAsk{std::move(query), then}, out);
}

void Ephemeral::ask_watched(Now now, const gateway::Request& in, const std::vector<UserId>& blocked, Outputs& out) {
  const client::Watch& wanted = in.frame.watch();
  ShardAsks::Parts parts;
  client::ServerFrame frame;
  client::Presences& unseen = *frame.mutable_presences();
  for (const UserId user : blocked) {
    gateway_.watches_no_more(in.session, user);
    unseen.add_presences()->set_user(user.value());
  }
  for (const std::uint64_t user : wanted.users()) {
    if (!is_valid(UserId(user)) || std::binary_search(blocked.begin(), blocked.end(), UserId(user))) continue;
    std::shared_ptr<ShardRequest>& part = parts[router_.of_user(UserId(user)).shard];
    if (part == nullptr) part = part_of(in);
    part->frame.mutable_watch()->add_users(user);
  }
  asks_.ask_parts(now, in, std::move(parts), std::move(frame), out);
}

void Ephemeral::typing(Now now, const gateway::Request& in, Outputs& out) {
  const router::Route route = router_.of_user(in.user);
  if (Shard* shard = route.here ? shards_.led(route.shard) : nullptr) {
    return tell_typing(now, *shard, in.user, in.frame.typing(), out);
  }
  if (!route.leader || route.here) return;
  peer::Ask& ask = *peers_.before_tick(route.leader, now).asks.add_asks();
  ask.set_shard(static_cast<std::uint32_t>(route.shard.value()));
  ask.set_user(in.user.value());
  ask.set_session(in.session.value());
  ask.set_frame(in.frame.SerializeAsString());
}

void Ephemeral::take(Now now, NodeId from, const peer::EphemeralBatch& batch, Outputs& out) {
  for (const peer::EphemeralItem& item : batch.items()) {
    client::ServerFrame frame;
    if (!frame.ParseFromString(item.frame()) || (!frame.has_presences() && !frame.has_typing())) continue;
    std::vector<SessionId> sessions;
    for (const std::uint64_t session : item.sessions()) sessions.emplace_back(session);
    tell_here(now, sessions, frame, out);
    // A late update from a former leader may have overwritten a newer one.
    for (const client::Presence& presence : frame.presences().presences()) {
      const router::Route route = router_.of_user(UserId(presence.user()));
      if (route.leader == from) continue;
      for (const SessionId session : sessions) gateway_.mark_session_stale(session, route.shard);
    }
  }
  losses_.confirm(now, from, batch.number());
}

void Ephemeral::tell_here(Now now, const std::vector<SessionId>& sessions, const client::ServerFrame& frame,
                          Outputs& out) {
  CHASQUI_ASSERT(frame.has_presences() || frame.has_typing(), "nothing else is told to who only watches");
  if (frame.has_presences()) asks_.told(sessions, frame.presences());
  gateway_.ephemeral(now, sessions, frame, out);
}

// --------------------------------------------------------------------------------------- at the leader of the watched

// Who is not there, and who wants to be seen by nobody, look alike.
void Ephemeral::watch(Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto again = [this, &shard, request](Now then, Outputs& more) { watch(then, shard, request, more); };
  if (!node_.fresh(now, shard, request->asker, again, out)) return;
  std::vector<UserId> users;
  std::vector<RangeRead> rows;
  for (const std::uint64_t id : request->frame.watch().users()) {
    const UserId user(id);
    if (!is_valid(user) || router_.of_user(user).shard != shard.id || users.size() >= bounds::watched_max) continue;
    users.push_back(user);
    rows.push_back(RangeRead::row(keys::account(shard.id, user)));
    RangeRead devices;
    devices.begin = keys::device(shard.id, user, DeviceId());
    devices.end = keys::device(shard.id, user, DeviceId(~std::uint32_t{0}));
    devices.rows_max = config_.limits.devices_max;
    rows.push_back(std::move(devices));
    rows.push_back(RangeRead::row(keys::gate(shard.id, user, request->user)));
    rows.push_back(RangeRead::row(keys::index(shard.id, user, ConversationId::direct(user, request->user))));
  }
  const RaftTerm term = shard.replica.term();
  const std::uint64_t forgotten = shard.leading->watchers.forgotten();
  node_.read_for(
      now, request->asker, std::move(rows),
      [this, &shard, request, users, term, forgotten](Now then, ReadDone& done, Outputs& outputs) {
        if (!shard.led()) return node_.respond(then, request->asker, moved_from(router_, shard.id), outputs);
        const bool is_stale = shard.replica.term() != term || shard.leading->watchers.forgotten() != forgotten;
        if (is_stale) return watch(then, shard, request, outputs);
        const gateway::Watcher watcher{request->asker.node, request->session, request->user};
        client::ServerFrame frame;
        frame.mutable_presences();
        for (std::size_t i = 0; i < users.size() && rows_per_watched * (i + 1) <= done.results.size(); ++i) {
          client::Presence& presence = *frame.mutable_presences()->add_presences();
          presence.set_user(users[i].value());
          const RangeResult* of_user = &done.results[rows_per_watched * i];
          if (!may_see(of_user, users[i] == request->user)) continue;
          const bool is_online = shard.leading->registry.online(users[i]);
          if (!shard.leading->watchers.add(users[i], watcher, is_online, then, config_.limits)) {
            const bool is_shard_full = shard.leading->watchers.size() >= config_.limits.watchers_shard_max;
            outputs.push_back(limit_reached(is_shard_full ? LimitId::watchers_shard_max : LimitId::watchers_user_max));
            if (request->frame.watch().users_size() > 1) continue;  // One popular user must not hide the others.
            return node_.refuse(then, request->asker, client::RESOURCE_EXHAUSTED, too_many_watchers, outputs, 30'000);
          }
          presence.set_is_online(is_online);
          const std::int64_t seen_ms = std::max(last_seen_ms(of_user[1]), shard.leading->last_seen.ms(users[i]));
          if (!is_online) presence.set_last_seen_ms(gateway::rounded_last_seen_ms(seen_ms, then.wall));
        }
        shards_.touch(shard.id);
        node_.respond(then, request->asker, std::move(frame), outputs);
      },
      out);
}

// To those who watch the user and are members with him. Of a group that is known where the group's shard is led.
void Ephemeral::tell_typing(Now now, Shard& shard, UserId user, const client::Typing& typing, Outputs& out) {
  const auto conversation = ConversationId::parse(typing.conversation());
  if (!conversation || !conversation->may_have_member(user)) return;
  std::vector<gateway::Watcher> watchers = shard.leading->watchers.of(user, now);
  std::erase_if(watchers, [&](const gateway::Watcher& watcher) {
    return watcher.user == user || !conversation->may_have_member(watcher.user);
  });
  if (watchers.empty()) return;
  if (!conversation->is_group()) {
    CHASQUI_MARK("typing_told");
    return tell_typing_to(now, watchers, *conversation, user, typing.is_over(), out);
  }
  peer::TypingInGroup told;
  told.set_conversation(conversation->str());
  told.set_is_over(typing.is_over());
  for (const gateway::Watcher& watcher : watchers) {
    peer::Watcher& one = *told.add_watchers();
    one.set_node(watcher.node.value());
    one.set_session(watcher.session.value());
    one.set_user(watcher.user.value());
  }
  const router::Route route = router_.of_conversation(*conversation);
  if (Shard* here = route.here ? shards_.led(route.shard) : nullptr) {
    return tell_group_typing(now, *here, user, told, out);
  }
  if (!route.leader || route.here) return;
  peer::Ask& ask = *peers_.to(route.leader).asks.add_asks();
  ask.set_shard(static_cast<std::uint32_t>(route.shard.value()));
  ask.set_user(user.value());
  *ask.mutable_typing() = std::move(told);
}

void Ephemeral::tell_group_typing(Now now, Shard& shard, UserId user, const peer::TypingInGroup& typing, Outputs& out) {
  log::Command reads_group;  // it is never proposed
  reads_group.mutable_mark()->set_conversation(typing.conversation());
  reads_group.mutable_mark()->set_user(user.value());
  const auto proceed = [this, &shard, user, typing](Now then, log::Command&, Outputs& more) {
    tell_members_typing(then, shard, user, typing, more);
  };
  node_.prefetcher().when_cached(now, shard, std::move(reads_group), proceed, out);
}

// A leader that may have been deposed knows of no removal, so it first confirms its leadership.
void Ephemeral::tell_members_typing(Now now, Shard& shard, UserId user, const peer::TypingInGroup& typing,
                                    Outputs& out) {
  const auto conversation = ConversationId::parse(typing.conversation());
  if (!conversation || router_.of_conversation(*conversation).shard != shard.id) return;
  const auto again = [this, &shard, user, typing](Now then, Outputs& more) {
    tell_members_typing(then, shard, user, typing, more);
  };
  if (!node_.fresh(now, shard, {config_.node, 0}, again, out)) return;
  const state::Group* group = shard.machine.group(*conversation);
  if (group == nullptr || shard::find_member(*group, user) == nullptr) return;
  std::vector<gateway::Watcher> members;
  for (const peer::Watcher& watcher : typing.watchers()) {
    if (shard::find_member(*group, UserId(watcher.user())) == nullptr) continue;
    members.push_back({NodeId(watcher.node()), SessionId(watcher.session()), UserId(watcher.user())});
  }
  if (members.empty()) return;
  CHASQUI_MARK("group_typing_told");
  tell_typing_to(now, members, *conversation, user, typing.is_over(), out);
}

void Ephemeral::tell_typing_to(Now now, const std::vector<gateway::Watcher>& watchers,
                               const ConversationId& conversation, UserId user, bool is_over, Outputs& out) {
  client::ServerFrame frame;
  client::Typing& told = *frame.mutable_typing();
  told.set_conversation(conversation.str());
  told.set_user(user.value());
  told.set_is_over(is_over);
  tell_watchers(now, watchers, frame, out);
}

// Those whose last session went. The store learns the hour, so that another leader, or this node after a restart, does
// not take the beginning of a long session for its end.
void Ephemeral::see_off(Now now, Shard& shard) {
  for (const gateway::Registered& last : shard.leading->registry.take_left()) {
    if (shard.leading->registry.online(last.user)) continue;  // there again already
    shard.leading->last_seen.left(last.user, now.wall);
    touch_device(node_, now, shard, last.user, last.device, last.greeted_ms);
  }
}

void Ephemeral::tell_presence(Now now, Shard& shard, Outputs& out) {
  see_off(now, shard);
  const auto is_online = [&shard](UserId user) { return shard.leading->registry.online(user); };
  for (const gateway::Watchers::Change& change : shard.leading->watchers.look(now, is_online)) {
    CHASQUI_MARK("presence_told");
    client::ServerFrame frame;
    client::Presence& presence = *frame.mutable_presences()->add_presences();
    presence.set_user(change.user.value());
    presence.set_is_online(change.is_online);
    if (!change.is_online) presence.set_last_seen_ms(gateway::rounded_last_seen_ms(now.wall.ms, now.wall));
    tell_watchers(now, change.watchers, frame, out);
  }
}

void Ephemeral::tell_watchers(Now now, const std::vector<gateway::Watcher>& watchers, const client::ServerFrame& frame,
                              Outputs& out) {
  std::map<NodeId, std::vector<SessionId>> at;
  for (const gateway::Watcher& watcher : watchers) at[watcher.node].push_back(watcher.session);
  for (const auto& [node, sessions] : at) {
    if (node == config_.node) {
      tell_here(now, sessions, frame, out);
      continue;
    }
    std::vector<peer::PeerFrame>& frames = peers_.to(node).others;
    if (frames.empty() || !frames.back().has_ephemerals() || frames.back().ephemerals().items_size() >= 256) {
      frames.emplace_back();
    }
    peer::EphemeralItem& item = *frames.back().mutable_ephemerals()->add_items();
    for (const SessionId session : sessions) item.add_sessions(session.value());
    item.set_frame(frame.SerializeAsString());
  }
  if (!frame.has_presences()) return;
  const ShardId source = router_.of_user(UserId(frame.presences().presences(0).user())).shard;
  for (const gateway::Watcher& watcher : watchers) {
    if (watcher.node == config_.node) continue;
    peer::PeerFrame& last = peers_.to(watcher.node).others.back();
    CHASQUI_ASSERT(last.has_ephemerals(), "the update is in the last frame to the watcher's node");
    last.mutable_ephemerals()->set_number(
        losses_.track(now, watcher.node, last.ephemerals().number(), watcher.user, source));
  }
}

void Ephemeral::check_invariants(const Shard& shard) {
  shard.leading->watchers.check_invariants();
  CHASQUI_ASSERT(shard.leading->last_seen.size() <= gateway::LastSeen::users_max, "who went first is forgotten");
}

}  // namespace chasqui
