#include "net/peer/joining.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/ascii.h"

namespace chasqui::joining_test {
namespace {

TEST(JoinWord, is_the_same_however_it_was_pasted_and_a_part_of_it_is_none) {
  const JoinWord word{std::string(JoinWord::part_bytes, '\xab'), std::string(JoinWord::part_bytes, '\x0c')};
  const std::string text = word.text();
  const auto pasted =
      JoinWord::parse(" " + absl::AsciiStrToUpper(text.substr(0, 41)) + "\r\n" + text.substr(41) + "\n");
  ASSERT_TRUE(pasted.ok()) << pasted.status();
  EXPECT_EQ(pasted->secret, word.secret);
  EXPECT_EQ(pasted->key, word.key);
  for (const std::string& wrong : {std::string(), text.substr(1), text + "00", "g" + text.substr(1)}) {
    EXPECT_TRUE(absl::IsInvalidArgument(JoinWord::parse(wrong).status())) << wrong;
  }
}

class Joined : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(mkdtemp(directory_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(directory_); }
  std::string directory_ = "/tmp/chasqui-joined-XXXXXX";
};

TEST_F(Joined, a_member_is_read_as_it_was_written_and_a_damaged_file_is_no_missing_one) {
  EXPECT_TRUE(absl::IsNotFound(read_member(directory_).status()));
  peer::Welcome member;
  member.set_process(4);
  member.set_address("10.0.0.4:7400");
  ASSERT_TRUE(write_member(directory_, member).ok());
  EXPECT_EQ(read_member(directory_)->address(), member.address());
  std::fstream(directory_ + "/MEMBER", std::ios::in | std::ios::out).seekp(1).put('\5');
  EXPECT_TRUE(absl::IsDataLoss(read_member(directory_).status()));
  std::filesystem::resize_file(directory_ + "/MEMBER", 0);
  EXPECT_TRUE(absl::IsDataLoss(read_member(directory_).status()));
}

TEST_F(Joined, who_asks_again_has_the_same_key_and_a_member_that_has_lost_it_gets_no_other) {
  const auto first = own_peer_tls(directory_, {});
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_EQ((*own_peer_tls(directory_, {}))->key(), (*first)->key());
  std::filesystem::remove(directory_ + "/peer.pem");
  peer::Welcome member;
  member.set_process(4);
  EXPECT_FALSE(own_peer_tls(directory_, member).ok());
}

}  // namespace
}  // namespace chasqui::joining_test
