// Messages that were counted against their sender's rate of first messages, or of people added, and may come again
// since they could not be stored then. The newest few thousand, in memory: at another node one counts once more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/hash_index.h"
#include "proto/log.pb.h"

namespace chasqui {

class CountedSends {
 public:
  static constexpr std::size_t sends_max = 4'096;
  static constexpr std::uint32_t repeats_max = 64;  // each asks other shards, which the rate is there to spare

  void add(const log::Send& send) {
    const std::uint64_t hash = hash_of(send);
    if (!repeats_left_.contains(hash)) order_.push_back(hash);
    repeats_left_[hash] = repeats_max;
    if (order_.size() <= sends_max) return;
    repeats_left_.erase(order_.front());
    order_.pop_front();
  }
  // False: it is to be counted.
  [[nodiscard]] bool take_repeat(const log::Send& send) {
    std::uint32_t* left = repeats_left_.find(hash_of(send));
    if (left == nullptr || *left == 0) return false;
    --*left;
    return true;
  }

 private:
  static std::uint64_t hash_of(const log::Send& send) {
    return xxh3_64(absl::StrCat(send.conversation(), send.sender(), " ", send.device(), " ", send.outbox_seq(), " ",
                                send.change(), send.key().id()));
  }

  HashIndex<std::uint64_t, std::uint32_t> repeats_left_;
  std::deque<std::uint64_t> order_;  // oldest first
};

}  // namespace chasqui
