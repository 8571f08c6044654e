#include "storage/blob_sums.h"

#include <algorithm>

#include "absl/status/status.h"
#include "core/base/digest.h"
#include "storage/fields.h"

namespace chasqui::storage {
namespace {

constexpr std::string_view sums_begin = "chasqui sums 1\n";

std::uint64_t blocks_of(std::uint64_t size_bytes) {
  return size_bytes / sum_block_bytes + (size_bytes % sum_block_bytes == 0 ? 0 : 1);
}

}  // namespace

// The numbers, and the sum of all that.
std::string BlobSums::text() const {
  std::string text(sums_begin);
  put_number<8>(text, size_bytes);
  for (const std::uint32_t sum : sums) put_number<4>(text, sum);
  put_number<4>(text, crc32c(text));
  return text;
}

std::uint64_t BlobSums::text_bytes(std::uint64_t size_bytes) {
  return sums_begin.size() + 8 + 4 * blocks_of(size_bytes) + 4;
}

absl::StatusOr<BlobSums> BlobSums::parse(std::string_view text) {
  BlobSums parsed;
  FieldReader reader(text);
  const bool is_ours = reader.bytes(sums_begin.size()) == sums_begin;
  parsed.size_bytes = reader.number<8>();
  if (!is_ours || !reader.ok() || text.size() != text_bytes(parsed.size_bytes)) {
    return absl::DataLossError("the checksums of a file are damaged");
  }
  const std::uint64_t blocks = blocks_of(parsed.size_bytes);
  parsed.sums.reserve(blocks);
  for (std::uint64_t i = 0; i < blocks; ++i) parsed.sums.push_back(static_cast<std::uint32_t>(reader.number<4>()));
  if (reader.number<4>() != crc32c(text.substr(0, text.size() - 4)) || !reader.done()) {
    return absl::DataLossError("the checksums of a file are damaged");
  }
  return parsed;
}

bool BlobSums::fit(std::uint64_t offset, std::string_view bytes) const {
  if (offset % sum_block_bytes != 0 || offset + bytes.size() > size_bytes) return false;
  for (std::uint64_t block = offset / sum_block_bytes; !bytes.empty(); ++block) {
    const std::string_view part = bytes.substr(0, sum_block_bytes);
    const bool is_whole = part.size() == std::min(sum_block_bytes, size_bytes - block * sum_block_bytes);
    if (!is_whole || crc32c(part) != sums.at(block)) return false;
    bytes.remove_prefix(part.size());
  }
  return true;
}

}  // namespace chasqui::storage
