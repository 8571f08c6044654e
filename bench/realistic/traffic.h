// The open-loop traffic of bench_realistic.
//
// Messages arrive as a Poisson process, whatever the server does, in chats that are chosen uniformly. Latency counts
// from the scheduled time, so a stall of the server or the generator is never hidden. The sender starts typing 1 s
// before each message, and online recipients read it 1 s after it arrives. For one message in ten, another member has
// the chat open, and so watches the sender's presence and typing.
//
// The seed and the rate determine the messages and their times. A message is kept only until all its recipients have
// it.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <random>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "bench/harness/devices.h"
#include "bench/realistic/population.h"

namespace chasqui::bench::realistic {

class Traffic {
 public:
  using Clock = std::chrono::steady_clock;

  // A message is planned this long before it is sent.
  static constexpr std::chrono::seconds lead_time{2};

  // What the devices have seen since the start.
  struct Counts {
    std::size_t accepted = 0;
    std::size_t deliveries = 0;
    std::size_t receipts = 0;
    std::size_t typing = 0;
    std::size_t lost_connections = 0;
  };
  // Milliseconds since the scheduled time, for the messages that were scheduled in the measured period.
  struct Latencies {
    std::vector<double> sent;  // the generator's own delay
    std::vector<double> accepted;
    std::vector<double> delivered;  // one value per online recipient
    std::vector<double> receipt;    // until the sender sees ✓✓, in direct chats with an online recipient
  };
  struct Choice {
    std::size_t direct_chat = 0;
    Latencies* latencies = nullptr;  // receives this message's latencies
  };
  struct Options {
    std::size_t messages_per_s = 200;
    std::size_t group_percent = 20;
    bool has_typing = true;  // and presence
    // If set, replaces the uniform choice of a chat when a message is planned. nullopt skips the message.
    std::function<std::optional<Choice>(std::mt19937_64&)> choose = {};
    std::uint64_t seed = 1;
    // If not 0, each offline user connects briefly once in this time, which bounds the messages that wait for them.
    std::chrono::seconds visit_interval{0};
  };

  Traffic(const Options& options, const Population& population, std::vector<ConversationId> groups, Devices& devices);

  // The traffic flows while the caller runs the devices' event loop.
  void start(Clock::time_point measure_from, Clock::time_point measure_until);
  // Stops planning messages, and waits until all are accepted and have reached their online recipients. The traffic can
  // then start again, also at another rate.
  [[nodiscard]] absl::Status drain();
  // Sends exactly `count` messages, and drains the traffic.
  [[nodiscard]] absl::Status run_messages(std::size_t count);
  void set_rate(std::size_t messages_per_s) { options_.messages_per_s = messages_per_s; }
  // Stops the traffic and connects the offline users. Fails unless every message has reached each of its recipients
  // exactly once and no device has lost its connection.
  [[nodiscard]] absl::Status finish();

  [[nodiscard]] const Counts& counts() const { return counts_; }
  [[nodiscard]] Latencies& latencies() { return latencies_; }
  [[nodiscard]] std::size_t unaccepted() const { return unaccepted_.size(); }  // of the messages that were sent
  // The server may drop a receipt, so one that is still missing after drain() is not an error.
  [[nodiscard]] std::size_t receipts_missing() const { return awaited_receipts_.size(); }

 private:
  struct Timing {
    Clock::time_point due;
    Latencies* latencies = nullptr;
  };
  struct Message {
    Timing timing;
    ConversationId chat;
    std::size_t sender = 0;
    Population::Members recipients;  // those who have not received it yet
  };

  void schedule(Clock::time_point time, std::function<void()> action);
  void plan_messages(Clock::time_point due);
  void plan_message(Clock::time_point due, const std::optional<Choice>& choice);
  [[nodiscard]] Message draw_message(Clock::time_point due, const std::optional<Choice>& choice);
  void plan_visit(std::size_t number, Clock::time_point due);
  void end_visit(std::size_t user);
  void send(std::size_t id);
  void on_happening(std::size_t device, const client::Happening& happening);
  void on_received(std::size_t device, const client::Received& received);
  void on_receipt(std::size_t device, const client::MarksMoved& marks);
  void record(const Timing& timing, std::vector<double> Latencies::* kind) const;

  Options options_;
  Population population_;
  std::vector<ConversationId> groups_;
  Devices& devices_;
  std::mt19937_64 random_;  // only for planning, so that the order of other events cannot change the plan
  std::mt19937_64 text_random_;
  boost::asio::steady_timer plan_timer_;
  boost::asio::steady_timer visit_timer_;
  std::map<std::size_t, bool> visitors_;  // the offline users that are connected now, and whether they have synced
  std::optional<std::size_t> leaving_;    // the visitor that is being disconnected on purpose
  Clock::time_point measure_from_;
  Clock::time_point measure_until_;
  bool is_stopped_ = false;
  std::size_t planned_ = 0;
  std::size_t planned_max_ = SIZE_MAX;
  std::unordered_map<std::size_t, Message> undelivered_;  // by ID, which is the start of the text
  std::map<std::tuple<std::size_t, ConversationId, OutboxSeq>, Timing> unaccepted_;  // by sender
  std::map<std::tuple<std::size_t, ConversationId, Seq>, Timing> awaited_receipts_;  // by sender
  std::size_t deliveries_expected_ = 0;
  std::size_t online_deliveries_missing_ = 0;
  absl::Status failure_;
  Counts counts_;
  Latencies latencies_;
};

}  // namespace chasqui::bench::realistic
