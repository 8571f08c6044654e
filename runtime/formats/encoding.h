// Encodings that OpenID Connect and webhooks share. The JSON accessors treat a member of the wrong type as absent.
#pragma once

#include <boost/json/value.hpp>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace chasqui::outbound {

namespace json = boost::json;

// Returns nullopt unless `input` is a JSON object in valid UTF-8, nested at most 32 levels deep.
[[nodiscard]] std::optional<json::value> parse_object(std::string_view input);
// Returns a JSON null if there is no such member.
[[nodiscard]] const json::value& member(const json::value& object, std::string_view name);
[[nodiscard]] std::string string_member(const json::value& object, std::string_view name);
[[nodiscard]] std::span<const json::value> array_member(const json::value& object, std::string_view name);
// Whether `value` is the string `wanted`, or an array that contains it.
[[nodiscard]] bool has_string(const json::value& value, std::string_view wanted);

// Leaves malformed escapes unchanged.
[[nodiscard]] std::string form_unescape(std::string_view input);
[[nodiscard]] std::string encode_form(std::initializer_list<std::pair<std::string_view, std::string_view>> fields);

// Accepts only the canonical form, without padding or whitespace.
[[nodiscard]] std::optional<std::string> decode_base64url(std::string_view input);

// Quotes, escapes and shortens a value for an error message.
[[nodiscard]] std::string quote_value(std::string_view value, std::size_t bytes_max = 200);

[[nodiscard]] inline const unsigned char* unsigned_bytes(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
[[nodiscard]] inline unsigned char* writable_bytes(std::string& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

}  // namespace chasqui::outbound
