#include "runtime/json_api/integrations.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/api/bots/bot_events.h"
#include "net/clock.h"
#include "net/turn_url.h"
#include "proto/api.pb.h"
#include "runtime/base/logging.h"
#include "runtime/config/config_text.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/json_codec.h"
#include "runtime/services/bots/webhook_signature.h"
#include "runtime/services/identity/return_urls.h"
#include "runtime/services/push/time_zones.h"

namespace chasqui {
namespace {

std::string with_status(const absl::Status& status, api::ExternalResponse response = {}) {
  response.set_code(static_cast<std::uint32_t>(status.code()));
  response.set_error(std::string(status.message()));
  return response.SerializePartialAsString();
}

absl::StatusOr<std::string> read_secret(const char* key, const std::string& path) {
  if (path.empty()) return std::string();
  const absl::StatusOr<std::string> file = read_config_file(path);
  if (!file.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(key, ": cannot read ", path, ": name a small file that the server's user can read"));
  }
  std::string secret(absl::StripAsciiWhitespace(absl::StripPrefix(*file, "\xEF\xBB\xBF")));
  if (!secret.empty() && std::ranges::all_of(secret, absl::ascii_isprint)) return secret;
  return absl::InvalidArgumentError(
      absl::StrCat(key, ": ", path, " must contain the secret on one line: save it as ASCII or UTF-8"));
}

std::string configured_push_contact(const Config& config) {
  return config.push_contact.empty() && !config.http_public.empty() ? config.http_public.front() : config.push_contact;
}

void deliver_webhook(outbound::HttpSender& sender, const api::ExternalRequest::Delivery& delivery,
                     const Integrations::Done& done) {
  const api::WebhookEvent body = api::webhook_event(delivery.id(), delivery.event());
  const auto sent = [done](const absl::StatusOr<outbound::Response>& result) {
    if (!result.ok() || result->status / 100 == 2) return done(with_status(result.status()));
    api::ExternalResponse response;
    response.set_retry_after_ms(result->retry_after_ms);
    response.set_is_gone(result->status == 410);
    const char* advice = result->status / 100 == 3 ? ": redirects are not followed, so set the final URL" : "";
    done(with_status(absl::UnavailableError(absl::StrCat("the endpoint responded with HTTP ", result->status, advice)),
                     response));
  };
  sender.send(outbound::signed_webhook(delivery.url(), delivery.secret(), delivery.id(), now().wall.ms / 1'000,
                                       boost::json::serialize(api::to_json(body))),
              sent);
}

std::string serialize_claims(const outbound::Claims& claims) {
  api::ExternalResponse response;
  response.set_subject(claims.subject);
  response.set_username(claims.username);
  response.set_name(claims.name);
  response.set_email(claims.email);
  for (const std::string& subject : claims.earlier_subjects) response.add_earlier_subjects(subject);
  response.set_are_groups_known(claims.groups.has_value());
  for (const std::string& group : claims.groups.value_or(std::vector<std::string>())) response.add_groups(group);
  return response.SerializePartialAsString();
}

}  // namespace

AccountPolicy account_policy(const Config& config) {
  using enum AccountPolicy::Registration;
  const auto registration = config.registration == "open" ? Open : config.registration == "invite" ? Invite : Closed;
  auto require_totp = AccountPolicy::RequireTotp::Nobody;
  if (config.require_totp == "administrators") require_totp = AccountPolicy::RequireTotp::Administrators;
  if (config.require_totp == "everyone") require_totp = AccountPolicy::RequireTotp::Everyone;
  return {.registration = registration,
          .password_login = config.password_login,
          .directory = config.directory,
          .trust = config.trust == "organization" ? AccountPolicy::Trust::Organization : AccountPolicy::Trust::Public,
          .access_log_days = config.access_log_days,
          .max_login_age_s = config.max_login_age_s,
          .sso_issuer = config.oidc_issuer,
          .sso_name = config.oidc_name,
          .sso_creates_accounts = config.oidc_create_accounts,
          .push = config.push_enabled,
          .link_previews = config.link_previews_enabled,
          .require_totp = require_totp,
          .sso_subject_claim = config.oidc_subject_claim,
          .sso_has_groups_claim = !config.oidc_groups_claim.empty(),
          .turn_urls = config.calls_turn_urls,
          .turn_secret = config.calls_turn_secret,
          .confine_applications = config.confine_applications,
          .sso_return_urls = config.oidc_return_urls};
}

