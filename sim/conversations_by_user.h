// In which conversations a user may have a part, without going through those of all others.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <vector>

#include "core/base/hash_index.h"
#include "core/base/ids.h"

namespace chasqui::sim {

class ConversationsByUser {
 public:
  ConversationsByUser() = default;
  // `all`: an ordered map from conversations to anything.
  template <class Map>
  explicit ConversationsByUser(const Map& all) : size_(all.size()) {
    for (const auto& [id, anything] : all) {
      if (id.is_group()) {
        groups_.push_back(id);
        continue;
      }
      direct_[id.lower()].push_back(id);
      if (!id.is_with_oneself()) direct_[id.higher()].push_back(id);
    }
  }

  // The user's direct ones and all groups, in order.
  [[nodiscard]] std::vector<ConversationId> of(UserId user) const {
    const std::vector<ConversationId>* direct = direct_.find(user);
    if (direct == nullptr) return groups_;
    std::vector<ConversationId> both;
    std::ranges::merge(*direct, groups_, std::back_inserter(both));
    return both;
  }
  [[nodiscard]] std::size_t size() const { return size_; }  // of all

 private:
  std::size_t size_ = 0;
  HashIndex<UserId, std::vector<ConversationId>> direct_;
  std::vector<ConversationId> groups_;
};

}  // namespace chasqui::sim
