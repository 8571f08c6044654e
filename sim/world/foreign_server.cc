#include "sim/world/foreign_server.h"

#include <algorithm>

#include "core/base/check.h"
#include "proto/client.pb.h"
#include "sim/draw.h"

namespace chasqui::sim {

// A device that reaches only this server for longer than `doubt_max` is right to believe it.
bool reaches_foreign_server(const Plan& plan, Time now, std::uint64_t bits) {
  return now < client::LoginRefusals::doubt_max.ns / 2 && chance_ppm(bits, plan.knobs.foreign_ppm);
}

client::ListedServer listed_server(const Plan& plan, const Connection& connection, bool is_healed) {
  if (is_healed && !connection.is_foreign) return {0, 1};
  const std::uint32_t urls = plan.is_cluster() ? std::min(plan.nodes, 5U) : 1;
  return {connection.is_foreign ? urls : connection.node % urls, plan.knobs.foreign_ppm != 0 ? urls + 1 : urls};
}

std::string foreign_response(const std::string& request) {
  client::ClientMessage received;
  const bool is_parsed = received.ParseFromString(request);
  CHASQUI_ASSERT(is_parsed, "only the client core reaches the foreign server");
  client::ServerMessage response;
  for (const client::ClientFrame& frame : received.frames()) {
    if (!frame.has_hello()) continue;
    client::ServerFrame& refusal = *response.add_frames();
    refusal.set_request_id(frame.request_id());
    refusal.mutable_error()->set_code(client::UNAUTHENTICATED);
    refusal.mutable_error()->set_message("another cluster does not know this login");
  }
  return response.SerializeAsString();
}

}  // namespace chasqui::sim
