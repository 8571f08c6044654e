// Transfers a file to or from the object store with a signed URL (docs/reference/protocol.md, Direct transfers).
//
// The URL is its own credential, so these requests carry no token. After any failure, the caller uses a node instead.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "cli/media/outgoing_file.h"

namespace chasqui::cli {

struct StoreUrl {
  std::string url;
  std::string ca_file;  // trusted in addition to the system's authorities; may be empty
};

// Receives the bytes transferred so far by this request. Returning false cancels it.
using DirectProgress = std::function<bool(std::uint64_t bytes)>;

// The signed URL in a server's JSON response; empty if it has none.
[[nodiscard]] std::string direct_url_in(const std::string& response);

// Whether the response says that the server signs a URL only together with the file's MD5.
[[nodiscard]] bool needs_md5(const std::string& response);
// In base64. It is empty if the file cannot be read, or if `progress` cancels.
[[nodiscard]] std::string md5_of(const OutgoingFile& file, const DirectProgress& progress);

// `md5` is empty unless the URL was signed with it.
[[nodiscard]] bool put_directly(const StoreUrl& store, const OutgoingFile& file, const std::string& md5,
                                const DirectProgress& progress);

// Appends the file's bytes from `offset` up to `size_bytes` to the descriptor, as far as they arrive.
void get_directly(const StoreUrl& store, std::uint64_t offset, std::uint64_t size_bytes, int target,
                  const DirectProgress& progress);

}  // namespace chasqui::cli
