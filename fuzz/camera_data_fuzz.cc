// Any bytes as a picture or film that a person sends. What is cut lies within it, in order and apart; and what is sent
// has nothing left to be cut, so that it can be sent on as it is.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "cli/media/camera_data.h"
#include "core/base/check.h"

namespace {

absl::StatusOr<std::vector<chasqui::cli::Cut>> cuts_of(std::string_view bytes) {
  return chasqui::cli::find_camera_data(bytes.size(), [bytes](std::uint64_t at, std::size_t count) {
    return std::string(bytes.substr(std::min<std::uint64_t>(at, bytes.size()), count));
  });
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace chasqui;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto cuts = cuts_of(bytes);
  CHASQUI_ASSERT(cuts.ok() || !cuts.status().message().empty(), "an error says what is wrong");
  if (!cuts.ok()) return 0;
  std::uint64_t at = 0;
  for (const cli::Cut& cut : *cuts) {
    CHASQUI_ASSERT(cut.at >= at && cut.at <= size && cut.size_bytes <= size - cut.at, "in order, apart, within");
    at = cut.at + cut.size_bytes;
  }
  const std::string left = cli::without(bytes, *cuts);
  const auto again = cuts_of(left);
  CHASQUI_ASSERT(again.ok() && cli::without(left, *again) == left, "what is sent has nothing left to be cut");
  return 0;
}
