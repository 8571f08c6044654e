#include "core/node/messaging/gates.h"

#include <utility>

#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/node/answers.h"
#include "core/node/requests/account_traces.h"
#include "core/node/service.h"
#include "core/shard/access.h"
#include "core/shard/group_work.h"

namespace chasqui {
namespace {

// From the rows: account, gate towards who asks, index entry of their conversation.
peer::GateAnswer answer_from(const ReadDone& done, std::size_t at, RaftIndex as_of, WallTime now) {
  peer::GateAnswer answer;
  const auto account = parsed<state::Account>(done, at);
  const auto gate = parsed<state::Gate>(done, at + 1);
  const auto entry = parsed<state::Index>(done, at + 2);
  answer.set_stance(gate ? gate->stance() : std::uint32_t{state::NOTHING_SAID});
  answer.set_version(std::max(as_of.value(), gate ? gate->version() : 0));
  answer.set_is_inactive(!account || account->security().is_suspended());
  answer.set_may_inherit(account && shard::may_inherit(*account));
  if (!account) answer.set_status(log::ACCOUNT_UNKNOWN);
  if (account && account->security().is_suspended()) answer.set_status(log::ACCOUNT_SUSPENDED);
  const bool is_blocked = answer.stance() == state::BLOCKED;
  const bool is_contact = answer.stance() == state::ACCEPTED || (entry && entry->opened());
  answer.set_is_contact(is_contact);
  answer.set_may_invite(account && !is_blocked);
  if (gate && now.ms < gate->declined_until_ms() && !is_contact) answer.set_may_invite(false);
  const bool by_setting = account && (account->adds() == static_cast<std::uint32_t>(client::EVERYONE) ||
                                      (account->adds() == static_cast<std::uint32_t>(client::CONTACTS) && is_contact));
  answer.set_may_add(answer.may_invite() && by_setting);
  if (account) answer.set_kind(static_cast<std::uint32_t>(shard::account_kind(*account)));
  return answer;
}

// A restore rebuilds the index of a lost account too, so only a tombstone then proves a deletion.
std::vector<RangeRead> traces_of_deletion(const Shard& shard, UserId user) {
  if (!may_have_lost_accounts(shard) || shard.machine.level() < levels::lost_accounts)
    return account_traces(shard.id, user);
  return {RangeRead::row(shard::deleted_key(shard.id, user))};
}

// Finds out which of the missing accounts were deleted. The first answers are about `users`.
void respond_with_status(Service& node, Now now, const Shard& shard, const Asker& asker,
                         const std::vector<UserId>& users, peer::GateAnswers answers, Outputs& out) {
  std::vector<RangeRead> reads;
  std::vector<int> answer_of_read;
  for (int i = 0; i < answers.answers_size() && std::cmp_less(i, users.size()); ++i) {
    if (answers.answers(i).status() != log::ACCOUNT_UNKNOWN) continue;
    const UserId user = users[static_cast<std::size_t>(i)];
    for (RangeRead& read : traces_of_deletion(shard, user)) reads.push_back(std::move(read));
    answer_of_read.resize(reads.size(), i);
  }
  if (reads.empty()) return node.respond(now, asker, std::move(answers), out);
  node.read_for(
      now, asker, std::move(reads),
      [&node, asker, answers, answer_of_read](Now then, ReadDone& traces, Outputs& more) mutable {
        for (std::size_t at = 0; at < traces.results.size(); ++at) {
          if (!traces.results[at].rows.empty())
            answers.mutable_answers(answer_of_read[at])->set_status(log::ACCOUNT_DELETED);
        }
        node.respond(then, asker, std::move(answers), more);
      },
      out);
}

}  // namespace

void Gates::serve(Now now, Shard& shard, const Asker& asker, const peer::GateQuery& query, Outputs& out) {
  const UserId who(query.who());
  const bool is_here = router_.of_user(who).shard == shard.id;
  const bool is_about_who = query.others_size() > 0;
  const auto lives_here = [&](std::uint64_t user) { return router_.of_user(UserId(user)).shard == shard.id; };
  const std::uint64_t asked_about =
      static_cast<std::uint64_t>(query.users_size()) + static_cast<std::uint64_t>(query.others_size());
  const bool is_charge = asked_about == 0;
  if (!is_valid(who) || asked_about >= bounds::group_members_max || (!is_here && (is_about_who || is_charge)) ||
      !std::all_of(query.users().begin(), query.users().end(), lives_here)) {
    return node_.refuse(now, asker, client::INVALID_ARGUMENT,
                        "the gate query is invalid or was sent to the wrong shard", out);
  }
  const auto again = [this, &shard, asker, query](Now then, Outputs& more) { serve(then, shard, asker, query, more); };
  if (!node_.fresh(now, shard, asker, again, out)) return;
  if (is_charge) return charge(now, shard, asker, query, out);
  std::vector<RangeRead> rows;
  const auto ask_rows = [&](UserId user, UserId other) {
    rows.push_back(RangeRead::row(keys::account(shard.id, user)));
    rows.push_back(RangeRead::row(keys::gate(shard.id, user, other)));
    rows.push_back(RangeRead::row(keys::index(shard.id, user, ConversationId::direct(user, other))));
  };
  for (const std::uint64_t user : query.users()) ask_rows(UserId(user), who);
  for (const std::uint64_t other : query.others()) ask_rows(who, UserId(other));
  const std::vector<UserId> users(query.users().begin(), query.users().end());
  node_.read_for(
      now, asker, std::move(rows),
      [this, &shard, asker, users, as_of = shard.machine.applied_index()](Now then, ReadDone& done, Outputs& outputs) {
        peer::GateAnswers answers;
        for (std::size_t at = 0; at + 2 < done.results.size(); at += 3) {
          *answers.add_answers() = answer_from(done, at, as_of, then.wall);
        }
        respond_with_status(node_, then, shard, asker, users, std::move(answers), outputs);
      },
      out);
}

void Gates::charge(Now now, const Shard& shard, const Asker& asker, const peer::GateQuery& query, Outputs& out) {
  const auto respond = [this, asker, query](Now then, ReadDone& done, Outputs& more) {
    const AccountKind kind = shard::account_kind(parsed_or_empty<state::Account>(done, 0));
    if (const auto refusal = take_tokens(then.mono, query, kind)) {
      CHASQUI_MARK("stranger_rate_refused");
      more.push_back(limit_reached(refusal->limit));
      return node_.refuse(then, asker, refusal->code(), refusal->message, more, refusal->retry_after_ms);
    }
    peer::GateAnswers answers;
    answers.set_who_kind(static_cast<std::uint32_t>(kind));
    node_.respond(then, asker, std::move(answers), more);
  };
  node_.read_for(now, asker, {RangeRead::row(keys::account(shard.id, UserId(query.who())))}, respond, out);
}

std::optional<gateway::RateRefusal> Gates::take_tokens(MonoTime now, const peer::GateQuery& query, AccountKind kind) {
  using gateway::Rate;
  const Limits& limits = node_.limits();
  const UserId who(query.who());
  const AccountKind target = account_kind_from(query.target_kind());
  const bool is_stranger = is_stranger_to(node_.policy(), kind, target);
  if (query.first_messages() > 0 && is_stranger) {
    return gateway::take_tokens(
        now, first_messages_.at(who), LimitId::first_message_user_burst,
        Rate::per_token_ms(limits.first_message_user_burst, limits.first_message_user_refill_ms),
        "messages to people who have not replied", query.first_messages());
  }
  if (query.adds() == 0) return std::nullopt;
  // The second count of embedded accounts matters only if the first one has taken the wrong bucket for them.
  const bool is_stranger_to_people = is_stranger_to(node_.policy(), kind, AccountKind::Person);
  if (target != AccountKind::Person && is_stranger == is_stranger_to_people) return std::nullopt;
  const Rate strict = Rate::per_token_ms(limits.add_user_burst, limits.add_user_refill_ms);
  if (is_stranger)
    return gateway::take_tokens(now, adds_.at(who), LimitId::add_user_burst, strict, "people added", query.adds());
  const Rate trusted = Rate::per_token_ms(limits.trusted_add_user_burst, limits.trusted_add_user_refill_ms);
  return gateway::take_tokens(now, trusted_adds_.at(who), LimitId::trusted_add_user_burst, trusted.at_least(strict),
                              "people added", query.adds());
}

bool Gates::is_stance(const log::Command& command, ShardId shard, NodeId from) const {
  if (!command.has_notify() || command.notify().marks_size() != 1) return false;
  const log::IndexMark& mark = command.notify().marks(0);
  const auto conversation = ConversationId::parse(mark.conversation());
  const bool is_alone = mark.head() == 0 && mark.read() == 0 && !mark.opened() && !mark.trusted() &&
                        mark.invited() == 0 && mark.invitation_ended() == 0 && mark.join_request() == 0;
  if (!conversation || !is_alone || mark.stance_version() == 0) return false;
  // It counts only from the leader of the user's shard (R8).
  return router_.of_conversation(*conversation).shard == shard && router_.of_user(UserId(mark.user())).leader == from;
}

}  // namespace chasqui
