// The voice and video calls of one device (docs/decisions/0058-calls.md).
//
//   start    ->  CALLING --------------------------> ACTIVE -> ENDED
//   invited  ->  (checked) -> RINGING -> ANSWERING -> ACTIVE -> ENDED
//
// Before an invitation rings, the server is asked for the user's gate and for the events after it. So neither strangers
// nor calls that are over ever ring. Every phase but ENDED has a deadline. Nothing is journaled: a call does not
// outlive the program that holds its media.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/random.h"
#include "core/client/call_channel.h"
#include "core/client/call_record.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class Calls {
 public:
  static constexpr std::size_t tracked_max = 32;  // Beyond it, the oldest call that is not in progress is forgotten.

  struct Context {
    MonoTime now;
    WallTime server_time;
    UserId user;
    DeviceId device;
    bool is_connected = false;
    bool is_quiet = false;  // do-not-disturb is on
    std::function<bool(const ConversationId&)> is_blocked = {};
    std::function<bool(const ConversationId&)> is_request = {};  // The user has not accepted the chat.
    bool skips_backlogs = false;                                 // An invitation may come after its steps.
  };

  explicit Calls(Random& random) : random_(random) {}

  absl::Status command(const Context& context, const CallCommand& command);
  // Takes each event once, in order.
  void on_event(const Context& context, const ConversationId& conversation, const Event& event);
  // Takes the response to a History frame from take_frames().
  void on_page(const Context& context, const ConversationId& conversation, const HistoryPage& page);
  void on_signal(const Context& context, const ConversationId& conversation, const CallSignal& signal);
  void on_connected(MonoTime now);
  // A restored server lacks the events above `last`.
  [[nodiscard]] bool awaits_steps(const ConversationId& conversation) const;  // which must come in order
  void rewind(const ConversationId& conversation, Seq last);

  // Call these three after every input, in this order. Frames can be taken only while connected.
  void advance(const Context& context);
  [[nodiscard]] std::vector<ClientFrame> take_frames(MonoTime now);
  [[nodiscard]] std::vector<CallUpdate> take_updates();

  [[nodiscard]] MonoTime next_deadline(bool is_connected) const;
  void check_invariants() const;

 private:
  static constexpr Duration call_ring_time = milliseconds(bounds::call_ring_ms);
  static constexpr Duration call_silence_max = milliseconds(bounds::call_silence_ms);
  static constexpr std::uint64_t outgoing_id_bit = std::uint64_t{1} << 63;  // an incoming call's ID is its seq

  struct Call {
    [[nodiscard]] bool is_engaged() const {
      return state.phase() == CallState::CALLING || state.phase() == CallState::ANSWERING || is_active();
    }
    [[nodiscard]] bool is_active() const { return state.phase() == CallState::ACTIVE; }
    [[nodiscard]] bool is_hidden() const { return state.phase() == CallState::UNSPECIFIED; }  // from the owner

    ConversationId conversation;
    CallState state = {};
    std::optional<CallRecord> record = {};  // absent until the log has the invitation, or until it is checked
    MonoTime deadline = MonoTime::never();
    MonoTime check_due = MonoTime::never();
    MonoTime checked_at = {};
    bool is_from_stranger = false;
    bool owes_end = false;      // it has ended here before its invitation had a seq
    std::int64_t alive_ms = 0;  // the server's time of the last keep_alive
    CallChannel channel = {};
  };

  Call& track(const ConversationId& conversation, std::uint64_t id);
  Call* find(const ConversationId& conversation, std::uint64_t id);
  Call* find_by_seq(const ConversationId& conversation, Seq seq);
  Call* engaged();

  absl::Status start(const Context& context, const ConversationId& conversation, bool has_video);
  absl::Status resume(const Context& context, const ConversationId& conversation, const CallState& state);
  absl::Status change(const Context& context, Call& call, const CallCommand& command);
  void check(const Context& context, const ConversationId& conversation, Seq seq);
  void answer(const Context& context, Call& call);
  void hang_up(const Context& context, Call& call, CallInfo::Outcome outcome);
  void on_invitation(const Context& context, const ConversationId& conversation, const CallRecord& record);
  void cancel_if_abandoned(const Context& context, const ConversationId& conversation, const CallRecord& record);
  void on_step(const Context& context, Call& call, const Event& step);
  void on_deadline(const Context& context, Call& call);
  // Decides about a checked invitation that is not answered. Returns false if it is to be forgotten.
  [[nodiscard]] bool present(const Context& context, Call& call);

  void enter(Call& call, CallState::Phase phase, MonoTime deadline);
  void end(Call& call, CallInfo::Outcome outcome);
  Payload& append(const ConversationId& conversation, std::uint64_t id);
  void append_end(const ConversationId& conversation, Seq seq, CallInfo::Outcome outcome, std::int64_t duration_ms = 0);

  Random& random_;
  std::list<Call> calls_;  // oldest first
  std::vector<CallUpdate> updates_;
  std::optional<CallSignal> farewell_;  // to a peer that still signals for a call which this device is not in
};

}  // namespace chasqui::client
