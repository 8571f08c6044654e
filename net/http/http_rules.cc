#include "net/http/http_rules.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/http/routes.h"

namespace chasqui {

namespace {

bool is_token_char(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
         std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
}

bool is_token(std::string_view s) {
  return !s.empty() && std::all_of(s.begin(), s.end(), is_token_char);
}

HttpRefusal refusal(unsigned status, std::string detail) {
  return {status, std::move(detail)};
}

// What the request line and the fields seen so far say about the request's end and its host.
struct Framing {
  bool is_1_0 = false;  // what nginx speaks to a server unless told otherwise: Host may be missing, nothing is chunked
  int hosts = 0;
  int lengths = 0;
  int encodings = 0;
};

// With the whole address, as proxies are asked: it must be served, too (RFC 9112, 3.2.2).
bool is_absolute(std::string_view target) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (target.size() > scheme.size() && absl::EqualsIgnoreCase(text(target.substr(0, scheme.size())), text(scheme))) {
      return target[scheme.size()] != '/';
    }
  }
  return false;
}

std::optional<HttpRefusal> refuse_request_line(std::string_view line, const HttpLimits& limits, Framing& framing) {
  const std::size_t first = line.find(' ');
  const std::size_t last = line.rfind(' ');
  if (first == std::string_view::npos || first == last || !is_token(line.substr(0, first))) {
    return refusal(400, "the request line is not METHOD TARGET HTTP/1.1");
  }
  const std::string_view target = line.substr(first + 1, last - first - 1);
  if (target.size() > limits.target_bytes) {
    return refusal(
        414, absl::StrCat("the request target has ", target.size(), " bytes, but the limit is ", limits.target_bytes));
  }
  const auto is_visible = [](char c) { return c > ' ' && c < '\x7f'; };
  const bool is_path = !target.empty() && target.front() == '/';
  if (!(is_path || is_absolute(target)) || !std::all_of(target.begin(), target.end(), is_visible)) {
    return refusal(400, "the request target does not begin with / or contains a byte that must be percent-encoded");
  }
  framing.is_1_0 = line.substr(last + 1) == "HTTP/1.0";
  if (!framing.is_1_0 && line.substr(last + 1) != "HTTP/1.1") {
    return refusal(505, "only HTTP/1.1 and HTTP/1.0 are supported");
  }
  return std::nullopt;
}

std::optional<HttpRefusal> refuse_field(std::string_view line, Framing& framing) {
  if (line.front() == ' ' || line.front() == '\t') {
    return refusal(400, "a header must not continue on a second line (obs-fold)");
  }
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos || !is_token(line.substr(0, colon))) {
    return refusal(400, "a header name is missing or contains an invalid character");
  }
  const absl::string_view name = text(line.substr(0, colon));
  const absl::string_view value = absl::StripAsciiWhitespace(text(line.substr(colon + 1)));
  const auto is_control = [](char c) { return (c >= 0 && c < ' ' && c != '\t') || c == '\x7f'; };
  if (std::any_of(value.begin(), value.end(), is_control)) {
    return refusal(400, "a header value contains a control character");
  }
  if (absl::EqualsIgnoreCase(name, "host")) {
    framing.hosts++;
  } else if (absl::EqualsIgnoreCase(name, "content-length")) {
    framing.lengths++;
    if (value.empty() || value.size() > 18 || !std::all_of(value.begin(), value.end(), absl::ascii_isdigit)) {
      return refusal(400, "Content-Length must be a single decimal number");
    }
  } else if (absl::EqualsIgnoreCase(name, "transfer-encoding")) {
    framing.encodings++;
    if (!absl::EqualsIgnoreCase(value, "chunked")) {
      return refusal(400, "the only supported Transfer-Encoding is chunked");
    }
  } else if (absl::EqualsIgnoreCase(name, "expect") && !absl::EqualsIgnoreCase(value, "100-continue")) {
    return refusal(417, "the only supported Expect header is 100-continue");
  }
  return std::nullopt;
}

std::optional<HttpRefusal> refuse_framing(const Framing& framing) {
  if (framing.hosts != 1 && !(framing.is_1_0 && framing.hosts == 0)) {
    return refusal(400, absl::StrCat("the request has ", framing.hosts, " Host headers, but must have exactly one"));
  }
  if (framing.lengths > 1 || framing.encodings > 1) {
    return refusal(400, "the request has a duplicate Content-Length or Transfer-Encoding header");
  }
  if (framing.is_1_0 && framing.encodings > 0) {
    return refusal(400, "HTTP/1.0 does not support Transfer-Encoding");
  }
  if (framing.lengths + framing.encodings > 1) {
    return refusal(400, "a request must not have both Content-Length and Transfer-Encoding");
  }
  return std::nullopt;
}

}  // namespace

std::string_view path_of(std::string_view target) {
  if (is_absolute(target)) {
    const std::size_t path = target.find('/', target.find("://") + 3);
    target = path == std::string_view::npos ? "/" : target.substr(path);
  }
  return target.substr(0, target.find('?'));
}

bool is_of_files(std::string_view path) {
  const std::optional<RouteMatch> match = match_route(path);
  return match && match->route->is_streamed;
}

std::optional<HttpRefusal> refuse_partial_header(std::string_view bytes, const HttpLimits& limits) {
  if (bytes.size() > limits.header_bytes) {
    return refusal(431, absl::StrCat("the request headers exceed ", limits.header_bytes, " bytes"));
  }
  for (std::size_t i = bytes.find_first_of(std::string_view("\n\r\0", 3)); i != std::string_view::npos;
       i = bytes.find_first_of(std::string_view("\n\r\0", 3), i + 1)) {
    if (bytes[i] == '\r' && (i + 1 == bytes.size() || bytes[i + 1] == '\n')) {
      i++;  // a line's end, or the half of one
      continue;
    }
    return refusal(400, "a header line contains a bare CR, a bare LF or a NUL");
  }
  return std::nullopt;
}

std::optional<HttpRefusal> refuse_header(std::string_view block, const HttpLimits& limits) {
  if (auto refused = refuse_partial_header(block, limits)) {
    return refused;
  }
  std::size_t begin = block.find("\r\n");
  Framing framing;
  if (auto refused = refuse_request_line(block.substr(0, begin), limits, framing)) {
    return refused;
  }
  std::size_t fields = 0;
  for (begin += 2; begin < block.size();) {
    const std::size_t end = block.find("\r\n", begin);
    const std::string_view line = block.substr(begin, end - begin);
    if (line.empty()) {
      break;
    }
    if (++fields > limits.fields) {
      return refusal(431, absl::StrCat("the request has more than ", limits.fields, " headers"));
    }
    if (auto refused = refuse_field(line, framing)) {
      return refused;
    }
    begin = end + 2;
  }
  return refuse_framing(framing);
}

}  // namespace chasqui
