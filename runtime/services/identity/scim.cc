#include "runtime/services/identity/scim.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "proto/api.pb.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/json_codec.h"

namespace chasqui::api {
namespace scim_parser {
namespace {

namespace json = boost::json;

// The paths of the stored strings, as normalized() returns them, and their fields in ScimAttributes.
constexpr std::pair<std::string_view, std::string_view> string_fields[] = {{"username", "user_name"},
                                                                           {"externalid", "external_id"},
                                                                           {"displayname", "display_name"},
                                                                           {"name.formatted", "formatted_name"},
                                                                           {"name.givenname", "given_name"},
                                                                           {"name.familyname", "family_name"},
                                                                           {"emails.value", "email"},
                                                                           {R"(emails[typeeq"work"].value)", "email"},
                                                                           {"emails[primaryeqtrue].value", "email"}};

// Providers send these by default. To refuse them would also refuse a deactivation in the same request.
constexpr std::string_view ignored_attributes[] = {
    "addresses",       "emails", "entitlements", "groups",   "id",           "ims",    "locale",
    "manager",         "meta",   "name",         "nickname", "phonenumbers", "photos", "preferredlanguage",
    "profileurl",      "roles",  "schemas",      "timezone", "title",        "urn",    "usertype",
    "x509certificates"};

absl::Status error(const char* type, const std::string& detail) {
  return absl::InvalidArgumentError(absl::StrCat(type, ": ", detail));
}

// Names ignore case, and may begin with the ID of their schema.
std::string normalized(std::string_view path) {
  std::string lower = absl::AsciiStrToLower(text(path));
  std::erase(lower, ' ');
  absl::string_view rest = lower;
  if (absl::ConsumePrefix(&rest, "urn:ietf:params:scim:schemas:core:2.0:user")) absl::ConsumePrefix(&rest, ":");
  return std::string(rest);
}

// Returns a JSON null if there is no such member.
const json::value& member_in_any_case(const json::value& object, const char* name) {
  if (object.is_object()) {
    for (const auto& member : object.get_object()) {
      if (absl::EqualsIgnoreCase(text(member.key()), name)) return member.value();
    }
  }
  return outbound::member(object, name);
}

// Returns an empty string for any other type.
std::string lower_string(const json::value& value) {
  return value.is_string() ? absl::AsciiStrToLower(text(value.get_string())) : std::string();
}

bool is_storable(std::string_view value) {
  return gateway::is_utf8(value) && value.find('\0') == std::string_view::npos;
}

// Entra ID sends booleans as "True" and "False".
bool is_boolean(const json::value& value, bool wanted) {
  return value.is_bool() ? value.get_bool() == wanted : lower_string(value) == (wanted ? "true" : "false");
}

// Collects the changes of one request. A null removes an attribute.
class Changes {
 public:
  enum class Mode : std::uint8_t { Whole, Add, Replace };

  Changes(ScimAttributes& out, Mode mode) : out_(out), mode_(mode) {}

  // An empty path stands for the user.
  absl::Status set(const std::string& path, const json::value& value) {
    for (const auto& [known, field] : string_fields) {
      if (path == known) return set_text(path, field, value);
    }
    if (path.empty() || path == "name") return set_members(path, value);
    if (path == "emails") return set_emails(value);
    if (path == R"(emails[typeeq"work"])") return set("emails.value", member_in_any_case(value, "value"));
    if (path == "active") {
      if (!is_boolean(value, true) && !is_boolean(value, false))
        return absl::InvalidArgumentError("active must be true or false");
      out_.set_active(is_boolean(value, true));
      return absl::OkStatus();
    }
    if (mode_ == Mode::Whole) return absl::OkStatus();  // Okta sends a placeholder password with every new user
    if (path == "password") return error("mutability", "SCIM cannot set a password: turn off password sync");
    const std::string attribute = path.substr(0, path.find_first_of(".[:"));
    if (std::ranges::count(ignored_attributes, std::string_view(attribute)) > 0) return absl::OkStatus();
    return error("invalidPath",
                 absl::StrCat(outbound::quote_value(path), " is not an attribute of a user: remove its mapping"));
  }

 private:
  absl::Status set_text(const std::string& path, std::string_view field, const json::value& value) {
    if (value.is_null()) return set_from_text(field, "", out_);
    if (!value.is_string() || !is_storable(value.get_string()))
      return absl::InvalidArgumentError(absl::StrCat(path, " must be a string without NUL characters"));
    return set_from_text(field, value.get_string(), out_);
  }

  absl::Status set_members(const std::string& path, const json::value& value) {
    if (value.is_null() && !path.empty()) {
      out_.set_formatted_name("");
      out_.set_given_name("");
      out_.set_family_name("");
      return absl::OkStatus();
    }
    if (!value.is_object())
      return absl::InvalidArgumentError(path.empty() ? "without a path, value must be an object"
                                                     : "name must be an object");
    for (const auto& member : value.get_object()) {
      if (mode_ == Mode::Whole && member.value().is_null()) continue;
      const std::string name = normalized(member.key());
      const std::string inner = path.empty() ? name : absl::StrCat(path, ".", name);
      if (absl::Status status = set(inner, member.value()); !status.ok()) return status;
    }
    return absl::OkStatus();
  }

  // Keeps the work address. An address without a type counts as one, and the primary address is preferred.
  absl::Status set_emails(const json::value& value) {
    if (mode_ != Mode::Add) out_.set_email("");
    if (value.is_null()) return absl::OkStatus();
    if (!value.is_array()) return absl::InvalidArgumentError("emails must be an array");
    const json::value* chosen = nullptr;
    for (const json::value& email : value.get_array()) {
      if (!email.is_object()) return absl::InvalidArgumentError("each item of emails must be an object with a value");
      const std::string type = lower_string(member_in_any_case(email, "type"));
      const bool is_better = chosen == nullptr || is_boolean(member_in_any_case(email, "primary"), true);
      if (is_better && (type.empty() || type == "work")) chosen = &email;
    }
    return chosen != nullptr ? set("emails.value", member_in_any_case(*chosen, "value")) : absl::OkStatus();
  }

