// Counts the protocol frames of one device without parsing their bodies.
//
// It also sees the temporary refusals that the client core hides by retrying.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace chasqui::bench {

struct FrameCounts {
  std::uint64_t from_clients = 0;
  std::uint64_t to_clients = 0;
  std::uint64_t websocket_messages_to_clients = 0;  // each has one or more frames
  std::uint64_t refused_sends = 0;                  // errors in response to a Send, whether final or temporary
  std::uint64_t other_errors = 0;
  std::string first_refusal;  // the server's text
};

class FrameMeter {
 public:
  // Adds to `totals`, which many meters may share and which must outlive them.
  explicit FrameMeter(FrameCounts& totals) : totals_(totals) {}

  void sent(std::string_view client_message);
  void received(std::string_view server_message);
  void disconnected() { sends_.clear(); }

 private:
  FrameCounts& totals_;
  std::vector<std::uint64_t> sends_;  // the request IDs of unanswered sends, which the client core bounds
};

}  // namespace chasqui::bench
