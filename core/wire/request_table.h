// The table of the requests that a shard's leader serves (add_a_feature.md). The columns are:
// - the case of ClientFrame.body;
// - the handler, in core/node/requests/;
// - whether the request changes stored data, which also selects its default rate limit;
// - who may send it: only a device's session, or also a handler of the HTTP API, which names a user but no device;
// - the conversation whose shard serves it, or nullptr for the user's own shard.
#pragma once

#include <cstdint>
#include <optional>

#include "proto/client.pb.h"

namespace chasqui::wire {

#define CHASQUI_REQUESTS(X)                                                                      \
  X(kSync, sync, Reads, SessionOrApi, nullptr)                                                   \
  X(kHistory, history, Reads, SessionOrApi, &frame.history().conversation())                     \
  X(kSearch, search, Reads, SessionOrApi, &frame.search().conversation())                        \
  X(kLookup, look_up, Reads, SessionOrApi, nullptr)                                              \
  X(kDescribeGroup, describe_group, Reads, SessionOrApi, &frame.describe_group().conversation()) \
  X(kPreviewGroup, preview_group, Reads, SessionOrApi, nullptr)                                  \
  X(kDeclineInvitation, decline_invitation, Stores, SessionOrApi, nullptr)                       \
  X(kMarks, marks, Reads, SessionOrApi, nullptr)                                                 \
  X(kAskReceipts, receipts_of, Reads, SessionOrApi, &frame.ask_receipts().conversation())        \
  X(kRenewDevice, renew_device, Stores, Session, nullptr)                                        \
  X(kLogout, log_out, Stores, Session, nullptr)                                                  \
  X(kHide, hide, Stores, SessionOrApi, nullptr)                                                  \
  X(kAskHidden, ask_hidden, Reads, SessionOrApi, nullptr)                                        \
  X(kSetPrivacy, set_privacy, Stores, Session, nullptr)                                          \
  X(kSetProfile, set_profile, Stores, SessionOrApi, nullptr)                                     \
  X(kSetGate, set_gate, Stores, SessionOrApi, nullptr)                                           \
  X(kAskDevices, ask_devices, Reads, SessionOrApi, nullptr)                                      \
  X(kNameDevice, name_device, Stores, Session, nullptr)                                          \
  X(kEndDevice, end_device, Stores, Session, nullptr)                                            \
  X(kAddDevice, add_device, Stores, Session, nullptr)                                            \
  X(kChangeChat, change_chat, Stores, SessionOrApi, nullptr)                                     \
  X(kGetSettings, get_settings, Reads, Session, nullptr)                                         \
  X(kSetSetting, set_setting, Stores, Session, nullptr)                                          \
  X(kCallSignal, relay_signal, Reads, Session, &frame.call_signal().conversation())              \
  X(kAttention, attention, Reads, SessionOrApi, nullptr)

enum class RequestEffect : std::uint8_t { Reads, Stores };
enum class RequestSource : std::uint8_t { Session, SessionOrApi };

// Returns nullopt for a request that is not in the table.
[[nodiscard]] inline std::optional<RequestEffect> effect_of(const client::ClientFrame& frame) {
#define CHASQUI_REQUEST(kind, function, effect, source, conversation) \
  if (frame.body_case() == client::ClientFrame::kind) return RequestEffect::effect;
  CHASQUI_REQUESTS(CHASQUI_REQUEST)
#undef CHASQUI_REQUEST
  return std::nullopt;
}

// Returns nullopt for a request that is not in the table.
[[nodiscard]] inline std::optional<RequestSource> source_of(const client::ClientFrame& frame) {
#define CHASQUI_REQUEST(kind, function, effect, source, conversation) \
  if (frame.body_case() == client::ClientFrame::kind) return RequestSource::source;
  CHASQUI_REQUESTS(CHASQUI_REQUEST)
#undef CHASQUI_REQUEST
  return std::nullopt;
}

}  // namespace chasqui::wire
