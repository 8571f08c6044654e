// A Protobuf message as a small file holds it: its bytes, then their CRC-32C in 8 hex digits.
#pragma once

#include <google/protobuf/message_lite.h>

#include <string>

namespace chasqui {

[[nodiscard]] std::string with_checksum(const google::protobuf::MessageLite& message);
// False: it is damaged or cut.
[[nodiscard]] bool parse_with_checksum(const std::string& all, google::protobuf::MessageLite& message);

}  // namespace chasqui
