// I48. The audit log has one entry for each acknowledged action, and at most one for an action whose outcome is
// unknown. A page of it omits no entry that was committed before the request. At the end, replicas store the model's
// records, which include every audit entry, and their indexes of names and roles match their accounts.
#pragma once

#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class AdminRecords : public ApiInvariant {
 public:
  explicit AdminRecords(const Model& model) : ApiInvariant(48, "audit log and directory", model) {}

 private:
  struct Counts {
    std::uint64_t acknowledged = 0;
    std::uint64_t possible = 0;
    std::uint64_t entries = 0;
  };

  void requested(const ApiExchange& exchange) override;
  void responded(const ApiExchange& exchange) override;
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void found_shard(const ShardRowsFound& rows) override;
  void check_page(const ApiExchange& exchange, const std::set<std::string>& earlier);
  void check_indexes(const ShardRowsFound& rows, const std::string& replica);

  std::map<std::string, Counts> counts_;  // by action, target and actor
  std::map<std::uint64_t, std::string> open_actions_;
  std::map<std::uint64_t, std::set<std::string>> open_pages_;  // the entries when the request began
  std::set<std::string> entries_;                              // IDs, which sort newest first
};

}  // namespace chasqui::sim
