#include "runtime/services/identity/oidc_claims.h"

#include <array>
#include <boost/json/serialize.hpp>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/formats/encoding.h"

namespace chasqui::outbound {
namespace {

constexpr const char* kLogDetailPayload = "chasqui/log_detail";

const json::value& find_by_path(const json::value& claims, std::string_view path) {
  const json::value* level = &claims;
  while (member(*level, path).is_null()) {
    std::size_t dot = path.rfind('.');
    while (dot != std::string_view::npos && !member(*level, path.substr(0, dot)).is_object())
      dot = path.substr(0, dot).rfind('.');
    if (dot == std::string_view::npos) break;
    level = &member(*level, path.substr(0, dot));
    path.remove_prefix(dot + 1);
  }
  return member(*level, path);
}

std::string quote_list(const std::vector<std::string>& items) {
  constexpr std::size_t items_max = 20;
  constexpr std::size_t item_bytes_max = 80;
  std::string list = "[";
  for (std::size_t i = 0; i < items.size() && i < items_max; ++i)
    absl::StrAppend(&list, i == 0 ? "" : ", ", quote_value(items[i], item_bytes_max));
  if (items.size() > items_max) absl::StrAppend(&list, " and ", items.size() - items_max, " more");
  return list + "]";
}

// Of an object, only the keys are shown, because its members may be personal data that no setting names.
std::string describe_claim_value(const json::value& value) {
  const auto item_text = [](const json::value& item) -> std::string {
    if (item.is_structured()) return item.is_object() ? "{...}" : "[...]";
    return item.is_string() ? std::string(item.get_string().data(), item.get_string().size()) : json::serialize(item);
  };
  std::vector<std::string> items;
  if (value.is_object()) {
    for (const auto& entry : value.get_object()) items.emplace_back(entry.key().data(), entry.key().size());
    return "an object with the keys " + quote_list(items);
  }
  if (!value.is_array()) return value.is_string() ? quote_value(item_text(value)) : item_text(value);
  for (const json::value& item : value.get_array()) items.push_back(item_text(item));
  return quote_list(items);
}

std::string describe_claim(const UserClaims& claims, const std::string& name) {
  const std::string claim = "the claim " + quote_value(name);
  if (claims.has(name)) return absl::StrCat(claim, " is ", describe_claim_value(claims.find(name)));
  // OpenID Connect Core, section 5.6.2. Chasqui does not fetch such claims.
  if (!member(claims.find("_claim_names"), name).is_null()) {
    return claim +
           " was replaced by a reference in _claim_names, as Entra ID does for a user in more than 200 groups: require "
           "an app role instead";
  }
  constexpr std::array<std::string_view, 8> protocol_claims{"at_hash", "aud", "azp", "exp",
                                                            "iat",     "iss", "nbf", "nonce"};
  std::set<std::string> names;
  for (const json::value* source : {&claims.id_token, &claims.userinfo}) {
    if (!source->is_object()) continue;
    for (const auto& entry : source->get_object()) names.emplace(entry.key().data(), entry.key().size());
  }
  for (const std::string_view uninteresting : protocol_claims) names.erase(std::string(uninteresting));
  return absl::StrCat(claim, " is missing, and the provider sent ",
                      quote_list(std::vector<std::string>(names.begin(), names.end())));
}

absl::Status refuse_claim(const UserClaims& claims, const std::string& name, const std::string& subject_claim,
                          const std::string& message) {
  const std::string subject = quote_value(claims.subject(subject_claim), kSubjectBytesMax);
  return with_log_detail(absl::PermissionDeniedError(message),
                         absl::StrCat("for ", subject_claim, " ", subject, ", ", describe_claim(claims, name)));
}

}  // namespace

RequiredClaim::RequiredClaim(const std::string& setting) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(setting, absl::MaxSplits('=', 1));
  name = std::string(absl::StripAsciiWhitespace(parts.first));
  value = std::string(absl::StripAsciiWhitespace(parts.second));
}

const json::value& UserClaims::find(std::string_view name) const {
  const json::value& signed_value = find_by_path(id_token, name);
  return signed_value.is_null() ? find_by_path(userinfo, name) : signed_value;
}

std::string UserClaims::text_of(std::string_view name) const {
  const json::string* found = find(name).if_string();
  return found != nullptr ? std::string(found->data(), found->size()) : std::string();
}

std::string UserClaims::subject(std::string_view name) const {
  const json::value& found = find(name);
  if (found.is_int64() || found.is_uint64()) return json::serialize(found);
  const std::string value = text_of(name);
  return value.size() <= kSubjectBytesMax ? value : std::string();
}

std::optional<std::vector<std::string>> UserClaims::values_of(std::string_view name) const {
  const json::value& found = find(name);
  std::vector<std::string> values;
  if (found.is_string()) {
    values.push_back(text_of(name));
  } else if (found.is_array() && found.get_array().size() <= kClaimValuesMax) {
    for (const json::value& item : found.get_array()) {
      if (item.is_string()) values.emplace_back(item.get_string().data(), item.get_string().size());
    }
  } else if (!found.is_null() || !member(find("_claim_names"), name).is_null()) {
    return std::nullopt;
  }
  return values;
}

absl::Status UserClaims::check_subject(const std::string& name) const {
  if (!subject(name).empty()) return absl::OkStatus();
  return refuse_claim(*this, name, "sub",
                      absl::StrCat("the identity provider sent no claim ", quote_value(name), " of 1 to ",
                                   kSubjectBytesMax, " bytes: ask the operator to check oidc.subject_claim"));
}

absl::Status UserClaims::check(const RequiredClaim& required, const std::string& subject_claim) const {
  const json::value& actual = find(required.name);
  if (actual.is_bool() ? required.value == json::serialize(actual) : has_string(actual, required.value))
    return absl::OkStatus();
  return refuse_claim(
      *this, required.name, subject_claim,
      absl::StrCat("your account's claim ", quote_value(required.name), actual.is_null() ? " is missing, so it" : "",
                   " does not match oidc.required_claim: ask an administrator for access"));
}

absl::Status with_log_detail(absl::Status status, const std::string& detail) {
  if (!detail.empty()) status.SetPayload(kLogDetailPayload, absl::Cord(detail));
  return status;
}

std::string log_detail_of(const absl::Status& status) {
  return std::string(status.GetPayload(kLogDetailPayload).value_or(absl::Cord()));
}

std::string describe_oauth_error(std::string_view error, std::string_view description) {
  constexpr std::size_t error_bytes_max = 80;
  constexpr std::size_t description_bytes_max = 300;
  if (error.empty() && description.empty()) return "";
  return absl::StrCat("error ", quote_value(error, error_bytes_max), ", error_description ",
                      quote_value(description, description_bytes_max));
}

}  // namespace chasqui::outbound
