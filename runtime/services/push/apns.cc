#include "runtime/services/push/apns.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <mutex>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/formats/encoding.h"
#include "runtime/services/push/signing_key.h"

namespace chasqui {
namespace {

// APNs refuses a token that is older than an hour, and a new one within 20 minutes of the last.
class ProviderToken {
 public:
  ProviderToken(outbound::SigningKey key, const PushAppConfig& config)
      : key_(std::move(key)), key_id_(config.key_id), team_id_(config.team_id) {}

  absl::StatusOr<std::string> header(std::int64_t now_s) {
    const std::lock_guard lock(mutex_);
    if (header_.empty() || now_s < signed_s_ - kClockStepSeconds || now_s >= signed_s_ + kUsualAgeSeconds) {
      CHASQUI_ASSIGN(token, key_.sign({{"kid", key_id_}}, {{"iss", team_id_}, {"iat", now_s}}));
      header_ = "bearer " + token;
      signed_s_ = now_s;
    }
    return header_;
  }

  void on_expired(std::int64_t now_s) {
    const std::lock_guard lock(mutex_);
    if (now_s >= signed_s_ + kAgeSecondsMin) header_.clear();
  }

 private:
  static constexpr std::int64_t kAgeSecondsMin = 1'200;
  static constexpr std::int64_t kUsualAgeSeconds = 2'400;
  static constexpr std::int64_t kClockStepSeconds = 60;

  const outbound::SigningKey key_;
  const std::string key_id_;
  const std::string team_id_;
  std::mutex mutex_;
  std::string header_;
  std::int64_t signed_s_ = 0;
};

const char* apns_advice(unsigned status, const std::string& reason) {
  if (status >= 500) return "try again later";
  if (reason == "BadDeviceToken") return "check the token, and set sandbox only for development builds";
  if (reason.find("Topic") != std::string::npos) return "set topic to the app's bundle ID";
  if (reason == "ExpiredProviderToken" || status == 429) return "check the server's clock";
  if (status == 403) return "check key_file, key_id, team_id and sandbox";
  return "check the app's settings in push.apps";
}

class Apns final : public AppService {
 public:
  Apns(const PushAppConfig& config, std::shared_ptr<ProviderToken> token)
      : url_(!config.url.empty() ? config.url
             : config.is_sandbox ? "https://api.sandbox.push.apple.com"
                                 : "https://api.push.apple.com"),
        topic_(config.topic),
        token_(std::move(token)) {}

  [[nodiscard]] const char* name() const override { return "APNs"; }
  [[nodiscard]] const std::shared_ptr<ProviderToken>& token() const { return token_; }

  // Apple does not promise a length.
  [[nodiscard]] absl::Status check_token(std::string_view token) const override {
    if (!token.empty() && token.size() % 2 == 0 && std::ranges::all_of(token, absl::ascii_isxdigit))
      return absl::OkStatus();
    return absl::InvalidArgumentError("an APNs token must be written as hexadecimal digits");
  }

  void authorize(outbound::HttpSender& /*http*/, std::int64_t now_s, const Authorized& done) override {
    done(token_->header(now_s));
  }

  [[nodiscard]] outbound::Request request(const AppPush& push, std::int64_t now_s) const override {
    boost::json::object body{{"aps", apns_dictionary(push)}};
    if (!push.ciphertext.empty()) body["chasqui"] = push.ciphertext;
    if (!push.conversation.empty()) body["conversation"] = push.conversation;
    outbound::Request request;
    request.url = absl::StrCat(url_, "/3/device/", push.token);
    request.headers = {{"apns-topic", topic_},
                       {"apns-push-type", "alert"},
                       {"apns-priority", "10"},
                       {"apns-expiration", std::to_string(now_s + push.lifetime_s)},
                       {"Content-Type", "application/json"}};
    request.body = boost::json::serialize(body);
    return request;
  }

  [[nodiscard]] AppVerdict judge(const outbound::Response& response, std::int64_t now_s) override {
    using enum AppVerdict::Kind;
    if (response.status == 200) return {};
    const auto body = outbound::parse_object(response.body);
    const std::string reason = documented_code(body ? outbound::string_member(*body, "reason") : "");
    if (reason == "ExpiredProviderToken") token_->on_expired(now_s);
    if (response.status == 410 && !reason.empty()) return {Gone, reason};
    if (response.status == 413) return {TooLarge, reason};
    if (response.status == 429 && reason != "TooManyProviderTokenUpdates") return {Throttled, reason, "", 10'000};
    return {Failed, reason, apns_advice(response.status, reason)};
  }

 private:
  const std::string url_;
  const std::string topic_;
  const std::shared_ptr<ProviderToken> token_;
};

}  // namespace

absl::StatusOr<std::shared_ptr<AppService>> open_apns(const PushAppConfig& config, const std::string& pem,
                                                      const AppService* sibling) {
  CHASQUI_ASSIGN(key, outbound::SigningKey::parse(pem, outbound::SigningKey::Algorithm::Es256));
  return std::make_shared<Apns>(config, sibling != nullptr ? static_cast<const Apns*>(sibling)->token()
                                                           : std::make_shared<ProviderToken>(std::move(key), config));
}

boost::json::object apns_dictionary(const AppPush& push) {
  boost::json::object alert{{"body", push.body}};
  if (!push.title.empty()) alert["title"] = push.title;
  boost::json::object aps{{"alert", std::move(alert)}, {"sound", "default"}, {"mutable-content", 1}};
  if (!push.conversation.empty()) aps["thread-id"] = push.conversation;
  if (push.badge) aps["badge"] = *push.badge;
  return aps;
}

}  // namespace chasqui
