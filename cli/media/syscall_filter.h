// The seccomp filter for media decoders (confined.h).
#pragma once

#include <linux/filter.h>
#include <vector>

namespace chasqui::cli {

// Returns a BPF program that allows only the system calls needed to read files and compute; empty on failure. It is
// compiled before fork(), because the child of a multithreaded process must not allocate.
[[nodiscard]] std::vector<sock_filter> decoder_syscall_filter();

}  // namespace chasqui::cli
