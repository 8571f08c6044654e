// Reads members of untrusted JSON. A member that is missing or has another type reads as empty.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <vector>

namespace chasqui::cli {

[[nodiscard]] std::string string_at(const boost::json::object& object, const char* name);
[[nodiscard]] std::uint64_t number_at(const boost::json::object& object, const char* name);
[[nodiscard]] bool flag_at(const boost::json::object& object, const char* name);
[[nodiscard]] const boost::json::object* object_at(const boost::json::object& object, const char* name);

// The elements of an array member. Those of another type are skipped.
[[nodiscard]] std::vector<boost::json::object> objects_at(const boost::json::object& object, const char* name);
[[nodiscard]] std::vector<std::string> strings_at(const boost::json::object& object, const char* name);
[[nodiscard]] std::vector<std::uint64_t> numbers_at(const boost::json::object& object, const char* name);

// A string without its quotes, or any other value as JSON.
[[nodiscard]] std::string scalar_text(const boost::json::value& value);

}  // namespace chasqui::cli
