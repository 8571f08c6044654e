#include "sim/scenario/verbs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "sim/plan/item_text.h"
#include "sim/scenario/copies.h"
#include "sim/scenario/names.h"
#include "sim/scenario/step_parser.h"

namespace chasqui::sim::scenario::verbs_test {
namespace {

TEST(Verbs, every_kind_of_fault_has_a_step) {
  using enum ItemKind;
  // Each of these is a special case of a step: `power-off all`, `isolate`, `cut`, `destroy`, `move-shard` or `offline`.
  std::set<ItemKind> covered{PowerCut, Isolate, Split, LeaderParts, Vanish, Move, Break, Roam, LogOut, EndDevice};
  for (const Verb& verb : verbs()) covered.insert({verb.kind, kind_with_factor(verb)});
#define CHASQUI_SIM_ITEM(name, word, meaning) EXPECT_TRUE(!is_fault(name) || covered.contains(name)) << (word);
  CHASQUI_SIM_ITEMS(CHASQUI_SIM_ITEM)
#undef CHASQUI_SIM_ITEM
}

TEST(Durations, units_fractions_and_sums_are_exact) {
  EXPECT_EQ(parse_duration("1.5s").value(), 1'500 * millisecond);
  EXPECT_EQ(parse_duration("1m30S").value(), 90 * second);
  EXPECT_EQ(parse_duration("0.25 min").value(), 15 * second);
  for (const char* wrong : {"", "30", "s", "-1s", "1..5s", "1e3s", "3 weeks", "99999999999999999999s", "9999999h"})
    EXPECT_FALSE(parse_duration(wrong).ok()) << wrong;
}

TEST(Names, both_numberings_become_the_names_of_servers) {
  Scenario scenario;
  scenario.servers = {{"node 1"}, {"b"}};
  const Names names(scenario);
  EXPECT_EQ(names.rename("node 0 sends to node 1, not node 2; device 7, inode 1"),
            "node 1 sends to b, not node 2; person 7, inode 1");
  EXPECT_EQ(names.rename_from_server("node 2 holds 3 shards"), "b holds 3 shards");
  scenario.threads = 2;
  EXPECT_EQ(Names(scenario).rename("node 3 of process 1"), "b/1 of b");
}

TEST(Copies, a_message_is_lost_only_if_no_surviving_log_has_it) {
  const SendKey key{ConversationId::direct(UserId(1), UserId(2)), UserId(1), DeviceId(1), OutboxSeq(1)};
  LoggedSend send;
  send.conversation = key.conversation;
  send.sender = key.sender;
  send.device = key.device;
  send.number = key.number;
  Copies copies;
  for (const std::uint32_t node : {0U, 1U, 2U})
    copies.see(EntryLogged{node, ShardId(0), RaftIndex(node == 2 ? 6 : 7), {}, {}});
  copies.see(EntryCommitted{0, {{}, RaftIndex(7), {}, {send}}});
  copies.see(AnswerLeft{0, key, client::OK, Seq(1), {}});
  EXPECT_EQ(copies.lost_with({{0, {}}, {2, {}}}), 0U);
  EXPECT_EQ(copies.lost_with({{0, {}}, {1, {}}}), 1U);
  EXPECT_EQ(copies.lost_with({{0, {}}, {1, {{ShardId(0), RaftIndex(7)}}}}), 0U);
  EXPECT_EQ(copies.lost_with({{0, {}}, {1, {{ShardId(0), RaftIndex(6)}}}}), 1U);
  copies.see(ReplicaLost{1, ShardId(0), true});
  EXPECT_EQ(copies.lost_with({{0, {}}}), 1U);
}

}  // namespace
}  // namespace chasqui::sim::scenario::verbs_test
