// The devices of a load generator and the event loop that they share.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "bench/harness/load_client.h"
#include "bench/harness/servers.h"

namespace chasqui::bench {

// The hard limit on open files, which the servers inherit.
[[nodiscard]] std::size_t descriptor_limit();

// Raises this process's descriptor limit, and fails if it is still too low for `devices` connections.
[[nodiscard]] absl::Status reserve_descriptors(std::size_t devices);

// Whether the devices behave like the released clients, or use the optional behaviour of the current client core.
enum class Clients { Released, Current };

class Devices {
 public:
  using Listener = std::function<void(std::size_t device, const client::Happening&)>;

  explicit Devices(Clients clients = Clients::Released);

  // Adds a disconnected device. Devices are numbered from 0 and are spread evenly over the nodes.
  void add(const Servers& servers, const client::Credentials& user, const std::vector<std::string>& journal = {});
  void set_listener(Listener listener) { listener_ = std::move(listener); }

  // Connects the selected devices (by default, all) a few at a time, and waits until they have synced.
  // The connections are spread evenly over at least `ramp`.
  [[nodiscard]] absl::Status connect(const std::function<bool(std::size_t)>& is_selected = {},
                                     std::chrono::seconds ramp = {});
  void disconnect();
  // A device pings after 30 s of silence, so devices that have connected together would ping in waves. This call sends
  // the first pings early, at the times that they would have after a `ramp` of 30 s. Call it right after connect().
  void spread_keep_alives();

  // Runs the event loop until `remaining` returns 0. Fails if the server refuses a message, or if the number does not
  // change for 60 s. The error is then that number followed by `problem`.
  [[nodiscard]] absl::Status wait(const std::function<std::size_t()>& remaining, std::string_view problem);

  [[nodiscard]] LoadClient& operator[](std::size_t device) { return *clients_[device]; }
  [[nodiscard]] UserId user(std::size_t device) const { return clients_[device]->me().user; }
  [[nodiscard]] std::size_t size() const { return clients_.size(); }
  [[nodiscard]] boost::asio::io_context& io() { return io_; }
  [[nodiscard]] const FrameCounts& frames() const { return frames_; }  // of all devices so far

 private:
  void on_happening(std::size_t device, const client::Happening& happening);
  void ping_if_silent(std::size_t device, std::chrono::steady_clock::time_point start);

  FrameCounts frames_;
  LoadClient::Options options_;
  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
  std::vector<std::unique_ptr<LoadClient>> clients_;
  std::vector<std::size_t> connecting_;  // started, but not yet synced
  boost::asio::steady_timer ping_timer_{io_};
  std::vector<std::uint64_t> received_before_spread_;  // WebSocket messages, by device
  Listener listener_;
  absl::Status refusal_;
};

}  // namespace chasqui::bench
