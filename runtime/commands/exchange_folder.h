// Performs the operations of core/restore/exchange.h on a directory or a bucket.
#pragma once

#include "core/restore/exchange.h"
#include "runtime/commands/job.h"

namespace chasqui::restore {

class ExchangeFolder {
 public:
  ExchangeFolder(Job& job, backup::Repository folder) : job_(job), folder_(std::move(folder)) {}

  // Sets the nonce and the outboxes. `settings.all` must be complete, and this object must outlive `settings`.
  void complete(parallel::Settings& settings) const;
  // Unimplemented for the operations that only a restore has.
  [[nodiscard]] absl::Status perform(const parallel::Operation& operation, parallel::Result& result) const;

 private:
  [[nodiscard]] absl::Status put_objects(const parallel::PutObjects& put) const;

  Job& job_;
  const backup::Repository folder_;
};

}  // namespace chasqui::restore
