// The table of the requests that a shard's leader serves (adding_a_request.md). The columns are:
// - the case of ClientFrame.body;
// - the handler, in core/node/requests/;
// - whether the request changes stored data, which also selects its default rate limit;
// - the conversation whose shard serves it, or nullptr for the user's own shard.
#pragma once

#include <cstdint>
#include <optional>

#include "proto/client.pb.h"

namespace chasqui::wire {

#define CHASQUI_REQUESTS(X)                                                        \
  X(kSync, sync, Reads, nullptr)                                                   \
  X(kHistory, history, Reads, &frame.history().conversation())                     \
  X(kLookup, look_up, Reads, nullptr)                                              \
  X(kDescribeGroup, describe_group, Reads, &frame.describe_group().conversation()) \
  X(kMarks, marks, Reads, nullptr)                                                 \
  X(kAskReceipts, receipts_of, Reads, &frame.ask_receipts().conversation())        \
  X(kRenewDevice, renew_device, Stores, nullptr)                                   \
  X(kLogout, log_out, Stores, nullptr)                                             \
  X(kHide, hide, Stores, nullptr)                                                  \
  X(kAskHidden, ask_hidden, Reads, nullptr)                                        \
  X(kSetPrivacy, set_privacy, Stores, nullptr)                                     \
  X(kSetProfile, set_profile, Stores, nullptr)                                     \
  X(kSetGate, set_gate, Stores, nullptr)                                           \
  X(kAskDevices, ask_devices, Reads, nullptr)                                      \
  X(kNameDevice, name_device, Stores, nullptr)                                     \
  X(kEndDevice, end_device, Stores, nullptr)                                       \
  X(kAddDevice, add_device, Stores, nullptr)                                       \
  X(kChangeChat, change_chat, Stores, nullptr)                                     \
  X(kAttention, attention, Reads, nullptr)

enum class RequestEffect : std::uint8_t { Reads, Stores };

// Returns nullopt for a request that is not in the table.
[[nodiscard]] inline std::optional<RequestEffect> effect_of(const client::ClientFrame& frame) {
#define CHASQUI_REQUEST(kind, function, effect, conversation) \
  if (frame.body_case() == client::ClientFrame::kind) return RequestEffect::effect;
  CHASQUI_REQUESTS(CHASQUI_REQUEST)
#undef CHASQUI_REQUEST
  return std::nullopt;
}

}  // namespace chasqui::wire
