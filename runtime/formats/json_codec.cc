#include "runtime/formats/json_codec.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "proto/api.pb.h"
#include "runtime/formats/encoding.h"

namespace chasqui::api {
namespace json = boost::json;
namespace {

absl::Status must_be(const FieldDescriptor& field, const std::string& what) {
  return absl::InvalidArgumentError(absl::StrCat("\"", field.name(), "\" must be ", what));
}

absl::Status unknown_field(std::string_view name, const Message& message) {
  std::string known;
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i)
    absl::StrAppend(&known, i == 0 ? "" : ", ", message.GetDescriptor()->field(i)->name());
  return absl::InvalidArgumentError(
      absl::StrCat("the field ", outbound::quote_value(name),
                   " is unknown: ", known.empty() ? "this request has no fields" : "the fields are " + known));
}

absl::Status set_string(const FieldDescriptor& field, std::string value, Message& message) {
  const auto& reflection = *message.GetReflection();
  if (const auto* choices = field.enum_type()) {
    std::string names;
    for (int i = 0; i < choices->value_count(); ++i)
      absl::StrAppend(&names, i == 0 ? "" : ", ", absl::AsciiStrToLower(choices->value(i)->name()));
    const auto* choice = choices->FindValueByName(absl::AsciiStrToUpper(value));
    if (choice == nullptr) return must_be(field, "one of " + names);
    reflection.SetEnum(&message, &field, choice);
    return absl::OkStatus();
  }
  if (field.type() == FieldDescriptor::TYPE_BYTES) {
    absl::StripAsciiWhitespace(&value);
    if (value.size() % 2 != 0 || !std::ranges::all_of(value, absl::ascii_isxdigit))
      return must_be(field, "hexadecimal");
    value = absl::HexStringToBytes(value);
  } else if (!gateway::is_utf8(value) || value.find('\0') != std::string::npos) {
    return must_be(field, "UTF-8 text without NUL characters");
  }
  field.is_repeated() ? reflection.AddString(&message, &field, std::move(value))
                      : reflection.SetString(&message, &field, std::move(value));
  return absl::OkStatus();
}

bool is_textual(const FieldDescriptor& field) {
  return field.cpp_type() == FieldDescriptor::CPPTYPE_STRING || field.enum_type() != nullptr;
}

// Requests repeat only strings, messages and uint32, and their integers are not negative.
absl::Status set_value(const FieldDescriptor& field, const json::value& value, Message& message) {
  const auto& reflection = *message.GetReflection();
  if (is_textual(field))
    return value.is_string() ? set_string(field, std::string(value.get_string()), message) : must_be(field, "a string");
  if (field.message_type() != nullptr) {
    if (!value.is_object()) return must_be(field, "an object");
    return set_from_json(value.get_object(), field.is_repeated() ? *reflection.AddMessage(&message, &field)
                                                                 : *reflection.MutableMessage(&message, &field));
  }
  if (field.type() == FieldDescriptor::TYPE_BOOL) {
    if (!value.is_bool()) return must_be(field, "true or false");
    reflection.SetBool(&message, &field, value.get_bool());
    return absl::OkStatus();
  }
  const bool is_narrow = field.type() == FieldDescriptor::TYPE_UINT32;
  const std::int64_t most = is_narrow ? UINT32_MAX : INT64_MAX;
  if (!value.is_int64() || value.get_int64() < 0 || value.get_int64() > most)
    return must_be(field, absl::StrCat("an integer from 0 to ", most));
  if (field.type() == FieldDescriptor::TYPE_INT64) {
    reflection.SetInt64(&message, &field, value.get_int64());
    return absl::OkStatus();
  }
  const auto number = static_cast<std::uint64_t>(value.get_int64());
  if (field.is_repeated()) {
    reflection.AddUInt32(&message, &field, static_cast<std::uint32_t>(number));
    return absl::OkStatus();
  }
  is_narrow ? reflection.SetUInt32(&message, &field, static_cast<std::uint32_t>(number))
            : reflection.SetUInt64(&message, &field, number);
  return absl::OkStatus();
}

// `index` is negative unless the field is repeated. Responses repeat only strings, messages and unsigned integers.
json::value value_of(const Message& message, const FieldDescriptor* field, int index) {
  const auto& reflection = *message.GetReflection();
  const FieldDescriptor::Type type = field->type();
  if (type == FieldDescriptor::TYPE_MESSAGE)
    return to_json(index < 0 ? reflection.GetMessage(message, field)
                             : reflection.GetRepeatedMessage(message, field, index));
  if (type == FieldDescriptor::TYPE_UINT32)
    return index < 0 ? reflection.GetUInt32(message, field) : reflection.GetRepeatedUInt32(message, field, index);
  if (type == FieldDescriptor::TYPE_UINT64)
    return index < 0 ? reflection.GetUInt64(message, field) : reflection.GetRepeatedUInt64(message, field, index);
  if (type == FieldDescriptor::TYPE_INT64) return reflection.GetInt64(message, field);
  if (type == FieldDescriptor::TYPE_DOUBLE) return reflection.GetDouble(message, field);
  if (type == FieldDescriptor::TYPE_BOOL) return reflection.GetBool(message, field);
  if (type == FieldDescriptor::TYPE_FIXED64) return json::string(absl::StrCat(reflection.GetUInt64(message, field)));
  if (type == FieldDescriptor::TYPE_ENUM)
    return json::string(absl::AsciiStrToLower(reflection.GetEnum(message, field)->name()));
  const std::string value =
      index < 0 ? reflection.GetString(message, field) : reflection.GetRepeatedString(message, field, index);
  return json::string(type == FieldDescriptor::TYPE_BYTES ? absl::BytesToHexString(value) : value);
}

// One path or foreign error message that is not UTF-8 must not empty a whole status report.
json::value embedded_object(const JsonObject& embedded) {
  json::parse_options options;
  options.allow_invalid_utf8 = true;
  json::error_code ignored;
  json::value value = json::parse(embedded.text(), ignored, {}, options);
  if (!value.is_object()) value.emplace_object();
  return value;
}

}  // namespace

