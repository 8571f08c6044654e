#include "core/node/messaging/loss_notices.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/node/accounts/sessions.h"
#include "core/node/peer_outbox.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

constexpr Duration batch_confirm_period = seconds(1);
constexpr Duration batch_lost_after = milliseconds(2'500);
constexpr Duration notice_broadcast_delay = milliseconds(500);

}  // namespace

ShardId LossNotices::home_of(const Notice& notice) const {
  return notice.user ? router_.of_user(notice.user).shard : notice.shard;
}

void LossNotices::wake(Now now, Duration period) {
  due_ = earlier(due_, tick_.round_up(now.mono + Duration{1}, period));
}

// ---------------------------------------------------------------------------------------------------------- sender

router::Route LossNotices::route(Now now, UserId user, ShardId source) {
  const router::Route found = router_.of_user(user);
  if (found.leader) {
    addressed_.try_emplace(found.shard, router_.term(found.shard));
  } else {
    lost(now, user, source);
  }
  return found;
}

std::uint64_t LossNotices::track(Now now, NodeId to, std::uint64_t number, UserId user, ShardId source) {
  CHASQUI_ASSERT(to && to != self_, "only a batch for another node can be lost");
  if (older_peers_.contains(to)) return 0;
  if (unconfirmed_count_ == unconfirmed_max) give_up_oldest(now);
  if (number == 0) number = ++last_number_;
  unconfirmed_.try_emplace(number, Batch{to, now.mono, {}}).first->second.recipients.push_back({user, source});
  ++unconfirmed_count_;
  wake(now, batch_confirm_period);
  return number;
}

void LossNotices::give_up_oldest(Now now) {
  const Batch& batch = unconfirmed_.begin()->second;
  for (const Notice& notice : batch.recipients) lost(now, notice.user, notice.shard);
  unconfirmed_count_ -= batch.recipients.size();
  unconfirmed_.erase(unconfirmed_.begin());
}

void LossNotices::lost(Now now, UserId user, ShardId source) {
  const Notice everyone{UserId(), home_of({user, source})};
  std::set<Notice>& notices = notices_[everyone.shard];
  if (notices.contains(everyone)) return;
  const bool is_full = notices.size() >= shard_notices_max || notice_count_ >= notices_max;
  notice_count_ -= notices.size();
  if (!user || is_full) {
    notices = {everyone};
  } else {
    notices.insert({user, source});
  }
  notice_count_ += notices.size();
  wake(now, batch_confirm_period);
}

// A deposed leader may have confirmed batches when the gateways no longer listened to it.
void LossNotices::leader_known(Now now, ShardId shard) {
  const auto addressed = addressed_.find(shard);
  if (addressed != addressed_.end() && addressed->second < router_.term(shard)) {
    addressed_.erase(addressed);
    lost(now, UserId(), shard);
  }
  if (notices_.contains(shard)) wake(now, BackgroundTick::interval);
}

void LossNotices::peer_runs(NodeId node, std::uint32_t level) {
  if (level < levels::repairs) {
    older_peers_.insert(node);
  } else {
    older_peers_.erase(node);
  }
}

// Each shard gets its own batch, so that one wrong leader does not keep the others from being confirmed.
void LossNotices::send_notices(Now now, const router::Route& route, const std::set<Notice>& notices) {
  addressed_.try_emplace(route.shard, router_.term(route.shard));
  if (route.here) {
    for (const Notice& notice : notices) pass_on(now, notice);
    return;
  }
  peer::ReceiptBatch& batch = *peers_.to(route.leader).others.emplace_back().mutable_receipts();
  for (const Notice& notice : notices) {
    peer::LossNotice& item = *batch.add_losses();
    item.set_user(notice.user.value());
    item.set_shard(static_cast<std::uint32_t>(notice.shard.value()));
    batch.set_number(track(now, route.leader, batch.number(), notice.user, notice.shard));
  }
}

