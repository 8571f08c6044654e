#include "runtime/api/file_syntax.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "core/base/bounds.h"
#include "core/base/digest.h"
#include "core/base/text.h"

namespace chasqui {

std::optional<std::string> file_hash_of(std::string_view hex) {
  if (hex.size() != 2 * bounds::digest_bytes || hex.find_first_not_of("0123456789abcdef") != std::string_view::npos) {
    return std::nullopt;
  }
  return absl::HexStringToBytes(text(hex));
}

std::optional<DeviceProof> proof_of(std::string_view authorization) {
  constexpr std::string_view scheme = "bearer ";
  if (!absl::StartsWithIgnoreCase(text(authorization), text(scheme))) return std::nullopt;
  const std::vector<std::string> parts = absl::StrSplit(text(authorization.substr(scheme.size())), '.');
  std::uint64_t user = 0;
  std::uint64_t device = 0;
  const bool is_token = parts.size() == 3 && absl::SimpleAtoi(parts[0], &user) && absl::SimpleAtoi(parts[1], &device) &&
                        parts[2].size() == 2 * bounds::secret_bytes &&
                        parts[2].find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
  if (!is_token) return std::nullopt;
  return DeviceProof{UserId(user), DeviceId(device), std::string(view(blake2b_256(absl::HexStringToBytes(parts[2]))))};
}

std::map<std::string, std::string> metadata_of(std::string_view field) {
  std::map<std::string, std::string> metadata;
  for (const auto pair : absl::StrSplit(text(field), ',', absl::SkipWhitespace())) {
    const std::vector<std::string> words = absl::StrSplit(pair, ' ', absl::SkipWhitespace());
    std::string value;
    if (words.size() == 2 && absl::Base64Unescape(words[1], &value)) metadata[words[0]] = value;
  }
  return metadata;
}

std::optional<DownloadCall> file_of(const std::vector<std::string>& parts) {
  std::uint64_t seq = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[1], &seq)) return std::nullopt;
  const auto conversation = ConversationId::from_hex(parts[0]);
  const auto hash = file_hash_of(parts[2]);
  if (!conversation || !hash) return std::nullopt;
  return DownloadCall{*conversation, Seq(seq), *hash};
}

std::optional<ByteRange> range_of(std::string_view field, std::uint64_t size) {
  constexpr std::string_view unit = "bytes=";
  if (field.substr(0, unit.size()) != unit || field.find(',') != std::string_view::npos) return std::nullopt;
  const std::vector<std::string> edges = absl::StrSplit(text(field.substr(unit.size())), '-');
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  if (edges.size() != 2 || (edges[0].empty() && edges[1].empty())) return std::nullopt;
  if (!edges[0].empty() && !absl::SimpleAtoi(edges[0], &first)) return std::nullopt;
  if (!edges[1].empty() && !absl::SimpleAtoi(edges[1], &last)) return std::nullopt;
  if (edges[0].empty()) return ByteRange{size - std::min(last, size), last == 0 ? 0 : size};
  if (!edges[1].empty() && last < first) return std::nullopt;
  const std::uint64_t end = edges[1].empty() ? size : std::min(size, last + 1);
  return first >= size ? ByteRange() : ByteRange{first, end};
}

}  // namespace chasqui
