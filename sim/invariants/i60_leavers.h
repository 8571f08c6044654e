// I60. Every direct conversation of a suspended or deleted user is eventually flagged. Once it has refused a message to
// a deleted user, it stores no further one. A response reports only a suspension or a deletion that has happened. The
// retry of a successful request is never refused because its recipient or target is gone.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class LeaverFlags : public ApiInvariant {
 public:
  explicit LeaverFlags(const Model& model) : ApiInvariant(60, "leavers and retries", model) {}
  [[nodiscard]] std::string outstanding() const override;

 private:
  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;

  std::set<std::string> acknowledged_;  // the texts of successful sends with a key
  std::set<std::uint64_t> retries_;     // this and the next: by the number of the open request
  std::set<std::uint64_t> to_deleted_;
  std::set<std::pair<ConversationId, UserId>> closed_;  // with the sender who was refused
  std::set<UserId> ever_suspended_;
  bool has_flags_ = false;  // the cluster has reached their feature level
};

}  // namespace chasqui::sim
