#include "cli/format/json_members.h"

namespace chasqui::cli {
namespace json = boost::json;

std::string string_at(const json::object& object, const char* name) {
  const json::value* value = object.if_contains(name);
  if (value == nullptr || !value->is_string()) return {};
  return {value->get_string().data(), value->get_string().size()};
}

std::uint64_t number_at(const json::object& object, const char* name) {
  const json::value* value = object.if_contains(name);
  boost::system::error_code inexact;
  if (value == nullptr || !value->is_number()) return 0;
  const auto number = value->to_number<std::uint64_t>(inexact);
  return inexact ? 0 : number;
}

bool flag_at(const json::object& request, const char* name) {
  const json::value* value = request.if_contains(name);
  return value != nullptr && value->is_bool() && value->get_bool();
}

const json::object* object_at(const json::object& object, const char* name) {
  const json::value* value = object.if_contains(name);
  return value != nullptr ? value->if_object() : nullptr;
}

std::vector<json::object> objects_at(const json::object& object, const char* name) {
  std::vector<json::object> elements;
  const json::value* value = object.if_contains(name);
  if (value == nullptr || !value->is_array()) return elements;
  for (const json::value& element : value->get_array()) {
    if (element.is_object()) elements.emplace_back(element.get_object());
  }
  return elements;
}

std::vector<std::string> strings_at(const json::object& object, const char* name) {
  std::vector<std::string> elements;
  const json::value* value = object.if_contains(name);
  if (value == nullptr || !value->is_array()) return elements;
  for (const json::value& element : value->get_array()) {
    if (element.is_string()) elements.emplace_back(element.get_string());
  }
  return elements;
}

std::vector<std::uint64_t> numbers_at(const json::object& object, const char* name) {
  std::vector<std::uint64_t> numbers;
  const json::value* array = object.if_contains(name);
  if (array == nullptr || !array->is_array()) return numbers;
  for (const json::value& element : array->get_array()) {
    boost::system::error_code error;
    const auto number = element.to_number<std::uint64_t>(error);
    if (!error) numbers.push_back(number);
  }
  return numbers;
}

std::string scalar_text(const json::value& value) {
  return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
}

}  // namespace chasqui::cli
