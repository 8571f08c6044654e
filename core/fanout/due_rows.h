// Which rows of a shard are over next (payloads to be erased, blobs to be forgotten), and when to look: what its leader
// needs to propose the command that ends them.
//
// Soft state: a new leader looks into the rows once, and from then on knows the earliest time there is. Times are log
// time; who drives it says what log time is. One command is under way at a time, so an entry ends a bounded number.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/now.h"
#include "google/protobuf/repeated_ptr_field.h"

namespace chasqui::fanout {

// Row: log.DueEvent or log.DueBlob.
template <class Row>
class DueRows {
 public:
  // `rows`: how many there are, as the shard counts them.
  void lead(std::uint64_t rows) {
    state_ = State::Waits;
    next_ms_ = rows == 0 ? never_ms : 0;  // when is not known: look
    not_before_ = MonoTime{};
    due_.clear();
  }

  // A new row expires at that log time; 0: it never does.
  void stored(std::int64_t expires_ms) {
    if (expires_ms > 0) next_ms_ = std::min(next_ms_, expires_ms);
  }

  // Rows are to be read, from the earliest, rows_max of them. reading() says that they are, put_off() that there was
  // no room for it.
  [[nodiscard]] bool wants_rows(Now now, LogTime log_time) const {
    return state_ == State::Waits && next_ms_ <= log_time.ms && not_before_ <= now.mono;
  }
  void reading() {
    state_ = State::Reading;
    next_ms_ = never_ms;  // the rows will say; what is stored from now on may not be among them
  }
  void put_off(Now now) { not_before_ = now.mono + retry_after; }
  static constexpr std::uint64_t rows_max = bounds::expiries_per_command_max + 1;
  void rows_read(const std::vector<Row>& rows, LogTime log_time) {
    if (state_ != State::Reading) return;
    CHASQUI_ASSERT(rows.size() <= rows_max, "no more was asked for");
    std::int64_t next_ms = never_ms;
    for (const Row& row : rows) {
      if (row.expires_ms() > log_time.ms) {
        next_ms = row.expires_ms();
        break;
      }
      if (due_.size() < bounds::expiries_per_command_max) due_.push_back(row);
    }
    const bool is_all = rows.size() < rows_max || next_ms != never_ms;
    next_ms_ = is_all && due_.empty() ? std::min(next_ms, next_ms_) : 0;  // 0: look once these are gone
    state_ = due_.empty() ? State::Waits : State::Read;
  }

  // What is due, to be proposed; false: nothing is. Then applied() or refused() follows.
  [[nodiscard]] bool take(google::protobuf::RepeatedPtrField<Row>& rows) {
    if (state_ != State::Read) return false;
    for (Row& row : due_) *rows.Add() = std::move(row);
    due_.clear();
    state_ = State::Proposed;
    return true;
  }
  void applied() {
    if (state_ == State::Proposed) state_ = State::Waits;
  }
  void refused(Now now) {
    if (state_ != State::Proposed) return;
    state_ = State::Waits;
    not_before_ = now.mono + retry_after;
  }

  void check_invariants() const {
    CHASQUI_ASSERT((state_ == State::Read) == !due_.empty(), "what was read and is due is proposed next");
    CHASQUI_ASSERT(due_.size() <= bounds::expiries_per_command_max, "one command ends so many");
  }

  [[nodiscard]] MonoTime next_deadline(Now now, LogTime log_time) const {
    if (state_ != State::Waits || next_ms_ == never_ms) return MonoTime::never();
    const std::int64_t wait_ms = std::clamp<std::int64_t>(next_ms_ - log_time.ms, 0, look_again.ns / 1'000'000);
    return std::max(not_before_, now.mono + milliseconds(wait_ms));
  }

 private:
  enum class State : std::uint8_t { New, Waits, Reading, Read, Proposed };
  static constexpr std::int64_t never_ms = INT64_MAX;
  static constexpr Duration retry_after = seconds(1);
  // Log time follows the wall clock, which may jump: not longer than this without a look.
  static constexpr Duration look_again = seconds(60);

  State state_ = State::New;
  std::int64_t next_ms_ = never_ms;  // log time before which no row is due; 0: unknown, read the rows
  MonoTime not_before_;              // no read before this, after a refusal or a lack of room
  std::vector<Row> due_;             // rows to be proposed; not empty exactly in State::Read
};

}  // namespace chasqui::fanout
