#include "runtime/services/bots/hook_body.h"

#include <boost/json/parse.hpp>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/text.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/json_syntax.h"

namespace chasqui::outbound {
namespace {

absl::Status no_hook_object() {
  return absl::InvalidArgumentError(
      R"(the body has no JSON object: send {"text": "Hello"}, directly or in the form field "payload")");
}

absl::StatusOr<json::value> parse_hook_object(absl::string_view source, std::string_view subject) {
  absl::StatusOr<json::value> value = parse_repaired(std_view(source), subject);
  if (value.ok() && !value->is_object()) return no_hook_object();
  return value;
}

bool names_payload(absl::string_view headers) {
  for (absl::string_view parameter : absl::StrSplit(headers, absl::ByAnyChar(";\n"))) {
    parameter = absl::StripAsciiWhitespace(parameter);
    if (parameter == R"(name="payload")" || parameter == "name=payload") return true;
  }
  return false;
}

// The first line of a multipart body is its boundary (RFC 2046).
std::optional<absl::string_view> multipart_payload(absl::string_view body) {
  constexpr std::size_t boundary_line_bytes_max = 72;
  const absl::string_view boundary = absl::StripTrailingAsciiWhitespace(body.substr(0, body.find('\n')));
  if (boundary.size() > boundary_line_bytes_max) return std::nullopt;
  for (const absl::string_view part : absl::StrSplit(body, absl::StrCat("\r\n", boundary))) {
    const std::size_t headers_end = part.find("\r\n\r\n");
    if (headers_end != absl::string_view::npos && names_payload(part.substr(0, headers_end)))
      return part.substr(headers_end + 4);
  }
  return std::nullopt;
}

}  // namespace

absl::StatusOr<json::value> parse_repaired(std::string_view source, std::string_view subject) {
  source = std_view(absl::StripTrailingAsciiWhitespace(absl::StripPrefix(text(source), "\xEF\xBB\xBF")));
  boost::system::error_code error;
  if (json::value value = json::parse(source, error); !error) return value;
  const absl::StatusOr<std::string> repaired = repair_json(source);
  if (!repaired.ok())
    return absl::InvalidArgumentError(absl::StrCat(text(subject), " is not JSON at ", repaired.status().message()));
  error.clear();
  return json::parse(*repaired, error);  // null if Boost.JSON still refuses it
}

absl::StatusOr<json::value> parse_hook_body(std::string_view body) {
  constexpr char form_field[] = R"(the form field "payload")";
  const absl::string_view content = absl::StripAsciiWhitespace(absl::StripPrefix(text(body), "\xEF\xBB\xBF"));
  if (absl::StartsWith(content, "{")) return parse_hook_object(text(body), "the body");
  if (absl::StartsWith(content, "--")) {
    const std::optional<absl::string_view> payload = multipart_payload(content);
    if (payload) return parse_hook_object(*payload, form_field);
  }
  // `curl -d 'payload={...}'` does not encode the JSON, so "+" and "&" in it are literal.
  absl::StatusOr<json::value> unencoded = no_hook_object();
  if (absl::string_view rest = content; absl::ConsumePrefix(&rest, "payload="))
    unencoded = parse_hook_object(rest, form_field);
  if (unencoded.ok()) return unencoded;
  for (absl::string_view field : absl::StrSplit(content, '&')) {
    if (!absl::ConsumePrefix(&field, "payload=")) continue;
    absl::StatusOr<json::value> decoded = parse_hook_object(form_unescape(std_view(field)), form_field);
    if (decoded.ok() || !absl::StartsWith(content, R"(payload={")")) return decoded;
    break;
  }
  return unencoded;
}

}  // namespace chasqui::outbound
