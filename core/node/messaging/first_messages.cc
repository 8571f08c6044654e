// First messages, and who is added to groups: what waits until other shards have said what they must.
#include <algorithm>
#include <map>
#include <utility>

#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/base/trust.h"
#include "core/node/messaging/account_checks.h"
#include "core/node/messaging/sends.h"
#include "core/node/replication/proposals.h"
#include "core/node/requests/account_traces.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/direct.h"
#include "core/shard/gates.h"
#include "core/shard/leavers.h"
#include "core/shard/sender_row.h"

namespace chasqui {
namespace {

constexpr char not_asked[] = "another user's shard did not respond in time, so the message was not stored: try again";
constexpr char too_many_wait[] = "too many first messages are pending: try again";

// Whom a change would make members of the group, but for who does it.
std::vector<UserId> added_by(const log::Send& send) {
  std::vector<UserId> users;
  client::GroupChange change;
  if (send.change().empty() || !change.ParseFromString(send.change())) return users;
  const auto take = [&](const auto& ids) {
    for (const std::uint64_t id : ids) {
      if (is_valid(UserId(id)) && id != send.sender()) users.emplace_back(id);
    }
  };
  if (change.has_create()) take(change.create().members());
  if (change.has_add()) take(change.add().users());
  std::sort(users.begin(), users.end());
  users.erase(std::unique(users.begin(), users.end()), users.end());
  return users.size() < bounds::group_members_max ? users : std::vector<UserId>();  // else it is refused anyway
}

// This must not depend on a block, or a sender could detect one by the questions that delay a message.
bool can_gain_trust(const Shard& shard, const state::DirectMember* recipient) {
  return shard.machine.level() >= levels::organizations &&
         (recipient == nullptr || (!recipient->opened() && !recipient->trusted()));
}

// Users can still take back what they have sent to a leaver.
bool concerns_leaver(const log::Send& send) {
  return send.about_kind() != client::About::DELETION;
}

std::uint64_t leaver_flag_of(Shard& shard, const Gated::Key& key) {
  return shard::recipient_flag(shard.machine.header(key.first), key.first, key.second);
}

log::AccountStatus recipient_status(const peer::GateAnswer& answer, std::uint64_t leaver_flag) {
  if (answer.status() != log::ACCOUNT_UNKNOWN) return answer.status();
  return leaver_flag != 0 ? log::ACCOUNT_DELETED : log::ACCOUNT_ACTIVE;
}

}  // namespace

// This turns a request from before an upgrade or a change of the policy into an ordinary chat. Other messages to an
// unanswered request need no second shard.
bool Sends::awaits_trust(const Shard& shard, const log::Send& send, const state::DirectMember* recipient) const {
  const AccountKind assumed = send.key().by_bot() ? AccountKind::Bot : AccountKind::Person;
  return can_gain_trust(shard, recipient) && !is_stranger_to(node_.policy(), assumed, AccountKind::Person);
}

bool Sends::needs_gates(Shard& shard, const log::Send& send) const {
  const auto conversation = ConversationId::parse(send.conversation());
  const UserId sender(send.sender());
  const DeviceId device(send.device());
  if (!conversation || send.refused() != 0 || send.key().by_moderator()) return false;
  if (conversation->is_group()) {
    if (sender == server_user) return false;  // neither privacy settings nor rate limits apply to it
    if (added_by(send).empty() && accounts_to_check(shard.machine, send).empty()) return false;
    return send.has_key() || OutboxSeq(send.outbox_seq()) >= next_number(shard, *conversation, sender, device);
  }
  const UserId other = conversation->other_than(sender);
  if (other == sender) return false;
  if (!send.has_key() && OutboxSeq(send.outbox_seq()) < next_number(shard, *conversation, sender, device)) return false;
  const state::Header* header = shard.machine.header(*conversation);
  if (header == nullptr) return true;
  const state::DirectMember& own = *shard::member(header, *conversation, sender);
  const state::DirectMember& recipient = *shard::member(header, *conversation, other);
  if (recipient.leaver_flag() != 0 && concerns_leaver(send)) return true;
  const bool is_known = recipient.stance_version() > 0;
  return !is_known || (!own.opened() && shard::gate_of(recipient) != client::OPEN) ||
         awaits_trust(shard, send, &recipient);
}

void Sends::send_gated(Now now, Shard& shard, log::Command command, Sent sent, MonoTime deadline, Outputs& out) {
  const Gated::Key key{sent.conversation, UserId(command.send().sender())};
  const auto found = shard.leading->gated.find(key);
  if (found == shard.leading->gated.end() && !needs_gates(shard, command.send())) {
    (void)propose(now, shard, command, std::move(sent), deadline, out);
    return;
  }
  if (shard.leading->gated_waiting >= node_.limits().shard_waiting_commands_max) {
    out.push_back(limit_reached(LimitId::shard_waiting_commands_max));

    return Proposals::tell(sender_of(shard, std::move(sent)),
                           gateway::Refusal{client::RESOURCE_EXHAUSTED, too_many_wait, 500, OutboxSeq()}, now, out);
  }
  Gated& gated = shard.leading->gated[key];
  gated.sends.push_back({std::move(command), std::move(sent), deadline});
  ++shard.leading->gated_waiting;
  if (gated.round != 0) return;
  // An answer about a leaver is not reused for later messages, because the account may have changed since.
  const bool is_outdated =
      gated.known && leaver_flag_of(shard, key) != 0 && needs_gates(shard, gated.sends.front().command.send());
  is_outdated ? ask_gates(now, shard, key, out) : next_gated(now, shard, key, out);
}

Gated::Send Sends::take_first(Leading& leading, Gated& gated) {
  CHASQUI_ASSERT(!gated.sends.empty() && leading.gated_waiting > 0, "a message waits, and is counted");
  Gated::Send send = std::move(gated.sends.front());
  gated.sends.pop_front();
  --leading.gated_waiting;
  gated.round = 0;
  gated.answers.clear();
  return send;
}

// What waits is proposed, up to the next one about which something must be asked.
void Sends::next_gated(Now now, Shard& shard, const Gated::Key& key, Outputs& out) {
  for (;;) {
    const auto found = shard.leading->gated.find(key);
    if (found == shard.leading->gated.end() || found->second.round != 0) return;
    Gated& gated = found->second;
    if (gated.sends.empty()) {
      if (gated.in_flight == 0) shard.leading->gated.erase(found);
      return;
    }
    const log::Send& send = gated.sends.front().command.send();
    if (gated.known && send.refused() == 0) {
      propose_first(now, shard, key, *gated.known, out);
      continue;
    }
    if (needs_gates(shard, send)) return ask_gates(now, shard, key, out);
    Gated::Send next = take_first(*shard.leading, gated);
    (void)propose(now, shard, next.command, std::move(next.sent), next.deadline, out);
  }
}

void Sends::propose_first(Now now, Shard& shard, const Gated::Key& key, const log::KnownGate& known, Outputs& out) {
  Gated& gated = shard.leading->gated[key];
  Gated::Send send = take_first(*shard.leading, gated);
  *send.command.mutable_send()->mutable_recipient() = known;
  send.sent.is_first = true;
  if (known.status() == log::ACCOUNT_DELETED && concerns_leaver(send.command.send())) {
    send.command.mutable_send()->set_refused(client::NOT_FOUND);
    send.command.mutable_send()->clear_payload();
    send.sent.is_to_deleted = true;
  }
  gated.known = known;
  ++gated.in_flight;
  if (!propose(now, shard, send.command, std::move(send.sent), send.deadline, out)) first_applied(shard, key);
}

// The header knows by now, or will never be told by this one.
void Sends::first_applied(Shard& shard, const Gated::Key& key) {
  if (!shard.led()) return;
  const auto found = shard.leading->gated.find(key);
  if (found == shard.leading->gated.end() || found->second.in_flight == 0) return;
  if (--found->second.in_flight > 0) return;
  found->second.known.reset();
  if (found->second.sends.empty()) shard.leading->gated.erase(found);
}

// About the first one that waits: to whom it goes, or whom it adds. Who adds people is counted first, since that asks
// many shards; who writes to somebody, once it is known that it is a stranger.
void Sends::ask_gates(Now now, Shard& shard, const Gated::Key& key, Outputs& out) {
  Gated& gated = shard.leading->gated[key];
  CHASQUI_ASSERT(gated.round == 0 && !gated.sends.empty(), "one round at a time, about a message that waits");
  gated.round = ++last_gate_round_;
  gated.is_charged = false;
  gated.sender_kind = gated.sends.front().command.send().key().by_bot() ? AccountKind::Bot : AccountKind::Person;
  const auto& [conversation, sender] = key;
  if (conversation.is_group()) {
    log::Send& send = *gated.sends.front().command.mutable_send();
    if (const std::vector<UserId> users = accounts_to_check(shard.machine, send); !users.empty()) {
      send.set_heirs_checked_seq(shard.machine.header(conversation)->head());
      return ask_users(now, shard, key, users, out);
    }
    peer::GateQuery query;  // A repeated send is not counted, but the answer also says whether its sender is a guest.
    if (!counted_.take_repeat(send)) query.set_adds(static_cast<std::uint32_t>(added_by(send).size()));
    return charge(now, shard, key, std::move(query), out);
  }
  CHASQUI_MARK("gate_asked");
  gated.leaver_flag = leaver_flag_of(shard, key);
  ask_users(now, shard, key, {conversation.other_than(sender)}, out);
}

void Sends::charge(Now now, Shard& shard, const Gated::Key& key, peer::GateQuery query, Outputs& out) {
  Gated& gated = shard.leading->gated[key];
  CHASQUI_ASSERT(!gated.is_charged, "the sender's shard is asked once before the others, or once after them");
  gated.is_charged = true;
  gated.is_counted = query.first_messages() > 0 || (query.adds() > 0 && gated.answers.empty());
  gated.asked = 1;
  query.set_who(key.second.value());
  ask_shard(now, shard, key, router_.of_user(key.second).shard, std::move(query), out);
}

void Sends::ask_users(Now now, Shard& shard, const Gated::Key& key, const std::vector<UserId>& users, Outputs& out) {
  std::map<ShardId, peer::GateQuery> queries;
  for (const UserId user : users) {
    peer::GateQuery& query = queries[router_.of_user(user).shard];
    query.set_who(key.second.value());
    query.add_users(user.value());
  }
  CHASQUI_ASSERT(!queries.empty(), "a round without a question would never end");
  shard.leading->gated[key].asked = queries.size();
  for (auto& [id, query] : queries) ask_shard(now, shard, key, id, std::move(query), out);
}

void Sends::ask_shard(Now now, Shard& shard, const Gated::Key& key, ShardId of, peer::GateQuery query, Outputs& out) {
  const auto found = shard.leading->gated.find(key);
  if (found == shard.leading->gated.end() || found->second.round == 0) return;  // an earlier one of these was refused
  std::vector<UserId> users;
  for (const std::uint64_t user : query.users()) users.emplace_back(user);
  const MonoTime deadline = half_way(now, found->second.sends.front().deadline);
  node_.ask_shard(now, of, deadline,
                  ShardAsk{std::move(query),
                           [this, id = shard.id, term = shard.replica.term(), key, round = found->second.round, users](
                               Now then, Outcome& what, Outputs& outputs) {
                             Shard& asking = shards_.at(id);
                             if (!asking.led() || asking.replica.term() != term) return;
                             gates_answered(then, asking, key, round, users, what, outputs);
                           }},
                  out);
}

void Sends::gates_answered(Now now, Shard& shard, const Gated::Key& key, std::uint64_t round,
                           const std::vector<UserId>& users, Outcome& what, Outputs& out) {
  const auto found = shard.leading->gated.find(key);
  if (found == shard.leading->gated.end() || found->second.round != round) return;
  Gated& gated = found->second;
  const auto* told = std::get_if<peer::GateAnswers>(&what);
  if (told == nullptr || static_cast<std::size_t>(told->answers_size()) != users.size()) {
    gateway::Refusal refusal{client::UNAVAILABLE, not_asked, 200, OutboxSeq()};
    const auto* refused = std::get_if<gateway::Refusal>(&what);
    if (refused != nullptr && refused->code == client::INVALID_ARGUMENT && users.empty())
      return reject_first(now, shard, key, refused->message, out);
    if (refused != nullptr && refused->code == client::RESOURCE_EXHAUSTED) refusal = *refused;
    CHASQUI_MARK("gate_unanswered");
    return fail_gated(now, shard, key, refusal, out);
  }
  if (users.empty()) {  // the sender's shard has answered
    if (gated.is_counted) counted_.add(gated.sends.front().command.send());
    gated.sender_kind = account_kind_from(told->who_kind());
  }
  for (std::size_t i = 0; i < users.size(); ++i) {
    peer::GateAnswer& answer = gated.answers[users[i]] = told->answers(static_cast<int>(i));
    if (is_lost_account(shard, answer)) answer.set_status(log::ACCOUNT_DELETED);
  }
  CHASQUI_ASSERT(gated.asked > 0, "each shard answers a round once");
  if (--gated.asked > 0) return;
  if (key.first.is_group()) return group_answered(now, shard, key, out);
  direct_answered(now, shard, key, out);
}

void Sends::direct_answered(Now now, Shard& shard, const Gated::Key& key, Outputs& out) {
  const auto& [conversation, sender] = key;
  Gated& gated = shard.leading->gated[key];
  const UserId other = conversation.other_than(sender);
  const peer::GateAnswer answer = gated.answers[other];
  const state::Header* header = shard.machine.header(conversation);
  const state::DirectMember* own = shard::member(header, conversation, sender);
  const state::DirectMember* recipient = shard::member(header, conversation, other);
  // Whether the other has blocked the sender makes no difference: nor must it be seen by how often he may try.
  const bool is_let_in = answer.stance() == state::ACCEPTED || (recipient != nullptr && recipient->opened());
  const bool has_written = own != nullptr && own->opened();
  const bool counts = !has_written && (!is_let_in || answer.stance() == state::BLOCKED);
  const log::Send& send = gated.sends.front().command.send();
  if (!gated.is_charged && !send.key().by_bot() && (counts || awaits_trust(shard, send, recipient))) {
    peer::GateQuery query;  // even if it counts nothing, the answer says whether the sender is a stranger
    query.set_first_messages(counts && !counted_.take_repeat(send) ? 1 : 0);
    query.set_target_kind(answer.kind());
    return charge(now, shard, key, std::move(query), out);
  }
  log::KnownGate known;
  known.set_stance(answer.stance());
  known.set_version(answer.version());
  const bool is_stranger = is_stranger_to(node_.policy(), gated.sender_kind, account_kind_from(answer.kind()));
  known.set_trusted(!is_stranger && can_gain_trust(shard, recipient));
  known.set_status(recipient_status(answer, gated.leaver_flag));
  known.set_leaver_flag(gated.leaver_flag);
  propose_first(now, shard, key, known, out);
  next_gated(now, shard, key, out);
}

void Sends::group_answered(Now now, Shard& shard, const Gated::Key& key, Outputs& out) {
  Gated& gated = shard.leading->gated[key];
  if (gated.answers.empty()) {  // he may add so many
    const std::vector<UserId> users = added_by(gated.sends.front().command.send());
    gated.is_charged = false;
    return ask_users(now, shard, key, users, out);
  }
  log::Send& send = *gated.sends.front().command.mutable_send();
  std::string fault;
  if (added_by(send).empty()) {
    fault = note_checked_accounts(std::exchange(gated.answers, {}), send);
  } else if (shard.machine.level() >= levels::organizations) {
    fault = fault_of_addition(gated.answers);
  }
  if (!fault.empty()) return reject_first(now, shard, key, fault, out);
  // Only now is it known which of them are embedded accounts, to whom even a colleague is a stranger.
  const auto embedded = std::ranges::count_if(
      gated.answers, [](const auto& one) { return account_kind_from(one.second.kind()) == AccountKind::Embedded; });
  if (embedded > 0 && !gated.is_charged) {
    peer::GateQuery query;
    query.set_adds(static_cast<std::uint32_t>(embedded));
    query.set_target_kind(static_cast<std::uint32_t>(AccountKind::Embedded));
    return charge(now, shard, key, std::move(query), out);
  }
  for (const auto& [user, answer] : gated.answers) {
    // A guest can only invite those to whom a direct message would be a request.
    const bool is_request = gated.sender_kind == AccountKind::Embedded && !answer.is_contact() &&
                            is_stranger_to(node_.policy(), gated.sender_kind, account_kind_from(answer.kind()));
    if (answer.may_add() && !is_request) continue;
    send.add_not_added(user.value());
    if (answer.may_invite()) send.add_invitations(user.value());
  }
  Gated::Send first = take_first(*shard.leading, gated);
  (void)propose(now, shard, first.command, std::move(first.sent), first.deadline, out);
  next_gated(now, shard, key, out);
}

void Sends::reject_first(Now now, Shard& shard, const Gated::Key& key, const std::string& fault, Outputs& out) {
  Gated::Send first = take_first(*shard.leading, shard.leading->gated[key]);
  reject_with_reason(fault, *first.command.mutable_send(), first.sent);
  (void)propose(now, shard, first.command, std::move(first.sent), first.deadline, out);
  next_gated(now, shard, key, out);
}

// None of what waits is proposed: what follows would leave a gap.
void Sends::fail_gated(Now now, Shard& shard, const Gated::Key& key, const Outcome& what, Outputs& out) {
  const auto found = shard.leading->gated.find(key);
  if (found == shard.leading->gated.end()) return;
  std::deque<Gated::Send> sends;
  sends.swap(found->second.sends);
  CHASQUI_ASSERT(shard.leading->gated_waiting >= sends.size(), "messages that wait are counted");
  shard.leading->gated_waiting -= sends.size();
  found->second.round = 0;
  found->second.answers.clear();
  if (found->second.in_flight == 0) shard.leading->gated.erase(found);
  for (Gated::Send& send : sends) Proposals::tell(sender_of(shard, std::move(send.sent)), what, now, out);
}

// Of each sender and conversation the first message that waits is being asked about.
void Sends::check_invariants(const Shard& shard) const {
  const Leading& leading = *shard.leading;
  sends_.check_invariants();
  everyone_.check_invariants();
  std::size_t waiting = 0;
  for (const auto& [key, gated] : leading.gated) {
    waiting += gated.sends.size();
    CHASQUI_ASSERT(!gated.sends.empty() || gated.in_flight > 0, "a sender with nothing under way is forgotten");
    CHASQUI_ASSERT(gated.sends.empty() == (gated.round == 0), "messages wait only while a shard is asked");
    CHASQUI_ASSERT(gated.round <= last_gate_round_, "rounds are numbered by this node");
    CHASQUI_ASSERT(gated.round == 0 || gated.asked > 0, "a round ends with its last answer");
    CHASQUI_ASSERT(gated.round > 0 || gated.answers.empty(), "answers are of the round under way");
    CHASQUI_ASSERT((gated.in_flight > 0) == gated.known.has_value(), "a gate is remembered until the log has it");
    CHASQUI_ASSERT(!gated.known || !key.first.is_group(), "a group has no gate");
    CHASQUI_ASSERT(!gated.known || gated.known->status() != log::ACCOUNT_UNKNOWN, "a proposed status is decided");
  }
  CHASQUI_ASSERT(waiting == leading.gated_waiting, "messages that wait are counted");
  CHASQUI_ASSERT(waiting <= node_.limits().shard_waiting_commands_max, "one more is refused");
}

}  // namespace chasqui
