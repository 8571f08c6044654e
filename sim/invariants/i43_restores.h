// I43. A restore of shards from different moments is complete and consistent, and gives no access back.
//
// - The nodes of the parallel restore finish under faults, and agree (core/testing/restoring_nodes.h).
// - Each shard verifies, has a higher epoch, and continues above every Raft index of the old history.
// - Each captured event is there, and each conversation records its restore point.
// - The users' indexes agree with the conversations, and the conversations' gates with the users' blocks.
// - Whatever the latest state has revoked, removed, banned, demoted, blocked, suspended, hidden or deleted stays so.
// - No audit entry is lost, and no used reset link, TOTP code or invitation becomes valid again.
// - The audit log records the restore.
// - Nothing refers to a seq above a restore point, because such seqs are given to new events.
//
// Each key that is captured, latest or restored is checked by the rule for its kind. A new kind of row or table of
// records does not compile until it has a rule.
#pragma once

#include <set>
#include <string>

#include "core/base/keys.h"
#include "sim/disk/sim_store.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class Restores : public Invariant {
 public:
  Restores() : Invariant(43, "restores") {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  struct Key : keys::Parsed {
    std::string bytes;
  };

  // Returns the default row if there is none.
  template <class Message>
  [[nodiscard]] static Message row_in(const SimStore* store, const std::string& key) {
    Message row;
    return row.ParseFromString(store->get(key).value_or("")) ? row : Message();
  }

  // i43_restores.cc
  void expect(bool holds, const std::string& key, const char* mistake);
  void expect_as_in(const SimStore* source, const Key& key, const char* mistake);
  void check_shards();
  void check_row(const Key& key);
  [[nodiscard]] const SimStore* newest(ShardId shard) const;  // the latest state if it has the shard
  [[nodiscard]] bool has_account(UserId user) const;
  [[nodiscard]] state::Header header(const ConversationId& id) const;  // as restored
  [[nodiscard]] std::uint64_t restore_point(const ConversationId& id) const;
  [[nodiscard]] bool is_member(UserId user, const ConversationId& id) const;  // as restored

  // i43_conversations.cc
  void check_event(const Key& key);
  void check_conversation(const Key& key);
  void check_group(const Key& key);
  void check_group_marks(const Key& key);
  void check_member_row(const Key& key);
  void check_expiry(const Key& key);
  void check_blob(const Key& key);
  void check_announced(UserId user, const ConversationId& id, std::uint64_t head, std::uint64_t read);

  // i43_users.cc
  void check_account(const Key& key);
  void check_security(const Key& key);
  void check_profile(const Key& key);
  void check_device(const Key& key);
  void check_gate(const Key& key);
  void check_index(const Key& key);
  void check_chat(const Key& key);

  // i43_records.cc
  void check_record(const Key& key);
  [[nodiscard]] bool is_own_entry(const std::string& key) const;  // the audit entry that records this restore
  void check_own_entry();
  void check_pending(const Key& key);
  void check_derived_records(const Key& account);
  [[nodiscard]] std::set<std::string> derived_records(ShardId shard, UserId user) const;

  Time at_ = 0;
  BackupRestored fact_;
};

}  // namespace chasqui::sim
