// I65. A join request is announced to every user who was an admin of the group at that time, and to nobody else. The
// same holds for its push, which has no text. The preview of an invitation reaches only an invited user, and says
// nothing about the group's members or links. I32 checks that a declined invitation leaves all devices.
#pragma once

#include <string>

#include "proto/api.pb.h"
#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class JoinsAnnounced : public ApiInvariant {
 public:
  explicit JoinsAnnounced(const Model& model) : ApiInvariant(65, "join requests and invitations", model) {}

  [[nodiscard]] std::string outstanding() const override;

 private:
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void observed(const Fact& fact) override;
  void check_push(const api::PushMessage& message, bool has_previews);
  void check_preview(UserId user, const client::GroupPreview& preview);
};

}  // namespace chasqui::sim
