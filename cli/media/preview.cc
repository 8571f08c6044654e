#include "cli/media/preview.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cmath>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/media/confined.h"
#include "cli/media/small_picture.h"
#include "core/base/bounds.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr auto time_max = std::chrono::milliseconds(4'000);  // that a message waits for its previews
constexpr std::size_t frame_bytes_max = 1 << 20;             // of a small picture that is not yet encoded well
constexpr SmallSize preview_sizes[] = {{320, 70}, {320, 50}, {240, 50}, {160, 50}, {96, 40}};

// ffprobe says numbers as text, too.
double real_at(const json::object& object, const char* name) {
  double value = 0;
  const json::value* found = object.if_contains(name);
  if (found == nullptr) return 0;
  const std::string said = found->is_string() ? std::string(found->get_string()) : json::serialize(*found);
  return absl::SimpleAtod(said, &value) && std::isfinite(value) ? value : 0;
}

std::uint32_t number_of(double value) {
  return static_cast<std::uint32_t>(std::clamp(value, 0.0, 4e9));
}

// By a right angle, to one side or the other.
bool is_turned(const json::object& stream) {
  const json::value* data = stream.if_contains("side_data_list");
  if (data == nullptr || !data->is_array()) return false;
  return std::any_of(data->get_array().begin(), data->get_array().end(), [](const json::value& one) {
    return one.is_object() && std::fabs(std::fabs(real_at(one.get_object(), "rotation")) - 90) < 45;
  });
}

}  // namespace

std::chrono::milliseconds Previews::time_left() const {
  return std::max(time_max - time_used_, std::chrono::milliseconds(0));
}

absl::Status Previews::add(const OutgoingFile& file, client::Attachment& sent) {
  const auto begun = std::chrono::steady_clock::now();
  const std::string& type = sent.type();
  absl::Status status;
  if (type.starts_with("image/")) status = add_picture(file.descriptor(), sent);
  if (type.starts_with("video/") || type.starts_with("audio/")) status = add_film(file.descriptor(), sent);
  time_used_ += std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - begun);
  files_left_ -= std::min<std::size_t>(files_left_, 1);
  return status;
}

absl::Status Previews::add_picture(int file, client::Attachment& sent) {
  const absl::StatusOr<PictureMeasures> measures = measures_of(file, time_left());
  if (!measures.ok()) return measures.status();
  sent.set_width(measures->width);
  sent.set_height(measures->height);
  return shrink(file, sent);
}

absl::Status Previews::shrink(int picture, client::Attachment& sent) {
  const std::size_t room = (bounds::preview_bytes_max - bytes_used_) / std::max<std::size_t>(files_left_, 1);
  absl::StatusOr<std::string> small = small_picture(picture, preview_sizes, room, time_left());
  if (!small.ok()) return small.status();
  bytes_used_ += small->size();
  if (!small->empty()) sent.set_preview(*std::move(small));
  return absl::OkStatus();
}

absl::Status Previews::add_film(int file, client::Attachment& sent) {
  // By its path, since ffmpeg does not go back in a stdin. No lists of other files, and no addresses.
  const std::string input = "/proc/self/fd/0";
  const std::string kinds = "mov,matroska,webm,ogg,mp3,flac,wav,aac,avi";
  const absl::StatusOr<std::string> said = run_confined(
      {"ffprobe", "-v", "error", "-format_whitelist", kinds, "-protocol_whitelist", "file", "-print_format", "json",
       "-show_entries", "format=duration:stream=codec_type,width,height:stream_side_data=rotation", input},
      file, {time_left()});
  if (!said.ok()) return said.status();
  boost::system::error_code error;
  const json::value parsed = json::parse(*said, error);
  const json::object about = !error && parsed.is_object() ? parsed.get_object() : json::object();
  const json::object* format = object_at(about, "format");
  const double duration_s = format == nullptr ? 0 : real_at(*format, "duration");
  sent.set_duration_ms(number_of(duration_s * 1'000));
  const json::value* streams = about.if_contains("streams");
  const json::object* picture = nullptr;
  if (streams != nullptr && streams->is_array()) {
    for (const json::value& stream : streams->get_array()) {
      const bool is_picture = stream.is_object() && string_at(stream.get_object(), "codec_type") == "video";
      if (is_picture && picture == nullptr) picture = &stream.get_object();
    }
  }
  if (picture == nullptr) return absl::OkStatus();
  if (sent.type().starts_with("video/")) {  // of sound it is a cover
    std::uint32_t width = number_of(real_at(*picture, "width"));
    std::uint32_t height = number_of(real_at(*picture, "height"));
    if (is_turned(*picture)) std::swap(width, height);
    sent.set_width(width);
    sent.set_height(height);
  }
  std::vector<std::string> command{"ffmpeg", "-v", "error", "-threads", "1"};
  // The first frame of a video is often black. Seeking in an audio file would skip its cover.
  if (sent.type().starts_with("video/")) {
    command.insert(command.end(), {"-noaccurate_seek", "-ss", absl::StrCat(std::min(duration_s / 10, 10.0))});
  }
  command.insert(command.end(), {"-format_whitelist", kinds, "-protocol_whitelist", "file", "-i", input});
  command.insert(command.end(),
                 {"-frames:v", "1", "-an", "-sn", "-vf", "scale=320:320:force_original_aspect_ratio=decrease"});
  command.insert(command.end(), {"-threads", "1", "-c:v", "png", "-f", "image2pipe", "pipe:1"});
  const absl::StatusOr<std::string> frame = run_confined(command, file, {time_left(), 2ULL << 30, frame_bytes_max});
  if (!frame.ok()) return frame.status();
  const Descriptor picture_file = file_of(*frame);
  return shrink(picture_file.get(), sent);
}

}  // namespace chasqui::cli
