// The node of the sessions: it registers them with the leaders of their users, and takes what those tell.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/gateway/frames_out.h"
#include "core/node.h"
#include "core/node/accounts/sessions.h"
#include "core/node/peer_outbox.h"
#include "core/node/service.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

constexpr Duration renewal_period = seconds(5);
constexpr std::size_t sessions_per_registration = 4096;  // some 150 KB of a frame
// A low estimate. Resending lists that a leader is still reading would keep it from ever finishing.
constexpr std::size_t sessions_checked_per_renewal = 50'000;

void put(const gateway::Gateway::OfShard& session, peer::Registration& list) {
  peer::RegisteredSession& entry = *list.add_sessions();
  entry.set_session(session.session.value());
  entry.set_user(session.user.value());
  entry.set_device(static_cast<std::uint32_t>(session.device.value()));
  entry.set_generation(session.generation);
  entry.set_version(session.version.value());
}

gateway::Standing standing_of(const peer::HeadMoved& head) {
  gateway::Standing standing{head.hides(), std::nullopt, head.is_invitation(), head.is_news()};
  if (head.has_gate() && client::Gate_IsValid(static_cast<int>(head.gate()))) {
    standing.gate = static_cast<client::Gate>(head.gate());
  }
  return standing;
}

}  // namespace

// Made when it is first needed: a node has sessions of few of a large cluster's shards.
Sessions::Told& Sessions::told_by(ShardId shard) {
  if (Told* told = told_.find(shard)) return *told;
  Told& told = told_[shard];
  told.leader = router_.last_leader(shard);
  return told;
}

void Sessions::register_all(Now now, ShardId id, Outputs& out) {
  const router::Route route = router_.of(id);
  const std::vector<gateway::Gateway::OfShard> sessions = gateway_.of_shard(id);
  if (sessions.empty() && !told_.contains(id)) return;
  Told& told = told_by(id);
  const bool is_in_doubt = told.is_in_doubt && !sessions.empty();
  told = {};
  told.leader = route.leader;
  told.is_in_doubt = is_in_doubt;
  if (sessions.empty() || !route.leader) return;
  CHASQUI_MARK("sessions_registered");
  const std::uint64_t round = told.round = ++last_round_;
  peer::Registration registration;
  registration.set_shard(static_cast<std::uint32_t>(id.value()));
  registration.set_round(round);
  for (const gateway::Gateway::OfShard& session : sessions) {
    if (static_cast<std::size_t>(registration.sessions_size()) >= sessions_per_registration) {
      registration.set_more(true);
      leave_list(now, registration, out);
      registration.clear_sessions();
    }
    put(session, registration);
  }
  registration.set_more(false);
  leave_list(now, registration, out);
}

// While this node stood still, devices may have been logged out elsewhere. What they had said before still lies in its
// sockets: nothing of it is passed on until the leaders of their users have gone through the list of its sessions.
void Sessions::doubt(Now now, Outputs& out) {
  CHASQUI_MARK("sessions_in_doubt");
  std::vector<ShardId> shards;
  for (const auto& [id, sessions] : gateway_.by_shard()) shards.push_back(id);
  for (const ShardId id : shards) {
    told_by(id).is_in_doubt = true;
    register_all(now, id, out);
  }
}

bool Sessions::is_in_doubt(UserId user) const {
  const Told* told = told_.find(router_.of_user(user).shard);
  return told != nullptr && told->is_in_doubt;
}

void Sessions::schedule_renewal(Now now, const BackgroundTick& tick) {
  if (renewal_due_ == MonoTime::never() && !gateway_.by_shard().empty())
    renewal_due_ = tick.round_up(now.mono + Duration{1}, renewal_period);
}

void Sessions::renew_due(Now now, Outputs& out) {
  if (renewal_due_ <= now.mono) renew(now, out);
  relay_.send_due(now);
}

// What the leaders should know of this node. One that knows something else asks for all anew.
void Sessions::renew(Now now, Outputs& out) {
  renewal_due_ = MonoTime::never();
  std::vector<ShardId> unlike;
  for (const auto& [id, sessions] : gateway_.by_shard()) {
    const router::Route route = router_.of(id);
    if (!route.leader) continue;
    Told& told = told_by(id);
    told.renewals_waited = told.catching_up > 0 ? told.renewals_waited + 1 : 0;
    const bool is_stuck = told.renewals_waited > 1 + gateway_.sessions() / sessions_checked_per_renewal;
    const Shard* here = route.here ? shards_.led(id) : nullptr;
    const std::size_t known = here == nullptr ? 0 : here->leading->registry.count(config_.node);
    if (is_stuck || (route.here && known != sessions.size())) unlike.push_back(id);
    if (route.here) continue;
    if (node_.agreed_level() >= levels::renewal_relay && relay_.is_worthwhile(route.leader)) {
      relay_.send(now, route.leader, renewal_of(id));
    } else {
      renew_directly(id);
    }
  }
  for (const ShardId id : unlike) register_all(now, id, out);
}

