#include "net/http/web_files.h"

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"

namespace chasqui {

namespace {

// RFC 9110, 12.5.3: "br;q=0" says no, and "*" means what is not named.
bool accepts(std::string_view accepted, std::string_view encoding) {
  bool by_star = false;
  for (const absl::string_view offer : absl::StrSplit(text(accepted), ',')) {
    const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(offer, absl::MaxSplits(';', 1));
    const absl::string_view name = absl::StripAsciiWhitespace(parts.first);
    absl::string_view weight = absl::StripAsciiWhitespace(parts.second);
    double quality = 1;
    if (absl::ConsumePrefix(&weight, "q=") && !absl::SimpleAtod(weight, &quality)) quality = 0;
    if (absl::EqualsIgnoreCase(name, text(encoding))) return quality > 0;
    if (name == "*") by_star = quality > 0;
  }
  return by_star;
}

bool names_tag(std::string_view known, const std::string& tag) {
  for (absl::string_view one : absl::StrSplit(text(known), ',')) {
    one = absl::StripAsciiWhitespace(one);
    absl::ConsumePrefix(&one, "W/");
    if (one == tag || one == "*") return true;
  }
  return false;
}

}  // namespace

std::optional<HttpResponse> answer_web_file(std::span<const WebFile> files, std::string_view path,
                                            std::string_view accepted, std::string_view known) {
  const auto file = std::ranges::find(files, path, &WebFile::path);
  if (file == files.end()) return std::nullopt;
  HttpResponse response;
  response.lasting_body = file->plain;
  std::string_view encoding;
  if (!file->brotli.empty() && accepts(accepted, "br")) {
    encoding = "br";
    response.lasting_body = file->brotli;
  } else if (!file->gzip.empty() && accepts(accepted, "gzip")) {
    encoding = "gzip";
    response.lasting_body = file->gzip;
  }
  const std::string tag = absl::StrCat("\"", text(file->tag), text(encoding), "\"");
  response.content_type = std::string(file->type);
  response.policy = std::string(file->policy);
  response.caching = file->is_lasting ? "public, max-age=31536000, immutable" : "no-cache";
  response.fields = {{"ETag", tag}, {"Vary", "Accept-Encoding"}, {"Cross-Origin-Opener-Policy", "same-origin"}};
  response.allows_embedding = file->is_shared;
  if (file->is_shared) response.fields.emplace_back("Access-Control-Allow-Origin", "*");
  if (names_tag(known, tag)) {
    response.status = 304;
    response.lasting_body = {};
  } else if (!encoding.empty()) {
    response.fields.emplace_back("Content-Encoding", std::string(encoding));
  }
  return response;
}

namespace {

// "192.0.2.1:8080", "[2001:db8::1]", "localhost:8080"
bool is_in_figures(std::string_view host) {
  if (host.empty()) return false;
  const bool is_v6 = host.front() == '[';
  std::string name(host.substr(0, is_v6 ? host.find(']') : host.find(':')));
  if (is_v6) name.erase(0, 1);
  if (name == "localhost") return true;
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(name, error);
  return !error && address.is_v6() == is_v6;
}

}  // namespace

bool is_own_page(std::string_view origin, std::string_view host, bool is_tls) {
  return origin == absl::StrCat(is_tls ? "https://" : "http://", text(host)) && is_in_figures(host);
}

std::string why_no_page(std::string_view host) {
  if (is_in_figures(host)) return {};
  return absl::StrCat("This server is not configured for the host name ", text(host),
                      ", so the web client cannot connect.\n",
                      "If you operate the server, add the URL shown in the browser to chasquid.toml:\n\n",
                      "[http]\npublic = [\"https://", text(host), "\"]\n");
}

std::string policy_with(std::string policy, const std::vector<std::string>& addresses, const std::string& file_origin) {
  if (!file_origin.empty()) absl::StrReplaceAll({{"connect-src 'self'", "connect-src 'self' " + file_origin}}, &policy);
  if (addresses.empty()) return policy;
  const std::string pages = absl::StrJoin(addresses, " ");
  // Of a WebSocket its scheme counts: http is ws, https is wss.
  const std::string sockets = absl::StrReplaceAll(pages, {{"http://", "ws://"}, {"https://", "wss://"}});
  return absl::StrReplaceAll(policy, {{"connect-src 'self'", absl::StrCat("connect-src 'self' ", pages, " ", sockets)},
                                      {"img-src 'self'", absl::StrCat("img-src 'self' ", pages)},
                                      {"media-src 'self'", absl::StrCat("media-src 'self' ", pages)}});
}

}  // namespace chasqui
