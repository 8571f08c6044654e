#include "sim/spec/external_services.h"

#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "sim/spec/step.h"

namespace chasqui::sim::spec {
namespace {

api::ExternalResponse failure_unless(bool succeeds, client::Code code) {
  api::ExternalResponse response;
  if (succeeds) return response;
  response.set_code(static_cast<std::uint32_t>(code));
  response.set_error("the request failed");
  return response;
}

api::ExternalResponse receive_webhook(const api::ExternalRequest::Delivery& delivery, Deliveries& seen) {
  api::ExternalResponse response = failure_unless(delivery.url().ends_with("/ok"), client::UNAVAILABLE);
  response.set_is_gone(delivery.url().ends_with("/gone"));
  if (response.has_code()) return response;
  api::WebhookEvent& item = *seen.webhooks["whsec_" + absl::Base64Escape(delivery.secret())].add_items();
  item.set_id(delivery.id());
  *item.mutable_data() = delivery.event();
  return response;
}

}  // namespace

api::ExternalResponse claims_of(const AccountPolicy& policy, const std::string& code, const std::string& verifier) {
  const std::vector<std::string> parts = absl::StrSplit(code, '/');
  api::ExternalResponse claims = failure_unless(parts.size() == 3 && verifier == "verifier", client::PERMISSION_DENIED);
  if (claims.has_code()) return claims;
  claims.set_subject(policy.sso_subject_claim + "-" + parts[0]);
  claims.set_username(parts[0]);
  claims.set_name(parts[1]);
  claims.add_groups(parts[2]);
  claims.set_are_groups_known(policy.sso_has_groups_claim && !parts[2].empty());
  return claims;
}

std::string login_url(const std::string& state, const std::string& challenge, const std::string& origin) {
  return absl::StrCat("https://sso.example/?", state, "&", challenge, "&", origin);
}

api::ExternalResponse serve_external(const State& state, const api::ExternalRequest& request, Deliveries& seen) {
  using Request = api::ExternalRequest;
  api::ExternalResponse response;
  switch (request.what_case()) {
    case Request::kDelivery: return receive_webhook(request.delivery(), seen);
    case Request::kCheckUrl: return failure_unless(request.check_url().starts_with("https:"), client::INVALID_ARGUMENT);
    case Request::kCheckPush:
      return failure_unless(request.check_push().endpoint().starts_with("https:"), client::INVALID_ARGUMENT);
    case Request::kZoneOffsets:
      response = failure_unless(request.zone_offsets().time_zone() == "America/Lima", client::INVALID_ARGUMENT);
      response.mutable_utc_offsets_s()->Resize(request.zone_offsets().times_ms_size(), utc_offset_s);
      break;
    case Request::kSsoStart:
      response.set_url(
          login_url(request.sso_start().state(), request.sso_start().code_challenge(), request.sso_start().origin()));
      break;
    case Request::kSsoLogin:
      response = claims_of(state.policy, request.sso_login().code(), request.sso_login().code_verifier());
      for (const std::string& claim : request.earlier_claims())
        response.add_earlier_subjects(claim + "-" + response.username());
      break;
    case Request::kNewVapidKey:
      response.set_private_key(absl::StrCat(state.now_ms));
      response.set_public_key("public " + response.private_key());
      break;
    case Request::kPush:
      require(request.push().public_key() == "public " + request.push().private_key(), "a push has no valid key");
      require(seen.pushes.emplace(request.push().subscription().keys().auth(), request.push()).second,
              "a device gets two pushes");
      response.mutable_push()->set_outcome(request.push().subscription().endpoint().ends_with("/gone")
                                               ? api::PushResult::GONE
                                               : api::PushResult::ACCEPTED);
      break;
    case Request::kLinkPreview:
      response.mutable_link_preview()->set_url(request.link_preview());
      response.mutable_link_preview()->set_title("A page");
      break;
    case Request::kHealth: response.mutable_health()->mutable_cluster()->set_text("{}"); break;
    case Request::kLogSsoRefusal:
      require(request.log_sso_refusal().has_code() && request.log_sso_refusal().has_reason(),
              "a logged refusal has no cause");
      break;
    case Request::WHAT_NOT_SET: throw Mismatch{"an external request is empty"};
  }
  return response;
}

}  // namespace chasqui::sim::spec
