// Apart from s3_store.h: who only reads a configuration needs no libcurl.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui {

// Where objects are: "https://HOST:PORT/BUCKET", or "https://BUCKET.HOST" for who names buckets so.
struct S3Address {
  std::string origin;  // "https://HOST:PORT"
  std::string host;    // as the field Host says it: without the scheme's own port
  std::string path;    // "/BUCKET" or nothing

  // InvalidArgument says what is wrong.
  [[nodiscard]] static absl::StatusOr<S3Address> parse(std::string_view typed);
};

}  // namespace chasqui
