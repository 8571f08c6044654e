#include "runtime/media/s3/s3_signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/percent_encoding.h"
#include "runtime/base/running_digest.h"

namespace chasqui {
namespace {

constexpr char algorithm[] = "AWS4-HMAC-SHA256";

std::string keyed(const std::string& key, const std::string& text) {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
       text.size(), reinterpret_cast<unsigned char*>(digest.data()), &size);
  return digest.substr(0, size);
}

std::string field_names(const S3Request& request) {
  std::string names;
  for (const auto& [name, value] : request.fields) absl::StrAppend(&names, names.empty() ? "" : ";", name);
  return names;
}

std::string scope_of(const std::string& time, const std::string& region) {
  return absl::StrCat(time.substr(0, 8), "/", region, "/s3/aws4_request");
}

std::string signature_of(const S3Request& request, const std::string& body_hash, const std::string& time,
                         const S3Keys& keys, const std::string& region) {
  std::string fields;
  for (const auto& [name, value] : request.fields) absl::StrAppend(&fields, name, ":", value, "\n");
  RunningDigest digest(EVP_sha256());
  digest.add(absl::StrCat(request.method, "\n", request.path, "\n", request.query, "\n", fields, "\n",
                          field_names(request), "\n", body_hash));
  const std::string text =
      absl::StrCat(algorithm, "\n", time, "\n", scope_of(time, region), "\n", absl::BytesToHexString(digest.end()));
  const std::string day = time.substr(0, 8);
  const std::string key = keyed(keyed(keyed(keyed("AWS4" + keys.secret, day), region), "s3"), "aws4_request");
  return absl::BytesToHexString(keyed(key, text));
}

}  // namespace

std::string s3_authorization(const S3Request& request, const S3Keys& keys, const std::string& region) {
  const std::string& time = request.fields.at("x-amz-date");
  return absl::StrCat(
      algorithm, " Credential=", keys.id, "/", scope_of(time, region), ",SignedHeaders=", field_names(request),
      ",Signature=", signature_of(request, request.fields.at("x-amz-content-sha256"), time, keys, region));
}

std::string s3_signed_query(S3Request request, const std::string& time, std::int64_t lasts_s, const S3Keys& keys,
                            const std::string& region) {
  const std::string token =
      keys.session_token.empty() ? "" : "&X-Amz-Security-Token=" + percent_encode(keys.session_token);
  request.query = absl::StrCat(
      "X-Amz-Algorithm=", algorithm, "&X-Amz-Credential=", percent_encode(keys.id + "/" + scope_of(time, region)),
      "&X-Amz-Date=", time, "&X-Amz-Expires=", lasts_s, token,
      "&X-Amz-SignedHeaders=", percent_encode(field_names(request)), request.query.empty() ? "" : "&", request.query);
  return request.query + "&X-Amz-Signature=" + signature_of(request, "UNSIGNED-PAYLOAD", time, keys, region);
}

}  // namespace chasqui
