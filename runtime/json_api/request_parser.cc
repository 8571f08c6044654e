#include "runtime/json_api/request_parser.h"

#include <sodium.h>
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "proto/api.pb.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/json_codec.h"
#include "runtime/formats/json_syntax.h"
#include "runtime/services/bots/slack_message.h"
#include "runtime/services/identity/scim.h"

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

// The memory of a parse that contains passwords.
class WipedMemory final : public boost::json::memory_resource {
 public:
  WipedMemory() = default;
  WipedMemory(const WipedMemory&) = delete;
  WipedMemory& operator=(const WipedMemory&) = delete;
  ~WipedMemory() override {
    for (auto& block : blocks_) sodium_memzero(block.data(), block.size() * sizeof(std::max_align_t));
  }

 private:
  void* do_allocate(std::size_t bytes, std::size_t /*alignment*/) override {
    return blocks_.emplace_back(bytes / sizeof(std::max_align_t) + 1).data();
  }
  void do_deallocate(void* /*block*/, std::size_t /*bytes*/, std::size_t /*alignment*/) override {}
  [[nodiscard]] bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }

  std::vector<std::vector<std::max_align_t>> blocks_;
};

// The released clients of the account routes may send unknown members, and 3.0 for a device ID.
absl::Status apply_released_tolerance(const Message& message, boost::json::object& object) {
  for (auto member = object.begin(); member != object.end();) {
    const FieldDescriptor* field = message.GetDescriptor()->FindFieldByName(std::string(member->key()));
    if (field == nullptr) {
      member = object.erase(member);
      continue;
    }
    boost::json::value& value = (member++)->value();
    // A null must not turn a dry run into a deletion.
    if (value.is_null() && field->type() == FieldDescriptor::TYPE_BOOL)
      return absl::InvalidArgumentError(absl::StrCat("\"", field->name(), "\" must be true or false"));
    boost::json::error_code is_inexact;
    const std::int64_t number = value.to_number<std::int64_t>(is_inexact);
    if (!is_inexact) value = number;
  }
  return absl::OkStatus();
}

Secret take_secret(boost::json::object& object, boost::json::string_view name) {
  boost::json::value* value = object.if_contains(name);
  if (value == nullptr || !value->is_string()) return {};
  Secret secret({value->get_string().data(), value->get_string().size()});
  value->get_string().clear();
  return secret;
}

absl::Status read_json(const Route& route, std::string_view body, Message& message, Passwords& passwords) {
  if (body.starts_with("\xEF\xBB\xBF")) body.remove_prefix(3);
  if (absl::StripAsciiWhitespace(text(body)).empty()) return absl::OkStatus();
  const bool is_secret = has_password(route);
  WipedMemory wiped;
  unsigned char buffer[2'048];
  boost::json::monotonic_resource plain(buffer);
  boost::json::parser parser(is_secret ? boost::json::storage_ptr(&wiped) : boost::json::storage_ptr());
  parser.reset(is_secret ? boost::json::storage_ptr(&wiped) : boost::json::storage_ptr(&plain));
  boost::json::error_code error;
  parser.write(body.data(), body.size(), error);
  if (error) {
    const absl::Status syntax = outbound::check_json_syntax(body);
    if (!syntax.ok()) return absl::InvalidArgumentError(absl::StrCat("the body is not JSON at ", syntax.message()));
    return absl::InvalidArgumentError(absl::StrCat("the body's JSON cannot be read: ", error.message()));
  }
  boost::json::value value = parser.release();
  if (!value.is_object()) return absl::InvalidArgumentError("the body must be a JSON object");
  boost::json::object& object = value.get_object();
  if (route.is_account_route()) {
    if (absl::Status status = apply_released_tolerance(message, object); !status.ok()) return status;
  }
  if (is_secret) passwords = {take_secret(object, "password"), take_secret(object, "new_password")};
  return set_from_json(object, message);
}

absl::Status read_slack_body(std::string_view body, Message& message) {
  bool mentions_everyone = false;
  const absl::StatusOr<std::string> converted = outbound::slack_text(body, &mentions_everyone);
  if (!converted.ok()) return converted.status();
  if (mentions_everyone) dynamic_cast<HookRequest&>(message).set_mentions_everyone(true);
  return set_from_text("text", *converted, message);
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

bool has_password(const Route& route) {
  return route.request->GetDescriptor()->FindFieldByName("password") != nullptr;
}

absl::StatusOr<std::unique_ptr<Message>> parse_request(const Route& route, std::string_view target,
                                                       std::string_view body, Passwords* passwords) {
  Passwords discarded;
  std::unique_ptr<Message> message(route.request->New());
  const bool is_hook = route.operation == Operation::post_hook;
  const bool is_scim = route.access == Access::Scim;
  absl::Status status = is_scim   ? read_scim_request(route, target, body, *message)
                        : is_hook ? read_slack_body(body, *message)
                                  : read_json(route, body, *message, passwords != nullptr ? *passwords : discarded);
  if (const std::size_t mark = target.find('?');
      mark != std::string_view::npos && !is_hook && !is_scim && !route.is_account_route())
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
