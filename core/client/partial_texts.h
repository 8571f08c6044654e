// Joins the parts of the texts that bots are streaming. Nothing here is journaled.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "core/base/now.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class PartialTextJoiner {
 public:
  static constexpr std::size_t streams_max = 64;  // Further streams show only their whole texts.
  static constexpr std::size_t text_bytes_max = std::size_t{256} * 1'024;  // A text stops growing at this size.

  // Returns the text to display after `update`. If an earlier part was lost, that is the last text that was complete,
  // or an empty one, until the server repeats the whole text.
  [[nodiscard]] std::string join(MonoTime now, const PartialText& update);
  void check_invariants() const;

 private:
  struct Stream {
    std::string text;
    std::uint64_t digest = 0;
    std::uint64_t after_seq = 0;
    MonoTime expires;
  };
  std::map<std::pair<std::string, std::uint64_t>, Stream> streams_;  // by conversation and user
};

}  // namespace chasqui::client
