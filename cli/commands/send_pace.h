// When many messages go slowly, for how long still: a server lets a device send only so many a second.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "absl/strings/str_cat.h"

namespace chasqui::cli {

class SendPace {
 public:
  // To be called once a second, with how many messages are answered and how many wait. `is_all`: no more will come.
  // What a person should hear now; "": nothing.
  [[nodiscard]] std::string look(std::uint64_t answered, std::uint64_t left, bool is_all) {
    ++silent_s_;
    answered_.push_back(answered);
    if (answered_.size() <= window_s) return {};
    const std::uint64_t in_window = answered - answered_.front();
    answered_.pop_front();
    if (in_window == 0 || silent_s_ < pause_s) return {};
    const std::uint64_t left_s = left * window_s / in_window;
    if (left_s < worth_saying_s) return {};
    silent_s_ = 0;
    return absl::StrCat(answered, " messages processed, ", is_all ? "" : "at least ", left,
                        " waiting; the server accepts ", (in_window + window_s - 1) / window_s,
                        " per second: ", is_all ? "about " : "over ", duration(left_s), " left");
  }

 private:
  static constexpr std::uint64_t window_s = 2;
  static constexpr std::uint64_t worth_saying_s = 5;
  static constexpr std::uint64_t pause_s = 30;

  static std::string duration(std::uint64_t s) {
    if (s < 60) return absl::StrCat(s, " s");
    return s < 3600 ? absl::StrCat(s / 60, " min ", s % 60, " s")
                    : absl::StrCat(s / 3600, " h ", s % 3600 / 60, " min");
  }

  std::deque<std::uint64_t> answered_;  // of the last seconds
  std::uint64_t silent_s_ = pause_s;
};

}  // namespace chasqui::cli
