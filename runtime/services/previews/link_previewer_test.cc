// Fetches previews through Integrations from sites that each test opens on loopback.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <zlib.h>

#include <filesystem>

#include "absl/strings/escaping.h"
#include "net/testing/certificate.h"
#include "runtime/formats/encoding.h"
#include "runtime/json_api/test_integrations.h"
#include "runtime/outbound/test_server.h"

namespace chasqui::link_previewer_test {

using outbound::http_response;
using outbound::TestServer;
using Responses = std::map<std::string, std::string>;  // By path. Requests for other paths hang.

constexpr const char* kPng = "\x89PNG\r\n\x1a\n and no valid image";
constexpr const char* kTitle = "<title>Title</title>";
constexpr std::size_t kMebibyte = 1024 * 1024;

TestServer::Handler serve(const Responses& responses) {
  return [responses](const std::string& request) {
    const std::size_t path = request.find('/');
    const auto found = responses.find(request.substr(path, request.find(' ', path) - path));
    return found != responses.end() ? found->second : "";
  };
}

std::string html(const std::string& body, const std::string& headers = "") {
  return http_response(200, body, "Content-Type: text/html\r\n" + headers);
}

std::string page_with_image(const std::string& url) {
  return html(absl::StrCat(kTitle, "<meta name=description content=Text><meta property=og:image content='", url, "'>"));
}

std::string redirect(const std::string& url) {
  return http_response(302, "", absl::StrCat("Location: ", url, "\r\n"));
}

std::string gzip(std::string input) {
  z_stream stream{};
  deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + 16, MAX_MEM_LEVEL, Z_DEFAULT_STRATEGY);
  std::string output(deflateBound(&stream, input.size()), '\0');
  stream.next_in = outbound::writable_bytes(input);
  stream.avail_in = static_cast<uInt>(input.size());
  stream.next_out = outbound::writable_bytes(output);
  stream.avail_out = static_cast<uInt>(output.size());
  EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  output.resize(stream.total_out);
  deflateEnd(&stream);
  return output;
}

class LinkPreviewing : public ::testing::Test {
 protected:
  void start(const Responses& responses, const std::string& tls_directory = "") {
    start_site(serve(responses), tls_directory);
  }

  void start_site(TestServer::Handler handler, const std::string& tls_directory = "") {
    integrations.reset();
    site.emplace(std::move(handler), tls_directory);
    config.link_previews_allow = {site->origin()};
    config.outbound_allow = {internal.origin()};
    integrations = Integrations::open(config).value();
  }

  std::future<api::ExternalResponse> fetch(const std::string& url) {
    api::ExternalRequest request;
    request.set_link_preview(url);
    return start_external(*integrations, request);
  }

  api::LinkPreview preview(const char* path) { return fetch(site->origin() + path).get().link_preview(); }
  absl::Status status(const std::string& url) { return external_status(fetch(url).get()); }

  Config config;
  const TestServer internal{serve({{"/", html(kTitle)}, {"/image", http_response(200, kPng)}})};
  std::optional<TestServer> site;
  std::unique_ptr<Integrations> integrations;
};

TEST_F(LinkPreviewing, follows_redirects_and_reports_the_requested_url) {
  start({{"/%C3%B1", redirect("/a/page")},
         {"/a/page", page_with_image("image")},
         {"/a/image", redirect("../b")},
         {"/b", http_response(200, kPng, "Content-Type: text/plain\r\n")}});
  const api::LinkPreview result = preview("/ñ#part\n");
  EXPECT_EQ(result.url(), site->origin() + "/ñ#part");
  EXPECT_EQ(result.title(), "Title");
  EXPECT_EQ(result.description(), "Text");
  EXPECT_EQ(result.image(), absl::Base64Escape(kPng));
}

TEST_F(LinkPreviewing, the_user_agent_is_that_of_a_bot_and_can_be_configured) {
  // As Twitter does, the site wants a bot. As Anubis does, it sends a challenge to what claims to be a browser.
  const auto choosy = [](const std::string& request) {
    const std::size_t at = request.find("User-Agent: ");
    const std::string agent = request.substr(at, request.find('\r', at) - at);
    if (agent.find("Mozilla") != std::string::npos) return html("<title>Challenge</title>");
    if (agent.find("Bot") == std::string::npos) return http_response(403);
    return html("<title>" + agent + "</title>");
  };
  start_site(choosy);
  EXPECT_EQ(preview("/").title(), "User-Agent: ChasquiBot");
  config.link_previews_user_agent = "ExampleBot/2 (+https://chat.invalid)";
  start_site(choosy);
  EXPECT_EQ(preview("/").title(), "User-Agent: ExampleBot/2 (+https://chat.invalid)");
  for (const char* bad : {"", "Bot\r\nCookie: a"}) {
    config.link_previews_user_agent = bad;
    EXPECT_THAT(Integrations::open(config).status().ToString(), ::testing::HasSubstr("link_previews.user_agent"));
  }
}

TEST_F(LinkPreviewing, an_origin_that_is_exempt_for_webhooks_stays_unreachable) {
  start({{"/redirect", redirect(internal.origin())}, {"/page", page_with_image(internal.origin() + "/image")}});
  EXPECT_TRUE(absl::IsNotFound(status(internal.origin())));
  EXPECT_TRUE(absl::IsNotFound(status(site->origin() + "/redirect")));
  EXPECT_EQ(preview("/page").title(), "Title");
  EXPECT_EQ(internal.connections(), 0);
}

