#include "runtime/media/s3/s3_keys.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"

namespace chasqui {

absl::StatusOr<S3Keys> parse_s3_keys(std::string_view bytes, std::string_view name) {
  const auto invalid = [name](const std::string& found) {
    return absl::InvalidArgumentError(absl::StrCat(text(name), " has ", found,
                                                   ": it must have two lines, the access key ID and the secret access "
                                                   "key, and may have a session token on a third line"));
  };
  if (bytes.size() > s3_key_file_bytes_max) return invalid(absl::StrCat("more than ", s3_key_file_bytes_max, " bytes"));
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  if (bytes.starts_with(byte_order_mark)) bytes.remove_prefix(byte_order_mark.size());
  const auto is_text = [](unsigned char byte) { return absl::ascii_isgraph(byte) || absl::ascii_isspace(byte); };
  if (!std::ranges::all_of(bytes, is_text)) return invalid("non-ASCII or control characters");

  const std::vector<std::string> words = absl::StrSplit(text(bytes), absl::ByAnyChar(" \t\r\n\v\f"), absl::SkipEmpty());
  if (words.size() == 2) return S3Keys{words[0], words[1]};
  // Counting lines keeps "name = value" from being read as three credentials.
  const std::vector<std::string> lines = absl::StrSplit(text(bytes), absl::ByAnyChar("\r\n"), absl::SkipWhitespace());
  if (words.size() == 3 && lines.size() == 3) return S3Keys{words[0], words[1], words[2]};
  return invalid(absl::StrCat(words.size(), " words"));
}

}  // namespace chasqui