void LossNotices::run(Now now) {
  if (broadcast_due_ <= now.mono) broadcast(now);
  if (now.mono < due_) return;
  while (!unconfirmed_.empty() && unconfirmed_.begin()->second.sent_at + batch_lost_after <= now.mono)
    give_up_oldest(now);
  due_ = MonoTime::never();
  for (auto next = notices_.begin(); next != notices_.end();) {
    const auto current = next++;
    const router::Route to = router_.of(current->first);
    if (!to.leader) continue;  // until leader_known()
    const std::set<Notice> notices = std::move(current->second);
    notices_.erase(current);
    notice_count_ -= notices.size();
    send_notices(now, to, notices);
  }
  for (const auto& [node, numbers] : std::exchange(to_confirm_, {})) send_confirmations(node, numbers);
  if (!unconfirmed_.empty()) wake(now, batch_confirm_period);
}

// -------------------------------------------------------------------------------------------------------- receiver

bool LossNotices::take(Now now, NodeId from, const peer::ReceiptBatch& batch) {
  for (const std::uint64_t number : batch.confirmed()) {
    const auto found = unconfirmed_.find(number);
    if (found == unconfirmed_.end() || found->second.to != from) continue;
    unconfirmed_count_ -= found->second.recipients.size();
    unconfirmed_.erase(found);
  }
  bool is_complete = true;
  for (const peer::LossNotice& item : batch.losses()) {
    if (Shards::may_exist(item.shard()) && !pass_on(now, {UserId(item.user()), ShardId(item.shard())}))
      is_complete = false;
  }
  return is_complete;
}

void LossNotices::confirm(Now now, NodeId from, std::uint64_t number) {
  if (number == 0) return;
  std::vector<std::uint64_t>& numbers = to_confirm_[from];
  if (numbers.size() == confirmations_max) send_confirmations(from, std::exchange(numbers, {}));
  numbers.push_back(number);
  wake(now, batch_confirm_period);
}

void LossNotices::send_confirmations(NodeId to, const std::vector<std::uint64_t>& numbers) {
  peers_.to(to).others.emplace_back().mutable_receipts()->mutable_confirmed()->Add(numbers.begin(), numbers.end());
}

// A gateway that is missing from the registry refreshes its sessions when it has registered them.
bool LossNotices::pass_on(Now now, const Notice& notice) {
  Shard* home = shards_.led(home_of(notice));
  if (home == nullptr) return false;
  if (!notice.user) {
    to_broadcast_.insert(home->id);
    broadcast_due_ = earlier(broadcast_due_, now.mono + notice_broadcast_delay);
    return true;
  }
  for (const NodeId node : home->leading->registry.nodes_of(notice.user)) {
    if (node == self_) {
      gateway_.mark_user_stale(now, notice.user, notice.shard);
    } else {
      sessions_.new_tell(*home, node, notice.user).set_lost_from(static_cast<std::uint32_t>(notice.shard.value()));
    }
  }
  return true;
}

void LossNotices::broadcast(Now now) {
  broadcast_due_ = MonoTime::never();
  for (const ShardId id : std::exchange(to_broadcast_, {})) {
    Shard* home = shards_.led(id);
    if (home == nullptr) continue;
    for (const NodeId node : home->leading->registry.nodes()) {
      if (node == self_) {
        gateway_.mark_users_stale(now, id);
      } else {
        sessions_.new_tell(*home, node, UserId()).set_lost_for_all(true);
      }
    }
  }
}

void LossNotices::check_invariants() const {
  std::size_t recipients = 0;
  for (const auto& [number, batch] : unconfirmed_) recipients += batch.recipients.size();
  CHASQUI_ASSERT(recipients == unconfirmed_count_ && recipients <= unconfirmed_max, "recipients are counted");
  std::size_t count = 0;
  for (const auto& [shard, notices] : notices_) {
    CHASQUI_ASSERT(!notices.empty() && notices.size() <= shard_notices_max, "too many notices become one");
    CHASQUI_ASSERT(due_ != MonoTime::never() || !router_.of(shard).leader, "a notice waits only for a leader");
    count += notices.size();
  }
  CHASQUI_ASSERT(count == notice_count_ && count <= notices_max + notices_.size(), "notices are counted");
  CHASQUI_ASSERT(due_ != MonoTime::never() || (unconfirmed_.empty() && to_confirm_.empty()), "batches have a deadline");
  CHASQUI_ASSERT(to_broadcast_.empty() == (broadcast_due_ == MonoTime::never()), "a broadcast has a deadline");
}

}  // namespace chasqui
