#include "runtime/services/identity/scim_response.h"

#include <string>
#include <utility>

#include <algorithm>
#include <vector>
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "core/base/text.h"
#include "proto/api.pb.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/json_codec.h"
#include "runtime/services/identity/scim_syntax.h"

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

template <class Resource>
json::object meta_json(const char* type, const Resource& resource) {
  return json::object{{"resourceType", type},
                      {"created", timestamp(resource.created_ms())},
                      {"lastModified", timestamp(resource.modified_ms())},
                      {"location", resource.location()}};
}

json::object resource_json(const ScimUser& user) {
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
  object["meta"] = meta_json("User", user);
  return object;
}

json::object resource_json(const ScimGroup& group) {
  json::object object = with_schema("urn:ietf:params:scim:schemas:core:2.0:Group");
  object["id"] = group.id();
  set_unless_empty(object, "externalId", group.external_id());
  object["displayName"] = group.display_name();
  const std::string users = group.location().substr(0, group.location().rfind("Groups/")) + "Users/";
  json::array& members = object["members"].emplace_array();
  for (const std::uint64_t user : group.members())
    members.emplace_back(json::object{{"value", absl::StrCat(user)}, {"$ref", absl::StrCat(users, user)}});
  object["meta"] = meta_json("Group", group);
  return object;
}

// The query's `attributes` and `excludedAttributes`. They select whole attributes, also when they name a part of one.
class Projection {
 public:
  explicit Projection(std::string_view target) {
    for (const absl::string_view parameter : absl::StrSplit(text(target), absl::ByAnyChar("?&"))) {
      const std::pair<std::string, std::string> pair = absl::StrSplit(parameter, absl::MaxSplits('=', 1));
      const std::string name = scim_parser::normalized(pair.first);
      if (name != "attributes" && name != "excludedattributes") continue;
      const std::vector<std::string> paths =
          absl::StrSplit(outbound::form_unescape(pair.second), ',', absl::SkipEmpty());
      for (const std::string& path : paths)
        (name == "attributes" ? wanted_ : excluded_).push_back(scim_parser::normalized(path));
    }
  }

  [[nodiscard]] json::object of(json::object resource) const {
    json::object shown;
    for (auto& member : resource) {
      if (shows(scim_parser::normalized(member.key()))) shown[member.key()] = std::move(member.value());
    }
    return shown;
  }

 private:
  [[nodiscard]] bool shows(const std::string& name) const {
    if (name == "id" || name == "schemas" || name == "username") return true;
    const auto selects = [&name](const std::string& path) { return path.starts_with(name); };
    return (wanted_.empty() || std::ranges::any_of(wanted_, selects)) && std::ranges::count(excluded_, name) == 0;
  }

  std::vector<std::string> wanted_;
  std::vector<std::string> excluded_;
};

template <class Resource>
void write_resource(const Resource& resource, const Projection& projection, HttpResponse& response) {
  response.body = json::serialize(projection.of(resource_json(resource)));
  if (response.status == 201) response.fields.emplace_back("Location", resource.location());
}

template <class Page>
json::object page_json(const Page& page, const Projection& projection) {
  json::object object = with_schema("urn:ietf:params:scim:api:messages:2.0:ListResponse");
  object["totalResults"] = page.total();
  object["startIndex"] = page.start_index();
  object["itemsPerPage"] = page.items_size();
  json::array& resources = object["Resources"].emplace_array();
  for (const auto& item : page.items()) resources.emplace_back(projection.of(resource_json(item)));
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

HttpResponse scim_response(const Route& route, std::string_view target, const Message& message) {
  HttpResponse response{route.status, scim_media_type, "", {}};
  const scim_writer::Projection projection(target);
  if (const auto* user = dynamic_cast<const ScimUser*>(&message)) {
    scim_writer::write_resource(*user, projection, response);
  } else if (const auto* group = dynamic_cast<const ScimGroup*>(&message)) {
    scim_writer::write_resource(*group, projection, response);
  } else if (const auto* users = dynamic_cast<const ScimUserPage*>(&message)) {
    response.body = boost::json::serialize(scim_writer::page_json(*users, projection));
  } else if (const auto* groups = dynamic_cast<const ScimGroupPage*>(&message)) {
    response.body = boost::json::serialize(scim_writer::page_json(*groups, projection));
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
