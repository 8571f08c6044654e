#include "runtime/api/file_links.h"

#include <gtest/gtest.h>

#include "absl/strings/str_replace.h"
#include "core/base/digest.h"

namespace chasqui::file_links_test {
namespace {

const DeviceProof device{UserId(7), DeviceId(2), std::string(32, 'h'), ""};
constexpr char path[] = "/v1/files/0a/12/ff";
constexpr std::int64_t now_s = 1'800'000'000;

TEST(FileLink, names_its_device_and_is_signed_with_its_secret) {
  const std::string link = make_link(path, device, now_s);
  EXPECT_EQ(link.substr(0, link.find("&sign")), "/v1/files/0a/12/ff?by=7.2&until=1800000600");
  const auto proof = proof_of_link(link, now_s + 600);
  ASSERT_TRUE(proof.ok()) << proof.status();
  EXPECT_EQ(proof->user, UserId(7));
  EXPECT_EQ(proof->device, DeviceId(2));
  EXPECT_EQ(proof->secret_hash, view(blake2b_256(device.secret_hash, proof->signed_text)));
}

TEST(FileLink, whose_words_are_changed_has_another_sign) {
  const std::string link = make_link(path, device, now_s);
  const auto changed = proof_of_link(absl::StrReplaceAll(link, {{"/12/", "/13/"}}), now_s);
  ASSERT_TRUE(changed.ok());
  EXPECT_NE(changed->secret_hash, view(blake2b_256(device.secret_hash, changed->signed_text)));
}

TEST(FileLink, ends_after_ten_minutes_and_is_never_made_for_longer) {
  const std::string link = make_link(path, device, now_s);
  EXPECT_TRUE(absl::IsPermissionDenied(proof_of_link(link, now_s + 601).status()));
  EXPECT_TRUE(absl::IsPermissionDenied(proof_of_link(make_link(path, device, now_s + 61), now_s).status()));
}

TEST(FileLink, what_is_none_is_refused) {
  for (const char* target :
       {"/v1/files/0a/12/ff", "/v1/files/0a/12/ff?by=7.2", "/v1/files/0a/12/ff?by=7&until=1&sign=00",
        "/v1/files/0a/12/ff?by=7.2&until=x&sign=00", "/v1/files/0a/12/ff?sign=&until=&by="}) {
    EXPECT_TRUE(absl::IsUnauthenticated(proof_of_link(target, now_s).status())) << target;
  }
}

}  // namespace
}  // namespace chasqui::file_links_test
