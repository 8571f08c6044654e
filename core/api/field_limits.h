// The limits on the fields of the HTTP API's requests. serve() enforces them before a handler runs, and the schemas in
// /v1/openapi.json state them, so the server and its document cannot differ.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "core/base/bounds.h"

namespace google::protobuf {
class Descriptor;
class Message;
}  // namespace google::protobuf

namespace chasqui::api {

// Handlers apply these to values that are not plain fields too.
inline constexpr std::uint64_t push_origin_bytes_max = 300;
inline constexpr std::uint64_t sso_state_characters_min = 16;
inline constexpr std::uint64_t sso_state_characters_max = 128;

struct FieldLimit {
  // Of a repeated field, Items measures the list, and the others measure each item.
  enum class Measure : std::uint8_t { Value, Bytes, Characters, Items };
  // Shared: code that other routes run too enforces the same constant, so check_fields() leaves the field to it.
  enum class Check : std::uint8_t { Here, Shared };
  static constexpr std::uint64_t unbounded = std::numeric_limits<std::uint64_t>::max();

  // A constant, or a limit that the operator can configure.
  struct Bound {
    constexpr Bound(std::uint64_t value) : constant(value) {}
    constexpr Bound(std::uint64_t Limits::* member) : configured(member) {}
    [[nodiscard]] std::uint64_t in(const Limits& limits) const {
      return configured != nullptr ? limits.*configured : constant;
    }

    std::uint64_t constant = 0;
    std::uint64_t Limits::* configured = nullptr;
  };

  [[nodiscard]] bool applies_to(const google::protobuf::Descriptor& type) const;

  std::string_view message;  // its name in proto/api.proto; empty: every message that has the field
  std::string_view field;
  Measure measure;
  Bound min;
  Bound max;
  Check check = Check::Here;
};

[[nodiscard]] std::span<const FieldLimit> field_limits();

// Returns INVALID_ARGUMENT for the first field that is outside its limits. An absent field is checked only for Items.
[[nodiscard]] absl::Status check_fields(const google::protobuf::Message& request, const Limits& limits);

}  // namespace chasqui::api
