// A channel that outlives whoever serves it: when the home changes its holder, what was asked for without an end (what
// comes from now on) is asked again there.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "cli/ipc/channel.h"

namespace chasqui::cli {

class LastingChannel final : public Channel {
 public:
  // To whoever serves the home from now on; nullptr: nobody for now.
  void use(std::unique_ptr<Channel> channel) { channel_ = std::move(channel); }
  // Is called instead of the listener's OnLost: go_on() is to follow.
  void when_lost(std::function<void()> lost) { lost_ = std::move(lost); }

  void listen(OnReply on_reply, OnLost on_lost) override {
    on_reply_ = std::move(on_reply);
    on_lost_ = std::move(on_lost);
    listen_again();
  }
  void request(boost::json::object request) override {
    if (lost_ && !request.contains("shown") && !request.contains("finish")) lasting_.push_back(request);
    if (channel_) channel_->request(std::move(request));
  }
  void go_on() {
    listen_again();
    for (boost::json::object request : lasting_) {
      request["again"] = true;
      channel_->request(std::move(request));
    }
  }

 private:
  void listen_again() {
    channel_->listen(on_reply_, lost_ ? OnLost([this](const absl::Status&) { lost_(); }) : on_lost_);
  }

  std::unique_ptr<Channel> channel_;
  std::function<void()> lost_;
  OnReply on_reply_;
  OnLost on_lost_;
  std::vector<boost::json::object> lasting_;
};

}  // namespace chasqui::cli
