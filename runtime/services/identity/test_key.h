// A newly generated key that signs ID tokens in tests.
#pragma once

#include <cjose/cjose.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <memory>
#include <string>

#include "core/base/check.h"
#include "runtime/formats/encoding.h"

namespace chasqui::outbound {

class TestKey {
 public:
  static TestKey rsa(std::size_t bits = 2048) {
    return TestKey(cjose_jwk_create_RSA_random(bits, nullptr, 0, nullptr));
  }
  static TestKey ec(cjose_jwk_ec_curve curve = CJOSE_JWK_EC_P_256) {
    return TestKey(cjose_jwk_create_EC_random(curve, nullptr));
  }
  static TestKey hmac(const std::string& secret) {
    return TestKey(cjose_jwk_create_oct_spec(unsigned_bytes(secret), secret.size(), nullptr));
  }

  // Returns a JWKS document with the public key, in which `overrides` replace members.
  [[nodiscard]] json::value key_set(const json::object& overrides = {}) const {
    char* exported = cjose_jwk_to_json(key_.get(), false, nullptr);
    json::value key = json::parse(exported);
    cjose_get_dealloc()(exported);
    for (const auto& entry : overrides) key.as_object()[entry.key()] = entry.value();
    return json::object{{"keys", json::array(1, key)}};
  }

  [[nodiscard]] std::string sign(const json::object& claims, const char* algorithm = "ES256",
                                 const std::map<std::string, std::string>& extra_headers = {}) const {
    cjose_header_t* header = cjose_header_new(nullptr);
    cjose_header_set(header, "alg", algorithm, nullptr);
    for (const auto& [name, value] : extra_headers) cjose_header_set(header, name.c_str(), value.c_str(), nullptr);
    const std::string payload = json::serialize(claims);
    const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> jws(
        cjose_jws_sign(key_.get(), header, unsigned_bytes(payload), payload.size(), nullptr), cjose_jws_release);
    cjose_header_release(header);
    const char* token = nullptr;
    const bool is_signed = cjose_jws_export(jws.get(), &token, nullptr);
    CHASQUI_ASSERT(is_signed, "the algorithm suits the key");
    return token;
  }

 private:
  explicit TestKey(cjose_jwk_t* key) : key_(key, cjose_jwk_release) {}

  std::shared_ptr<cjose_jwk_t> key_;
};

}  // namespace chasqui::outbound
