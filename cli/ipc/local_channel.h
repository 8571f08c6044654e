// The channel to this very process, which holds the home.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "cli/device/device.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/requests.h"

namespace chasqui::cli {

class LocalChannel final : public Channel {
 public:
  LocalChannel(boost::asio::io_context& io, Device& device);
  void listen(OnReply on_reply, OnLost on_lost) override;
  void request(boost::json::object request) override;

 private:
  std::shared_ptr<OnReply> on_reply_ = std::make_shared<OnReply>();
  std::shared_ptr<Requests> requests_;
};

}  // namespace chasqui::cli
