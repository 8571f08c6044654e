// Runs the sender against listeners that each test opens on loopback.
#include "runtime/outbound/http_sender.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <latch>
#include "net/curl/client.h"
#include "net/testing/certificate.h"
#include "net/testing/environment.h"
#include "runtime/outbound/test_server.h"
#include "runtime/outbound/transfer.h"

namespace chasqui::outbound::http_sender_test {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

TestServer::Handler always(const std::string& response) {
  return [response](const std::string&) { return response; };
}

std::string echo(const std::string& request) {
  return http_response(200, request);
}

SenderConfig allowing(std::vector<std::string> origins) {
  return {std::move(origins), "", ""};
}

Request request_to(const std::string& origin, std::uint32_t timeout_ms = 600'000) {
  Request request;
  request.url = origin + "/secret-path";
  request.timeout_ms = timeout_ms;
  return request;
}

absl::StatusOr<Response> fetch(HttpSender& sender, const Request& request) {
  return await_result<Response>([&](auto done) { sender.send(request, done); });
}

Response receive(const std::string& response) {
  const TestServer server(always(response));
  HttpSender sender(allowing({server.origin()}));
  return fetch(sender, request_to(server.origin())).value();
}

TEST(HttpSender, sends_get_and_post_requests) {
  const TestServer server(echo);
  HttpSender sender(allowing({server.origin()}));
  Request request = request_to(server.origin());
  EXPECT_THAT(fetch(sender, request).value().body, StartsWith("GET /secret-path "));
  request.headers = {{"X-Test", "yes"}};
  request.body = std::string("a\0b", 3);
  EXPECT_THAT(fetch(sender, request).value().body,
              AllOf(StartsWith("POST "), HasSubstr("X-Test: yes\r\n"), EndsWith(*request.body)));
  request.headers = {{"X-Test", "yes\r\nX-Other: yes"}};
  EXPECT_TRUE(absl::IsInvalidArgument(fetch(sender, request).status()));
}

TEST(HttpSender, a_long_response_keeps_its_status) {
  const Response response = receive(http_response(200, std::string(100'000, 'x')));
  EXPECT_EQ(response.status, 200U);
  EXPECT_EQ(response.body.size(), 4096U);
  EXPECT_TRUE(response.is_truncated);
  EXPECT_FALSE(receive(http_response(200, std::string(4096, 'x'))).is_truncated);
}

TEST(HttpSender, retry_after_is_parsed_and_clamped) {
  const auto delay_ms = [](const char* value) {
    return receive(http_response(429, "", absl::StrCat("Retry-After: ", value, "\r\n"))).retry_after_ms;
  };
  EXPECT_EQ(delay_ms("7"), 7000U);
  EXPECT_EQ(delay_ms("soon"), 0U);
  EXPECT_EQ(delay_ms("Sat, 01 Jan 2000 00:00:00 GMT"), 0U);
  // Our limit is a day, but Debian 13's libcurl has already shortened the delay to six hours.
  const std::uint32_t longest_ms = delay_ms("Fri, 01 Jan 2100 00:00:00 GMT");
  EXPECT_TRUE(longest_ms == 86'400'000U || longest_ms == 21'600'000U) << longest_ms;
}

TEST(HttpSender, redirects_and_proxy_variables_are_ignored) {
  const TestServer other(echo);
  testing::ScopedEnvironment environment;
  environment.set_proxies(other.origin());
  EXPECT_EQ(receive(http_response(307, "", absl::StrCat("Location: ", other.origin(), "\r\n"))).status, 307U);
  EXPECT_EQ(other.connections(), 0);
}

TEST(HttpSender, only_public_https_urls_and_exact_allowed_origins_pass_the_check) {
  const HttpSender sender(allowing({"HTTP://Bot.invalid:80/"}));
  for (const char* url : {"https://a.invalid/x?y", "https://a.invalid:443", "http://bot.invalid/x"}) {
    EXPECT_EQ(sender.check_url(url), absl::OkStatus()) << url;
  }
  for (const char* url :
       {"", "a.invalid", "ftp://a.invalid", "http://a.invalid", "https://a.invalid:8443",
        "https://user:password@a.invalid", "https://a.invalid/a b", "https://a.invalid\n", "http://bot.invalid:81",
        "http://bot.invalid.a.invalid", "http://bot.invalid@a.invalid", "https://localhost", "https://127.1",
        "https://2130706433", "https://[::1]", "https://10.0.0.1"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(sender.check_url(url))) << url;
  }
  EXPECT_FALSE(sender.check_url("https://a.invalid/" + std::string(2048, 'x')).ok());
}

TEST(HttpSender, trust_applies_to_one_request) {
  const TestServer server(echo);
  HttpSender sender({});
  Request request = request_to(server.origin());
  request.is_trusted = true;
  EXPECT_TRUE(fetch(sender, request).ok());
  request.is_trusted = false;
  EXPECT_THAT(fetch(sender, request).status().ToString(), AllOf(HasSubstr("outbound.allow"), Not(HasSubstr("secret"))));
  EXPECT_EQ(server.connections(), 1);
}

// The URL check would refuse the listener's port first, so this test runs the transfer directly.
TEST(HttpSender, the_guard_checks_the_address_that_a_name_resolves_to) {
  const TestServer server(echo);
  const ClusterAddresses cluster;
  for (const char* host : {"127.0.0.1", "localhost", "2130706433"}) {
    Job job;
    job.request = request_to(server.origin(host));
    job.is_guarded = true;
    Transfer transfer(job, cluster);
    EXPECT_THAT(transfer.response(curl::Client().send(transfer.request({}))).status().ToString(),
                HasSubstr("resolves to a private address"));
  }
  EXPECT_EQ(server.connections(), 0);
}

TEST(HttpSender, https_needs_a_trusted_certificate_for_the_right_name) {
  std::string directory = ::testing::TempDir() + "outbound-XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  const auto status_with = [&](const char* names, const std::string& ca_file) {
    EXPECT_TRUE(testing::make_certificate(directory, {.names = names}));
    const TestServer server(echo, directory);
    const SenderConfig config{{server.origin()}, ca_file, ""};
    EXPECT_EQ(check_sender_config(config), absl::OkStatus());
    HttpSender sender(config);
    return fetch(sender, request_to(server.origin())).status().ToString();
  };
  EXPECT_EQ(status_with("IP:127.0.0.1", directory + "/cert.pem"), "OK");
  EXPECT_THAT(status_with("IP:127.0.0.1", ""), HasSubstr("TLS certificate"));
  EXPECT_THAT(status_with("DNS:other.invalid", directory + "/cert.pem"), HasSubstr("TLS certificate"));
  std::filesystem::remove_all(directory);
}

TEST(HttpSender, the_proxy_is_used_except_for_allowed_origins) {
  const TestServer proxy(always(http_response(403)));
  const TestServer server(echo);
  HttpSender sender({{server.origin()}, "", proxy.origin()});
  EXPECT_EQ(fetch(sender, request_to(server.origin())).value().status, 200U);
  Request request = request_to(server.origin("id.localhost").insert(4, "s"));
  request.is_trusted = true;
  EXPECT_THAT(fetch(sender, request).status().ToString(), HasSubstr("the proxy responded with HTTP 403"));
}

TEST(HttpSender, loopback_is_reached_without_the_proxy_and_no_proxy_does_not_bypass_it) {
  testing::ScopedEnvironment environment;
  environment.set("no_proxy", "*");
  const TestServer proxy(always(http_response(403)));
  const TestServer server(echo);
  HttpSender sender({{}, "", proxy.origin()});
  Request request = request_to(server.origin());
  request.is_trusted = true;
  EXPECT_EQ(fetch(sender, request).value().status, 200U);
  EXPECT_EQ(proxy.connections(), 0);
  request.url = server.origin("id.localhost").insert(4, "s");
  EXPECT_THAT(fetch(sender, request).status().ToString(), HasSubstr("the proxy responded with HTTP 403"));
}

TEST(HttpSender, a_timeout_names_the_origin_but_not_the_path) {
  const TestServer server(always(""));
  HttpSender sender(allowing({server.origin()}));
  EXPECT_THAT(
      fetch(sender, request_to(server.origin(), 50)).status().ToString(),
      AllOf(StartsWith("UNAVAILABLE"), HasSubstr(server.origin()), HasSubstr("50 ms"), Not(HasSubstr("secret"))));
}

TEST(HttpSender, a_deadline_ends_both_a_transfer_and_a_wait_in_the_queue) {
  const TestServer server(always(""));
  HttpSender sender(allowing({server.origin()}));
  Request request = request_to(server.origin());
  request.deadline = Clock::now() + std::chrono::milliseconds(20);
  EXPECT_TRUE(absl::IsUnavailable(fetch(sender, request).status()));
  for (int i = 0; i < 32; ++i) sender.send(request_to(server.origin()), [](const auto&) {});
  EXPECT_TRUE(absl::IsResourceExhausted(fetch(sender, request).status()));
}

TEST(HttpSender, a_dead_endpoint_delays_neither_other_origins_nor_logins_at_its_own) {
  const TestServer dead(
      [](const std::string& request) { return request.starts_with("GET /login") ? echo(request) : ""; });
  const TestServer alive(echo);
  std::atomic<int> refused = 0;
  HttpSender sender(allowing({dead.origin(), alive.origin()}));
  for (int i = 0; i < 200; ++i) {
    sender.send(request_to(dead.origin()),
                [&](const auto& result) { refused += absl::IsResourceExhausted(result.status()); });
  }
  EXPECT_GE(refused, 200 - 128 - 32);
  EXPECT_TRUE(fetch(sender, request_to(alive.origin())).ok());
  Request login = request_to(dead.origin() + "/login");
  login.lane = Lane::Interactive;
  EXPECT_TRUE(fetch(sender, login).ok());
}

TEST(HttpSender, push_endpoints_that_timed_out_cannot_use_the_capacity_of_the_others) {
  const TestServer service(
      [](const std::string& request) { return request.starts_with("GET /alive") ? echo(request) : ""; });
  HttpSender sender(allowing({service.origin()}));
  const auto push_to = [&](const char* path, std::uint32_t timeout_ms = 600'000) {
    Request request = request_to(service.origin() + path, timeout_ms);
    request.lane = Lane::Push;
    return request;
  };
  EXPECT_TRUE(absl::IsUnavailable(fetch(sender, push_to("/dead", 1)).status()));
  for (std::size_t i = 0; i < kPushLimits.in_flight_per_origin_max; ++i)
    sender.send(push_to("/dead"), [](const auto&) {});
  EXPECT_EQ(fetch(sender, push_to("/alive", 30'000)).status(), absl::OkStatus());
}

TEST(HttpSender, requests_from_many_threads_all_complete) {
  const TestServer server(echo);
  std::latch pending(100);
  HttpSender sender(allowing({server.origin()}));
  const auto done = [&](const absl::StatusOr<Response>& result) {
    EXPECT_EQ(result.status(), absl::OkStatus());
    pending.count_down();
  };
  std::vector<std::jthread> threads;
  for (int thread = 0; thread < 4; ++thread) {
    threads.emplace_back([&] {
      for (int i = 0; i < 25; ++i) sender.send(request_to(server.origin()), done);
    });
  }
  pending.wait();
}

TEST(HttpSender, stopping_releases_callbacks_without_calling_them) {
  const TestServer server(always(""));
  HttpSender sender(allowing({server.origin()}));
  const auto calls = std::make_shared<int>(0);
  const auto send = [&] { sender.send(request_to(server.origin()), [calls](const auto&) { ++*calls; }); };
  for (int i = 0; i < 10; ++i) send();
  while (server.connections() == 0) std::this_thread::yield();
  sender.stop();
  send();
  sender.stop();
  EXPECT_EQ(*calls, 0);
  EXPECT_EQ(calls.use_count(), 1);
}

TEST(HttpSender, configuration_errors_name_the_key) {
  EXPECT_EQ(check_sender_config({{"http://[::1]:9000"}, "", "http://user:password@proxy.invalid:3128"}),
            absl::OkStatus());
  for (const char* origin : {"bot.invalid", "http://bot.invalid/path", "https://*.invalid"}) {
    EXPECT_THAT(check_sender_config(allowing({origin})).ToString(), HasSubstr("outbound.allow"));
  }
  EXPECT_THAT(check_sender_config({{}, "/dev/null", ""}).ToString(), HasSubstr("outbound.ca"));
  EXPECT_THAT(check_sender_config({{}, "", "no proxy"}).ToString(), HasSubstr("outbound.proxy"));
}

}  // namespace chasqui::outbound::http_sender_test
