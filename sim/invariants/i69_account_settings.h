// I69. Account settings change only as devices request, in each device's order. A valid request succeeds, and an
// invalid one is refused. Every frame, device and replica has a version of its own user's settings, and a deleted
// account leaves none. I23 requires the responses and the latest version on every device.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class AccountSettingsSync : public ApiInvariant {
 public:
  explicit AccountSettingsSync(const Model& model) : ApiInvariant(69, "account settings", model) {}

 private:
  struct Request {
    std::optional<std::string> change;  // serialized; nullopt if the request is invalid
    std::uint64_t version_before = 0;
  };
  struct Owner {
    std::optional<ShardId> shard;
    std::uint64_t checked_version = 0;
    bool was_below_level = false;
    // By device and incarnation, and then by number. The requests of a crashed program stay here.
    std::map<std::pair<std::uint32_t, std::uint64_t>, std::map<std::uint64_t, Request>> unanswered;
    std::set<std::string> abandoned;  // changes that failed while an earlier attempt may have been in flight
  };

  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void observed(const Fact& fact) override;
  void found_shard(const ShardRowsFound& rows) override;
  void check_copy(const std::string& subject, UserId user, const client::AccountSettings& copy);
  void check_frame(const FrameLeft& left);
  void check_response(const std::string& subject, const SettingsHeld& held);

  std::map<UserId, Owner> owners_;
};

}  // namespace chasqui::sim
