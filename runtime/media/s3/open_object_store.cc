#include "runtime/media/s3/open_object_store.h"

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <ios>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "net/tls/tls.h"
#include "runtime/media/s3/s3_store.h"

namespace chasqui {

absl::StatusOr<std::unique_ptr<ObjectStore>> open_object_store(const Config& config) {
  constexpr std::size_t keys_bytes_max = 4'096;
  if (config.object_store.empty()) return nullptr;
  absl::StatusOr<S3Address> address = S3Address::parse(config.object_store);
  if (!address.ok()) return address.status();
  std::ifstream file(config.object_store_keys, std::ios::binary);
  std::string bytes(keys_bytes_max, '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (file.bad() || !file.is_open() || file.gcount() == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read media.object_store_keys, ", config.object_store_keys,
                     ": it must be a file with two lines that the server's user can read"));
  }
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  absl::StatusOr<S3Keys> keys = parse_s3_keys(bytes, config.object_store_keys);
  if (!keys.ok()) return keys.status();
  if (const auto trusted = TlsContext::client(config.object_store_ca); !trusted.ok()) {
    return absl::InvalidArgumentError(absl::StrCat("media.object_store_ca: ", trusted.status().message()));
  }
  return std::make_unique<S3Store>(*std::move(address),
                                   std::string(absl::StripAsciiWhitespace(config.object_store_region)),
                                   *std::move(keys), config.object_store_ca);
}

}  // namespace chasqui
