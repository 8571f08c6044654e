// Converts the requests to a shard's leader, and their outcomes, to and from peer frames.
#pragma once

#include <optional>

#include "core/node/outcome.h"
#include "proto/peer.pb.h"

namespace chasqui {

// Node::Impl::take() in serving.cc decodes these.
void encode_ask(const ShardRequest& request, peer::Ask& ask);
void encode_ask(const AskedOfShard& wants, peer::Ask& ask);

void encode_outcome(Outcome what, peer::Answer& answer);
// Returns nullopt if the answer is malformed or contains no outcome.
[[nodiscard]] std::optional<Outcome> decode_outcome(const peer::Answer& answer);

}  // namespace chasqui
