// Copies of attachments that were read from pipes. They stay in the client data directory until they are sent.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/home/file.h"
#include "cli/home/home.h"

namespace chasqui::cli {

class Spool {
 public:
  Spool() = default;
  ~Spool();  // removes the copies unless keep() was called
  Spool(const Spool&) = delete;
  Spool& operator=(const Spool&) = delete;

  // Copies `input` durably to a file called `name`, and returns its path.
  [[nodiscard]] absl::StatusOr<std::string> add(const Home& home, int input, const std::string& name);
  void keep() { directories_.clear(); }

  // Removes all copies unless a Spool is in use. The outbox must be empty.
  static void clear(const Home& home);

 private:
  Descriptor lock_;
  std::vector<std::string> directories_;
};

}  // namespace chasqui::cli
