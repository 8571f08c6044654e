// `chasquid admin why` explains where a message is, and what its delivery waits for. Only the admin socket offers it,
// because a sender must not learn that somebody has blocked them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"

namespace chasqui {

struct ClusterView;

struct Why {
  // Accepts "ana/beto" or the 32 hexadecimal digits of a conversation, and optionally a message's number.
  static absl::StatusOr<Why> parse(const std::vector<std::string>& words);

  // Returns lines, of which the first begins with "error " if the message was not found. They are valid only if `view`
  // has no wishes afterwards. It looks up at most 21 people, however large the group is.
  [[nodiscard]] std::string text(ClusterView& view) const;

  std::optional<ConversationId> conversation;
  std::vector<std::string> handles;  // two, in place of `conversation`
  std::uint64_t seq = 0;             // 0 selects the last message
};

}  // namespace chasqui
