#include "runtime/services/identity/sso_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "proto/client.pb.h"

namespace chasqui::sso_log_test {

class SsoLogging : public ::testing::Test {
 protected:
  std::vector<SsoLog::Line> lines;
  SsoLog sso_log{[this](const SsoLog::Line& line) { lines.push_back(line); }};
  const MonoTime begin{1'000};
};

TEST_F(SsoLogging, a_flood_of_one_failure_is_counted_and_hides_no_other) {
  for (int i = 0; i < 100; ++i) sso_log.record(absl::UnauthenticatedError("invented code"), begin);
  EXPECT_EQ(lines.size(), SsoLog::lines_per_minute_max);
  sso_log.record(absl::PermissionDeniedError("wrong group"), begin + seconds(59));
  EXPECT_EQ(lines.back().reason, "wrong group");
  for (const std::uint64_t omitted : {100 - SsoLog::lines_per_minute_max, std::uint64_t{0}}) {
    sso_log.record(absl::UnauthenticatedError("invented code"), begin + seconds(60));
    EXPECT_EQ(lines.back().omitted, omitted);
  }
}

TEST_F(SsoLogging, text_from_outside_is_quoted_and_shortened) {
  api::ExternalRequest::SsoRefusal refusal;
  refusal.set_code(client::CANCELLED);
  refusal.set_error("access_denied");
  refusal.set_error_description("two\n\"lines\"" + std::string(10'000, 'x'));
  sso_log.record(refusal, begin);
  EXPECT_THAT(lines.at(0).detail,
              ::testing::StartsWith(R"(error "access_denied", error_description "two\n\"lines\"x)"));
  EXPECT_LT(lines.at(0).detail.size(), 400U);

  refusal.set_subject(std::string(255, 's'));
  sso_log.record(refusal, begin);
  EXPECT_EQ(lines.at(1).detail, "the subject is \"" + refusal.subject() + "\"");
}

}  // namespace chasqui::sso_log_test
