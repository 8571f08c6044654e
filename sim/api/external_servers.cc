#include "sim/api/external_servers.h"

#include "sim/world/parts.h"

namespace chasqui::sim {

void ExternalServers::serve(VirtualNode& node, const ExternalWork& work) {
  constexpr int failures_per_event_max = 3;  // a longer backoff would outlast the run
  api::ExternalRequest request;
  if (!request.ParsePartialFromString(work.request))
    return see(ContractBroken{node.index, "its external request does not parse"});
  if (const auto reply = push_service_.serve(node, request))
    return respond(node, work, reply->response, reply->delay_ms);
  if (request.has_zone_offsets()) {
    api::ExternalResponse offsets;
    offsets.mutable_utc_offsets_s()->Resize(request.zone_offsets().times_ms_size(), -5 * 3'600);
    return respond(node, work, offsets, 1);
  }
  const bool has_faults = plan_.plan_class != PlanClass::Calm && !healed();
  bool fails = has_faults && !request.has_check_url() && dice_.chance(200'000);
  if (request.has_delivery()) {
    const api::ExternalRequest::Delivery& sent = request.delivery();
    fails = fails && ++failures_[sent.id()] <= failures_per_event_max;
    const bool is_processed = !fails || dice_.chance(400'000);
    const WebhookDelivery delivery{sent.url().substr(sent.url().rfind('/') + 1), sent.id(), sent.event(), is_processed};
    see(WebhookCalled{node.index, &delivery});
  }
  api::ExternalResponse response;
  if (fails) {
    response.set_code(client::UNAVAILABLE);
    response.set_error("the request failed");
    response.set_retry_after_ms(static_cast<std::uint32_t>(dice_.roll(0, 3'000)));
  } else if (request.has_sso_login()) {
    const std::string& code = request.sso_login().code();
    response.set_subject(code.substr(0, code.find('/')));
    response.set_username(code.substr(code.find('/') + 1));
  }
  std::uint64_t delay_ms = dice_.log_roll(1, has_faults ? 1'000 : 10);
  const bool has_time_to_hang = now() + 60 * second < Time{plan_.seconds} * second;
  if (fails && has_time_to_hang && dice_.chance(50'000)) delay_ms = 65'000;  // after the core's own timeout
  if (fails && !request.has_delivery()) see(ServerFaultBegan{node.index, static_cast<Time>(delay_ms) * millisecond});
  respond(node, work, response, delay_ms);
}

void ExternalServers::respond(VirtualNode& node, const ExternalWork& work, const api::ExternalResponse& response,
                              std::uint64_t delay_ms) {
  const ExternalDone done{work.id, response.SerializeAsString()};
  world_.http_api.after(delay_ms, [this, &node, incarnation = node.incarnation, done] {
    if (node.incarnation == incarnation) world_.nodes.feed(node, done);
  });
}

}  // namespace chasqui::sim
