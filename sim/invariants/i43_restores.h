// I43. A restore of shards from different moments is complete and consistent, and gives no access back.
//
// - Each shard verifies, has a higher epoch, and continues above every Raft index of the old history.
// - Each captured event is there, and each conversation records its restore point.
// - The users' indexes agree with the conversations, and the conversations' gates with the users' blocks.
// - Whatever the latest state has revoked, removed, banned, demoted, blocked, suspended or deleted stays so.
// - No audit entry is lost, and no used reset link, TOTP code or invitation becomes valid again.
#pragma once

#include "core/base/keys.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class Restores : public Invariant {
 public:
  Restores() : Invariant(43, "restores") {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  void expect(bool holds, const std::string& key, const char* mistake);
  void check_shards();
  void check_event(const std::string& key);
  void check_conversation(const std::string& key, const keys::Parsed& parsed);
  void check_group(const std::string& key, const keys::Parsed& parsed);
  void check_account(const std::string& key, const keys::Parsed& parsed);
  void check_administration(const std::string& key, const keys::Parsed& parsed);
  void check_index(UserId user, const ConversationId& id, std::uint64_t head);
  [[nodiscard]] bool has_account(UserId user) const;
  [[nodiscard]] state::Header header(const ConversationId& id) const;

  Time at_ = 0;
  BackupRestored fact_;
};

}  // namespace chasqui::sim