absl::Status load_relay(Config& config) {
  if (config.calls_turn_urls.empty() != config.calls_turn_secret_file.empty())
    return absl::InvalidArgumentError(
        "calls need both calls.turn_urls and calls.turn_secret_file: set both or neither");
  if (config.calls_turn_urls.empty()) return absl::OkStatus();
  if (config.calls_turn_urls.size() > 8) {
    return absl::InvalidArgumentError(
        absl::StrCat("calls.turn_urls has ", config.calls_turn_urls.size(), " entries: list at most 8"));
  }
  for (std::string& url : config.calls_turn_urls) {
    const absl::StatusOr<net::TurnUrl> parsed = net::TurnUrl::parse(url);
    if (!parsed.ok()) return absl::InvalidArgumentError(absl::StrCat("calls.turn_urls: ", parsed.status().message()));
    url = parsed->text();
  }
  const absl::StatusOr<std::string> secret = read_secret("calls.turn_secret_file", config.calls_turn_secret_file);
  if (!secret.ok()) return secret.status();
  if (secret->size() < 16) {
    return absl::InvalidArgumentError(absl::StrCat("calls.turn_secret_file: the secret has ", secret->size(),
                                                   " bytes: create a longer one with `openssl rand -hex 32`"));
  }
  config.calls_turn_secret = *secret;
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Integrations>> Integrations::open(const Config& config) {
  if (!config.oidc_issuer.empty() && config.http_public.empty()) {
    return absl::InvalidArgumentError(
        "oidc.issuer is set, but http.public is empty: list the URL to which the identity provider redirects");
  }
  const absl::StatusOr<std::string> secret = read_secret("oidc.client_secret_file", config.oidc_client_secret_file);
  if (!secret.ok()) return secret.status();
  outbound::SenderConfig sender{config.outbound_allow, config.outbound_ca, config.outbound_proxy};
  outbound::OidcConfig oidc{config.oidc_issuer,        config.oidc_client_id,          *secret,
                            config.oidc_scopes,        config.oidc_username_claim,     config.oidc_required_claim,
                            config.oidc_subject_claim, config.oidc_client_auth_method, config.oidc_groups_claim};
  absl::Status status = outbound::check_sender_config(sender);
  status.Update(outbound::check_oidc_config(oidc));
  status.Update(outbound::check_return_urls(config.oidc_return_urls));
  status.Update(outbound::check_origins("link_previews.allow", config.link_previews_allow));
  status.Update(check_preview_user_agent(config.link_previews_user_agent));
  status.Update(outbound::check_vapid_contact(config.push_contact));
  if (!status.ok()) return status;
  const std::string contact = configured_push_contact(config);
  if (config.push_enabled && !contact.empty() && !outbound::is_public_vapid_contact(contact)) {
    logging::log(
        logging::Level::Warn,
        "Safari and iOS may get no push notifications: set push.contact to a public mailto: or https:// address",
        {{"contact", contact}});
  }
  absl::StatusOr<std::vector<PushApp>> apps = open_push_apps(config.push_apps);
  if (!apps.ok()) return apps.status();
  return std::make_unique<Integrations>(config, std::move(sender), std::move(oidc), *std::move(apps));
}

Integrations::Integrations(const Config& config, outbound::SenderConfig sender, outbound::OidcConfig oidc,
                           std::vector<PushApp> apps)
    : sender_(std::move(sender)),
      oidc_client_secret_(oidc.client_secret),
      oidc_(std::move(oidc), sender_),
      push_(sender_, configured_push_contact(config), config.http_public, std::move(apps)),
      previewer_({config.link_previews_allow, config.outbound_ca, config.outbound_proxy},
                 config.link_previews_user_agent),
      origins_(config.http_public),
      has_sign_on_(!config.oidc_issuer.empty()) {}

void Integrations::set_cluster_hosts(const std::vector<std::string>& host_ports) {
  sender_.set_cluster_hosts(host_ports);
  previewer_.set_cluster_hosts(host_ports);
}

void Integrations::run(const std::string& request, const std::string& silence, const HealthSource& health,
                       const Done& done) {
  api::ExternalRequest work;
  (void)work.ParsePartialFromString(request);
  if (!silence.empty() && (work.has_delivery() || work.has_push()))
    return done(with_status(absl::UnavailableError(silence + ", so it sends nothing")));
  if (work.has_delivery()) return deliver_webhook(sender_, work.delivery(), done);
  const auto respond = [done](absl::StatusOr<api::ExternalResponse> result) {
    done(result.ok() ? result->SerializePartialAsString() : with_status(result.status()));
  };
  if (work.has_new_vapid_key()) return push_.generate_key(respond);
  if (work.has_check_push()) return push_.check(std::move(*work.mutable_check_push()), respond, work.is_for_guest());
  if (work.has_push()) return push_.send(std::move(*work.mutable_push()), respond, work.is_for_guest());
  if (work.has_link_preview()) return previewer_.fetch(work.link_preview(), respond, work.is_for_guest());
  if (work.has_zone_offsets()) return respond(find_zone_offsets(work.zone_offsets()));
  if (work.has_check_url()) {
    const absl::Status status = sender_.check_url(work.check_url());
    return done(with_status(status.ok() ? status : absl::InvalidArgumentError(status.message())));
  }
  if (work.has_health()) {
    return health([done](const std::string& cluster, const std::string& stats) {
      api::ExternalResponse response;
      response.mutable_health()->mutable_cluster()->set_text(cluster);
      response.mutable_health()->mutable_stats()->set_text(stats);
      done(response.SerializePartialAsString());
    });
  }
  if (work.has_log_sso_refusal()) {
    sso_log_.record(work.log_sso_refusal(), now().mono);
    return done(with_status(absl::OkStatus()));
  }
  sign_on(work, done);
}

// A refused login shows that the provider works, and a malformed request never reaches it (oidc.h).
void Integrations::record(SignOnStep step, const absl::Status& outcome) {
  if (health_ == nullptr || absl::IsInvalidArgument(outcome)) return;
  health_->record(Dependency::SignOn, absl::IsUnavailable(outcome) ? outcome : absl::OkStatus(), now().mono,
                  static_cast<std::uint64_t>(step));
}

void Integrations::probe_sign_on() {
  if (!has_sign_on_ || is_probing_.exchange(true)) return;
  oidc_.discover([this](const absl::Status& outcome) {
    record(SignOnStep::Discovery, outcome);
    is_probing_ = false;
  });
}

void Integrations::sign_on(const api::ExternalRequest& work, const Done& done) {
  const auto refuse = [this, done](const absl::Status& status) {
    sso_log_.record(status, now().mono);
    done(with_status(status));
  };
  const std::string& wanted = work.has_sso_start() ? work.sso_start().origin() : work.sso_login().origin();
  const auto origin = wanted.empty() ? origins_.begin() : std::ranges::find(origins_, wanted);
  if (origin == origins_.end()) {
    return refuse(outbound::with_log_detail(
        absl::InvalidArgumentError("this origin is not in http.public: open the server by its public URL"),
        "the origin is " + outbound::quote_value(wanted)));
  }
  const std::string redirect_uri = *origin + "/v1/sso/callback";
  if (work.has_sso_start()) {
    return oidc_.login_url(redirect_uri, work.sso_start().state(), work.sso_start().code_challenge(),
                           [this, refuse, done](const absl::StatusOr<std::string>& url) {
                             record(SignOnStep::Discovery, url.status());
                             if (!url.ok()) return refuse(url.status());
                             api::ExternalResponse response;
                             response.set_url(*url);
                             done(response.SerializePartialAsString());
                           });
  }
  oidc_.redeem(redirect_uri, work.sso_login().code(), work.sso_login().code_verifier(),
               std::vector<std::string>(work.earlier_claims().begin(), work.earlier_claims().end()),
               [this, refuse, done](const absl::StatusOr<outbound::Claims>& claims) {
                 record(SignOnStep::Login, claims.status());
                 claims.ok() ? done(serialize_claims(*claims)) : refuse(claims.status());
               });
}

}  // namespace chasqui
