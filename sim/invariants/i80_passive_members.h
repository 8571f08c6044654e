// I80. Once the faults have ended, exactly the bots and the suspended and deleted members of each group are flagged as
// passive.
#pragma once

#include <string>

#include "absl/strings/str_cat.h"
#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class PassiveFlags : public ApiInvariant {
 public:
  explicit PassiveFlags(const Model& model) : ApiInvariant(80, "passive members", model) {}

  [[nodiscard]] std::string outstanding() const override {
    for (const auto& [id, conversation] : model_.conversations()) {
      const GroupModel* group = has_flags_ ? model_.group(id) : nullptr;
      if (group == nullptr) continue;
      for (const UserId user : group->who_knew()) {
        const AccountsModel::Account* account = accounts_.find(user);
        const bool is_passive = account == nullptr || account->security.is_bot() || account->security.is_suspended();
        if (!group->is_member(user) || is_passive == model_.is_passive(id, user)) continue;
        return absl::StrCat("the ticks of ", id.hex(), is_passive ? " wait" : " do not wait", " for user ",
                            user.value());
      }
    }
    return {};
  }

 private:
  void committed(const LoggedCommand& /*command*/, const EntryCommitted& entry) override {
    has_flags_ = has_flags_ || model_.level(entry.entry.shard) >= 18;
  }

  bool has_flags_ = false;  // the cluster has reached their feature level
};

}  // namespace chasqui::sim
