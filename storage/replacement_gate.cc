#include "storage/replacement_gate.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "core/base/check.h"

namespace chasqui::storage {

ReplacementGate::Pass ReplacementGate::enter() const {
  const std::lock_guard lock(mutex_);
  return {started_ - (current_ ? 1 : 0), hold_};
}

ReplacementGate::Pass ReplacementGate::enter_between_replacements() const {
  std::unique_lock lock(mutex_);
  has_finished_.wait(lock, [this] { return !current_; });
  return {started_, hold_};
}

bool ReplacementGate::is_intact(const Pass& pass, std::string_view begin, std::string_view end) const {
  const std::lock_guard lock(mutex_);
  const auto has_touched = [&](const auto& replacement) {
    const auto& [range, number] = replacement;
    return number > pass.finished && range.first < end && begin < range.second;
  };
  return pass.finished == started_ || std::ranges::none_of(last_replacement_, has_touched);
}

std::optional<std::string> ReplacementGate::current_begin() const {
  const std::lock_guard lock(mutex_);
  return current_ ? std::optional(current_->first) : std::nullopt;
}

void ReplacementGate::begin(const std::string& begin, const std::string& end) {
  std::unique_lock lock(mutex_);
  CHASQUI_ASSERT(!current_, "one range is replaced at a time");
  current_.emplace(begin, end);
  last_replacement_[*current_] = ++started_;
  const std::weak_ptr<const void> earlier = std::exchange(hold_, std::make_shared<char>());
  lock.unlock();
  while (earlier.lock() != nullptr) std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

void ReplacementGate::finish() {
  const std::lock_guard lock(mutex_);
  current_.reset();
  has_finished_.notify_all();
}

}  // namespace chasqui::storage
