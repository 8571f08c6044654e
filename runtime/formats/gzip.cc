#include "runtime/formats/gzip.h"

#include <zlib.h>

#include <array>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/formats/encoding.h"

namespace chasqui::outbound {

bool is_gzip(std::string_view body) {
  return body.starts_with("\x1f\x8b");
}

GzipPrefix gunzip_prefix(std::string_view body, std::size_t bytes_max) {
  constexpr int gzip_window_bits = MAX_WBITS + 16;
  z_stream stream{};
  if (inflateInit2_(&stream, gzip_window_bits, ZLIB_VERSION, sizeof stream) != Z_OK)
    return {"", absl::InvalidArgumentError("the server cannot decompress the body: send it uncompressed")};
  const std::unique_ptr<z_stream, int (*)(z_stream*)> release(&stream, inflateEnd);
  std::string input(body);  // zlib does not take a pointer to const
  stream.next_in = writable_bytes(input);
  stream.avail_in = static_cast<uInt>(input.size());
  std::string output;
  std::array<unsigned char, 16'384> chunk{};
  for (;;) {
    stream.next_out = chunk.data();
    stream.avail_out = static_cast<uInt>(chunk.size());
    int result = inflate(&stream, Z_NO_FLUSH);
    output.append(chunk.data(), stream.next_out);
    if (output.size() > bytes_max) {
      output.resize(bytes_max);
      return {std::move(output),
              absl::InvalidArgumentError(
                  absl::StrCat("the body exceeds ", bytes_max, " bytes after decompression: send a shorter message"))};
    }
    if (result == Z_STREAM_END && stream.avail_in == 0) return {std::move(output), absl::OkStatus()};
    if (result == Z_STREAM_END) result = inflateReset(&stream);  // Another gzip member follows.
    if (result != Z_OK) {
      return {std::move(output), absl::InvalidArgumentError(
                                     "the gzip body is damaged or incomplete: with curl, pass it by --data-binary")};
    }
  }
}

absl::StatusOr<std::string> gunzip(std::string_view body, std::size_t bytes_max) {
  GzipPrefix plain = gunzip_prefix(body, bytes_max);
  if (!plain.status.ok()) return plain.status;
  return std::move(plain.bytes);
}

}  // namespace chasqui::outbound
