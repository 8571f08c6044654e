// What time it is at the server, as far as this device can tell: by that, and not by its own clock, what disappears is
// over.
//
// The server says its time with Hello, and the log's time with each message that it accepts or pushes. It is carried on
// by the clock that never jumps. Before a server is heard, the device's own clock counts, less what it was ahead when
// one was heard last. That may be wrong by now (somebody has set it), so for a while nothing is erased by it for good:
// most often a server is heard first.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/now.h"

namespace chasqui::client {

class ServerClock {
 public:
  static constexpr Duration patience = seconds(10);  // after start(), for a server to be heard

  void start(MonoTime now) { certain_at_ = std::min(certain_at_, now + patience); }
  // It is that late there just now. 0: not said.
  void on_time(Now now, std::int64_t server_ms) {
    if (server_ms <= 0) return;
    is_heard_ = true;
    heard_ms_ = server_ms;
    heard_at_ = now.mono;
    ahead_ms_ = now.wall.ms - server_ms;
  }
  // The server has just dated a message with `log_ms`. Its clock may have jumped, so a large step forward is followed
  // only if the device's own clock has reached it too.
  void on_unconfirmed_time(Now now, std::int64_t log_ms) {
    const std::int64_t known_ms = at(now).ms;
    const std::int64_t plausible_ms = std::max(known_ms, now.wall.ms);
    on_time(now, !is_heard_ || log_ms <= plausible_ms + jump_ms_max ? log_ms : known_ms);
  }
  // It is at least that late: an event has this log time.
  void on_log_time(Now now, std::int64_t log_ms) {
    if (is_heard_ && log_ms > at(now).ms) on_unconfirmed_time(now, log_ms);
  }

  [[nodiscard]] WallTime at(Now now) const {
    return {is_heard_ ? heard_ms_ + (now.mono - heard_at_).ns / 1'000'000 : now.wall.ms - ahead_ms_};
  }
  // From when on at() is trusted with what cannot be undone.
  [[nodiscard]] MonoTime certain_at() const { return is_heard_ ? MonoTime{} : certain_at_; }

  // Of the device's own clock, in whole seconds, since that is what the journal keeps; a little is none.
  [[nodiscard]] std::int64_t ahead_ms() const {
    const bool is_little = ahead_ms_ > -little_ms && ahead_ms_ < little_ms;
    return is_little ? 0 : ahead_ms_ / 1'000 * 1'000;
  }
  void replay(std::int64_t ahead_ms) { ahead_ms_ = ahead_ms; }

 private:
  static constexpr std::int64_t little_ms = 5'000;
  static constexpr std::int64_t jump_ms_max = 300'000;
  bool is_heard_ = false;                    // a server has told its time since the start
  std::int64_t heard_ms_ = 0;                // that time, since the Unix epoch
  MonoTime heard_at_{};                      // when it was told
  std::int64_t ahead_ms_ = 0;                // the device's wall clock less the server's
  MonoTime certain_at_ = MonoTime::never();  // from here on the device's clock is trusted, if no server is heard
};

}  // namespace chasqui::client
