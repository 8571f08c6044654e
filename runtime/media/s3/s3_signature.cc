#include "runtime/media/s3/s3_signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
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

}  // namespace

std::string s3_authorization(const S3Request& request, const S3Keys& keys, const std::string& region) {
  std::string fields;
  std::string names;
  for (const auto& [name, value] : request.fields) {
    absl::StrAppend(&fields, name, ":", value, "\n");
    absl::StrAppend(&names, names.empty() ? "" : ";", name);
  }
  RunningDigest digest(EVP_sha256());
  digest.add(absl::StrCat(request.method, "\n", request.path, "\n", request.query, "\n", fields, "\n", names, "\n",
                          request.fields.at("x-amz-content-sha256")));
  const std::string& time = request.fields.at("x-amz-date");
  const std::string day = time.substr(0, 8);
  const std::string scope = absl::StrCat(day, "/", region, "/s3/aws4_request");
  const std::string text = absl::StrCat(algorithm, "\n", time, "\n", scope, "\n", absl::BytesToHexString(digest.end()));
  const std::string key = keyed(keyed(keyed(keyed("AWS4" + keys.secret, day), region), "s3"), "aws4_request");
  return absl::StrCat(algorithm, " Credential=", keys.id, "/", scope, ",SignedHeaders=", names,
                      ",Signature=", absl::BytesToHexString(keyed(key, text)));
}

}  // namespace chasqui
