// Reads the input as an object store key file, as an S3 listing, and as an S3 error.
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/check.h"
#include "runtime/media/s3/s3_keys.h"
#include "runtime/media/s3/s3_xml.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(data, data + size);
  if (const auto keys = chasqui::parse_s3_keys(bytes, "keys"); keys.ok()) {
    for (const char byte : keys->id + keys->session_token) {
      CHASQUI_ASSERT(byte > ' ' && byte <= '~', "credentials are safe to put in an HTTP header");
    }
  }
  // Conversion to UTF-8 can at most double the size of a text.
  const auto page = chasqui::parse_s3_listing(bytes);
  CHASQUI_ASSERT(!page || page->next_token.size() <= 2 * size, "entities do not inflate a listing");
  CHASQUI_ASSERT(chasqui::parse_s3_error(bytes).message.size() <= 2 * size, "entities do not inflate an error");
  return 0;
}
