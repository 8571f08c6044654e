// The home's Unix socket: its server in the program that holds the lock, and the channel to it from all others. One
// JSON object a line (channel.h); a line that is none, or is too long, ends the connection.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <functional>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/device/device.h"
#include "cli/home/home.h"
#include "cli/ipc/channel.h"

namespace chasqui::cli {

class HomeServer {
 public:
  virtual ~HomeServer() = default;  // the socket is gone
  // How many programs are connected and have asked for something.
  [[nodiscard]] virtual std::size_t served() const = 0;
  // The home must be locked: a socket that is already there is a dead one. `give_home`: a program that needs the home
  // for itself asks for it; empty: it stays here.
  static absl::StatusOr<std::unique_ptr<HomeServer>> open(boost::asio::io_context& io, const Home& home, Device& device,
                                                          std::function<void()> give_home);
};

// NotFound: nobody serves the home.
[[nodiscard]] absl::StatusOr<std::unique_ptr<Channel>> connect_to_home(boost::asio::io_context& io, const Home& home);

}  // namespace chasqui::cli
