// The answers that bots are streaming into the open chat, until they are finished, cancelled or abandoned.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "cli/terminal/screen.h"
#include "core/client/client.h"

namespace chasqui::cli {

class ChatStreams {
 public:
  // Both arguments must outlive this object.
  ChatStreams(boost::asio::io_context& io, Screen& screen) : screen_(screen), timer_(io) {}

  // Returns true if a stream has begun, in which case the caller should supply its writer's name.
  [[nodiscard]] bool update(const client::TypingHeard& typing);
  void set_name(UserId user, const std::string& name);
  // Call this just before a message is shown.
  void on_message(UserId sender, Seq seq);

 private:
  struct Stream {
    Screen::Partial shown;
    Seq after;
    std::chrono::steady_clock::time_point expires;
  };
  void redraw();

  Screen& screen_;
  boost::asio::steady_timer timer_;
  std::map<UserId, Stream> streams_;
  std::shared_ptr<int> alive_ = std::make_shared<int>();  // The event loop outlives this object.
};

}  // namespace chasqui::cli
