// Programs of others that read what may come from strangers: libvips and ffmpeg, for pictures, films and sound.
//
// Such a program gets one file as its stdin, and says what it made of it on stdout. It has no network, can touch no
// other process, has no other descriptor and no environment, and writes no file; where the kernel has Landlock (5.13),
// it reads no other file of this person either. It ends when its time, its memory or this process does.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/home/file.h"

namespace chasqui::cli {

struct Confines {
  std::chrono::milliseconds time = std::chrono::seconds(3);  // on the clock; of the processor as much, rounded up
  std::uint64_t memory_bytes = 1'536ULL << 20;               // of addresses
  std::size_t output_bytes = 64 * 1'024;
};

// What `words`, a program of /usr/bin and its arguments, wrote. Unimplemented: it is not installed, or this kernel
// cannot confine it; DeadlineExceeded, ResourceExhausted: beyond its confines; InvalidArgument: it ended with an error.
[[nodiscard]] absl::StatusOr<std::string> run_confined(const std::vector<std::string>& words, int input,
                                                       const Confines& confines);

// A file without a name that holds these bytes, as an input.
[[nodiscard]] Descriptor file_of(std::string_view bytes);

}  // namespace chasqui::cli
