#include "runtime/json_api/openapi.h"

#include <openapi_sources.h>
#include <boost/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/api/field_limits.h"
#include "core/api/routes.h"
#include "core/base/check.h"
#include "google/protobuf/descriptor.pb.h"
#include "proto/api.pb.h"
#include "runtime/formats/json_codec.h"
#include "runtime/json_api/request_parser.h"
#include "runtime/services/identity/scim.h"

namespace chasqui::api {
namespace json = boost::json;
namespace {

json::object single(json::string_view name, json::value value) {
  json::object object;
  object[name] = std::move(value);
  return object;
}

// SCIM's bodies do not follow the conventions of proto/api.proto, so openapi_base.json has their schemas.
json::object scim_content(const std::string& schema) {
  return single(scim_media_type, single("schema", single("$ref", json::string("#/components/schemas/" + schema))));
}

json::value default_of(const FieldDescriptor& field) {
  if (field.enum_type() != nullptr) return json::string(absl::AsciiStrToLower(field.default_value_enum()->name()));
  if (field.type() == FieldDescriptor::TYPE_STRING) return json::string(field.default_value_string());
  google::protobuf::FieldDescriptorProto definition;
  field.CopyTo(&definition);
  return json::parse(definition.default_value());
}

// JSON Schema counts characters, each of which has 1 to 4 bytes. The extensions give the exact limits in bytes.
void state_limit(FieldLimit::Measure measure, std::uint64_t least, std::uint64_t most, json::object& schema) {
  const auto put = [&](const char* min_keyword, const char* max_keyword, std::uint64_t lowest) {
    if (lowest != 0) schema[min_keyword] = lowest;
    if (most != FieldLimit::unbounded) schema[max_keyword] = most;
  };
  switch (measure) {
    case FieldLimit::Measure::Value: return put("minimum", "maximum", least);
    case FieldLimit::Measure::Items: return put("minItems", "maxItems", least);
    case FieldLimit::Measure::Characters: return put("minLength", "maxLength", least);
    case FieldLimit::Measure::Bytes:
      put("minLength", "maxLength", (least + 3) / 4);
      return put("x-min-bytes", "x-max-bytes", least);
  }
}

class OpenApiBuilder {
 public:
  // Generated descriptors have no comments, so the build embeds a copy that has them.
  explicit OpenApiBuilder(const Limits& limits)
      : limits_(limits), document_(json::parse(openapi_base_json).as_object()) {
    google::protobuf::FileDescriptorSet files;
    bool is_valid = files.ParseFromString(absl::HexStringToBytes(api_descriptors_hex));
    for (const auto& file : files.file()) is_valid = is_valid && commented_.BuildFile(file) != nullptr;
    CHASQUI_ASSERT(is_valid, "protoc wrote these descriptors");
  }

  void add(const Route& route) {
    const bool needs_token = route.needs_token() && route.access != Access::Hook;
    json::object operation{{"operationId", route.id()}, {"summary", route.summary}};
    operation["tags"].emplace_array().emplace_back(tag_of(route));
    json::array scopes;
    if (!scope_of(route.access).empty()) scopes.emplace_back(scope_of(route.access));
    json::array& security = operation["security"].emplace_array();
    if (needs_token) security.emplace_back(single("bearer", scopes));
    if (route.access == Access::Operator) operation["description"] = "Available only through the local admin socket.";
    if (route.access == Access::Person || route.access == Access::TotpSetup)
      operation["description"] = "Not available to bots.";
    add_request(route, operation);
    json::object success = single(
        "description", route.appends_event() ? "The event is stored on a majority of its replicas." : "Success.");
    if (route.access == Access::Hook) {
      success["content"] = single("text/plain", single("schema", single("type", "string")));
      const json::object header{{"description", "Is suspended if the recipient of a direct message is suspended."},
                                {"schema", single("type", "string")}};
      success["headers"] = single("Chasqui-Recipient", header);
    } else if (route.access == Access::Scim && route.status != 204) {
      const Descriptor& type = *route.response->GetDescriptor();
      success["content"] = scim_content(&type == JsonObject::descriptor() ? "ScimDocument" : type.name());
    } else if (route.status != 204) {
      success["content"] = single("application/json", single("schema", reference(*route.response->GetDescriptor())));
    }
    operation["responses"] = single(absl::StrCat(route.status), success);
    json::value& path = document_["paths"].as_object()[route.path];
    (path.is_null() ? path.emplace_object() : path.as_object())[absl::AsciiStrToLower(std::string(route.method))] =
        operation;
  }

  std::string finish() {
    (void)reference(*WebhookEvent::descriptor());
    (void)reference(*PushMessage::descriptor());
    for (auto& path : document_["paths"].as_object()) {
      for (auto& operation : path.value().as_object()) {
        json::object& responses = operation.value().as_object()["responses"].as_object();
        const bool is_scim = std::string_view(path.key()).starts_with(scim_path);
        const char* error = is_scim ? "#/components/responses/ScimError" : "#/components/responses/Problem";
        for (const char* status : {"4XX", "5XX"}) responses[status] = single("$ref", error);
      }
    }
    return json::serialize(document_);
  }

 private:
  using Descriptor = google::protobuf::Descriptor;

