// Commands that wait for their shard, and how they become one Raft entry.
//
// Invariants: (1) commands leave in the order in which they came; (2) what waits is bounded in number and bytes: one
// more is refused; (3) a command whose time is over is dropped before it is proposed, never after.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/now.h"
#include "google/protobuf/io/coded_stream.h"
#include "proto/log.pb.h"

namespace chasqui::replica {

// `Origin`: what its owner needs to answer whoever sent the command.
template <class Origin>
class Batch {
 public:
  explicit Batch(const Limits& limits) : limits_(limits) {}

  // False: full. The command is not kept, and `origin` is intact. deadline: not proposed after it.
  bool add(const log::Command& command, Origin&& origin, Now now, MonoTime deadline) {
    std::string bytes;
    command.SerializeToString(&bytes);
    if (waiting_.size() >= limits_.shard_waiting_commands_max ||
        bytes_ + bytes.size() > limits_.shard_waiting_bytes_max) {
      return false;
    }
    bytes_ += bytes.size();
    waiting_.push_back({std::move(bytes), std::move(origin), now.mono, deadline, command.has_send()});
    return true;
  }

  // The origins of commands that must not be proposed any more. Only from the front: those behind came later, and a
  // shorter deadline of theirs is looked at when they get there.
  void take_expired(Now now, std::vector<Origin>& expired) {
    while (next_deadline() <= now.mono) {
      expired.push_back(std::move(waiting_.front().origin));
      bytes_ -= waiting_.front().bytes.size();
      waiting_.pop_front();
    }
  }

  // One log.Entry with as many commands as fit, serialized; their origins in the same order. Not if empty().
  std::string take_entry(std::int64_t log_time_ms, std::vector<Origin>& origins, bool corrects_time = false) {
    return take_entry(log_time_ms, origins, corrects_time, [](MonoTime) {});
  }
  // Also calls `on_message` for each message in the entry, with the time at which it was added.
  template <class OnMessage>
  std::string take_entry(std::int64_t log_time_ms, std::vector<Origin>& origins, bool corrects_time,
                         OnMessage on_message) {
    CHASQUI_ASSERT(!waiting_.empty(), "an entry has at least one command");
    log::Entry head;
    head.set_log_time_ms(log_time_ms);
    head.set_corrects_time(corrects_time);
    std::string entry = head.SerializeAsString();
    entry.reserve(entry.size() + std::min(bytes_ + 4 * waiting_.size(), limits_.raft_entry_bytes_max));
    origins.reserve(std::min<std::size_t>(waiting_.size(), limits_.raft_entry_commands_max));
    while (!waiting_.empty() && origins.size() < limits_.raft_entry_commands_max) {
      Waiting& next = waiting_.front();
      if (!origins.empty() && entry.size() + next.bytes.size() + 8 > limits_.raft_entry_bytes_max) break;
      append_field(entry, next.bytes);
      if (next.is_message) on_message(next.added_at);
      bytes_ -= next.bytes.size();
      origins.push_back(std::move(next.origin));
      waiting_.pop_front();
    }
    CHASQUI_ASSERT(!origins.empty(), "the first command is taken whatever its size");
    return entry;
  }

  // Everything that waits, not to be proposed here any more.
  void take_all(std::vector<Origin>& origins) {
    for (Waiting& waiting : waiting_) origins.push_back(std::move(waiting.origin));
    waiting_.clear();
    bytes_ = 0;
  }

  [[nodiscard]] bool empty() const { return waiting_.empty(); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }
  void check_invariants() const {
    std::uint64_t bytes = 0;
    for (const Waiting& waiting : waiting_) bytes += waiting.bytes.size();
    CHASQUI_ASSERT(bytes == bytes_, "what waits is counted");
    CHASQUI_ASSERT(waiting_.size() <= limits_.shard_waiting_commands_max, "one more is not taken");
  }
  // Commands that all fit into the next entry wait for a slow disk, and not for each other. Rejecting them would shed
  // no load, so they may wait longer.
  [[nodiscard]] MonoTime next_deadline() const {
    if (waiting_.empty()) return MonoTime::never();
    const bool fits = waiting_.size() <= limits_.raft_entry_commands_max && bytes_ <= limits_.raft_entry_bytes_max;
    const auto wait_ms = static_cast<std::int64_t>(limits_.command_wait_ms_max * (fits ? 3 : 1));
    return earlier(waiting_.front().deadline, waiting_.front().added_at + milliseconds(wait_ms));
  }

 private:
  struct Waiting {
    std::string bytes;
    Origin origin;
    MonoTime added_at;
    MonoTime deadline;
    bool is_message = false;
  };

  // As protobuf would write `repeated Command commands = 2`, without encoding the command twice.
  static void append_field(std::string& entry, const std::string& command) {
    std::array<std::uint8_t, 6> prefix{log::Entry::kCommandsFieldNumber << 3 | 2};
    entry.append(prefix.data(), google::protobuf::io::CodedOutputStream::WriteVarint32ToArray(
                                    static_cast<std::uint32_t>(command.size()), &prefix[1]));
    entry += command;
  }

  const Limits& limits_;
  std::deque<Waiting> waiting_;  // oldest first; at most shard_waiting_commands_max
  std::uint64_t bytes_ = 0;      // of the commands in waiting_; at most shard_waiting_bytes_max
};

}  // namespace chasqui::replica
