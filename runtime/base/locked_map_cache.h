// The cache of cluster maps that all threads of a process share.
#pragma once

#include <mutex>
#include <utility>

#include "core/meta/shared_map.h"

namespace chasqui {

class LockedMapCache final : public meta::MapCache {
 public:
  meta::SharedMap find(const meta::MapKey& key) override {
    const std::lock_guard lock(mutex_);
    return MapCache::find(key);
  }
  meta::SharedMap add(meta::SharedMap snapshot) override {
    const std::lock_guard lock(mutex_);
    return MapCache::add(std::move(snapshot));
  }

 private:
  std::mutex mutex_;
};

}  // namespace chasqui
