#include "core/backup/data_check.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/digest.h"

namespace chasqui::backup {
namespace {

// Returns the head of the process whose place this one has taken, or null.
const format::StreamHead* find_predecessor(const std::vector<format::StreamHead>& heads, const format::Member& own,
                                           const std::string& identity) {
  const format::StreamHead* found = nullptr;
  for (const format::StreamHead& head : heads) {
    if (!identity.empty() && head.identity() == identity) return nullptr;  // That cluster has admitted the new disk.
    if (is_same_place(own, head.member()) && (found == nullptr || head.time_ms() > found->time_ms())) found = &head;
  }
  return found;
}

}  // namespace

bool is_same_place(const format::Member& own, const format::Member& recorded) {
  if (own.data_dir().empty() || own.data_dir() != recorded.data_dir()) return false;
  if (own.listen().empty()) return own.host() == recorded.host();
  return own.listen() == recorded.listen() && (own.host() == recorded.host() || recorded.is_listen_unique());
}

HoldCause cause_of_hold(std::uint64_t token) {
  if (token == DataCheck::emptied_token) return HoldCause::Emptied;
  return token % 2 == 1 ? HoldCause::OldCopy : HoldCause::Replaced;
}

DataCheck::DataCheck(const Settings& settings)
    : settings_(settings),
      hold_(settings.hold),
      is_checking_(settings.checks_at_start && !settings.hold),
      may_be_emptied_(settings.member && settings.expected_history.empty() && !settings.is_destination_changed) {}

void DataCheck::observe(MonoTime now, const RoundRequest& request) {
  accepted_.insert(request.accepted_losses.begin(), request.accepted_losses.end());
  // A node that has joined, has been replaced or belongs to a restored cluster gets its data from its peers.
  if (request.is_newcomer || (request.identity && request.identity->epoch() > 1)) accepted_.insert(emptied_token);
  if (hold_ && accepted_.contains(hold_->token())) hold_.reset();

  has_all_leaders_ = has_all_leaders_ || request.has_all_leaders;
  const auto has_leader = [](const ReplicaPosition& replica) { return replica.leads || replica.hears_leader; };
  if (has_all_leaders_ || std::ranges::any_of(request.replicas, has_leader))
    deadline_ = std::min(deadline_, now + duration_max);
  if (deadline_ <= now) end_checking();
}

bool DataCheck::begins_attempt(MonoTime now) {
  if (state() != DataState::Checking || !has_all_leaders_ || now < next_attempt_) return false;
  next_attempt_ = now + pause_;
  pause_.ns *= 2;
  return true;
}

Job DataCheck::permit_writes(Lane& lane, const RoundRequest& request) {
  if (may_be_emptied_ && !hold_ && !accepted_.contains(emptied_token)) {
    ReadAllHeads read;
    CHASQUI_AWAIT(all, lane.perform(read));
    may_be_emptied_ = false;
    if (const format::StreamHead* head = find_predecessor(all.heads, *settings_.member, request.identity->id())) {
      add_hold(emptied_token,
               absl::StrCat("it has started empty in ", head->member().data_dir(), ", where the backup shows ",
                            head->members_size() > 1 ? "a node of a cluster" : "a server", " with data"));
    }
  }
  co_return refuse_if_held();
}

Job DataCheck::check_successors(Lane& lane, std::uint64_t claim) {
  if (claim == 0 || lane.now().mono < next_successor_check_) co_return absl::OkStatus();
  ListSuccessors list;
  CHASQUI_AWAIT(found, lane.perform(list));
  next_successor_check_ = lane.now().mono + between_successor_checks;
  if (!found.names.empty()) {  // One decision covers all present successors, but no later one.
    const std::uint64_t token = (xxh3_64(absl::StrJoin(found.names, " ")) | 1) << 2;
    CHASQUI_ASSERT(cause_of_hold(token) == HoldCause::Replaced, "a token tells its cause");
    add_hold(token, "a recovery or a restore has replaced its cluster");
  }
  co_return refuse_if_held();
}

absl::Status DataCheck::refuse_if_held() const {
  return hold_ ? absl::FailedPreconditionError("nothing is written there, because " + hold_->evidence())
               : absl::OkStatus();
}

void DataCheck::add_contradiction(ShardId shard, std::uint64_t claim) {
  if (claim == 0) return;  // The archive may be that of another cluster with the same name.
  add_hold(claim, absl::StrCat("the archive of shard ", shard.value(), " has entries that this server lacks"));
}

void DataCheck::add_hold(std::uint64_t token, const std::string& evidence) {
  end_checking();
  if (hold_ || accepted_.contains(token)) return;
  hold_.emplace().set_token(token);
  hold_->set_evidence(evidence);
}

DataState DataCheck::state() const {
  if (hold_) return DataState::Held;
  return is_checking_ ? DataState::Checking : DataState::Trusted;
}

void DataCheck::check_invariants() const {
  CHASQUI_ASSERT(!hold_ || !accepted_.contains(hold_->token()), "an accepted loss holds nothing");
  CHASQUI_ASSERT(!has_all_leaders_ || deadline_ != MonoTime::never(), "a process that could serve has a deadline");
}

}  // namespace chasqui::backup