peer::RenewedShard Sessions::renewal_of(ShardId shard) {
  gateway::SessionSum sum;
  for (const SessionId session : gateway_.by_shard().at(shard)) sum.add(session);
  const Told& told = told_by(shard);
  peer::RenewedShard renewed;
  renewed.set_shard(static_cast<std::uint32_t>(shard.value()));
  renewed.set_round(told.round);
  renewed.set_count(sum.count);
  renewed.set_hash(sum.hash);
  renewed.set_told(told.number);
  return renewed;
}

void Sessions::renew_directly(ShardId shard) {
  std::vector<peer::PeerFrame>& frames = peers_.to(router_.of(shard).leader).others;
  if (frames.empty() || !frames.back().has_renewal()) frames.emplace_back();
  *frames.back().mutable_renewal()->add_shards() = renewal_of(shard);
}

void Sessions::take(const peer::RenewalWanted& wanted) {
  for (const std::uint32_t id : wanted.shards()) {
    const router::Route route = router_.of(ShardId(id));
    if (route.leader && !route.here && gateway_.by_shard().contains(route.shard)) renew_directly(route.shard);
  }
}

void Sessions::register_again(Now now, const gateway::Gateway::OfShard& session, Outputs& out) {
  const router::Route route = router_.of_user(session.user);
  if (!route.leader) return;  // all are registered once it is known
  if (round(route.shard) == 0) return register_all(now, route.shard, out);
  peer::Registration registration;
  registration.set_shard(static_cast<std::uint32_t>(route.shard.value()));
  registration.set_round(told_by(route.shard).round);
  put(session, registration);
  leave_list(now, registration, out);
}

std::uint64_t Sessions::round(ShardId shard) const {
  const Told* told = told_.find(shard);
  return told == nullptr ? 0 : told->round;
}

void Sessions::leave_list(Now now, const peer::Registration& list, Outputs& out) {
  const router::Route route = router_.of(ShardId(list.shard()));
  CHASQUI_ASSERT(route.leader, "a list of sessions goes to a leader");
  CHASQUI_ASSERT(!list.sessions().empty(), "a node without sessions sends none");
  ++told_by(route.shard).catching_up;
  if (route.here) return take(now, config_.node, list, out);
  *peers_.to(route.leader).first.emplace_back().mutable_registration() = list;
}

void Sessions::tell_gone() {
  for (const gateway::Gateway::Gone& gone : gateway_.take_gone()) tell_gone(gone.shard, gone.session);
}

void Sessions::tell_gone(ShardId shard, SessionId session) {
  const router::Route route = router_.of(shard);
  if (route.here) {
    shards_.touch(shard);
    if (Shard* led = shards_.led(shard)) led->leading->registry.remove(config_.node, session);
    return;
  }
  if (!route.leader) return;
  std::vector<peer::PeerFrame>& frames = peers_.to(route.leader).others;
  if (frames.empty() || !frames.back().has_sessions_gone() || frames.back().sessions_gone().shard() != shard.value()) {
    frames.emplace_back().mutable_sessions_gone()->set_shard(static_cast<std::uint32_t>(shard.value()));
  }
  frames.back().mutable_sessions_gone()->add_sessions(session.value());
}

void Sessions::take(Now now, NodeId from, const peer::Tells& tells, Outputs& out) {
  if (!shards_.may_have_data(tells.shard())) return;
  const ShardId id(tells.shard());
  Told& told = told_by(id);
  if (told.leader != from) return;
  // What was lost before these is asked for, by a new round. These are true all the same, as those of a round that is
  // being replaced are.
  if (tells.round() == told.round) {
    const bool is_next = tells.number() == told.number + 1;
    told.number = tells.number();
    if (!is_next || CHASQUI_MAYBE("tells_lost")) {
      CHASQUI_MARK("tells_lost");
      register_all(now, id, out);
    }
  }
  for (const peer::Tell& tell : tells.tells()) take(now, id, tell, out);
}

