#include "core/node/accounts/sessions.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/gateway/frames_out.h"
#include "core/node.h"
#include "core/node/answers.h"
#include "core/node/peer_outbox.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/gates.h"

namespace chasqui {
namespace {

constexpr std::size_t sessions_per_read = 32;
// Each part of a list has one read in flight, so that a long list leaves room for the reads of clients.
constexpr std::size_t sessions_per_part = 1024;
constexpr std::size_t heads_per_read = 64;

}  // namespace

// ------------------------------------------------------------------------------------------------ the leader tells

peer::Tell& Sessions::new_tell(Shard& shard, NodeId to, UserId user) {
  CHASQUI_ASSERT(to != config_.node, "sessions at this node are told by a call");
  peer::Tell& tell = *peers_.to(to).tells[shard.id].add_tells();
  tell.set_user(user.value());
  return tell;
}

void Sessions::tell_push(Now now, Shard& shard, const peer::NotifyItem& item, Outputs& out) {
  const UserId user(item.user());
  const auto conversation = ConversationId::parse(item.conversation());
  if (!conversation) return;
  for (const NodeId node : shard.leading->registry.nodes_of(user)) {
    if (node == config_.node) {
      gateway_.push(now, user, *conversation, Seq(item.head()), item.event(), out, {item.applied_ms()});
      continue;
    }
    peer::NotifyItem& push = *new_tell(shard, node, user).mutable_push();
    push.set_conversation(item.conversation());
    push.set_head(item.head());
    push.set_event(item.event());
    push.set_applied_ms(item.applied_ms());
  }
}

// One event for all users of a group who are led here: once for each node at which some of them are.
void Sessions::tell_group_push(Now now, Shard& shard, const peer::NotifyItem& item, Outputs& out) {
  const auto conversation = ConversationId::parse(item.conversation());
  if (!conversation) return;
  std::map<NodeId, std::vector<UserId>> at;
  for (const std::uint64_t user : item.users()) {
    for (const NodeId node : shard.leading->registry.nodes_of(UserId(user))) at[node].emplace_back(user);
  }
  for (const auto& [node, users] : at) {
    if (node == config_.node) {
      gateway_.push(now, users, *conversation, Seq(item.head()), item.event(), out, {item.applied_ms()});
      continue;
    }
    peer::NotifyItem& push = *new_tell(shard, node, UserId()).mutable_push();
    push.set_conversation(item.conversation());
    push.set_head(item.head());
    push.set_event(item.event());
    push.set_applied_ms(item.applied_ms());
    for (const UserId user : users) push.add_users(user.value());
  }
}

void Sessions::tell_head(Now now, Shard& shard, const shard::IndexMoved& moved, Outputs& out) {
  for (const NodeId node : shard.leading->registry.nodes_of(moved.user)) {
    if (node == config_.node) {
      const gateway::Standing standing{moved.hides, moved.gate, moved.is_invitation, moved.gate_is_news};
      gateway_.head_moved(now, moved.user, moved.conversation,
                          {moved.marks, moved.version, standing, moved.beside_events}, is_whole(shard.id), out);
      continue;
    }
    peer::HeadMoved& head = *new_tell(shard, node, moved.user).mutable_head();
    head.set_conversation(moved.conversation.str());
    put_index_marks(moved.marks, head);
    head.set_beside_events(moved.beside_events);
    head.set_version(moved.version.value());
    head.set_hides(moved.hides);
    head.set_gate(static_cast<std::uint32_t>(moved.gate));
    head.set_is_invitation(moved.is_invitation);
    head.set_is_news(moved.gate_is_news);
  }
}

void Sessions::tell_quiet(Now now, Shard& shard, const shard::QuietChanged& changed, Outputs& out) {
  for (const NodeId node : shard.leading->registry.nodes_of(changed.user)) tell_quiet(now, shard, node, changed, out);
}

void Sessions::tell_quiet(Now now, Shard& shard, NodeId node, const shard::QuietChanged& changed, Outputs& out) {
  if (node == config_.node) return gateway_.quiet_changed(now, changed.user, changed.quiet, out);
  new_tell(shard, node, changed.user).set_quiet(changed.quiet);
}

void Sessions::tell_settings(Now now, Shard& shard, const shard::SettingsResult& changed, Outputs& out) {
  for (const NodeId node : shard.leading->registry.nodes_of(changed.user))
    tell_settings(now, shard, node, changed, out);
}

void Sessions::tell_settings(Now now, Shard& shard, NodeId node, const shard::SettingsResult& changed, Outputs& out) {
  if (node == config_.node) return gateway_.settings_changed(now, changed.user, changed.update, out);
  new_tell(shard, node, changed.user).set_settings_update(changed.update);
}

void Sessions::tell_device_gone(Shard& shard, UserId user, DeviceId device, Outputs& out) {
  shard.leading->registry.device_gone(user, device);
  for (const NodeId node : shard.leading->registry.nodes_of(user)) {
    if (node == config_.node) {
      gateway_.device_gone(user, device, out);
    } else {
      new_tell(shard, node, user).set_device_gone(static_cast<std::uint32_t>(device.value()));
    }
  }
}

void Sessions::tell_replaced(Shard& shard, const std::vector<gateway::Registered>& replaced, Outputs& out) {
  for (const gateway::Registered& entry : replaced) {
    if (entry.node == config_.node) {
      gateway_.replaced(entry.user, entry.session, out);
    } else {
      CHASQUI_MARK("replaced_elsewhere");
      new_tell(shard, entry.node, entry.user).mutable_ended()->set_session(entry.session.value());
    }
  }
}

void Sessions::tell_privacy(Shard& shard, const shard::PrivacyMoved& moved) {
  for (const NodeId node : shard.leading->registry.nodes_of(moved.user)) tell_privacy(shard, node, moved);
}

void Sessions::tell_privacy(Shard& shard, NodeId node, const shard::PrivacyMoved& moved) {
  if (node == config_.node) return gateway_.privacy_moved(moved.user, moved.changes, moved.reads_private);
  peer::PrivacyTold& told = *new_tell(shard, node, moved.user).mutable_privacy();
  told.set_changes(moved.changes);
  told.set_reads_private(moved.reads_private);
}

// ----------------------------------------------------------------------------- the leader takes what is registered

void Sessions::take(Now now, NodeId from, const peer::Registration& registration, Outputs& out) {
  Shard* shard = shards_.led(ShardId(registration.shard()));
  if (shard == nullptr) return;  // whoever leads says so to that node
  if (shard->leading->registry.round(from) != registration.round()) {
    shard->leading->registry.begin_round(from, registration.round(), now);
  }
  std::vector<peer::RegisteredSession> standing;
  for (const peer::RegisteredSession& session : registration.sessions()) {
    const gateway::Registered entry{from, SessionId(session.session()), UserId(session.user()),
                                    DeviceId(session.device()), session.generation()};
    if (router_.of_user(entry.user).shard != shard->id) continue;
    std::vector<gateway::Registered> replaced;
    if (!shard->leading->registry.add(entry, now, replaced)) {
      tell_replaced(*shard, {entry}, out);
      continue;
    }
    tell_replaced(*shard, replaced, out);
    standing.push_back(session);
  }
  catch_up_all(now, *shard, std::make_shared<CatchUp>(CatchUp{from, registration.round(), 1}), std::move(standing),
               out);
}

// Not from what a leader holds that is none any more, and has not heard of it: there a device stands that is gone.
void Sessions::catch_up_all(Now now, Shard& shard, const CatchUpPtr& list,
                            std::vector<peer::RegisteredSession> sessions, Outputs& out) {
  if (!node_.is_fresh(now, shard)) {
    const auto again = [this, &shard, list, sessions = std::move(sessions)](Now then, Outputs& more) {
      catch_up_all(then, shard, list, sessions, more);
    };
    return node_.wait_until_fresh(now, shard, {list->node, 0}, again, out);
  }
  for (std::size_t i = 0; i < sessions.size(); i += sessions_per_part) {
    const auto begin = sessions.begin() + static_cast<std::ptrdiff_t>(i);
    const auto end = sessions.begin() + static_cast<std::ptrdiff_t>(std::min(i + sessions_per_part, sessions.size()));
    catch_up(shard, list, {begin, end}, out);
  }
  all_told(now, shard, list);
}

// One read less is under way for that list; after the last its node hears that this was all.
void Sessions::all_told(Now now, Shard& shard, const CatchUpPtr& list) {
  CHASQUI_ASSERT(list->reads > 0, "a list is done once");
  if (--list->reads > 0) return;
  if (list->node == config_.node) return list_done(now, shard.id, list->round);
  new_tell(shard, list->node, UserId()).set_all_told(list->round);
}

// Is each of these devices still logged in, and what changed in its user's index since it was last told?
// Reads the rows of a few sessions, and continues with the rest when that read is done.
void Sessions::catch_up(Shard& shard, const CatchUpPtr& list, std::vector<peer::RegisteredSession> sessions,
                        Outputs& out) {
  const auto first = sessions.end() - static_cast<std::ptrdiff_t>(std::min(sessions_per_read, sessions.size()));
  std::vector<peer::RegisteredSession> batch(first, sessions.end());
  sessions.erase(first, sessions.end());
  const auto rest = std::make_shared<std::vector<peer::RegisteredSession>>(std::move(sessions));
  std::vector<RangeRead> ranges;
  for (const peer::RegisteredSession& session : batch) {
    const UserId user(session.user());
    ranges.push_back(RangeRead::row(keys::device(shard.id, user, DeviceId(session.device()))));
    RangeRead changed;
    const Version told(session.version());
    changed.begin = keys::version(shard.id, user, told == last_version ? told : told.next());
    changed.end = keys::version(shard.id, user, last_version);
    changed.rows_max = config_.limits.page_events_max;
    changed.bytes_max = config_.limits.page_bytes_max;
    ranges.push_back(std::move(changed));
    ranges.push_back(RangeRead::row(keys::account(shard.id, user)));
  }
  const RaftTerm term = shard.replica.term();
  // In turn: a device that is logged out is served until this is read.
  const bool asked = node_.read_in_turn(
      std::move(ranges),
      [this, &shard, list, batch = std::move(batch), rest, term](Now then, ReadDone& done, Outputs& more) {
        if (!shard.led() || shard.replica.term() != term || done.results.size() != 3 * batch.size()) return;
        caught_up(then, shard, list, batch, done, more);
        if (!rest->empty()) catch_up(shard, list, std::move(*rest), more);
        all_told(then, shard, list);
      },
      out);
  count_read(shard, *list, asked);
}

// No room for a read: without it these sessions would miss something, so the node is to register them again.
void Sessions::count_read(Shard& shard, CatchUp& list, bool is_asked) {
  ++list.reads;  // for ever, if it was not asked: such a list is never done
  if (is_asked) return;
  CHASQUI_MARK("catch_up_put_off");
  shard.leading->registry.doubt_round(list.node);
}

void Sessions::caught_up(Now now, Shard& shard, const CatchUpPtr& list,
                         const std::vector<peer::RegisteredSession>& sessions, ReadDone& done, Outputs& out) {
  CHASQUI_ASSERT(done.results.size() == 3 * sessions.size(), "device, versions and account were read of each");
  const NodeId node = list->node;
  std::vector<Lacking> lacking;
  std::vector<peer::RegisteredSession> further;  // more has changed than one read holds
  for (std::size_t i = 0; i < sessions.size(); ++i) {
    const UserId user(sessions[i].user());
    if (done.results[3 * i].rows.empty()) {
      CHASQUI_MARK("registered_but_revoked");
      if (node == config_.node) {
        gateway_.device_gone(user, DeviceId(sessions[i].device()), out);
      } else {
        new_tell(shard, node, user).set_device_gone(sessions[i].device());
      }
      continue;
    }
    state::Account account;
    const std::vector<Row>& accounts = done.results[3 * i + 2].rows;
    if (!accounts.empty() && account.ParseFromString(accounts[0].value) && account.privacy_changes() > 0) {
      tell_privacy(shard, node, {user, account.privacy_changes(), account.reads_private()});
    }
    if (!account.quiet().empty()) tell_quiet(now, shard, node, {user, account.quiet()}, out);
    if (account.settings_version() != 0) {
      client::SettingsUpdate update;
      update.set_version(account.settings_version());
      tell_settings(now, shard, node, {user, update.SerializeAsString()}, out);
    }
    const RangeResult& changed = done.results[3 * i + 1];
    for (const Row& row : changed.rows) {
      state::Version version;
      if (!version.ParseFromString(row.value)) continue;
      for (const std::string& bytes : version.conversations()) {
        if (const auto conversation = ConversationId::parse(bytes)) lacking.push_back({user, *conversation});
      }
    }
    if (!changed.more || changed.rows.empty()) continue;
    const auto key = keys::parse(changed.rows.back().key);
    if (!key) continue;
    further.push_back(sessions[i]);
    further.back().set_version(key->number);
  }
  // A user is told at once at all of his sessions there, however many of them lack it.
  const auto by_name = [](const Lacking& one) { return std::tie(one.user, one.conversation); };
  std::ranges::sort(lacking, {}, by_name);
  lacking.erase(std::ranges::unique(lacking, {}, by_name).begin(), lacking.end());
  for (std::size_t i = 0; i < lacking.size(); i += heads_per_read) {
    const auto begin = lacking.begin() + static_cast<std::ptrdiff_t>(i);
    const auto end = lacking.begin() + static_cast<std::ptrdiff_t>(std::min(i + heads_per_read, lacking.size()));
    tell_lacking(shard, list, {begin, end}, out);
  }
  if (!further.empty()) catch_up(shard, list, std::move(further), out);
}

void Sessions::tell_lacking(Shard& shard, const CatchUpPtr& list, std::vector<Lacking> lacking, Outputs& out) {
  std::vector<RangeRead> rows;
  rows.reserve(lacking.size());
  for (const Lacking& lack : lacking) {
    rows.push_back(RangeRead::row(keys::index(shard.id, lack.user, lack.conversation)));
  }
  const RaftTerm term = shard.replica.term();
  const bool asked = node_.read(
      std::move(rows),
      [this, &shard, list, lacking, term](Now then, ReadDone& done, Outputs& more) {
        if (!shard.led() || shard.replica.term() != term) return;
        const NodeId node = list->node;
        for (std::size_t i = 0; i < lacking.size() && i < done.results.size(); ++i) {
          state::Index row;
          if (done.results[i].rows.empty() || !row.ParseFromString(done.results[i].rows[0].value)) continue;
          const client::Gate gate = shard::gate_of(row, lacking[i].conversation);
          CHASQUI_MARK("lacking_head_told");
          if (node == config_.node) {
            const gateway::Standing standing{row.hides(), gate, shard::is_invitation(row), true};
            gateway_.head_moved(then, lacking[i].user, lacking[i].conversation,
                                {index_marks_of(row), Version(row.version()), standing}, is_whole(shard.id), more);
            continue;
          }
          peer::HeadMoved& head = *new_tell(shard, node, lacking[i].user).mutable_head();
          head.set_conversation(lacking[i].conversation.str());
          put_index_marks(index_marks_of(row), head);
          head.set_beside_events(true);
          head.set_version(row.version());
          head.set_hides(row.hides());
          head.set_gate(static_cast<std::uint32_t>(gate));
          head.set_is_invitation(shard::is_invitation(row));
          head.set_is_news(true);
        }
        all_told(then, shard, list);
      },
      out);
  count_read(shard, *list, asked);
}

void Sessions::take(NodeId from, const peer::SessionsGone& gone) {
  Shard* shard = shards_.led(ShardId(gone.shard()));
  if (shard == nullptr) return;
  shards_.touch(shard->id);
  for (const std::uint64_t session : gone.sessions()) shard->leading->registry.remove(from, SessionId(session));
}

bool Sessions::is_renewed(Now now, NodeId gateway, const peer::RenewedShard& renewed) {
  Shard* shard = shards_.led(ShardId(renewed.shard()));
  const gateway::SessionSum sum{renewed.count(), renewed.hash()};
  return shard != nullptr && shard->leading->registry.renewed(gateway, renewed.round(), sum, renewed.told(), now);
}

void Sessions::take(Now now, NodeId from, const peer::Renewal& renewal) {
  for (const peer::RenewedShard& renewed : renewal.shards()) {
    if (shards_.led(ShardId(renewed.shard())) == nullptr || is_renewed(now, from, renewed)) continue;
    CHASQUI_MARK("sums_differ");
    peers_.to(from).others.emplace_back().mutable_register_again()->set_shard(renewed.shard());
  }
}

// A shard that is not led here counts as a mismatch too, so that the direct renewal is answered with its leader.
void Sessions::take(Now now, peer::RelayedRenewals& renewals) {
  for (const peer::RelayedRenewal& entry : relay_.take(now, renewals)) {
    const NodeId gateway(entry.gateway());
    if (is_renewed(now, gateway, entry.renewed())) continue;
    std::vector<peer::PeerFrame>& frames = peers_.to(gateway).others;
    if (frames.empty() || !frames.back().has_renewal_wanted()) frames.emplace_back();
    frames.back().mutable_renewal_wanted()->add_shards(entry.renewed().shard());
  }
}

}  // namespace chasqui