TEST_F(LinkPreviewing, all_failures_look_the_same) {
  const Responses responses{{"/untitled", html("<p>Text")},
                            {"/forbidden", http_response(403, kTitle)},
                            {"/json", http_response(200, kTitle, "Content-Type: application/json\r\n")},
                            {"/nowhere", http_response(302)},
                            {"/garbage", "not HTTP\r\n\r\n"}};
  start(responses);
  for (const auto& [path, response] : responses)
    EXPECT_EQ(status(site->origin() + path), status(internal.origin())) << path;
}

TEST_F(LinkPreviewing, a_malformed_link_is_an_invalid_argument) {
  start({});
  for (const std::string& link : {std::string(), std::string("no link"), site->origin().replace(0, 4, "ftp"),
                                  site->origin("user:password@127.0.0.1"), site->origin() + std::string(2048, '/')}) {
    EXPECT_TRUE(absl::IsInvalidArgument(status(link))) << link;
  }
}

TEST_F(LinkPreviewing, a_redirect_loop_ends) {
  start({{"/", redirect("/")}});
  EXPECT_TRUE(absl::IsNotFound(status(site->origin())));
  EXPECT_EQ(site->connections(), 6);
}

TEST_F(LinkPreviewing, an_http_link_is_fetched_over_https) {
  std::string directory = ::testing::TempDir() + "preview-XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  ASSERT_TRUE(testing::make_certificate(directory, {.names = "IP:127.0.0.1"}));
  config.outbound_ca = directory + "/cert.pem";
  start({{"/", html(kTitle)}}, directory);
  const std::string link = site->origin().replace(0, 5, "http");
  EXPECT_EQ(fetch(link).get().link_preview().url(), link);
  std::filesystem::remove_all(directory);
}

TEST_F(LinkPreviewing, an_unsuitable_image_is_left_out) {
  for (const std::string& image :
       {http_response(200, "<svg/>", "Content-Type: image/png\r\n"), http_response(200, "GIF89a"),
        http_response(404, kPng), http_response(200, kPng + std::string(kMebibyte, 'x')),
        http_response(200, gzip(kPng + std::string(kMebibyte, 'x')), "Content-Encoding: gzip\r\n")}) {
    start({{"/", page_with_image("image")}, {"/image", image}});
    const api::LinkPreview result = preview("/");
    EXPECT_EQ(result.title(), "Title");
    EXPECT_FALSE(result.has_image());
  }
}

TEST_F(LinkPreviewing, decompression_is_limited_to_one_layer_and_one_mebibyte) {
  const std::string encoding = "Content-Encoding: gzip\r\n";
  const std::string filler(kMebibyte, 'x');
  const std::string nested = gzip(gzip(kTitle));
  start({{"/early", html(gzip(kTitle + filler), encoding)},
         {"/late", html(gzip(filler + kTitle), encoding)},
         {"/twice", html(nested, encoding + encoding)},
         {"/list", html(nested, "Content-Encoding: gzip, gzip\r\n")},
         {"/transfer", html(nested, encoding + "Transfer-Encoding: gzip\r\n")}});
  EXPECT_EQ(preview("/early").title(), "Title");
  for (const char* path : {"/late", "/twice", "/list", "/transfer"})
    EXPECT_TRUE(absl::IsNotFound(status(site->origin() + path))) << path;
}

TEST_F(LinkPreviewing, compression_is_recognized_whatever_the_site_calls_it) {
  const std::string compressed = gzip(kTitle);
  const Responses responses{{"/alias", html(compressed, "Content-Encoding: x-gzip\r\n")},
                            {"/list", html(compressed, "Content-Encoding: UTF-8, gzip\r\n")},
                            {"/cut", html(compressed.substr(0, compressed.size() - 4), "Content-Encoding: gzip\r\n")},
                            {"/charset", html(kTitle, "Content-Encoding: UTF-8\r\n")},
                            {"/empty", html(kTitle, "Content-Encoding:\r\n")},
                            {"/plain", html(kTitle, "Content-Encoding: gzip\r\n")}};
  start(responses);
  for (const auto& [path, response] : responses) EXPECT_EQ(preview(path.c_str()).title(), "Title") << path;
}

TEST_F(LinkPreviewing, hanging_previews_are_limited_and_delay_no_other_requests) {
  start({});
  for (int i = 0; i < 32; ++i) (void)fetch(site->origin());
  EXPECT_TRUE(absl::IsResourceExhausted(status(site->origin())));
  api::ExternalRequest webhook;
  webhook.mutable_delivery()->set_url(internal.origin());
  EXPECT_EQ(external_status(start_external(*integrations, webhook).get()), absl::OkStatus());
}

TEST_F(LinkPreviewing, a_preview_that_times_out_frees_its_capacity) {
  site.emplace(serve({}));
  LinkPreviewer previewer({{site->origin()}, "", ""}, "Test", std::chrono::milliseconds(2));
  for (int i = 0; i < 40; ++i) {
    const auto result =
        outbound::await_result<api::ExternalResponse>([&](auto done) { previewer.fetch(site->origin(), done); });
    ASSERT_TRUE(absl::IsNotFound(result.status()));
  }
}

TEST_F(LinkPreviewing, previews_are_off_by_default_and_their_origins_are_checked) {
  EXPECT_FALSE(account_policy(config).link_previews);
  config.link_previews_enabled = true;
  EXPECT_TRUE(account_policy(config).link_previews);
  config.link_previews_allow = {"wiki.invalid"};
  EXPECT_THAT(Integrations::open(config).status().ToString(), ::testing::HasSubstr("link_previews.allow"));
}

}  // namespace chasqui::link_previewer_test