std::vector<UserId> Sessions::users_of(ShardId shard,
                                       const google::protobuf::RepeatedField<std::uint64_t>& named) const {
  std::vector<UserId> users;
  for (const std::uint64_t user : named) {
    if (router_.of_user(UserId(user)).shard == shard) users.emplace_back(user);
  }
  return users;
}

void Sessions::take(Now now, ShardId shard, const peer::Tell& tell, Outputs& out) {
  // Those that concern no one user.
  if (tell.what_case() == peer::Tell::kAllTold) return list_done(now, shard, tell.all_told());
  if (tell.lost_for_all()) return gateway_.mark_users_stale(now, shard);
  if (tell.has_group_told()) {
    client::ServerFrame frame;
    if (!frame.ParseFromString(tell.group_told().frame()) || !frame.has_group_receipts()) return;
    return gateway_.group_receipts(now, users_of(shard, tell.group_told().users()), frame.group_receipts(), out);
  }
  const auto conversation =
      ConversationId::parse(tell.has_push() ? tell.push().conversation() : tell.head().conversation());
  if ((tell.has_push() || tell.has_head()) && !conversation) return;
  if (tell.has_push() && !tell.push().users().empty()) {
    const std::vector<UserId> users = users_of(shard, tell.push().users());
    return gateway_.push(now, users, *conversation, Seq(tell.push().head()), tell.push().event(), out,
                         {tell.push().applied_ms()});
  }
  const UserId user(tell.user());
  if (router_.of_user(user).shard != shard) return;
  if (tell.has_push()) {
    gateway_.push(now, user, *conversation, Seq(tell.push().head()), tell.push().event(), out,
                  {tell.push().applied_ms()});
  } else if (tell.has_head()) {
    const peer::HeadMoved& head = tell.head();
    gateway_.head_moved(now, user, *conversation,
                        {index_marks_of(head), Version(head.version()), standing_of(head), head.beside_events()},
                        is_whole(shard), out);
  } else if (tell.what_case() == peer::Tell::kReceipt) {
    client::Receipt receipt;
    if (receipt.ParseFromString(tell.receipt())) gateway_.receipt(now, user, receipt, out);
  } else if (tell.what_case() == peer::Tell::kQuiet) {
    gateway_.quiet_changed(now, user, tell.quiet(), out);
  } else if (tell.what_case() == peer::Tell::kSettingsUpdate) {
    gateway_.settings_changed(now, user, tell.settings_update(), out);
  } else if (tell.what_case() == peer::Tell::kDeviceGone) {
    gateway_.device_gone(user, DeviceId(tell.device_gone()), out);
  } else if (tell.what_case() == peer::Tell::kLostFrom && Shards::may_exist(tell.lost_from())) {
    gateway_.mark_user_stale(now, user, ShardId(tell.lost_from()));
  } else if (tell.has_privacy()) {
    gateway_.privacy_moved(user, tell.privacy().changes(), tell.privacy().reads_private());
  } else if (tell.has_ended()) {
    gateway_.replaced(user, SessionId(tell.ended().session()), out);
  }
}

void Sessions::list_done(Now now, ShardId shard, std::uint64_t round) {
  Told* told = told_.find(shard);
  if (told == nullptr || told->round != round || told->catching_up == 0) return;
  if (--told->catching_up > 0) return;
  told->is_in_doubt = false;
  gateway_.caught_up(shard);
  gateway_.mark_users_stale(now, shard);  // The index, from which they have caught up, has no receipts.
}

bool Sessions::is_whole(ShardId shard) const {
  const Told* told = told_.find(shard);
  return told == nullptr || told->catching_up == 0;
}

void Sessions::check_invariants() const {
  relay_.check_invariants();
  CHASQUI_ASSERT(told_.size() <= shard_ids_max, "sessions are registered once with each shard");
  for (const auto& [id, sessions] : gateway_.by_shard()) {
    const Told* told = told_.find(id);
    if (told == nullptr) continue;
    CHASQUI_ASSERT(told->round <= last_round_, "rounds are numbered by this node");
    CHASQUI_ASSERT(told->round == 0 || told->leader, "a round is with a leader");
    const NodeId leader = router_.of(id).leader;
    CHASQUI_ASSERT(!leader || leader == told->leader, "the leader that is asked is the one that is listened to");
  }
  for (const Shard* shard : shards_.held()) {
    if (shard->led()) shard->leading->registry.check_invariants();
  }
}

}  // namespace chasqui
