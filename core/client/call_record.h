// The state of one call, as a function of the events of its conversation (docs/decisions/0058-calls.md).
//
// The server stores every answer and every end. All devices apply them in the order of their seqs, and ignore the same
// ones, so they agree on who has answered and on how the call has ended.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/ids.h"
#include "proto/client.pb.h"

namespace chasqui::client {

struct CallRecord {
  // Returns nullopt unless `event` is an invitation.
  [[nodiscard]] static std::optional<CallRecord> of_invitation(const Event& event);
  // The first call that begins in `page`, with those of its steps that the page contains.
  [[nodiscard]] static std::optional<CallRecord> of_page(const HistoryPage& page);
  // `step` refers to this call's invitation.
  void apply(const Event& step);

  [[nodiscard]] bool is_answered() const { return static_cast<bool>(answer_device); }
  [[nodiscard]] bool is_over() const { return outcome != CallInfo::UNSPECIFIED; }

  Seq seq;
  std::uint64_t id = 0;
  UserId caller;
  DeviceId caller_device;
  bool has_video = false;
  std::int64_t rings_until_ms = 0;
  DeviceId answer_device = {};
  Seq answer_seq = {};
  std::int64_t answered_ms = 0;
  CallInfo::Outcome outcome = CallInfo::UNSPECIFIED;
  std::uint32_t duration_s = 0;  // as the device that has ended it reports
};

}  // namespace chasqui::client
