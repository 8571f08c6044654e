// The file HOLD of a data directory: why the process must not serve, and which losses the operator has accepted
// (core/backup/data_check.h). Without it, a restart while the backup is unreachable would end a hold.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "proto/backup.pb.h"

namespace chasqui::backup {

class HoldFile {
 public:
  // A stored hold applies only to the same destination and the same first store.
  HoldFile(std::string data_dir, const std::string& destination, const std::string& store);

  [[nodiscard]] std::optional<format::Hold> hold() const;
  [[nodiscard]] std::set<std::uint64_t> accepted() const;

  // These write the file if they change it. After an error, nothing has changed.
  [[nodiscard]] absl::Status set_hold(const std::optional<format::Hold>& hold);
  [[nodiscard]] absl::Status accept(const std::set<std::uint64_t>& tokens);

 private:
  [[nodiscard]] absl::Status store(const format::HoldRecord& record);

  std::string data_dir_;
  format::HoldRecord record_;
};

struct HoldText {
  std::string subject;  // of the warning, for scripts
  std::string advice;   // the operator's choices, in full sentences
};
[[nodiscard]] HoldText describe_hold(std::uint64_t token);

}  // namespace chasqui::backup
