// Streamed answers of bots.
#include <string>

#include "sim/api/workload.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

// The updates are not awaited, so they also overtake each other and the finished message.
void ApiWorkload::stream(const ApiExchange& message) {
  ApiExchange exchange;
  exchange.token = message.token;
  exchange.conversation = message.conversation;
  std::string text;
  for (std::uint64_t step = 0; step < 4; ++step) {
    auto& request = exchange.prepare<api::StreamRequest>(Operation::stream_text);
    request.set_conversation(exchange.conversation.hex());
    request.set_text(text);
    world_.http_api.after(1 + (step * 50), [this, exchange] { clients_.call(exchange); });
    if (dice_.chance(100'000)) text.clear();
    text += unique("part");
  }
  if (dice_.chance(700'000)) return;
  exchange.prepare<api::ConversationRequest>(Operation::cancel_stream).set_conversation(exchange.conversation.hex());
  world_.http_api.after(200, [this, exchange] { clients_.call(exchange); });
}

}  // namespace chasqui::sim
