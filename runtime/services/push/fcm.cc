#include "runtime/services/push/fcm.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <mutex>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/percent_encoding.h"
#include "runtime/base/status_macros.h"
#include "runtime/formats/encoding.h"
#include "runtime/outbound/url.h"
#include "runtime/services/push/apns.h"
#include "runtime/services/push/signing_key.h"

namespace chasqui {
namespace {

// A failure is remembered briefly too, so that a backlog does not flood the service.
constexpr std::int64_t kFailedTokenSeconds = 5;

struct AccessToken {
  absl::StatusOr<std::string> header;
  std::int64_t lasts_s = kFailedTokenSeconds;
};

AccessToken read_access_token(const absl::StatusOr<outbound::Response>& response) {
  if (!response.ok()) return {response.status()};
  const boost::json::value body = outbound::parse_object(response->body).value_or(boost::json::object());
  const std::string token = outbound::string_member(body, "access_token");
  if (response->status == 200 && !token.empty() && std::ranges::all_of(token, absl::ascii_isgraph)) {
    const std::int64_t* expires_in = outbound::member(body, "expires_in").if_int64();
    return {"Bearer " + token, std::clamp<std::int64_t>(expires_in != nullptr ? *expires_in : 3'600, 2, 3'600) * 5 / 6};
  }
  const std::string code = documented_code(outbound::string_member(body, "error"));
  return {absl::UnavailableError(absl::StrCat(
      "Google gave no access token, and responded with HTTP ", response->status, code.empty() ? "" : " (" + code + ")",
      ": check that the key in key_file still exists, and the server's clock"))};
}

// FCM's own code is more specific than the status of Google's API.
std::string fcm_error_code(const outbound::Response& response) {
  const boost::json::value body = outbound::parse_object(response.body).value_or(boost::json::object());
  const boost::json::value& error = outbound::member(body, "error");
  for (const boost::json::value& detail : outbound::array_member(error, "details")) {
    if (std::string code = outbound::string_member(detail, "errorCode"); !code.empty())
      return documented_code(std::move(code));
  }
  return documented_code(outbound::string_member(error, "status"));
}

const char* fcm_advice(unsigned status, const std::string& code) {
  if (status >= 500) return "try again later";
  if (code == "THIRD_PARTY_AUTH_ERROR") return "check the APNs key in the Firebase project";
  if (code == "INVALID_ARGUMENT") return "check the token";
  return "check that key_file belongs to the app's Firebase project, and may send messages";
}

class Fcm final : public AppService {
 public:
  Fcm(outbound::SigningKey key, const boost::json::value& account, const std::string& origin)
      : key_(std::move(key)),
        key_id_(outbound::string_member(account, "private_key_id")),
        email_(outbound::string_member(account, "client_email")),
        token_url_(outbound::string_member(account, "token_uri")),
        send_url_(absl::StrCat(origin, "/v1/projects/", percent_encode(outbound::string_member(account, "project_id")),
                               "/messages:send")) {}

  [[nodiscard]] const char* name() const override { return "FCM"; }

  [[nodiscard]] absl::Status check_token(std::string_view token) const override {
    if (!token.empty() && std::ranges::all_of(token, absl::ascii_isgraph)) return absl::OkStatus();
    return absl::InvalidArgumentError("an FCM token must be ASCII without spaces");
  }

  // The pushes that need a token at the same time share one request. The core bounds their number.
  void authorize(outbound::HttpSender& http, std::int64_t now_s, const Authorized& done) override {
    std::unique_lock lock(mutex_);
    if (now_s >= asked_s_ && now_s < asked_s_ + token_.lasts_s) {
      const absl::StatusOr<std::string> header = token_.header;
      lock.unlock();
      return done(header);
    }
    waiting_.push_back(done);
    if (waiting_.size() > 1) return;
    lock.unlock();
    absl::StatusOr<outbound::Request> request = token_request(now_s);
    if (!request.ok()) return on_token({request.status()}, now_s);
    http.send(*std::move(request), [this, now_s](const absl::StatusOr<outbound::Response>& response) {
      on_token(read_access_token(response), now_s);
    });
  }

