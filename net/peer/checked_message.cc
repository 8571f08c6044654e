#include "net/peer/checked_message.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"

namespace chasqui {
namespace {

std::string checksum_of(std::string_view bytes) {
  return absl::StrCat(absl::Hex(crc32c(bytes), absl::kZeroPad8));
}

}  // namespace

std::string with_checksum(const google::protobuf::MessageLite& message) {
  const std::string bytes = message.SerializeAsString();
  return bytes + checksum_of(bytes);
}

bool parse_with_checksum(const std::string& all, google::protobuf::MessageLite& message) {
  const std::string bytes = all.substr(0, all.size() - std::min(all.size(), checksum_of("").size()));
  return all.substr(bytes.size()) == checksum_of(bytes) && message.ParseFromString(bytes);
}

}  // namespace chasqui
