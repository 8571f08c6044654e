// The documents from which a SCIM client learns what the server supports (RFC 7643, sections 5 to 7).
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/api/handlers.h"

namespace chasqui::api {
namespace {

constexpr char scim_core_schema_id[] = "urn:ietf:params:scim:schemas:core:2.0:User";
constexpr char scim_group_schema_id[] = "urn:ietf:params:scim:schemas:core:2.0:Group";
constexpr char scim_own_schema_id[] = "urn:chasqui:scim:2.0:User";

constexpr char scim_features[] = R"({
  "schemas": ["urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig"],
  "patch": {"supported": true},
  "bulk": {"supported": false, "maxOperations": 0, "maxPayloadSize": 0},
  "filter": {"supported": true, "maxResults": 200},
  "changePassword": {"supported": false},
  "sort": {"supported": false},
  "etag": {"supported": false},
  "authenticationSchemes": [
    {"type": "oauthbearertoken", "name": "Bot token", "description": "A bot token with the scope scim."}],
  "meta": {"resourceType": "ServiceProviderConfig"}})";

constexpr char scim_user_type[] = R"({
  "schemas": ["urn:ietf:params:scim:schemas:core:2.0:ResourceType"],
  "id": "User",
  "name": "User",
  "endpoint": "/Users",
  "schema": "urn:ietf:params:scim:schemas:core:2.0:User",
  "schemaExtensions": [{"schema": "urn:chasqui:scim:2.0:User", "required": false}],
  "meta": {"resourceType": "ResourceType"}})";

constexpr char scim_group_type[] = R"({
  "schemas": ["urn:ietf:params:scim:schemas:core:2.0:ResourceType"],
  "id": "Group",
  "name": "Group",
  "endpoint": "/Groups",
  "schema": "urn:ietf:params:scim:schemas:core:2.0:Group",
  "meta": {"resourceType": "ResourceType"}})";

struct ScimSchemaAttribute {
  const char* name = "";
  const char* type = "string";
  const char* mutability = "readWrite";
  bool is_key = false;
  bool is_list = false;
  bool refers_to_user = false;
  std::string parts = {};  // the JSON of its sub-attributes
};

std::string scim_attribute_list(std::initializer_list<ScimSchemaAttribute> attributes) {
  const auto append = [](std::string* out, const ScimSchemaAttribute& one) {
    absl::StrAppend(out, R"({"name":")", one.name, R"(","type":")", one.type, R"(","mutability":")", one.mutability,
                    R"(","multiValued":)", one.is_list ? "true" : "false", R"(,"caseExact":false,"returned":)",
                    std::string_view(one.name) == "userName" ? R"("always",)" : R"("default",)",
                    one.is_key ? R"("required":true,"uniqueness":"server")" : R"("required":false,"uniqueness":"none")",
                    one.refers_to_user ? R"(,"referenceTypes":["User"])" : "",
                    one.parts.empty() ? "" : R"(,"subAttributes":)", one.parts, "}");
  };
  return absl::StrCat("[", absl::StrJoin(attributes, ",", append), "]");
}

std::string scim_schema(const char* id, const char* name, const std::string& attributes) {
  return absl::StrCat(R"({"schemas":["urn:ietf:params:scim:schemas:core:2.0:Schema"],"id":")", id, R"(","name":")",
                      name, R"(","attributes":)", attributes, R"(,"meta":{"resourceType":"Schema"}})");
}

std::string scim_core_schema() {
  const std::string name = scim_attribute_list({{"formatted"}, {"givenName"}, {"familyName"}});
  const std::string email = scim_attribute_list({{"value"}, {"type"}, {"primary", "boolean"}});
  return scim_schema(scim_core_schema_id, "User",
                     scim_attribute_list({{.name = "userName", .is_key = true},
                                          {"displayName"},
                                          {.name = "name", .type = "complex", .parts = name},
                                          {.name = "emails", .type = "complex", .is_list = true, .parts = email},
                                          {"active", "boolean"}}));
}

std::string scim_group_schema() {
  const std::string member =
      scim_attribute_list({{"value", "string", "immutable"},
                           {.name = "$ref", .type = "reference", .mutability = "immutable", .refers_to_user = true}});
  return scim_schema(scim_group_schema_id, "Group",
                     scim_attribute_list({{.name = "displayName", .is_key = true},
                                          {.name = "members", .type = "complex", .is_list = true, .parts = member}}));
}

std::string scim_own_schema() {
  return scim_schema(scim_own_schema_id, "ChasquiUser",
                     scim_attribute_list({{"handle", "string", "readOnly"}, {"suspended", "boolean", "readOnly"}}));
}

std::string scim_document_list(std::initializer_list<std::string> documents) {
  return absl::StrCat(R"({"schemas":["urn:ietf:params:scim:api:messages:2.0:ListResponse"],"startIndex":1,)",
                      R"("totalResults":)", documents.size(), R"(,"itemsPerPage":)", documents.size(),
                      R"(,"Resources":[)", absl::StrJoin(documents, ","), "]}");
}

std::string scim_type_list() {
  return scim_document_list({scim_user_type, scim_group_type});
}

std::string scim_schema_list() {
  return scim_document_list({scim_core_schema(), scim_own_schema(), scim_group_schema()});
}

}  // namespace

Task<> get_scim_features(Call&, const Empty&, JsonObject& response) {
  response.set_text(scim_features);
  co_return;
}

Task<> list_scim_types(Call&, const Empty&, JsonObject& response) {
  response.set_text(scim_type_list());
  co_return;
}

Task<> get_scim_type(Call& call, const ScimIdRequest& request, JsonObject& response) {
  if (request.id() == "User") response.set_text(scim_user_type);
  if (request.id() == "Group") response.set_text(scim_group_type);
  if (!response.has_text()) co_await call.fail(client::NOT_FOUND, "the only resource types are User and Group");
}

Task<> list_scim_schemas(Call&, const Empty&, JsonObject& response) {
  response.set_text(scim_schema_list());
  co_return;
}

Task<> get_scim_schema(Call& call, const ScimIdRequest& request, JsonObject& response) {
  if (request.id() == scim_core_schema_id) response.set_text(scim_core_schema());
  if (request.id() == scim_own_schema_id) response.set_text(scim_own_schema());
  if (request.id() == scim_group_schema_id) response.set_text(scim_group_schema());
  if (!response.has_text())
    co_await call.fail(client::NOT_FOUND, "this schema is not supported: GET /Schemas lists the supported ones");
}

}  // namespace chasqui::api
