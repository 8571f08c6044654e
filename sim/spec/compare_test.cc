#include "sim/spec/compare.h"

#include <gtest/gtest.h>

#include "proto/api.pb.h"
#include "proto/client.pb.h"

namespace chasqui::sim::spec {
namespace {

TEST(Compare, names_a_nested_field_that_only_one_side_sets) {
  client::ServerFrame plain;
  plain.mutable_devices()->add_devices()->set_device(1);
  client::ServerFrame named = plain;
  EXPECT_EQ(difference(plain, named), "");
  named.mutable_devices()->mutable_devices(0)->set_name("phone");
  EXPECT_NE(difference(plain, named).find("name"), std::string::npos);
  EXPECT_NE(difference(named, plain).find("phone"), std::string::npos);
}

TEST(Compare, allows_a_second_in_times_and_requires_some_text_for_a_secret) {
  api::RelayCredentials expected;
  expected.set_credential(any_text);
  expected.set_expires_ms(50'000);
  api::RelayCredentials actual;
  actual.set_expires_ms(50'500);
  EXPECT_NE(difference(expected, actual), "");
  actual.set_credential("secret");
  EXPECT_EQ(difference(expected, actual), "");
  actual.set_expires_ms(52'000);
  EXPECT_NE(difference(expected, actual), "");
}

TEST(Compare, counts_the_items_of_an_unordered_list) {
  const auto list = [](std::initializer_list<int> ids) {
    client::ServerMessage message;
    for (const int id : ids) message.add_frames()->set_request_id(static_cast<std::uint32_t>(id));
    return message;
  };
  EXPECT_EQ(difference(list({1, 2, 2}), list({2, 1, 2})), "");
  EXPECT_NE(difference(list({1, 2, 2}), list({2, 1, 1})), "");
  EXPECT_NE(difference(list({1}), list({1, 1})), "");
}

}  // namespace
}  // namespace chasqui::sim::spec
