#include "core/node/requests/requests.h"

namespace chasqui::requests {

bool stores(const client::ClientFrame& frame) {
  enum class Effect : std::uint8_t { Reads, Stores };
#define CHASQUI_REQUEST(kind, function, effect, conversation) \
  if (frame.body_case() == client::ClientFrame::kind) return Effect::effect == Effect::Stores;
  CHASQUI_REQUESTS(CHASQUI_REQUEST)
#undef CHASQUI_REQUEST
  return frame.has_send();
}

const std::string* conversation_of(const client::ClientFrame& frame) {
  if (frame.has_send()) return &frame.send().conversation();
  if (frame.has_ack()) return &frame.ack().conversation();
#define CHASQUI_REQUEST(kind, function, effect, conversation) \
  if (frame.body_case() == client::ClientFrame::kind) return conversation;
  CHASQUI_REQUESTS(CHASQUI_REQUEST)
#undef CHASQUI_REQUEST
  return nullptr;
}

}  // namespace chasqui::requests
