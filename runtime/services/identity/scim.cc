#include "runtime/services/identity/scim.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "proto/api.pb.h"
#include "runtime/formats/encoding.h"
#include "runtime/services/identity/scim_syntax.h"

namespace chasqui::api {
namespace scim_parser {
namespace {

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

template <class Request>
bool add_term(ScimTerm::Attribute attribute, const std::string& value, Request& request) {
  ScimTerm& term = *request.add_terms();
  term.set_attribute(attribute);
  term.set_value(value);
  return true;
}

// These two return false if the resource cannot be found by that attribute.
bool add_condition(const std::string& attribute, const std::string& value, ScimListRequest& request) {
  if (attribute == "id") return add_term(ScimTerm::ID, value, request);
  if (attribute.ends_with("manager") || attribute.ends_with("manager.value"))
    return add_term(ScimTerm::MANAGER, value, request);
  if (attribute == "username") request.add_conditions()->set_user_name(value);
  if (attribute == "externalid") request.add_conditions()->set_external_id(value);
  return attribute == "username" || attribute == "externalid";
}

bool add_condition(const std::string& attribute, const std::string& value, ScimGroupListRequest& request) {
  if (attribute == "id") return add_term(ScimTerm::ID, value, request);
  if (attribute == "displayname") return add_term(ScimTerm::DISPLAY_NAME, value, request);
  if (attribute == "externalid") return add_term(ScimTerm::EXTERNAL_ID, value, request);
  return (attribute == "members" || attribute == "members.value" || attribute == "members[value") &&
         add_term(ScimTerm::MEMBER, value, request);
}

template <class Request>
bool read_condition(std::string_view& rest, Request& request) {
  const std::string attribute = normalized(take_token(rest));
  if (normalized(take_token(rest)) != "eq") return false;
  json::error_code ignored;
  const json::value value = json::parse(take_token(rest), ignored);
  if (attribute.ends_with("[value") && take_token(rest) != "]") return false;
  std::string sent;
  return value.is_string() && read_text("", value, sent).ok() && add_condition(attribute, sent, request);
}

template <class Request>
absl::Status read_filter(const std::string& filter, Request& request) {
  constexpr int conditions_max = 8;
  std::string_view rest = filter;
  for (int count = 0; count < conditions_max && read_condition(rest, request); ++count) {
    const std::string_view joint = take_token(rest);
    if (joint.empty()) return absl::OkStatus();
    if (normalized(joint) != "and") break;
  }
  return error("invalidFilter", absl::StrCat("the filter ", outbound::quote_value(filter), " is not supported: use ",
                                             std::is_same_v<Request, ScimListRequest> ? "userName" : "displayName",
                                             R"( eq "VALUE" or externalId eq "VALUE")"));
}

// Other parameters are ignored, such as the flags that Entra ID appends to the base URL.
template <class Request>
absl::Status read_list_query(std::string_view query, Request& request) {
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

// A refused request that deactivates its user goes on to the core, which applies that part and returns the error.
absl::Status read_user_update(bool is_patch, std::string_view body, ScimUpdateRequest& request) {
  absl::Status status = read_user(is_patch, body, request);
  if (status.ok() || !request.attributes().has_active() || request.attributes().active()) return status;
  request.set_refusal(std::string(status.message()));
  return absl::OkStatus();
}

// Likewise for a refused request that may remove members.
absl::Status read_group_update(bool is_patch, std::string_view body, ScimGroupUpdateRequest& request) {
  absl::Status status = read_group(is_patch, body, *request.mutable_change());
  if (status.ok() || (!request.change().replaces_members() && request.change().removed().empty())) return status;
  request.set_refusal(std::string(status.message()));
  return absl::OkStatus();
}

}  // namespace
}  // namespace scim_parser

absl::Status read_scim_request(const Route& route, std::string_view target, std::string_view body,
                               google::protobuf::Message& message) {
  const std::size_t mark = target.find('?');
  const std::string_view query = mark == std::string_view::npos ? "" : target.substr(mark + 1);
  const bool is_patch = route.method == "PATCH";
  if (auto* list = dynamic_cast<ScimListRequest*>(&message)) return scim_parser::read_list_query(query, *list);
  if (auto* list = dynamic_cast<ScimGroupListRequest*>(&message)) return scim_parser::read_list_query(query, *list);
  if (auto* update = dynamic_cast<ScimUpdateRequest*>(&message))
    return scim_parser::read_user_update(is_patch, body, *update);
  if (auto* update = dynamic_cast<ScimGroupUpdateRequest*>(&message))
    return scim_parser::read_group_update(is_patch, body, *update);
  if (auto* creation = dynamic_cast<ScimGroupCreateRequest*>(&message))
    return scim_parser::read_group(false, body, *creation->mutable_change());
  auto* creation = dynamic_cast<ScimCreateRequest*>(&message);
  if (creation == nullptr) return absl::OkStatus();
  ScimUpdateRequest user;
  absl::Status status = scim_parser::read_user(false, body, user);
  creation->mutable_attributes()->Swap(user.mutable_attributes());
  return status;
}

}  // namespace chasqui::api
