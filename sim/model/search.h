// Which messages a search must find. It shares no code with the server, and folds only ASCII, which is all that the
// simulator's workloads write.
#pragma once

#include <string>

#include "proto/client.pb.h"
#include "sim/model/model.h"

namespace chasqui::sim {

// The serialized part of a payload that a search can depend on, without the padding of long texts.
[[nodiscard]] std::string searchable_part(client::Payload payload);

// `original` is the payload of the readable message `event`, and `current` that of the reader's last edit, if any.
[[nodiscard]] bool is_search_match(const client::Search& search, UserId reader, const Model::Event& event,
                                   const client::Payload& original, const client::Payload& current);

}  // namespace chasqui::sim
