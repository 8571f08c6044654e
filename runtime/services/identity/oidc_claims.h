// Reads the claims that an identity provider has made about a user, and explains why they are refused.
//
// A claim's name is a path with dots, such as realm_access.roles. At each level, the longest key that matches wins, so
// keys that contain dots themselves, such as URLs, need no escaping.
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace chasqui::outbound {

inline constexpr std::size_t kSubjectBytesMax = 255;
inline constexpr std::size_t kClaimValuesMax = 2'000;

// The two sides of the setting NAME=VALUE.
struct RequiredClaim {
  explicit RequiredClaim(const std::string& setting);

  std::string name;
  std::string value;
};

struct UserClaims {
  // Returns a JSON null if the claim is missing. The ID token takes precedence over the userinfo.
  [[nodiscard]] const boost::json::value& find(std::string_view name) const;
  [[nodiscard]] bool has(std::string_view name) const { return !find(name).is_null(); }
  // Empty unless the claim is a string.
  [[nodiscard]] std::string text_of(std::string_view name) const;
  // Empty unless the claim is an integer or a string of at most kSubjectBytesMax bytes.
  [[nodiscard]] std::string subject(std::string_view name) const;
  // The strings of a claim that is a string or an array. A missing claim has none. Returns nullopt if the claim has
  // another type or more than kClaimValuesMax items, or if the provider has replaced it with a reference.
  [[nodiscard]] std::optional<std::vector<std::string>> values_of(std::string_view name) const;

  // These return PERMISSION_DENIED, with a log detail that says who was refused and what the claim contained.
  [[nodiscard]] absl::Status check_subject(const std::string& name) const;
  [[nodiscard]] absl::Status check(const RequiredClaim& required, const std::string& subject_claim) const;

  boost::json::value id_token;
  boost::json::value userinfo;  // Null unless it was fetched.
};

// A log detail is an explanation for the operator that travels with an error, and is not part of its message. Values
// from outside the server must be quoted and shortened in it.
[[nodiscard]] absl::Status with_log_detail(absl::Status status, const std::string& detail);
[[nodiscard]] std::string log_detail_of(const absl::Status& status);

// The log detail for an OAuth error response. It is empty if both members are.
[[nodiscard]] std::string describe_oauth_error(std::string_view error, std::string_view description);

}  // namespace chasqui::outbound
