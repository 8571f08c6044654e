#include "runtime/backup/envelope.h"

#include <sodium.h>
#include <zstd.h>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/text.h"

namespace chasqui::backup {
namespace {

constexpr std::string_view magic = "CHQB";
constexpr char envelope_version_max = 2;
constexpr std::size_t header_bytes = 6;
constexpr std::size_t checksum_bytes = 8;
constexpr std::size_t nonce_bytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t tag_bytes = crypto_aead_xchacha20poly1305_ietf_ABYTES;

std::string checksum(std::string_view name, std::string_view bytes) {
  const std::uint64_t sum = xxh3_64(name) ^ xxh3_64(bytes);
  std::string little_endian;
  for (std::size_t i = 0; i < checksum_bytes; ++i) little_endian += static_cast<char>(sum >> (8 * i));
  return little_endian;
}

}  // namespace

std::string seal(std::string_view name, std::string_view content, const Key& key, char version) {
  CHASQUI_ASSERT(content.size() <= object_bytes_max, "every object can be read back");
  thread_local const std::unique_ptr<ZSTD_CCtx, std::size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(), &ZSTD_freeCCtx);
  const std::size_t offset = header_bytes + (key ? nonce_bytes : 0);
  const std::size_t capacity = ZSTD_compressBound(content.size());
  std::string object = std::string(magic) + version + (key ? '\1' : '\0');
  object.resize(offset + capacity + tag_bytes + checksum_bytes);
  auto* const data = reinterpret_cast<unsigned char*>(object.data());
  const std::size_t size = ZSTD_compressCCtx(context.get(), data + offset, capacity, content.data(), content.size(), 1);
  CHASQUI_ASSERT(ZSTD_isError(size) == 0, "compression into a buffer of its bound succeeds");
  if (key) {
    randombytes_buf(data + header_bytes, nonce_bytes);
    crypto_aead_xchacha20poly1305_ietf_encrypt(data + offset, nullptr, data + offset, size,
                                               reinterpret_cast<const unsigned char*>(name.data()), name.size(),
                                               nullptr, data + header_bytes, key->data());
  }
  object.resize(offset + size + (key ? tag_bytes : 0));
  object += checksum(name, object);
  return object;
}

absl::StatusOr<std::string> unseal(std::string_view name, std::string object, const Key& key) {
  const std::string subject = absl::StrCat("the backup file ", text(name));
  absl::Status damaged = absl::DataLossError(subject + " is truncated or altered");
  if (object.size() < header_bytes + checksum_bytes || !object.starts_with(magic)) return damaged;
  const std::size_t end = object.size() - checksum_bytes;
  if (!object.ends_with(checksum(name, std::string_view(object).substr(0, end)))) return damaged;
  if (object[4] < 1 || object[4] > envelope_version_max)
    return absl::FailedPreconditionError(subject + " has a newer format: upgrade chasquid");
  if (object[5] != '\0' && !key)
    return absl::PermissionDeniedError(subject + " is encrypted: supply its key with --key-file or backup.key_file");
  if (object[5] == '\0' && key)
    return absl::PermissionDeniedError(subject + " is not encrypted: omit the key file, or use another destination");

  const std::size_t offset = header_bytes + (key ? nonce_bytes : 0);
  if (end < offset + (key ? tag_bytes : 0)) return damaged;
  auto* const data = reinterpret_cast<unsigned char*>(object.data());
  if (key && crypto_aead_xchacha20poly1305_ietf_decrypt(data + offset, nullptr, nullptr, data + offset, end - offset,
                                                        reinterpret_cast<const unsigned char*>(name.data()),
                                                        name.size(), data + header_bytes, key->data()) != 0) {
    return absl::PermissionDeniedError(subject + " cannot be decrypted: the key is wrong, or the file was forged");
  }
  const std::size_t frame_bytes = end - offset - (key ? tag_bytes : 0);
  const auto size = ZSTD_getFrameContentSize(data + offset, frame_bytes);
  if (size > object_bytes_max) return damaged;
  std::string content(size, '\0');
  if (ZSTD_decompress(content.data(), content.size(), data + offset, frame_bytes) != size) return damaged;
  return content;
}

}  // namespace chasqui::backup
