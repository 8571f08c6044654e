// The command line's metadata removal (cli/media/camera_data.h) as a WebAssembly module for
// web/sdk/src/files/metadata.ts. Offsets are doubles, which represent every file size exactly.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "cli/media/camera_data.h"

#ifndef __wasm__  // the linter compiles for the host
#pragma clang diagnostic ignored "-Wunknown-attributes"
#endif

#define CHASQUI_IMPORT(name) extern "C" __attribute__((import_module("host"), import_name(#name)))

CHASQUI_IMPORT(read) void host_read(double offset, char* target, std::size_t count);
CHASQUI_IMPORT(cut) void host_cut(double offset, double count, bool is_blank, const char* bytes, std::size_t size);
CHASQUI_IMPORT(describe)
void host_describe(const char* type, std::size_t type_size, const char* risk, std::size_t risk_size);

extern "C" __attribute__((export_name("scan"), used)) void scan(double size) {
  const auto size_bytes = static_cast<std::uint64_t>(size);
  const auto read = [size_bytes](std::uint64_t offset, std::size_t count) {
    std::string bytes(std::min<std::uint64_t>(count, size_bytes - std::min(offset, size_bytes)), '\0');
    if (!bytes.empty()) host_read(static_cast<double>(offset), bytes.data(), bytes.size());
    return bytes;
  };
  chasqui::cli::MediaInfo info;
  const auto cuts = chasqui::cli::find_camera_data(size_bytes, read, info);
  if (!cuts.ok()) info.risk = std::string(cuts.status().message());
  host_describe(info.type.data(), info.type.size(), info.risk.data(), info.risk.size());
  if (!cuts.ok()) return;
  for (const chasqui::cli::Cut& cut : *cuts) {
    host_cut(static_cast<double>(cut.at), static_cast<double>(cut.size_bytes), cut.is_blank, cut.instead.data(),
             cut.instead.size());
  }
}