absl::Status set_from_json(const json::object& object, Message& message) {
  constexpr std::size_t items_max = 1'024;
  for (const auto& member : object) {
    const std::string name(member.key());
    const json::value& value = member.value();
    const FieldDescriptor* field = message.GetDescriptor()->FindFieldByName(name);
    if (field == nullptr) return unknown_field(name, message);
    if (value.is_null()) continue;
    if (field->is_repeated() && (!value.is_array() || value.get_array().size() > items_max))
      return must_be(*field, "an array of at most 1024 items");
    const auto items = field->is_repeated() ? std::span<const json::value>(value.get_array()) : std::span(&value, 1);
    for (std::size_t i = 0; i < items.size(); ++i) {
      absl::Status status = set_value(*field, items[i], message);
      if (status.ok()) continue;
      if (!field->is_repeated() && (field->message_type() == nullptr || !value.is_object())) return status;
      const std::string place = field->is_repeated() ? absl::StrCat(name, "[", i, "]") : name;
      return absl::InvalidArgumentError(absl::StrCat("in ", place, ": ", status.message()));
    }
  }
  return absl::OkStatus();
}

absl::Status set_from_text(std::string_view name, std::string_view value, Message& message) {
  const FieldDescriptor* field = message.GetDescriptor()->FindFieldByName(std::string(name));
  if (field == nullptr) return unknown_field(name, message);
  if (is_textual(*field)) return set_string(*field, std::string(value), message);
  if (bool flag = false; field->type() == FieldDescriptor::TYPE_BOOL && absl::SimpleAtob(text(value), &flag))
    return set_value(*field, flag, message);
  std::int64_t number = 0;
  return set_value(*field, absl::SimpleAtoi(text(value), &number) ? json::value(number) : json::value(), message);
}

json::value to_json(const Message& message) {
  const auto& type = *message.GetDescriptor();
  if (&type == JsonObject::descriptor()) return embedded_object(dynamic_cast<const JsonObject&>(message));
  json::object object(static_cast<std::size_t>(type.field_count()));
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor* field = type.field(i);
    if (field->is_repeated()) {
      json::array& items = object[field->name()].emplace_array();
      for (int index = 0; index < message.GetReflection()->FieldSize(message, field); ++index)
        items.push_back(value_of(message, field, index));
    } else if (field->is_required() || message.GetReflection()->HasField(message, field)) {
      object[field->name()] = value_of(message, field, -1);
    }
  }
  if (is_array_type(type)) return std::move(object["array"]);
  return object;
}

bool is_array_type(const google::protobuf::Descriptor& type) {
  return type.field_count() == 1 && type.field(0)->name() == "array";
}

}  // namespace chasqui::api
