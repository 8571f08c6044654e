// Requests to S3 are signed by AWS Signature Version 4, which all that is compatible with S3 understands.
//
// Done here and not by libcurl, older releases of which leave out the hash of what is uploaded.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace chasqui {

struct S3Keys {
  std::string id;
  std::string secret;
  std::string session_token = {};  // Empty unless the credentials are temporary.

  bool operator==(const S3Keys&) const = default;
};

struct S3Request {
  std::string method;
  std::string path;   // both as they are sent: %XX for all but letters, digits, -, ., _, ~ and, in a path, /
  std::string query;  // its names ascending
  // All of them are signed, by name in small letters: `host`, `x-amz-date` ("20130524T000000Z", the time of now) and
  // `x-amz-content-sha256` (of the body, in hexadecimal digits) must be among them.
  std::map<std::string, std::string> fields;
};

// What the field Authorization must say.
[[nodiscard]] std::string s3_authorization(const S3Request& request, const S3Keys& keys, const std::string& region);

// The query of a URL that allows `request` for `lasts_s` after `time`, which is written like `x-amz-date`. Of the
// fields above, it needs only `host`. The names in `request.query` must begin with small letters.
[[nodiscard]] std::string s3_signed_query(S3Request request, const std::string& time, std::int64_t lasts_s,
                                          const S3Keys& keys, const std::string& region);

}  // namespace chasqui
