// Reads members of untrusted JSON. A member that is missing or has another type reads as empty.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <string>

namespace chasqui::cli {

[[nodiscard]] std::string string_at(const boost::json::object& object, const char* name);
[[nodiscard]] std::uint64_t number_at(const boost::json::object& object, const char* name);
[[nodiscard]] bool flag_at(const boost::json::object& object, const char* name);
[[nodiscard]] const boost::json::object* object_at(const boost::json::object& object, const char* name);

}  // namespace chasqui::cli
