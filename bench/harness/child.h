// A command that runs beside the benchmark. Its output goes to stderr, and it does not outlive its object.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace chasqui::bench {

class Child {
 public:
  Child() = default;
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // `command` begins with the program's path. Call it at most once.
  [[nodiscard]] absl::Status start(std::vector<std::string> command);
  // After start(), returns false while the command runs, and an error if it has failed. Do not call it again
  // afterwards.
  [[nodiscard]] absl::StatusOr<bool> has_finished(bool waits = false);

 private:
  pid_t pid_ = -1;
  std::string command_;
};

}  // namespace chasqui::bench
