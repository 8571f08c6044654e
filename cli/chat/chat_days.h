// The days of a chat, whose messages say only the hour: one is named where it begins, unless it is today's and nothing
// of another day stands above.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "cli/format/printable.h"

namespace chasqui::cli {

class ChatDays {
 public:
  explicit ChatDays(std::int64_t now_ms) : day_(day_of(now_ms)) {}

  // Of the message that is shown next: its day, if that is not the one above; else "".
  [[nodiscard]] std::string turns_to(std::int64_t time_ms) {
    std::string day = day_of(time_ms);
    return day == day_ ? std::string() : day_ = std::move(day);
  }

 private:
  std::string day_;
};

}  // namespace chasqui::cli
