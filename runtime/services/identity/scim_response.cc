#include "runtime/services/identity/scim_response.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "proto/api.pb.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/json_codec.h"

namespace chasqui::api {
namespace scim_writer {
namespace {

namespace json = boost::json;

constexpr char extension[] = "urn:chasqui:scim:2.0:User";

json::object with_schema(const char* schema) {
  json::object object;
  object["schemas"].emplace_array().emplace_back(schema);
  return object;
}

void set_unless_empty(json::object& object, const char* name, const std::string& value) {
  if (!value.empty()) object[name] = value;
}

std::string timestamp(std::int64_t time_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(time_ms), absl::UTCTimeZone());
}

json::object user_json(const ScimUser& user) {
  const ScimAttributes& attributes = user.attributes();
  json::object object = with_schema("urn:ietf:params:scim:schemas:core:2.0:User");
  object["schemas"].as_array().emplace_back(extension);
  object["id"] = absl::StrCat(user.id());
  set_unless_empty(object, "externalId", attributes.external_id());
  object["userName"] = attributes.user_name();
  set_unless_empty(object, "displayName", attributes.display_name());
  json::object name;
  set_unless_empty(name, "formatted", attributes.formatted_name());
  set_unless_empty(name, "givenName", attributes.given_name());
  set_unless_empty(name, "familyName", attributes.family_name());
  if (!name.empty()) object["name"] = std::move(name);
  if (!attributes.email().empty()) {
    json::object email{{"value", attributes.email()}, {"type", "work"}, {"primary", true}};
    object["emails"].emplace_array().emplace_back(std::move(email));
  }
  object["active"] = attributes.active();
  object[extension] = json::object{{"handle", user.handle()}, {"suspended", user.is_suspended()}};
  object["meta"] = json::object{{"resourceType", "User"},
                                {"created", timestamp(user.created_ms())},
                                {"lastModified", timestamp(user.modified_ms())},
                                {"location", user.location()}};
  return object;
}

json::object page_json(const ScimUserPage& page) {
  json::object object = with_schema("urn:ietf:params:scim:api:messages:2.0:ListResponse");
  object["totalResults"] = page.total();
  object["startIndex"] = page.start_index();
  object["itemsPerPage"] = page.items_size();
  json::array& resources = object["Resources"].emplace_array();
  for (const ScimUser& user : page.items()) resources.emplace_back(user_json(user));
  return object;
}

// Removes the type from `detail` if the parser has put it there. Returns an empty string if SCIM defines none.
std::string take_error_type(const std::string& code, unsigned status, std::string& detail) {
  if (status == 409) return "uniqueness";
  if (status != 400) return {};
  for (const std::string_view known : scim_error_types) {
    std::string type(known);
    if (!detail.starts_with(type + ": ")) continue;
    detail.erase(0, type.size() + 2);
    return type;
  }
  return code == "FAILED_PRECONDITION" ? "mutability" : "invalidValue";
}

}  // namespace
}  // namespace scim_writer

HttpResponse scim_response(const Route& route, const Message& message) {
  HttpResponse response{route.status, scim_media_type, "", {}};
  if (const auto* user = dynamic_cast<const ScimUser*>(&message)) {
    response.body = boost::json::serialize(scim_writer::user_json(*user));
    if (route.status == 201) response.fields.emplace_back("Location", user->location());
  } else if (const auto* page = dynamic_cast<const ScimUserPage*>(&message)) {
    response.body = boost::json::serialize(scim_writer::page_json(*page));
  } else {
    response.body = boost::json::serialize(to_json(message));
  }
  return response;
}

HttpResponse as_scim_error(HttpResponse response) {
  const boost::json::value original = outbound::parse_object(response.body).value_or(boost::json::value());
  std::string detail = outbound::string_member(original, "detail");
  const std::string type =
      scim_writer::take_error_type(outbound::string_member(original, "code"), response.status, detail);
  boost::json::object error = scim_writer::with_schema("urn:ietf:params:scim:api:messages:2.0:Error");
  error["status"] = absl::StrCat(response.status);
  scim_writer::set_unless_empty(error, "scimType", type);
  error["detail"] = detail;
  scim_writer::set_unless_empty(error, "reason", outbound::string_member(original, "reason"));
  response.content_type = scim_media_type;
  response.body = boost::json::serialize(error);
  return response;
}

}  // namespace chasqui::api
