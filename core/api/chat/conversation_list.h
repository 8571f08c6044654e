// Reads the caller's index of conversations.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/api/call.h"

namespace chasqui::api {

struct IndexPage {
  std::vector<client::IndexEntry> entries;
  std::string next;  // the position of the next page; empty on the last one
};

// The position is the ID of the last conversation, which no change can move.
Task<IndexPage> page_by_id(Call& call, const std::string& position, std::uint32_t limit);

}  // namespace chasqui::api
