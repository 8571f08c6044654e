// Searches that simulated people make, for the words that their messages have (talk.cc).
#pragma once

#include <cstdint>

#include "proto/client.pb.h"
#include "sim/model/model.h"

namespace chasqui::sim {

[[nodiscard]] client::ClientFrame drawn_search(const Model& model, const ConversationId& conversation,
                                               std::uint64_t bits);

}  // namespace chasqui::sim
