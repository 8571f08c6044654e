// What requests about files say in their fields and paths, as values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/io.h"

namespace chasqui {

// "Bearer USER.DEVICE.SECRET", the secret as 64 hexadecimal digits.
[[nodiscard]] std::optional<DeviceProof> proof_of(std::string_view authorization);

// Upload-Metadata: "conversation MTIz,name Zm9v", the values in base64.
[[nodiscard]] std::map<std::string, std::string> metadata_of(std::string_view field);

// Of conversation, seq and hash.
[[nodiscard]] std::optional<DownloadCall> file_of(const std::vector<std::string>& parts);

struct ByteRange {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;  // exclusive
};

// Of "bytes=0-499", "bytes=500-", "bytes=-500". nullopt: all of it, also for whoever wants several at once. An empty
// one: there is nothing.
[[nodiscard]] std::optional<ByteRange> range_of(std::string_view field, std::uint64_t size);

// From 64 hexadecimal digits in lower case.
[[nodiscard]] std::optional<std::string> file_hash_of(std::string_view hex);

}  // namespace chasqui