  ScimAttributes& out_;
  Mode mode_;
};

// An omitted externalId or `active` stays as it is: Okta omits the first, and the second must not reactivate anyone.
absl::Status read_user(const json::value& user, ScimAttributes& out) {
  for (const char* field : {"user_name", "display_name", "formatted_name", "given_name", "family_name", "email"})
    (void)set_from_text(field, "", out);
  return Changes(out, Changes::Mode::Whole).set("", user);
}

absl::Status read_operation(const json::value& operation, ScimAttributes& out) {
  const std::string op = lower_string(member_in_any_case(operation, "op"));
  if (op != "add" && op != "replace" && op != "remove")
    return error("invalidSyntax", "the op of each operation must be add, replace or remove");
  const json::value& sent_path = member_in_any_case(operation, "path");
  if (!sent_path.is_null() && !sent_path.is_string()) return error("invalidPath", "path must be a string");
  const std::string path = normalized(lower_string(sent_path));
  Changes changes(out, op == "add" ? Changes::Mode::Add : Changes::Mode::Replace);
  if (op != "remove") return changes.set(path, member_in_any_case(operation, "value"));
  return path.empty() ? error("noTarget", "remove needs a path") : changes.set(path, json::value());
}

absl::Status read_body(const Route& route, std::string_view body, ScimAttributes& out) {
  if (body.starts_with("\xEF\xBB\xBF")) body.remove_prefix(3);
  const std::optional<json::value> value = outbound::parse_object(body);
  if (!value) return error("invalidSyntax", "the body must be a JSON object in UTF-8");
  if (route.method != "PATCH") return read_user(*value, out);
  const json::array* operations = member_in_any_case(*value, "Operations").if_array();
  if (operations == nullptr || operations->empty())
    return error("invalidSyntax", "Operations must be an array of one or more operations");
  for (const json::value& operation : *operations) {
    if (absl::Status status = read_operation(operation, out); !status.ok()) return status;
  }
  return absl::OkStatus();
}

// Removes the next token from `rest`: a JSON string with its quotes, or else everything up to a space.
std::string_view take_token(std::string_view& rest) {
  rest.remove_prefix(std::min(rest.find_first_not_of(' '), rest.size()));
  std::size_t end = rest.find(' ');
  if (rest.starts_with('"')) {
    end = 1;
    while (end < rest.size() && rest[end] != '"') end += rest[end] == '\\' ? 2U : 1U;
    ++end;
  }
  const std::string_view token = rest.substr(0, end);
  rest.remove_prefix(token.size());
  return token;
}

bool read_condition(std::string_view& rest, ScimAttributes& condition) {
  const std::string attribute = normalized(take_token(rest));
  if (attribute != "username" && attribute != "externalid") return false;
  if (normalized(take_token(rest)) != "eq") return false;
  json::error_code ignored;
  const json::value value = json::parse(take_token(rest), ignored);
  return value.is_string() && Changes(condition, Changes::Mode::Replace).set(attribute, value).ok();
}

absl::Status read_filter(const std::string& filter, ScimListRequest& request) {
  constexpr int conditions_max = 8;
  std::string_view rest = filter;
  while (request.conditions_size() < conditions_max && read_condition(rest, *request.add_conditions())) {
    const std::string_view joint = take_token(rest);
    if (joint.empty()) return absl::OkStatus();
    if (normalized(joint) != "and") break;
  }
  return error("invalidFilter", absl::StrCat("the filter ", outbound::quote_value(filter),
                                             R"( is not supported: use userName eq "VALUE" or externalId eq "VALUE")"));
}

// Other parameters are ignored, such as the flags that Entra ID appends to the base URL.
absl::Status read_list_query(std::string_view query, ScimListRequest& request) {
  for (const absl::string_view parameter : absl::StrSplit(text(query), '&')) {
    const std::pair<std::string, std::string> pair = absl::StrSplit(parameter, absl::MaxSplits('=', 1));
    const std::string name = absl::AsciiStrToLower(pair.first);
    const std::string value = outbound::form_unescape(pair.second);
    if (name == "filter") {
      if (absl::Status status = read_filter(value, request); !status.ok()) return status;
    } else if (name == "startindex" || name == "count") {
      std::int64_t number = 0;
      if (!absl::SimpleAtoi(value, &number))
        return absl::InvalidArgumentError(absl::StrCat(pair.first, " must be an integer"));
      const auto clamped = static_cast<std::uint32_t>(std::clamp<std::int64_t>(number, 0, UINT32_MAX));
      name == "count" ? request.set_count(clamped) : request.set_startindex(clamped);
    }
  }
  return absl::OkStatus();
}

}  // namespace
}  // namespace scim_parser

absl::Status read_scim_request(const Route& route, std::string_view target, std::string_view body, Message& message) {
  if (auto* list = dynamic_cast<ScimListRequest*>(&message)) {
    const std::size_t mark = target.find('?');
    return scim_parser::read_list_query(mark == std::string_view::npos ? "" : target.substr(mark + 1), *list);
  }
  if (auto* creation = dynamic_cast<ScimCreateRequest*>(&message))
    return scim_parser::read_body(route, body, *creation->mutable_attributes());
  if (auto* update = dynamic_cast<ScimUpdateRequest*>(&message))
    return scim_parser::read_body(route, body, *update->mutable_attributes());
  return absl::OkStatus();
}

}  // namespace chasqui::api
