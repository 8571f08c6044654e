// Sets a damaged store aside while a new one is rebuilt from the other replicas (docs/decisions/0030).
//
//   STORE/DAMAGED        marks a store whose data is corrupt, as opposed to one whose disk returned an I/O error
//   STORE.damaged/       the quarantined store; it exists for as long as the rebuild lasts
//   STORE.kept-ID/       a quarantined store that may hold messages which the other replicas lack; never erased
//
// Every function takes the path of STORE, and can be called again after a crash.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"

namespace chasqui::storage {

// Marks the store so that it is not opened again and can be quarantined. Best effort, like mark_suspect().
void mark_damaged(const std::string& directory, const absl::Status& reason);

// Whether the store is marked as damaged, still has its ID, and is not itself an unfinished rebuild.
[[nodiscard]] bool can_quarantine(const std::string& directory);
[[nodiscard]] absl::Status quarantine(const std::string& directory);
[[nodiscard]] std::string quarantine_path(const std::string& directory);

// The ID of the quarantined store, or nullopt if there is none.
[[nodiscard]] std::optional<std::string> quarantined_store(const std::string& directory);

// Ends the quarantine after the rebuilt store has been verified.
[[nodiscard]] absl::Status erase_quarantined(const std::string& directory);
[[nodiscard]] absl::Status keep_quarantined(const std::string& directory);

}  // namespace chasqui::storage
