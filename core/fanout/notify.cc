#include "core/fanout/notify.h"

#include <algorithm>
#include <map>

#include "core/base/check.h"
#include "core/base/points.h"

namespace chasqui::fanout {

bool Notify::add(const peer::NotifyBatch& batch, NodeId from, Now now) {
  std::size_t told = 0;
  for (const peer::NotifyItem& item : batch.items()) {
    told += static_cast<std::size_t>(std::max(1, item.users_size()));
  }
  if (size() + told > waiting_max) return false;
  for (const peer::NotifyItem& item : batch.items()) {
    const auto conversation = ConversationId::parse(item.conversation());
    if (!conversation) continue;
    const bool is_unpushed = item.head() != 0 && item.event().empty();
    const bool changes_invitation = item.invited() != 0 || item.invitation_ended() != 0;
    if (is_unpushed || item.opened() || changes_invitation || item.stance_version() != 0) is_urgent_ = true;
    const auto tell = [&](UserId user) {
      if (!is_valid(user)) return;
      waiting_[{user, *conversation}].merge(Owed::of(item));
    };
    if (item.users().empty()) tell(UserId(item.user()));
    for (const std::uint64_t user : item.users()) tell(UserId(user));
  }
  batches_.push_back(
      {ShardId(batch.from_shard()), ShardId(batch.to_shard()), RaftTerm(batch.from_term()), batch.batch(), from});
  due_at_ = earlier(due_at_, tick_.next(now, limits_.index_linger_ms));
  if (is_urgent_) hurry(now);
  return true;
}

void Notify::hurry(Now now) {
  if (!batches_.empty()) due_at_ = earlier(due_at_, tick_.next(now));
}

std::optional<Notify::Command> Notify::take(Now now, bool at_once) {
  if (batches_.empty() || commands_ >= commands_max) return std::nullopt;
  const bool is_early = at_once ? is_paced() && now.mono < *paced_until_ : !is_due(now);
  if (is_early && waiting_.size() < command_marks_max) return std::nullopt;
  Command command;
  command.number = ++last_command_;
  ++commands_;
  while (!waiting_.empty() && static_cast<std::size_t>(command.marks.marks_size()) < command_marks_max) {
    const auto first = waiting_.begin();
    log::IndexMark& mark = *command.marks.add_marks();
    mark.set_user(first->first.first.value());
    mark.set_conversation(first->first.second.str());
    first->second.put(mark);
    command.entries.push_back(first->first);
    proposed_.emplace(std::pair(first->first, command.number), first->second);
    waiting_.erase(first);
  }
  // A batch is complete with the command that empties what waits: commands of one shard are applied in their order.
  if (waiting_.empty()) {
    command.completes = std::move(batches_);
    batches_.clear();
    due_at_ = MonoTime::never();
  }
  is_urgent_ = !waiting_.empty();
  pace(now);
  return command;
}

void Notify::pace(Now now) {
  const Duration interval = limit_ms(limits_.index_interval_ms);
  const MonoTime rested{now.mono.ns - (unpaced_commands_max - 1) * interval.ns};
  paced_until_ = std::clamp(paced_until_.value_or(rested), rested, now.mono) + interval;
}

void Notify::give_back(Command command, Now now) {
  for (const auto& entry : command.entries) waiting_[entry].merge(proposed_.at({entry, command.number}));
  is_back(command);
  last_doubted_ = last_command_;
  wait_for(std::move(command.completes), now);
}

std::vector<BatchName> Notify::applied(const Command& command, Now now) {
  is_back(command);
  if (command.number > last_doubted_) return command.completes;
  wait_for(command.completes, now);
  return {};
}

void Notify::wait_for(std::vector<BatchName> batches, Now now) {
  batches_.insert(batches_.end(), batches.begin(), batches.end());
  if (waiting_.empty() && batches_.empty()) return;
  due_at_ = tick_.next(now, limits_.index_linger_ms);
  hurry(now);
}

void Notify::is_back(const Command& command) {
  CHASQUI_ASSERT(commands_ > 0, "what comes back was under way");
  --commands_;
  for (const Key& entry : command.entries) {
    const auto proposed = proposed_.find({entry, command.number});
    CHASQUI_ASSERT(proposed != proposed_.end(), "its marks were under way with it");
    if (CHASQUI_CANARY("mark_under_way_for_ever") && waiting_.contains(proposed->first.first)) continue;
    proposed_.erase(proposed);
  }
}

void Notify::pending(UserId user, std::map<ConversationId, Owed>& marks) const {
  const auto add = [&](const Key& key, const Owed& owed) {
    // A stance is no matter of the user's own index.
    if (!owed.marks().says_nothing()) marks[key.second].merge(owed);
  };
  const Key first{user, ConversationId()};
  for (auto it = proposed_.lower_bound({first, 0}); it != proposed_.end() && it->first.first.first == user; ++it) {
    add(it->first.first, it->second);
  }
  for (auto it = waiting_.lower_bound(first); it != waiting_.end() && it->first.first == user; ++it) {
    add(it->first, it->second);
  }
}

MonoTime Notify::next_deadline() const {
  if (batches_.empty() || commands_ >= commands_max) return MonoTime::never();
  return is_paced() && *paced_until_ > due_at_ ? tick_.round_up(*paced_until_) : due_at_;
}

void Notify::check_invariants() const {
  CHASQUI_ASSERT(last_doubted_ <= last_command_, "what is given back was taken");
  CHASQUI_ASSERT(commands_ <= commands_max, "one more is not taken");
  CHASQUI_ASSERT(commands_ > 0 || proposed_.empty(), "a mark is under way with a command");
  CHASQUI_ASSERT(proposed_.size() <= commands_ * command_marks_max, "and each has so many");
  CHASQUI_ASSERT(waiting_.size() <= waiting_max + commands_max * command_marks_max, "one more is not taken in");
  CHASQUI_ASSERT(waiting_.empty() || !batches_.empty() || commands_ > 0,
                 "a mark came with a batch, which waits for it");
  CHASQUI_ASSERT(batches_.empty() || due_at_ != MonoTime::never(), "batches that wait are due some time");
}

}  // namespace chasqui::fanout
