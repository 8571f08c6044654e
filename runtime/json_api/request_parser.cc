#include "runtime/json_api/request_parser.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "runtime/json_api/json_codec.h"
#include "runtime/outbound/encoding.h"
#include "runtime/outbound/slack_message.h"

namespace chasqui::api {
namespace {

using PathParameters = std::vector<std::pair<std::string_view, std::string_view>>;

std::string_view take_segment(std::string_view& path) {
  const std::string_view segment = path.substr(0, path.find('/'));
  path.remove_prefix(std::min(path.size(), segment.size() + 1));
  return segment;
}

// Ignores a trailing slash.
bool match_path(std::string_view pattern, std::string_view target, PathParameters* parameters) {
  std::string_view path = target.substr(0, target.find('?'));
  while (!pattern.empty() && !path.empty()) {
    const std::string_view expected = take_segment(pattern);
    const std::string_view given = take_segment(path);
    if (expected.starts_with('{') ? given.empty() : given != expected) return false;
    if (expected.starts_with('{') && parameters != nullptr)
      parameters->emplace_back(expected.substr(1, expected.size() - 2), given);
  }
  return pattern.empty() && path.empty();
}

absl::Status read_query(const Route& route, std::string_view query, Message& message) {
  for (const absl::string_view parameter : absl::StrSplit(text(query), '&', absl::SkipEmpty())) {
    if (has_body(route))
      return absl::InvalidArgumentError("this route has no query parameters: pass its fields in a JSON body");
    const std::pair<std::string, std::string> pair = absl::StrSplit(parameter, absl::MaxSplits('=', 1));
    const bool is_providers_own =
        route.operation == Operation::sso_callback && message.GetDescriptor()->FindFieldByName(pair.first) == nullptr;
    if (is_providers_own) continue;
    if (absl::Status status = set_from_text(pair.first, outbound::form_unescape(pair.second), message); !status.ok())
      return status;
  }
  return absl::OkStatus();
}

absl::Status read_body(std::string_view body, Message& message) {
  if (body.starts_with("\xEF\xBB\xBF")) body.remove_prefix(3);
  if (absl::StripAsciiWhitespace(text(body)).empty()) return absl::OkStatus();
  unsigned char buffer[2'048];
  boost::json::monotonic_resource memory(buffer);
  boost::json::error_code error;
  const boost::json::value value = boost::json::parse(body, error, &memory);
  if (error && !gateway::is_utf8(body)) return absl::InvalidArgumentError("the body is not UTF-8: save it as UTF-8");
  if (error)
    return absl::InvalidArgumentError(
        absl::StrCat("the body is not JSON (", error.message(), "): check its quotes, and write line breaks as \\n"));
  return value.is_object() ? set_from_json(value.get_object(), message)
                           : absl::InvalidArgumentError("the body must be a JSON object");
}

absl::Status read_slack_body(std::string_view body, Message& message) {
  const absl::StatusOr<std::string> converted = outbound::slack_text(body);
  return converted.ok() ? set_from_text("text", *converted, message) : converted.status();
}

}  // namespace

const Route* find_route(std::string_view method, std::string_view target, std::string& allowed) {
  for (const Route& route : routes()) {
    if (!match_path(route.path, target, nullptr)) continue;
    if (route.method == (method == "HEAD" ? "GET" : method)) return &route;
    absl::StrAppend(&allowed, allowed.empty() ? "" : ", ", text(route.method));
  }
  return nullptr;
}

bool has_body(const Route& route) {
  return route.method != "GET" && route.method != "DELETE";
}

absl::StatusOr<std::unique_ptr<Message>> parse_request(const Route& route, std::string_view target,
                                                       std::string_view body) {
  std::unique_ptr<Message> message(route.request->New());
  const bool is_hook = route.operation == Operation::post_hook;
  absl::Status status = is_hook ? read_slack_body(body, *message) : read_body(body, *message);
  if (const std::size_t mark = target.find('?'); mark != std::string_view::npos && !is_hook)
    status.Update(read_query(route, target.substr(mark + 1), *message));
  PathParameters parameters;
  (void)match_path(route.path, target, &parameters);
  for (const auto& [name, value] : parameters)
    status.Update(set_from_text(name, outbound::form_unescape(value), *message));
  if (!status.ok()) return status;
  if (message->IsInitialized()) return message;
  std::vector<std::string> missing;
  message->FindInitializationErrors(&missing);
  return absl::InvalidArgumentError(absl::StrCat("the required field \"", missing.front(), "\" is missing"));
}

}  // namespace chasqui::api