  static const char* tag_of(const Route& route) {
    if (is_cluster_operation(route.operation)) return "Cluster";
    if (route.path.starts_with("/v1/admin/")) return "Administration";
    if (route.access == Access::Scim) return "SCIM";
    if (route.access == Access::Groups) return "Groups";
    return route.appends_event() || route.access == Access::MessagesRead ? "Messages" : "Accounts";
  }

  static bool is_in_path(const FieldDescriptor& field, std::string_view path) {
    return path.find("{" + field.name() + "}") != std::string_view::npos;
  }

  void add_request(const Route& route, json::object& operation) {
    const Descriptor& type = *route.request->GetDescriptor();
    json::array parameters;
    for (int i = 0; i < type.field_count(); ++i) {
      const FieldDescriptor& field = *type.field(i);
      const bool in_path = is_in_path(field, route.path);
      if (!in_path && (has_body(route) || field.message_type() != nullptr)) continue;
      parameters.emplace_back(json::object{{"name", field.name()},
                                           {"in", in_path ? "path" : "query"},
                                           {"required", field.is_required()},
                                           {"schema", schema_of(field)}});
    }
    if (route.access == Access::Scim) {
      const json::object content =
          scim_content(route.method == "PATCH" ? "ScimPatch" : route.response->GetDescriptor()->name());
      if (has_body(route)) operation["requestBody"] = json::object{{"required", true}, {"content", content}};
    } else if (static_cast<int>(parameters.size()) < type.field_count()) {
      json::object body = schema_of(type, route.path, false);
      body["additionalProperties"] = route.access == Access::Hook;
      operation["requestBody"] = json::object{{"required", body.contains("required")},
                                              {"content", single("application/json", single("schema", body))}};
    }
    if (route.appends_event()) {
      parameters.emplace_back(json::object{
          {"name", "Idempotency-Key"},
          {"in", "header"},
          {"schema", single("type", "string")},
          {"description", "For at least 24 hours, your requests with this key store one event in the conversation."}});
    }
    if (!parameters.empty()) operation["parameters"] = std::move(parameters);
  }

  json::object reference(const Descriptor& type) {
    if (&type == JsonObject::descriptor()) return {{"type", "object"}, {"additionalProperties", true}};
    if (is_array_type(type)) return schema_of(*type.field(0));
    json::object schema = schema_of(type, "", true);
    document_["components"].as_object()["schemas"].as_object()[type.name()] = std::move(schema);
    return single("$ref", json::string("#/components/schemas/" + type.name()));
  }

  json::object schema_of(const Descriptor& type, std::string_view path, bool is_response) {
    json::object properties;
    json::array required;
    for (int i = 0; i < type.field_count(); ++i) {
      const FieldDescriptor& field = *type.field(i);
      if (is_in_path(field, path)) continue;
      properties[field.name()] = schema_of(field);
      if (field.is_required() || (is_response && field.is_repeated())) required.emplace_back(field.name());
    }
    json::object schema{{"type", "object"}, {"properties", std::move(properties)}};
    if (!required.empty()) schema["required"] = std::move(required);
    return schema;
  }

  json::object schema_of(const FieldDescriptor& field) {
    json::object schema = single("type", "string");
    if (field.message_type() != nullptr) {
      schema = reference(*field.message_type());
    } else if (const auto* choices = field.enum_type()) {
      json::array& names = schema["enum"].emplace_array();
      for (int i = 0; i < choices->value_count(); ++i)
        names.emplace_back(absl::AsciiStrToLower(choices->value(i)->name()));
    } else if (field.type() == FieldDescriptor::TYPE_BYTES || field.type() == FieldDescriptor::TYPE_FIXED64) {
      schema["pattern"] = field.type() == FieldDescriptor::TYPE_BYTES ? "^([0-9a-fA-F]{2})*$" : "^[0-9]+$";
    } else if (field.type() == FieldDescriptor::TYPE_DOUBLE) {
      schema["type"] = "number";
    } else if (field.type() == FieldDescriptor::TYPE_BOOL) {
      schema["type"] = "boolean";
    } else if (field.type() != FieldDescriptor::TYPE_STRING) {
      schema = json::object{{"type", "integer"}, {"format", "int64"}};
      if (field.type() != FieldDescriptor::TYPE_INT64) schema["minimum"] = 0;
    }
    if (field.is_repeated()) schema = json::object{{"type", "array"}, {"items", schema}};
    for (const FieldLimit& limit : field_limits()) {
      if (limit.field != field.name() || !limit.applies_to(*field.containing_type())) continue;
      const bool is_of_items = field.is_repeated() && limit.measure != FieldLimit::Measure::Items;
      state_limit(limit.measure, limit.min.in(limits_), limit.max.in(limits_),
                  is_of_items ? schema["items"].as_object() : schema);
    }
    if (field.has_default_value()) schema["default"] = default_of(field);
    google::protobuf::SourceLocation location;
    commented_.FindFieldByName(field.full_name())->GetSourceLocation(&location);
    const std::string description = absl::StrReplaceAll(location.trailing_comments, {{"\n", ""}});
    if (!description.empty()) schema["description"] = description.substr(1);
    return schema;
  }

  const Limits& limits_;
  json::object document_;
  google::protobuf::DescriptorPool commented_;
};

}  // namespace

std::string openapi_document(const Limits& limits) {
  OpenApiBuilder builder(limits);
  for (const Route& route : routes()) builder.add(route);
  return builder.finish();
}

}  // namespace chasqui::api
