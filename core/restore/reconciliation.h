// The steps that make restored shards consistent, for one of several processes that each have some of the shards
// (docs/internals/backup.md).
//
// No step reads another shard. Shards send each other updates instead, and those between two shards stay in order. An
// update for a shard of the same process is applied immediately.
//
//   Reconciliation own(state, plan, send);
//   for (int round = 0; round < Reconciliation::rounds; ++round) {
//     own.run_round();
//     ... wait until all processes have run it, and own.receive() what they sent since their previous round
//   }
//   own.finish();
#pragma once

#include <functional>
#include <set>

#include "core/restore/editor.h"
#include "core/restore/restore.h"
#include "proto/restore.pb.h"

namespace chasqui::restore {

using exchange::Update;

class Reconciliation {
 public:
  static constexpr int rounds = 4;
  using Send = std::function<void(ShardId to, const Update&)>;

  // `state` and `plan` must outlive this object. `send` gets the updates for the shards that are elsewhere.
  Reconciliation(const State& state, const Plan& plan, Send send);

  void run_round();
  void receive(const Update& update);
  [[nodiscard]] Reapplied finish();

  // For the steps.
  [[nodiscard]] Editor& editor() { return editor_; }
  [[nodiscard]] const State& state() const { return editor_.state(); }
  void send(UserId user, const ConversationId& conversation, Update update);
  // Whether a user of these shards is suspended or deleted. Valid from the end of the second round.
  [[nodiscard]] bool is_leaver(UserId user) const { return leavers_.contains(user); }

 private:
  void mark_restore_points();
  void reapply_and_ask();
  void index_conversations();
  void complete_users();
  void note_leaver(UserId user);
  [[nodiscard]] ShardId destination_of(const Update& update) const;

  const Plan& plan_;
  Send send_;
  Editor editor_;
  int rounds_run_ = 0;
  Reapplied counts_;
  std::set<UserId> leavers_;
};

}  // namespace chasqui::restore
