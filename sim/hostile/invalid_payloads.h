// Payloads that each break one rule of client.proto, whatever the state of the group that they are sent to.
#pragma once

#include <string>

#include "proto/client.pb.h"
#include "sim/draw.h"

namespace chasqui::sim {

// Replaces `payload` with a random invalid payload without a nonce, and returns a description of it.
[[nodiscard]] std::string fill_invalid_payload(Dice& dice, client::Payload& payload);

}  // namespace chasqui::sim
