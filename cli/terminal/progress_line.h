// "llama.jpg  45 % of 12 MB, 3.1 MB/s, 2 s left" on stderr, written over and over while files travel. Nothing of it
// where stderr is no terminal, or programs read what a command says.
#pragma once

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/args/options.h"
#include "cli/format/content_json.h"
#include "cli/format/printable.h"
#include "core/base/now.h"
#include "net/clock.h"

namespace chasqui::cli {

class ProgressLine {
 public:
  explicit ProgressLine(const Options& options) : is_shown_(!options.json && ::isatty(STDERR_FILENO) == 1) {}
  ~ProgressLine() { clear(); }
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  void show(const std::string& name, std::uint64_t done, std::uint64_t of) {
    const MonoTime now = mono_now();
    if (!is_shown_ || (now < next_ && name == name_) || of == 0) return;
    if (!is_begun_ || name != name_) {
      is_begun_ = true;
      name_ = name;
      begun_ = now;
      before_ = done;
    }
    next_ = now + milliseconds(200);
    const double elapsed_s = static_cast<double>((now - begun_).ns) / 1e9;
    const double per_s = elapsed_s < 0.5 ? 0 : static_cast<double>(done - std::min(done, before_)) / elapsed_s;
    std::string line = absl::StrFormat("%s  %d %% of %s", printable(name_, " "), done * 100 / of, size_words(of));
    if (per_s >= 1) {
      absl::StrAppend(&line, ", ", size_words(static_cast<std::uint64_t>(per_s)), "/s, ",
                      static_cast<std::uint64_t>(static_cast<double>(of - done) / per_s), " s left");
    }
    std::fprintf(stderr, "\r%s\x1b[K", line.c_str());
    std::fflush(stderr);
  }
  // Before anything else is said.
  void clear() {
    if (is_begun_) std::fputs("\r\x1b[K", stderr);
    is_begun_ = false;
  }

 private:
  const bool is_shown_;
  std::string name_;
  bool is_begun_ = false;
  MonoTime begun_;
  MonoTime next_;
  std::uint64_t before_ = 0;
};

}  // namespace chasqui::cli
