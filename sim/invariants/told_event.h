// An event as it leaves a node, held against the log: every field that its reader is told, and none that is kept from
// them.
#pragma once

#include <string>

#include "proto/client.pb.h"
#include "sim/model/model.h"

namespace chasqui::sim {

// What was so when the answer was asked for: an answer says no less.
struct AskedAt {
  Seq head;
  std::uint64_t erased = 0;  // payloads, of all conversations
  bool is_row = false;       // nobody is told: it is what a replica keeps
};

// Empty: it is right. Else what is wrong with it.
[[nodiscard]] std::string fault_of_event(const Model& model, const ConversationId& conversation, UserId reader,
                                         const client::Event& event, const AskedAt& asked);

// The same for a placeholder, or for an anchor in a backward page (client.proto, History.sparse).
[[nodiscard]] std::string fault_of_stand_in(const Model& model, const ConversationId& conversation, UserId reader,
                                            const client::Event& event, bool is_anchor);

}  // namespace chasqui::sim
