// What a message says of a picture, a film or sound beside its bytes: its measures, how long it lasts, and a small
// picture to be shown at once. Found by libvips and ffmpeg (Debian: libvips-tools, ffmpeg), in confines (confined.h).
#pragma once

#include <chrono>
#include <cstddef>

#include "absl/status/status.h"
#include "cli/media/outgoing_file.h"
#include "proto/client.pb.h"

namespace chasqui::cli {

// Of the files of one message, one after the other: they share time and bytes.
class Previews {
 public:
  explicit Previews(std::size_t files) : files_left_(files) {}

  // Adds to `sent`, whose type is known, what can be found out in time. An error says, as the end of a sentence, why
  // there is no preview of what should have one; Unimplemented: a program is not installed.
  absl::Status add(const OutgoingFile& file, client::Attachment& sent);

 private:
  absl::Status add_picture(int file, client::Attachment& sent);
  absl::Status add_film(int file, client::Attachment& sent);
  absl::Status shrink(int picture, client::Attachment& sent);
  [[nodiscard]] std::chrono::milliseconds time_left() const;

  std::size_t files_left_;
  std::size_t bytes_used_ = 0;
  std::chrono::milliseconds time_used_{};
};

}  // namespace chasqui::cli