  // Android displays a "notification" without waking the app, so only a plain preview has one.
  [[nodiscard]] outbound::Request request(const AppPush& push, std::int64_t now_s) const override {
    using boost::json::object;
    // A sender's text stays out of `data`, because Expo replaces all of it with a `body` that is valid JSON.
    object data;
    if (push.tag.empty()) data["body"] = push.body;
    if (!push.ciphertext.empty()) data["chasqui"] = push.ciphertext;
    if (!push.conversation.empty()) data["conversation"] = push.conversation;
    object android{{"priority", "high"}, {"ttl", absl::StrCat(push.lifetime_s, "s")}};
    if (!push.tag.empty()) {
      object notification{{"body", push.body}, {"tag", push.tag}};
      if (!push.title.empty()) notification["title"] = push.title;
      android["notification"] = std::move(notification);
    }
    const object apns{{"headers", object{{"apns-expiration", std::to_string(now_s + push.lifetime_s)}}},
                      {"payload", object{{"aps", apns_dictionary(push)}}}};
    outbound::Request request;
    request.url = send_url_;
    request.headers = {{"Content-Type", "application/json"}};
    request.body = boost::json::serialize(object{
        {"message",
         object{{"token", push.token}, {"data", std::move(data)}, {"android", std::move(android)}, {"apns", apns}}}});
    return request;
  }

  [[nodiscard]] AppVerdict judge(const outbound::Response& response, std::int64_t now_s) override {
    using enum AppVerdict::Kind;
    if (response.status == 200) return {};
    const std::string code = fcm_error_code(response);
    if (code == "UNREGISTERED") return {Gone, code};  // Another 404 can mean a wrong project.
    if (response.status == 429) return {Throttled, code, "", 60'000};
    if (response.status == 401 && code != "THIRD_PARTY_AUTH_ERROR") {
      const std::lock_guard lock(mutex_);
      token_.lasts_s = std::min(token_.lasts_s, std::max(now_s - asked_s_, kFailedTokenSeconds));
    }
    return {Failed, code, fcm_advice(response.status, code)};
  }

 private:
  absl::StatusOr<outbound::Request> token_request(std::int64_t now_s) const {
    CHASQUI_ASSIGN(assertion, key_.sign({{"typ", "JWT"}, {"kid", key_id_}},
                                        {{"iss", email_},
                                         {"scope", "https://www.googleapis.com/auth/firebase.messaging"},
                                         {"aud", token_url_},
                                         {"iat", now_s},
                                         {"exp", now_s + 3'600}}));
    outbound::Request request;
    request.url = token_url_;
    request.headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
    request.body = outbound::encode_form(
        {{"grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"}, {"assertion", assertion}});
    request.response_bytes_max = 16'384;
    request.lane = outbound::Lane::Push;
    return request;
  }

  void on_token(const AccessToken& token, std::int64_t asked_s) {
    std::unique_lock lock(mutex_);
    token_ = token;
    asked_s_ = asked_s;
    const std::vector<Authorized> waiting = std::exchange(waiting_, {});
    lock.unlock();
    for (const Authorized& done : waiting) done(token.header);
  }

  const outbound::SigningKey key_;
  const std::string key_id_;
  const std::string email_;
  const std::string token_url_;
  const std::string send_url_;
  std::mutex mutex_;  // guards the members below
  AccessToken token_{std::string(), 0};
  std::int64_t asked_s_ = 0;
  std::vector<Authorized> waiting_;
};

}  // namespace

absl::StatusOr<std::shared_ptr<AppService>> open_fcm(const PushAppConfig& config, const std::string& service_account) {
  const auto account = outbound::parse_object(
      std::string_view(service_account).substr(service_account.starts_with("\xEF\xBB\xBF") ? 3 : 0));
  for (const char* name : {"project_id", "client_email", "private_key", "token_uri"}) {
    if (!account || outbound::string_member(*account, name).empty())
      return absl::InvalidArgumentError(absl::StrCat("it is not the JSON of a service account, which has \"", name,
                                                     "\" and differs from google-services.json"));
  }
  const auto token_url = outbound::parse_url(outbound::string_member(*account, "token_uri"));
  if (!token_url.ok() || !token_url->is_https) return absl::InvalidArgumentError("its token_uri is not an HTTPS URL");
  CHASQUI_ASSIGN(key, outbound::SigningKey::parse(outbound::string_member(*account, "private_key"),
                                                  outbound::SigningKey::Algorithm::Rs256));
  return std::make_shared<Fcm>(std::move(key), *account,
                               config.url.empty() ? "https://fcm.googleapis.com" : config.url);
}

}  // namespace chasqui
