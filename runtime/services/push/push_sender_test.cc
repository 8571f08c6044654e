// Sends push messages through Integrations to a service that each test opens on loopback.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/json_codec.h"
#include "runtime/json_api/test_integrations.h"
#include "runtime/outbound/test_server.h"

namespace chasqui::push_sender_test {

using outbound::http_response;
using outbound::TestServer;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;
using Result = api::PushResult;

// Responds with the status that the path starts with, or never for /0.
std::string status_from_path(const std::string& request) {
  const auto status = static_cast<unsigned>(std::stoi(request.substr(request.find('/') + 1)));
  const bool has_delay = request.find("/later HTTP") != std::string::npos;
  return status == 0 ? "" : http_response(status, "secret body", has_delay ? "Retry-After: 3\r\n" : "");
}

std::size_t body_bytes(const std::string& request) {
  return request.size() - request.find("\r\n\r\n") - 4;
}

boost::json::value vapid_claims(const std::string& request) {
  const std::size_t at = request.find('.', request.find("Authorization: vapid t=")) + 1;
  return boost::json::parse(outbound::decode_base64url(request.substr(at, request.find('.', at) - at)).value());
}

// Refuses a larger body as Mozilla's service does.
TestServer::Handler limited_to(std::size_t bytes_max) {
  return [bytes_max](const std::string& request) {
    return body_bytes(request) <= bytes_max ? http_response(201)
                                            : http_response(413, R"({"code":413,"errno":104,"message":"secret"})");
  };
}

// Refuses a subject on localhost as Apple's service does.
std::string like_apple(const std::string& request) {
  const bool is_local = outbound::string_member(vapid_claims(request), "sub").find("localhost") != std::string::npos;
  return is_local ? http_response(403, R"({"reason":"BadJwtToken"})") : http_response(201);
}

class PushSending : public ::testing::Test {
 protected:
  void start(TestServer::Handler handler = status_from_path) {
    integrations.reset();
    service.emplace(std::move(handler));
    config.outbound_allow = {service->origin()};
    integrations = Integrations::open(config).value();
    request.mutable_new_vapid_key();
    const api::ExternalResponse key = start_external(*integrations, request).get();
    request.mutable_push()->set_private_key(key.private_key());
    request.mutable_push()->set_public_key(key.public_key());
    subscription().mutable_keys()->set_p256dh(absl::Base64Escape(outbound::generate_key_pair().value().public_key));
    subscription().mutable_keys()->set_auth(absl::Base64Escape("sixteen byte key"));
  }

  api::SetPushRequest& subscription() { return *request.mutable_push()->mutable_subscription(); }

  std::future<api::ExternalResponse> push(const std::string& path, const char* host = "127.0.0.1") {
    subscription().set_endpoint(service->origin(host) + path);
    return start_external(*integrations, request);
  }

  // Makes the message as long as the core can, with characters that JSON must escape.
  void fill_message() {
    api::PushMessage& message = *request.mutable_push()->mutable_message();
    for (int i = 0; i < 5; ++i) {
      api::PushMessage::Chat& chat = *message.add_chats();
      chat.set_title(std::string(100, '"'));
      chat.set_sender(std::string(100, '"'));
      chat.set_text(std::string(200, '"'));
    }
    for (int i = 0; i < 8; ++i) message.add_read()->set_conversation(std::string(16, 'x'));
  }

  std::string captured_request() {
    const auto captured = std::make_shared<std::promise<std::string>>();
    auto future = captured->get_future();
    start([captured](const std::string& bytes) {
      captured->set_value(bytes);
      return http_response(201);
    });
    push("/device").wait();
    return future.get();
  }

