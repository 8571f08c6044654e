// A vendor's private key, which signs the JSON Web Tokens (RFC 7519) of APNs and of Google's OAuth.
#pragma once

#include <openssl/types.h>

#include <boost/json/object.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

class SigningKey {
 public:
  enum class Algorithm : std::uint8_t { Es256, Rs256 };

  // Fails unless `pem` has an unencrypted private key for `algorithm`.
  [[nodiscard]] static absl::StatusOr<SigningKey> parse(std::string_view pem, Algorithm algorithm);

  // Adds "alg" to `header`.
  [[nodiscard]] absl::StatusOr<std::string> sign(boost::json::object header, const boost::json::object& claims) const;

 private:
  SigningKey(std::shared_ptr<EVP_PKEY> key, Algorithm algorithm) : key_(std::move(key)), algorithm_(algorithm) {}

  std::shared_ptr<EVP_PKEY> key_;
  Algorithm algorithm_;
};

}  // namespace chasqui::outbound
