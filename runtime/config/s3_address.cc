#include "runtime/config/s3_address.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace chasqui {

absl::StatusOr<S3Address> S3Address::parse(std::string_view typed) {
  const std::string address(absl::StripAsciiWhitespace(text(typed)));
  const auto wrong = [&](const char* why) {
    return absl::InvalidArgumentError(
        absl::StrCat("media.object_store is \"", address, "\": ", why, ". Example: https://s3.example.org/chasqui"));
  };
  constexpr char letters_and_digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  const std::size_t colon = address.find("://");
  const std::string scheme = colon == std::string::npos ? "" : absl::AsciiStrToLower(address.substr(0, colon));
  if (scheme != "https" && scheme != "http") return wrong("it must begin with https://");
  const std::string rest = address.substr(colon + 3);
  if (absl::StrContains(rest, "@"))
    return wrong("it must not contain credentials, which belong in the file named by media.object_store_keys");
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  S3Address parsed;
  parsed.host = absl::AsciiStrToLower(rest.substr(0, slash));
  std::string_view bucket = std::string_view(rest).substr(slash);
  while (absl::EndsWith(text(bucket), "/")) bucket.remove_suffix(1);
  parsed.path = std::string(bucket);
  const bool is_host = !parsed.host.empty() &&
                       parsed.host.find_first_not_of(absl::StrCat(letters_and_digits, "-.:[]")) == std::string::npos;
  if (!is_host) return wrong("it must contain a valid host");
  const bool is_bucket =
      bucket.empty() ||
      (bucket.size() > 1 && bucket.find('/', 1) == std::string_view::npos &&
       bucket.substr(1).find_first_not_of(absl::StrCat(letters_and_digits, "-._")) == std::string_view::npos);
  if (!is_bucket)
    return wrong("its path must be only a bucket name (set media.object_store_prefix for a folder in the bucket)");
  const std::string own_port = scheme == "https" ? ":443" : ":80";
  if (absl::EndsWith(parsed.host, own_port)) parsed.host.resize(parsed.host.size() - own_port.size());
  parsed.origin = absl::StrCat(scheme, "://", parsed.host);
  return parsed;
}

}  // namespace chasqui
