// Where shards lie, as the map that the process has kept says: for any of its threads.
#pragma once

#include <memory>
#include <mutex>
#include <utility>

#include "core/meta/placement.h"

namespace chasqui {

class SharedPlacement {
 public:
  void set(meta::Placement placement) {
    auto next = std::make_shared<const meta::Placement>(std::move(placement));
    const std::lock_guard lock(mutex_);
    placement_ = std::move(next);
  }
  [[nodiscard]] std::shared_ptr<const meta::Placement> get() const {
    const std::lock_guard lock(mutex_);
    return placement_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const meta::Placement> placement_;
};

}  // namespace chasqui
