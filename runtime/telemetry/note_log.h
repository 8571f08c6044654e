// The core's Notes as log lines and counters. The core does not log; this is where its events become visible.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string_view>

#include "core/io.h"
#include "net/token_bucket.h"

namespace chasqui {

class NoteLog {
 public:
  // Counts it, and logs it unless its kind has been too loud (a hostile client must not fill the disk with lines).
  void take(const Note& note, MonoTime now);

  [[nodiscard]] std::uint64_t count(NoteKind kind) const { return counts_[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] static std::string_view name(NoteKind kind);
  static constexpr std::size_t kinds = static_cast<std::size_t>(NoteKind::IsolatedSessionsClosed) + 1;

  struct Rejections {
    std::uint64_t count = 0;
    MonoTime next_line_at;
  };
  // By the name of the limit.
  [[nodiscard]] const std::map<std::string_view, Rejections>& rejections() const { return rejections_; }

 private:
  std::array<std::uint64_t, kinds> counts_{};
  // These start at zero, because Prometheus misses the first increase of a new series.
  std::map<std::string_view, Rejections> rejections_{
      {"connection_address_burst", {}}, {"login_address_burst", {}}, {"registration_address_burst", {}}};

  TokenBucket lines_{50, 10};
  std::uint64_t silenced_ = 0;
  bool has_silenced_warning_ = false;
};

}  // namespace chasqui
