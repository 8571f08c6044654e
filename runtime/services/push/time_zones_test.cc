#include "runtime/services/push/time_zones.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <string>

namespace chasqui::time_zones_test {

absl::StatusOr<api::ExternalResponse> around_a_change(const char* time_zone) {
  constexpr std::int64_t change_ms = 1'711'846'800'000;  // 2024-03-31 01:00 UTC
  api::ExternalRequest::ZoneOffsets request;
  request.set_time_zone(time_zone);
  request.add_times_ms(change_ms - 1);
  request.add_times_ms(change_ms);
  return find_zone_offsets(request);
}

TEST(TimeZones, an_offset_follows_daylight_saving_time) {
  EXPECT_THAT(around_a_change("Europe/Madrid").value().utc_offsets_s(), ::testing::ElementsAre(3'600, 7'200));
  EXPECT_THAT(around_a_change("Etc/GMT+5").value().utc_offsets_s(), ::testing::ElementsAre(-18'000, -18'000));
  EXPECT_THAT(around_a_change("UTC").value().utc_offsets_s(), ::testing::ElementsAre(0, 0));
}

TEST(TimeZones, a_former_name_has_the_offsets_of_the_installed_zone) {
  const std::filesystem::path folder = ::testing::TempDir() + "zones-" + std::to_string(::getpid());
  std::filesystem::create_directories(folder / "Asia");
  // The rules differ from ICU's, as they do after a change of the law.
  std::filesystem::copy_file("/usr/share/zoneinfo/America/Lima", folder / "Asia/Kolkata");
  std::filesystem::copy_file("/usr/share/zoneinfo/Asia/Dubai", folder / "Asia/Dubai");
  ::setenv("TZDIR", folder.c_str(), 1);  // NOLINT(concurrency-mt-unsafe): the test has one thread
  const auto calcutta = around_a_change("Asia/Calcutta");
  const auto muscat = around_a_change("Asia/Muscat");
  ::unsetenv("TZDIR");  // NOLINT(concurrency-mt-unsafe): the test has one thread
  std::filesystem::remove_all(folder);
  EXPECT_THAT(calcutta.value().utc_offsets_s(), ::testing::ElementsAre(-18'000, -18'000));
  EXPECT_FALSE(muscat.ok()) << "Muscat has the rules of Dubai, but is another place";
}

TEST(TimeZones, only_the_name_of_a_zone_is_accepted) {
  for (const char* name : {"", "America", "America/Atlantis", "America//Lima", "America/../UTC", "localtime", "BST",
                           "posix/UTC", "/usr/share/zoneinfo/UTC", "Fixed/UTC+01:00:00"})
    EXPECT_EQ(around_a_change(name).status().code(), absl::StatusCode::kInvalidArgument) << name;
}

}  // namespace chasqui::time_zones_test
