// The connection: when to open one, whether it still lives, and which generation its Hello names.
//
//   Stopped -> Connecting -> Greeting -> Live -> Waiting -> Connecting ...      Ended: for good
//
// A connection that breaks is opened again after a delay with full jitter, doubled with each failure up to a cap. One
// that stood counts as no failure, unless it ended because one side could not understand the other: then the delay
// grows all the same, so that two that do not fit do not hammer each other.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/now.h"
#include "core/base/random.h"
#include "core/client/journal.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class Link {
 public:
  enum class State : std::uint8_t { Stopped, Waiting, Connecting, Greeting, Live, Ended };
  static constexpr Duration check_timeout = seconds(4);

  Link(Journal& journal, Random& random, Duration retry_base, Duration retry_cap)
      : journal_(journal), random_(random), retry_base_(retry_base), retry_cap_(retry_cap) {}

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] bool is_up() const { return state_ == State::Greeting || state_ == State::Live; }

  void start(MonoTime now);
  void stop() { leave_for(state_ == State::Ended ? State::Ended : State::Stopped); }
  void end() { leave_for(State::Ended); }
  // True if a connection is to be opened now.
  [[nodiscard]] bool connect_due(MonoTime now);
  void on_connected(MonoTime now);  // of a Connecting one
  void on_greeted(MonoTime now);    // Hello was answered
  // Hello was refused. The server is there, so the backoff starts anew for the next credentials.
  void on_refused() { failures_ = 0; }
  // It broke, or was given up; the next one not before `at_least`. `misunderstood`: see above.
  void on_lost(MonoTime now, Duration at_least, bool misunderstood);
  // Reconnects without jitter: a server that shuts down sends its clients away one after the other.
  void hurry(MonoTime now);
  // Skips the backoff, except for a delay that the server has asked for. A connection must show that it works.
  void check(MonoTime now);
  [[nodiscard]] bool has_failed_check(MonoTime now) const { return now >= answer_by_; }
  // No new connection before release().
  void hold() { held_ = true; }
  void release(MonoTime now);

  // Takes the interval that the server has announced, or 0 for the default.
  void set_ping_interval(std::uint64_t announced_ms);
  [[nodiscard]] Duration ping_interval() const { return ping_interval_; }

  void on_heard(MonoTime now) {
    heard_ = now;
    answer_by_ = MonoTime::never();
  }
  // True if it has been silent for so long that it must be asked whether it lives.
  [[nodiscard]] bool ping_due(MonoTime now) const;
  [[nodiscard]] MonoTime next_deadline(bool ping_outstanding) const;

  // A generation above all that this device ever named, also if the last one's record is lost: journaled numbers are
  // jumped over, and so is the wall clock.
  [[nodiscard]] std::uint64_t next_generation(WallTime wall);
  void replay(const JournalGeneration& record);
  void compact(std::vector<JournalRecord>& out) const;
  void check_invariants() const;  // invariants.cc

 private:
  static constexpr Duration default_ping_interval = seconds(30);

  [[nodiscard]] MonoTime ping_at() const;
  void leave_for(State state) {
    state_ = state;
    answer_by_ = MonoTime::never();
  }

  Journal& journal_;
  Random& random_;
  Duration retry_base_;
  Duration retry_cap_;
  Duration ping_interval_ = default_ping_interval;  // of silence
  State state_ = State::Stopped;
  MonoTime connect_at_{};                   // State::Waiting: when to connect
  MonoTime invited_at_{};                   // State::Waiting: the end of a delay that the server has asked for
  MonoTime answer_by_ = MonoTime::never();  // during a check
  MonoTime heard_{};                        // when the server last sent something
  MonoTime live_since_{};                   // when Hello was last answered
  bool held_ = false;                       // between hold() and release()
  std::uint32_t failures_ = 0;              // in a row, without a Hello answered
  std::uint32_t misunderstandings_ = 0;     // since the last connection that stood for a minute
  std::uint64_t generation_ = 0;            // named last
  std::uint64_t generation_below_ = 1;      // journaled: above every generation that was named
};

}  // namespace chasqui::client
