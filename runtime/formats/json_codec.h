// Converts between JSON and the messages of proto/api.proto, by the conventions at the top of that file.
#pragma once

#include <boost/json.hpp>
#include <string_view>

#include "absl/status/status.h"
#include "google/protobuf/message.h"

namespace chasqui::api {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// These return InvalidArgument with the name of the field. A null counts as absent.
[[nodiscard]] absl::Status set_from_json(const boost::json::object& object, Message& message);
// Sets a field from a decoded path segment or query parameter.
[[nodiscard]] absl::Status set_from_text(std::string_view name, std::string_view value, Message& message);

[[nodiscard]] boost::json::value to_json(const Message& message);
// Whether to_json() converts messages of this type to the array that is their only field.
[[nodiscard]] bool is_array_type(const google::protobuf::Descriptor& type);

}  // namespace chasqui::api
