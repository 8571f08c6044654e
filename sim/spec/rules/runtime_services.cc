// The rules for the routes that pass on a result of the runtime or of the configuration.
#include <string>

#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {

void http::preview_link(Step& step, const api::LinkPreviewRequest& request, api::LinkPreview& expected) {
  step.refuse_if(!step.state.policy.link_previews, client::PERMISSION_DENIED);
  expected.set_url(trimmed(request.url()));
  expected.set_title(any_text);
}

void http::get_health(Step&, const api::Empty&, api::Health& expected) {
  expected.mutable_cluster()->set_text("{}");
}

void http::get_relay(Step& step, const api::Empty&, api::RelayCredentials& expected) {
  step.refuse_if(step.state.policy.turn_urls.empty(), client::PERMISSION_DENIED);
  for (const std::string& url : step.state.policy.turn_urls) expected.add_urls(url);
  expected.set_username(any_text);
  expected.set_credential(any_text);
  expected.set_expires_ms(step.state.now_ms + 3'600'000);
}

}  // namespace chasqui::sim::spec
