// Every stored attribute of a user has one value, so all operations of a request reduce to one ScimAttributes.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/json_codec.h"
#include "runtime/services/identity/scim_syntax.h"

namespace chasqui::api::scim_parser {
namespace {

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

// Entra ID sends booleans as "True" and "False".
bool is_boolean(const json::value& value, bool wanted) {
  return value.is_bool() ? value.get_bool() == wanted : lower_string(value) == (wanted ? "true" : "false");
}

// Collects the changes of one request. A null removes an attribute.
class Changes {
 public:
  Changes(ScimUpdateRequest& request, Mode mode)
      : request_(request), out_(*request.mutable_attributes()), mode_(mode) {}

  // An empty path stands for the user.
  absl::Status set(const std::string& path, const json::value& value) {
    for (const auto& [known, field] : string_fields) {
      if (path == known) return set_text(path, field, value);
    }
    if (path.empty() || path == "name") return set_members(path, value);
    if (path == "emails") return set_emails(value);
    std::string rest = path;
    if (const auto old = take_value_filter("emails", rest); old && (rest.empty() || rest == ".value"))
      return edit_email(*old, value.is_object() ? member_in_any_case(value, "value") : value);
    if (path == R"(emails[typeeq"work"])" || path == "emails[primaryeqtrue]")
      return set("emails.value", member_in_any_case(value, "value"));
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
    std::string sent;
    const absl::Status status = read_text(path, value, sent);
    return status.ok() ? set_from_text(field, sent, out_) : status;
  }

  // Unless this request has set the address, only the core can tell whether the filter matches.
  absl::Status edit_email(const std::string& old, const json::value& value) {
    if (out_.has_email())
      return absl::EqualsIgnoreCase(out_.email(), old) ? set("emails.value", value) : absl::OkStatus();
    ScimEmailEdit& edit = *request_.add_email_edits();
    edit.set_from(old);
    return read_text("emails.value", value, *edit.mutable_to());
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
    absl::Status status;
    for (const auto& member : value.get_object()) {
      if (mode_ == Mode::Whole && member.value().is_null()) continue;
      const std::string name = normalized(member.key());
      const std::string inner = path.empty() ? name : absl::StrCat(path, ".", name);
      status.Update(set(inner, member.value()));
    }
    return status;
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

  ScimUpdateRequest& request_;
  ScimAttributes& out_;
  Mode mode_;
};

}  // namespace

// An omitted externalId or `active` stays as it is: Okta omits the first, and the second must not reactivate anyone.
absl::Status read_user(bool is_patch, std::string_view body, ScimUpdateRequest& out) {
  for (const char* field : {"user_name", "display_name", "formatted_name", "given_name", "family_name", "email"}) {
    if (!is_patch) (void)set_from_text(field, "", *out.mutable_attributes());
  }
  return read_operations(is_patch, body, [&out](Mode mode, const std::string& path, const json::value& value) {
    return mode == Mode::Remove ? Changes(out, mode).set(path, json::value()) : Changes(out, mode).set(path, value);
  });
}

}  // namespace chasqui::api::scim_parser
