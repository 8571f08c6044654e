// Forwards any request without client state to the server.

#include "absl/strings/escaping.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/requests.h"

namespace chasqui::cli {

void Requests::send_frame(std::uint64_t id, const boost::json::object& request) {
  std::string bytes;
  client::ClientFrame frame;
  if (!absl::Base64Unescape(string_at(request, "base64"), &bytes) || !frame.ParseFromString(bytes)) {
    return reply_(error_reply(id, absl::InvalidArgumentError("the request is not a ClientFrame in base64")));
  }
  const auto done = [weak = weak_from_this(), id](const client::Response& response) {
    const auto self = weak.lock();
    if (!self) return;
    if (!response.status.ok()) return self->reply_(error_reply(id, response.status));
    self->reply_({{"id", id},
                  {"frame", boost::json::object{{"base64", absl::Base64Escape(response.frame.SerializeAsString())}}}});
  };
  // If the command times out while the device is offline, the request must not be sent later.
  device_.when_online([weak = weak_from_this(), frame, done] {
    if (const auto self = weak.lock()) self->device_.transport().request(frame, done);
  });
}

}  // namespace chasqui::cli
