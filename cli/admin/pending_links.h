// Remembers across a crash whose password link an import has requested, but not yet printed.
//
// The server keeps only a link's hash, so the next import must replace such a link, and no other.
#pragma once

#include <filesystem>
#include <string>

#include "absl/status/status.h"

namespace chasqui::cli {

// One empty file for each username, in the client's home. Threads may share it.
class PendingLinks {
 public:
  explicit PendingLinks(const std::string& home) : folder_(std::filesystem::path(home) / "pending-links") {}

  [[nodiscard]] absl::Status add(const std::string& username) const;
  [[nodiscard]] bool contains(const std::string& username) const;
  void remove(const std::string& username) const;
  // Removes the folder if nothing is pending.
  void tidy() const;

 private:
  std::filesystem::path folder_;
};

}  // namespace chasqui::cli
