#include "cli/media/small_picture.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/media/camera_data_kinds.h"
#include "cli/media/confined.h"

namespace chasqui::cli {
namespace {

constexpr std::uint64_t pixels_max = 200'000'000;  // of a picture that is decoded

// "width: 4000" among the lines of vipsheader.
std::uint64_t field_of(const std::string& header, const std::string& name) {
  for (const auto& line : absl::StrSplit(header, '\n')) {
    const std::pair<std::string, std::string> field = absl::StrSplit(line, absl::MaxSplits(": ", 1));
    std::uint64_t value = 0;
    if (field.first == name && absl::SimpleAtoi(field.second, &value)) return value;
  }
  return 0;
}

}  // namespace

absl::StatusOr<PictureMeasures> measures_of(int picture, std::chrono::milliseconds time) {
  const absl::StatusOr<std::string> header = run_confined({"vipsheader", "-a", "stdin"}, picture, {time});
  if (!header.ok()) return header.status();
  std::uint64_t width = field_of(*header, "width");
  std::uint64_t height = field_of(*header, "height");
  if (field_of(*header, "orientation") > 4) std::swap(width, height);
  if (width == 0 || height == 0 || width > pixels_max || height > pixels_max / width) {
    return absl::ResourceExhaustedError(absl::StrCat("unsupported image size of ", width, " x ", height, " pixels"));
  }
  return PictureMeasures{static_cast<std::uint32_t>(width), static_cast<std::uint32_t>(height)};
}

absl::StatusOr<std::string> small_picture(int picture, std::span<const SmallSize> sizes, std::size_t bytes_max,
                                          std::chrono::milliseconds time) {
  Descriptor smaller;  // the first result: what comes after it need not decode the whole once more
  for (const SmallSize& size : sizes) {
    const std::string measure = absl::StrCat(size.pixels, "x", size.pixels, ">");
    const std::string format = absl::StrCat(".webp[Q=", size.quality, ",strip,profile=none]");
    const int from = smaller.is_open() ? smaller.get() : picture;
    const absl::StatusOr<std::string> made = run_confined(
        {"vipsthumbnail", "stdin", "--size", measure, "--export-profile", "srgb", "--output", format}, from, {time});
    if (!made.ok()) return made.status();
    // "strip" leaves what the camera said, place and all, in what some versions of libvips write.
    const absl::StatusOr<Cuts> cuts = cut_webp(*made);
    if (!cuts.ok()) return cuts.status();
    std::string small = without(*made, *cuts);
    if (small.size() <= bytes_max) return small;
    if (!smaller.is_open()) smaller = file_of(*made);
  }
  return std::string();
}

}  // namespace chasqui::cli
