// I64. Do-not-disturb stops pushes, and reaches every session of its user.
//
// The checker does not depend on the nodes' clocks, so it forbids a push only under a setting that is quiet at all
// times. I51 requires the pushes of users who have no setting.
#pragma once

#include <map>
#include <utility>

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class QuietUsers : public ApiInvariant {
 public:
  explicit QuietUsers(const Model& model) : ApiInvariant(64, "do-not-disturb", model) {}
  [[nodiscard]] std::string outstanding() const override;

 private:
  struct Listener {
    UserId user;
    std::uint64_t version = 0;  // the last that it was sent
  };

  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void observed(const Fact& fact) override;
  void found_shard(const ShardRowsFound& rows) override;
  void check_frame(const FrameLeft& left);
  void check_push(const api::PushMessage& message);

  std::map<UserId, ShardId> shards_;                             // of the users who have changed the setting
  std::set<std::pair<UserId, std::string>> settings_;            // all that were committed
  std::map<ConversationId, Seq> heads_;                          // as of the last committed send
  std::map<UserId, std::map<ConversationId, Seq>> silent_from_;  // for the users who are quiet at all times
  std::map<std::pair<std::uint32_t, SessionId>, Listener> listeners_;
};

}  // namespace chasqui::sim
