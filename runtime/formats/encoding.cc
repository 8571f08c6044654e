#include "runtime/formats/encoding.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <charconv>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/percent_encoding.h"
#include "core/base/text.h"

namespace chasqui::outbound {

std::optional<json::value> parse_object(std::string_view input) {
  json::error_code error;
  json::value value = json::parse(input, error);
  if (error || !value.is_object()) return std::nullopt;
  return value;
}

const json::value& member(const json::value& object, std::string_view name) {
  static const json::value absent;
  const json::value* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return found != nullptr ? *found : absent;
}

std::string string_member(const json::value& object, std::string_view name) {
  const json::string* found = member(object, name).if_string();
  return found != nullptr ? std::string(found->data(), found->size()) : std::string();
}

std::span<const json::value> array_member(const json::value& object, std::string_view name) {
  const json::array* found = member(object, name).if_array();
  if (found == nullptr) return {};
  return {found->data(), found->size()};
}

bool has_string(const json::value& value, std::string_view wanted) {
  const auto matches = [wanted](const json::value& item) { return item.is_string() && item.get_string() == wanted; };
  return value.is_array() ? std::ranges::any_of(value.get_array(), matches) : matches(value);
}

std::string form_unescape(std::string_view input) {
  std::string output;
  while (!input.empty()) {
    const char* const start = input.data();
    unsigned char byte = 0;
    if (*start == '%' && input.size() >= 3 && std::from_chars(start + 1, start + 3, byte, 16).ptr == start + 3) {
      output += static_cast<char>(byte);
      input.remove_prefix(3);
    } else {
      output += *start == '+' ? ' ' : *start;
      input.remove_prefix(1);
    }
  }
  return output;
}

std::string encode_form(std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  std::string form;
  for (const auto& [name, value] : fields) {
    absl::StrAppend(&form, form.empty() ? "" : "&", text(name), "=", percent_encode(value));
  }
  return form;
}

std::optional<std::string> decode_base64url(std::string_view input) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(text(input), &bytes) || absl::WebSafeBase64Escape(bytes) != input) {
    return std::nullopt;
  }
  return bytes;
}

std::string quote_value(std::string_view value, std::size_t bytes_max) {
  return absl::StrCat("\"", absl::CHexEscape(text(value.substr(0, bytes_max))), "\"",
                      value.size() > bytes_max ? "..." : "");
}

}  // namespace chasqui::outbound