  Config config;
  api::ExternalRequest request;
  std::optional<TestServer> service;
  std::unique_ptr<Integrations> integrations;
};

TEST_F(PushSending, the_request_has_the_headers_of_web_push) {
  EXPECT_THAT(captured_request(), AllOf(StartsWith("POST /device "), HasSubstr("Content-Encoding: aes128gcm\r\n"),
                                        HasSubstr("TTL: 86400\r\n"), HasSubstr("Urgency: high\r\n"),
                                        HasSubstr("Content-Length: 1127\r\n"), Not(HasSubstr("Topic:"))));
}

TEST_F(PushSending, the_token_names_the_service_and_the_contact) {
  config.http_public = {"https://chat.invalid"};
  for (const std::string contact : {"", "mailto:a@chat.invalid"}) {
    config.push_contact = contact;
    const boost::json::value claims = vapid_claims(captured_request());
    EXPECT_EQ(outbound::string_member(claims, "aud"), service->origin());
    EXPECT_EQ(outbound::string_member(claims, "sub"), contact.empty() ? "https://chat.invalid" : contact);
  }
}

TEST_F(PushSending, each_status_has_an_outcome_that_is_counted) {
  start();
  const std::map<Result::Outcome, std::vector<unsigned>> cases{{Result::ACCEPTED, {200, 201, 202}},
                                                               {Result::GONE, {404, 410}},
                                                               {Result::RETRY, {406, 408, 429, 500, 507}},
                                                               {Result::REJECTED, {307, 400, 401, 403, 413}}};
  for (const auto& [outcome, statuses] : cases) {
    for (const unsigned status : statuses) {
      const api::ExternalResponse response = push(absl::StrCat("/", status, "/secret")).get();
      EXPECT_EQ(response.code(), 0U);
      EXPECT_EQ(response.push().outcome(), outcome) << status;
      EXPECT_EQ(response.push().status(), status);
      EXPECT_EQ(response.push().has_error(), outcome != Result::ACCEPTED);
      EXPECT_THAT(response.push().error(), Not(HasSubstr("secret")));
      EXPECT_EQ(response.retry_after_ms(), status == 406 || status == 429 ? 10'000U : 0U);
    }
  }
  EXPECT_EQ(boost::json::serialize(integrations->push_attempts()), R"({"retry":5,"accepted":3,"gone":2,"rejected":5})");
  EXPECT_EQ(push("/429/later").get().retry_after_ms(), 3000U);
  EXPECT_EQ(push("/406/later").get().retry_after_ms(), 3000U);
}

TEST_F(PushSending, the_longest_message_fits_through_mozillas_relay_to_android) {
  start(limited_to(2744));
  fill_message();
  EXPECT_EQ(push("/device").get().push().outcome(), Result::ACCEPTED);
  EXPECT_EQ(service->connections(), 1);
}

TEST_F(PushSending, a_push_that_is_too_large_is_shortened_once) {
  start(limited_to(2048));
  fill_message();
  EXPECT_EQ(push("/device").get().push().outcome(), Result::ACCEPTED);
  EXPECT_EQ(service->connections(), 2);
  EXPECT_EQ(boost::json::serialize(integrations->push_attempts()), R"({"retry":0,"accepted":1,"gone":0,"rejected":0})");

  start(limited_to(1000));
  fill_message();
  const Result refused = push("/device").get().push();
  EXPECT_EQ(refused.outcome(), Result::REJECTED);
  EXPECT_THAT(refused.error(), AllOf(HasSubstr("HTTP 413 (errno 104)"), Not(HasSubstr("secret"))));
  EXPECT_EQ(service->connections(), 2);
}

TEST_F(PushSending, a_refused_local_contact_is_explained_and_push_contact_corrects_it) {
  start(like_apple);
  subscription().set_origin("http://localhost:8080");
  EXPECT_THAT(push("/device").get().push().error(),
              AllOf(HasSubstr("HTTP 403 (BadJwtToken)"), HasSubstr("\"http://localhost:8080\""),
                    HasSubstr("set push.contact")));
  config.push_contact = "mailto:admin@example.org";
  start(like_apple);
  subscription().set_origin("http://localhost:8080");
  EXPECT_EQ(push("/device").get().push().outcome(), Result::ACCEPTED);
}

TEST_F(PushSending, an_error_quotes_microsofts_description_but_no_text_of_a_body) {
  start([](const std::string&) { return http_response(401, "", "X-WNS-ERROR-DESCRIPTION: JWT failed\r\n"); });
  EXPECT_THAT(push("/device").get().push().error(), HasSubstr("HTTP 401 (\"JWT failed\"): "));
  start([](const std::string&) { return http_response(400, R"({"reason":"a secret text","errno":"secret"})"); });
  EXPECT_THAT(push("/device").get().push().error(), HasSubstr("HTTP 400: "));
}

TEST_F(PushSending, a_network_failure_is_retried_but_a_refusal_by_the_guard_is_not) {
  start([](const std::string&) { return "secret, and not HTTP\r\n\r\n"; });
  const Result failed = push("/secret").get().push();
  EXPECT_EQ(failed.outcome(), Result::RETRY);
  EXPECT_FALSE(failed.has_status());
  EXPECT_THAT(failed.error(), AllOf(HasSubstr(service->origin()), Not(HasSubstr("secret"))));
  EXPECT_EQ(push("/secret", "localhost").get().push().outcome(), Result::REJECTED);
  EXPECT_EQ(service->connections(), 1);
}

TEST_F(PushSending, hanging_and_failing_endpoints_do_not_hold_up_their_origin) {
  start();
  const auto hanging = push("/0");
  for (int i = 0; i < 150; ++i) (void)push(absl::StrCat("/0/", i));
  EXPECT_EQ(push("/410").get().push().outcome(), Result::GONE);
  EXPECT_EQ(push("/429").get().push().status(), 429U);
  EXPECT_EQ(push("/201").get().push().outcome(), Result::ACCEPTED);
  EXPECT_EQ(hanging.wait_for(std::chrono::seconds(0)), std::future_status::timeout);
}

TEST_F(PushSending, a_subscription_is_checked_without_contacting_the_service) {
  start();
  const auto check = [this](const boost::json::object& changes) {
    api::ExternalRequest work;
    *work.mutable_check_push() = subscription();
    EXPECT_EQ(api::set_from_json(changes, *work.mutable_check_push()), absl::OkStatus());
    return external_status(start_external(*integrations, work).get()).ToString();
  };
  subscription().set_endpoint(service->origin() + "/device");
  EXPECT_EQ(check({{"expirationTime", 1'800'000'000'000}}), "OK");
  EXPECT_THAT(check({{"endpoint", service->origin("localhost")}}), StartsWith("INVALID_ARGUMENT: endpoint"));
  EXPECT_THAT(check({{"origin", "nowhere"}}), StartsWith("INVALID_ARGUMENT: origin"));
  subscription().mutable_keys()->set_auth("AAAA");
  EXPECT_THAT(check({}), StartsWith("INVALID_ARGUMENT: keys.auth"));
  EXPECT_EQ(service->connections(), 0);
}

}  // namespace chasqui::push_sender_test
