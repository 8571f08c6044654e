// What the client tells its owner about the members of a group who never send receipts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "core/client/client.h"
#include "core/client/model_server.h"

namespace chasqui::client::testing::client_passive_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

using Users = std::vector<std::uint64_t>;

TEST(ClientPassiveMembers, each_change_is_reported_once) {
  ModelServer server;
  ModelDevice device(server, 1, 1);
  device.open();
  device.settle();
  for (const Users& users : {Users{}, Users{5}, Users{5}, Users{5, 6}, Users{}, Users{}}) {
    ServerMessage message;
    GroupReceipts& receipts = *message.add_frames()->mutable_group_receipts();
    receipts.set_conversation(ConversationId::group(UserId(1), 7).str());
    receipts.mutable_passive()->Add(users.begin(), users.end());
    device.receive(message.SerializeAsString());
  }
  std::vector<Users> reported;
  for (const PassiveChanged& change : device.heard<PassiveChanged>())
    reported.emplace_back(change.members.users().begin(), change.members.users().end());
  EXPECT_THAT(reported, ElementsAre(Users{5}, Users{5, 6}, Users{}));
  EXPECT_THAT(device.complaints, IsEmpty());
}

}  // namespace
}  // namespace chasqui::client::testing::client_passive_test
