// All devices of a load, and the messages in flight between them.
//
// The process fails if a device loses its connection, or receives a message twice or one that is meant for others.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "bench/peers/client.h"
#include "bench/peers/loop.h"

namespace chasqui::bench::peers {

using Members = std::vector<std::size_t>;

struct Message {
  Clock::time_point start;  // of its latency
  std::size_t sender = 0;
  Address to;
  Members recipients;  // those who have not received it yet
  bool is_accepted = false;
};

class Fleet final : private ClientListener {
 public:
  using Selection = std::function<bool(std::size_t user)>;

  struct Counts {
    std::size_t direct_messages = 0;
    std::size_t group_messages = 0;
    std::size_t accepted = 0;
    std::size_t deliveries = 0;
    std::size_t read_markers = 0;
  };

  Fleet(Loop& loop, const ClientOptions& options, std::size_t users, const std::vector<Members>& groups);

  // Both run the loop until the selected users have finished.
  void log_in(const Selection& is_selected, bool is_returning = false);
  void log_out(const Selection& is_selected);

  void send(Message message);
  // Sends a notice at `time`. Its recipient must be online, or nullopt.
  void schedule_notice(Clock::time_point time, std::size_t from, std::optional<std::size_t> to, Notice notice,
                       std::size_t message);

  // Runs the loop until `time`, between the lines "start" and "stop" on stdout, at which the caller of the program
  // samples the server's CPU time. Returns the messages that were accepted and delivered in that period.
  [[nodiscard]] Counts measure_until(Clock::time_point time);
  // Runs the loop until every message has been accepted, and every message and notice has reached its recipients.
  void wait_for_deliveries();

  [[nodiscard]] Client& operator[](std::size_t user) { return *devices_[user].client; }
  [[nodiscard]] const Counts& counts() const { return counts_; }

  // Called for each recipient, after the recipient has been removed from the message.
  std::function<void(std::size_t user, std::size_t id, const Message&)> on_delivered;
  // Optional. Called when a message has been accepted and has reached all of its recipients.
  std::function<void(const Message&)> on_completed;

 private:
  struct Device {
    std::unique_ptr<Client> client;
    std::vector<std::size_t> groups = {};
    bool is_logging_out = false;
  };

  void on_logged_in() override { --changing_; }
  void on_disconnected(std::size_t user) override;
  void on_accepted(std::size_t id) override;
  void on_message(std::size_t user, std::string_view text) override;
  void on_notice() override;

  void change_each(const Selection& is_selected, const std::function<void(Device&)>& change, const char* problem);
  void complete_if_done(std::size_t id);

  Loop& loop_;
  ClientOptions options_;
  std::vector<Device> devices_;
  std::size_t changing_ = 0;                            // devices that are logging in or out
  std::unordered_map<std::size_t, Message> in_flight_;  // by ID
  std::size_t notices_in_flight_ = 0;
  Counts counts_;
  std::mt19937_64 random_;
};

}  // namespace chasqui::bench::peers
