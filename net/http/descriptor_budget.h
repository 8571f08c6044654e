// Counts the file descriptors that clients occupy in a process, so that they cannot take those that the stores need.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

namespace chasqui {

// All threads share one budget. A check and the following claim are not atomic, so each thread can exceed it by one.
class DescriptorBudget {
 public:
  // Counts one descriptor for as long as it exists.
  class Claim {
   public:
    explicit Claim(std::shared_ptr<DescriptorBudget> budget) : budget_(std::move(budget)) { ++budget_->used_; }
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;
    ~Claim() { --budget_->used_; }

   private:
    std::shared_ptr<DescriptorBudget> budget_;
  };

  // `descriptors_max` must be above 8.
  explicit DescriptorBudget(std::uint64_t descriptors_max = UINT64_MAX) : descriptors_max_(descriptors_max) {}

  // Connections leave a part of the budget free, so that those of a full node can still transfer attachments.
  [[nodiscard]] std::uint64_t connections_max() const {
    return descriptors_max_ - std::max<std::uint64_t>(descriptors_max_ / 256, 8);
  }
  [[nodiscard]] bool has_room_for_connection() const { return used_ < connections_max(); }
  [[nodiscard]] bool has_room_for_file() const { return used_ < descriptors_max_; }

 private:
  const std::uint64_t descriptors_max_;
  std::atomic<std::uint64_t> used_ = 0;
};

}  // namespace chasqui
