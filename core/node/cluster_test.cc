// Three nodes as one chat server, in a perfect world: people at different nodes, a leader that dies, a link cut.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "core/base/keys.h"
#include "core/node.h"
#include "core/testing/town.h"
#include "proto/peer.pb.h"

namespace chasqui {
namespace {

using testing::ack;
using testing::Client;
using testing::Login;
using testing::Nodes;
using testing::payload;
using testing::send;
using testing::Town;
using Body = client::ServerFrame;

TEST(ClusterOfThree, people_at_any_two_nodes_chat) {
  Town t;
  for (std::size_t a = 1; a <= 3; ++a) {
    for (std::size_t b = 1; b <= 3; ++b) {
      const std::uint64_t n = 3 * (a - 1) + b;
      const Client ana = t.world.connect(a, t.ana, Version(), n);
      const Client beto = t.world.connect(b, t.beto, Version(), n);
      ASSERT_EQ(t.world.received(ana, Body::kHello).size(), 1U) << a << " " << b;
      ASSERT_EQ(t.world.received(beto, Body::kHello).size(), 1U);
      t.world.send_frame(ana, send(n, t.both));
      t.world.run_for(milliseconds(100));
      const auto accepted = t.world.received(ana, Body::kAccepted);
      ASSERT_EQ(accepted.size(), 1U) << a << " " << b;
      EXPECT_EQ(accepted[0].accepted().seq(), n);
      EXPECT_EQ(accepted[0].request_id(), 100 + n);
      ASSERT_EQ(t.world.received(beto, Body::kPush).size(), 1U) << a << " " << b;
      EXPECT_EQ(t.world.received(beto, Body::kPush)[0].push().event().payload(), payload("hola"));
      client::ClientFrame accept;
      accept.mutable_set_gate()->set_user(t.ana.user.value());
      t.world.send_frame(beto, accept);
      t.world.run_for(milliseconds(100));
      t.world.send_frame(beto, ack(t.both, n));
      t.world.run_for(seconds(2));
      ASSERT_EQ(t.world.received(ana, Body::kReceipt).size(), 1U) << a << " " << b;
      EXPECT_EQ(t.world.received(ana, Body::kReceipt)[0].receipt().read_seq(), n);
      EXPECT_EQ(t.world.received(beto, Body::kAcked).size(), 1U) << a << " " << b;
    }
  }
}

TEST(ClusterOfThree, all_replicas_hold_the_same_rows) {
  Town t;
  const Client ana = t.world.connect(1, t.ana);
  for (std::uint64_t n = 1; n <= 50; ++n) t.world.send_frame(ana, send(n, t.both));
  t.world.run_for(seconds(8));  // the hashes are compared each 10 s: by then a row would be on its way again
  EXPECT_GT(t.world.store(1).rows().size(), 50U);
  EXPECT_TRUE(t.world.store(1).rows() == t.world.store(2).rows());
  EXPECT_TRUE(t.world.store(1).rows() == t.world.store(3).rows());
}

TEST(ClusterOfThree, a_newer_session_of_a_device_ends_the_older_one_at_another_node) {
  Town t;
  const Client first = t.world.connect(1, t.ana, Version(), 1);
  const Client second = t.world.connect(3, t.ana, Version(), 2);
  EXPECT_TRUE(t.world.closed(first));
  EXPECT_FALSE(t.world.closed(second));
  const Client late = t.world.connect(2, t.ana, Version(), 1);
  EXPECT_TRUE(t.world.closed(late));
  EXPECT_FALSE(t.world.closed(second));
}

TEST(ClusterOfThree, a_logout_ends_the_device_s_session_wherever_it_is) {
  Town t;
  const Client ana = t.world.connect(t.other_than(t.world.leader_of(shard_of(t.ana.user, t.world.shards()))), t.ana);
  client::ClientFrame frame;
  frame.set_request_id(5);
  frame.mutable_logout();
  t.world.send_frame(ana, frame);
  t.world.run_for(milliseconds(100));
  EXPECT_EQ(t.world.received(ana, Body::kLoggedOut).size(), 1U);
  EXPECT_TRUE(t.world.closed(ana));
}

// Of the same device, on another connection.
bool ana_logs_out(Town& t, std::size_t at) {
  const Client phone = t.world.connect(at, t.ana, Version(), 2);
  client::ClientFrame logout;
  logout.mutable_logout();
  t.world.send_frame(phone, logout);
  t.world.run_for(seconds(1));
  return t.world.received(phone, Body::kLoggedOut).size() == 1;
}

// The sessions of a node that is back take two reads, and their leader has room for one.
TEST(ClusterOfThree, a_leader_full_of_reads_finds_out_at_once_who_has_logged_out_behind_a_cut) {
  Limits limits;
  limits.reads_outstanding_max = 1;
  Nodes world(3, {1}, limits);
  std::vector<Login> people;
  std::vector<Client> old;
  while (people.size() < 33) {
    people.push_back(world.provision("user" + std::to_string(people.size())));
    old.push_back(world.connect(3, people.back()));
  }
  for (const std::size_t other : {1U, 2U}) world.cut(3, other);
  world.run_for(seconds(3));
  client::ClientFrame logout;
  logout.mutable_logout();
  for (const Login& one : people) world.send_frame(world.connect(1, one, Version(), 2), logout);
  world.run_for(seconds(1));
  for (const Client& phone : old) ASSERT_FALSE(world.closed(phone));
  for (const std::size_t other : {1U, 2U}) world.mend(3, other);
  world.run_for(milliseconds(100));
  for (const Client& phone : old) EXPECT_TRUE(world.closed(phone));
}

// The old phone's last words lie in the socket of a node that stands still. Meanwhile it logs out at another.
TEST(ClusterOfThree, a_node_that_stood_still_passes_nothing_on_of_who_has_logged_out_since) {
  for (std::size_t still = 1; still <= 3; ++still) {  // one that leads the user's shard too
    Town t;
    t.world.run_for(seconds(10));
    const Client old = t.world.connect(still, t.ana, Version(), 1);
    const Client beto = t.world.connect(t.other_than(still), t.beto);
    t.world.stop(still, true);
    t.world.send_frame(old, send(1, t.both));
    t.world.run_for(seconds(8));
    ASSERT_TRUE(ana_logs_out(t, t.other_than(still)));
    t.world.stop(still, false);
    t.world.run_for(seconds(10));
    EXPECT_TRUE(t.world.closed(old)) << still;
    EXPECT_TRUE(t.world.received(old, Body::kAccepted).empty()) << still;
    EXPECT_EQ(t.head(beto), 0U) << still;
  }
}

// As above; and the old phone's connection ends before its node reaches any leader again.
TEST(ClusterOfThree, what_waits_for_a_leader_is_in_doubt_though_its_session_has_ended) {
  Town t({1});
  t.world.run_for(seconds(10));
  const std::size_t still = t.other_than(t.world.leader_of(ShardId(0)));
  const Client old = t.world.connect(still, t.ana, Version(), 1);
  const Client beto = t.world.connect(t.other_than(still), t.beto);
  t.world.stop(still, true);
  for (std::size_t other = 1; other <= 3; ++other) {
    if (other != still) t.world.cut(still, other);
  }
  client::ClientFrame watch;  // for which her node asks the shard, and waits: what comes next waits behind it
  watch.mutable_watch()->add_users(t.beto.user.value());
  t.world.send_frame(old, watch);
  t.world.send_frame(old, send(1, t.both));
  t.world.run_for(seconds(8));
  ASSERT_TRUE(ana_logs_out(t, t.other_than(still)));
  t.world.stop(still, false);
  t.world.run_for(milliseconds(100));
  t.world.input(still, SessionClosed{old.session});
  t.world.run_for(milliseconds(100));
  for (std::size_t other = 1; other <= 3; ++other) {
    if (other != still) t.world.mend(still, other);
  }
  t.world.run_for(seconds(10));
  EXPECT_EQ(t.head(beto), 0U);
}

// The pause is shorter than the request's deadline, which is also how a suspended machine sees a long one.
TEST(ClusterOfThree, a_send_that_was_in_flight_before_a_stall_is_not_repeated_after_a_logout) {
  Town t({1});
  t.world.run_for(seconds(10));
  const std::size_t leader = t.world.leader_of(ShardId(0));
  const std::size_t still = t.other_than(leader);
  const Client old = t.world.connect(still, t.ana, Version(), 1);
  const Client beto = t.world.connect(leader, t.beto);
  t.world.is_dropped = [still](std::size_t from, std::size_t, const std::string&) { return from == still; };
  t.world.send_frame(old, send(1, t.both));
  t.world.run_for(milliseconds(10));
  t.world.stop(still, true);
  ASSERT_TRUE(ana_logs_out(t, leader));
  t.world.run_for(seconds(2));
  t.world.stop(still, false);
  t.world.run_for(milliseconds(10));
  t.world.input(still, SessionClosed{old.session});
  t.world.cut(still, leader);
  t.world.run_for(milliseconds(10));
  t.world.is_dropped = nullptr;
  t.world.mend(still, leader);
  t.world.run_for(seconds(10));
  EXPECT_EQ(t.head(beto), 0U);
}

TEST(ClusterOfThree, who_says_hello_while_a_list_of_sessions_is_on_its_way_misses_nothing) {
  for (std::int64_t later_ms = 0; later_ms <= 3; ++later_ms) {
    Town t({1});
    t.world.run_for(seconds(10));
    const std::size_t leader = t.world.leader_of(ShardId(0));
    const Client ana = t.world.connect(t.other_than(leader), t.ana);
    const Client beto = t.world.open(ana.node);
    t.world.send_frame(beto, testing::hello_of(t.beto, Version(), 1));
    t.world.run_for(milliseconds(later_ms));
    peer::PeerFrame again;
    again.mutable_register_again();
    t.world.input(ana.node, PeerFrame{NodeId(leader), again.SerializeAsString()});
    t.world.run_for(milliseconds(50));
    t.world.send_frame(ana, send(1, t.both));
    t.world.run_for(milliseconds(200));
    EXPECT_EQ(t.world.received(beto, Body::kPush).size(), 1U) << later_ms;
  }
}

TEST(ClusterOfThree, who_stayed_at_a_node_that_stood_still_goes_on) {
  for (std::size_t still = 1; still <= 3; ++still) {
    Town t;
    t.world.run_for(seconds(10));
    const Client ana = t.world.connect(still, t.ana);
    t.world.stop(still, true);
    t.world.run_for(seconds(3));
    t.world.stop(still, false);
    for (int tries = 0; tries < 10 && t.world.received(ana, Body::kAccepted).empty(); ++tries) {
      t.world.send_frame(ana, send(1, t.both));  // refused with UNAVAILABLE until it is known that the device stands
      t.world.run_for(milliseconds(200));
    }
    EXPECT_EQ(t.world.received(ana, Body::kAccepted).size(), 1U) << still;
    EXPECT_FALSE(t.world.closed(ana)) << still;
  }
}

TEST(ClusterOfThree, nobody_notices_the_death_of_a_leader) {
  Town t;
  t.world.run_for(seconds(10));
  const std::size_t leader = t.world.leader_of(t.of_both);
  const std::size_t here = t.other_than(leader);
  const Client ana = t.world.connect(here, t.ana);
  const Client beto = t.world.connect(t.other_than(leader, here), t.beto);
  t.world.send_frame(ana, send(1, t.both));
  t.world.run_for(milliseconds(500));
  t.world.kill(leader);
  t.world.send_frame(ana, send(2, t.both));  // to a leader that is gone
  t.world.run_for(seconds(2));
  const auto accepted = t.world.received(ana, Body::kAccepted);
  ASSERT_EQ(accepted.size(), 2U) << "the send waited for the next leader";
  EXPECT_EQ(accepted[1].accepted().seq(), 2U);
  EXPECT_TRUE(t.world.received(ana, Body::kError).empty());
  EXPECT_EQ(t.head(beto), 2U) << "and is told to a session that stayed where it was";
}

TEST(ClusterOfThree, a_silent_death_is_noticed_by_an_election_timeout) {
  Town t;
  t.world.run_for(seconds(10));
  const std::size_t leader = t.world.leader_of(t.of_both);
  const Client ana = t.world.connect(t.other_than(leader), t.ana);
  t.world.kill(leader, false);
  const MonoTime then = t.world.now().mono;
  t.world.send_frame(ana, send(1, t.both));
  while (t.world.received(ana, Body::kAccepted).empty() && t.world.now().mono < then + seconds(6)) {
    t.world.run_for(milliseconds(10));
  }
  ASSERT_EQ(t.world.received(ana, Body::kAccepted).size(), 1U);
  EXPECT_LT(t.world.now().mono, then + seconds(3));
}

TEST(ClusterOfThree, everything_is_there_after_all_nodes_died_at_once) {
  Town t;
  const Client ana = t.world.connect(1, t.ana);
  for (std::uint64_t n = 1; n <= 20; ++n) t.world.send_frame(ana, send(n, t.both));
  t.world.run_for(milliseconds(200));
  ASSERT_EQ(t.world.received(ana, Body::kAccepted).size(), 20U);
  for (std::size_t i = 1; i <= 3; ++i) t.world.kill(i, false);
  for (std::size_t i = 1; i <= 3; ++i) t.world.restart(i);
  ASSERT_TRUE(t.world.run_until_ready());
  const Client beto = t.world.connect(2, t.beto);
  t.world.run_for(seconds(1));
  EXPECT_EQ(t.head(beto), 20U);
}

TEST(ClusterOfThree, without_a_majority_sends_are_told_so_in_time_and_go_on_after_it) {
  Town t;
  t.world.run_for(seconds(10));
  const Client ana = t.world.connect(1, t.ana);
  const Client beto = t.world.connect(1, t.beto);
  t.world.kill(2);
  t.world.kill(3);
  t.world.run_for(seconds(2));
  t.world.send_frame(ana, send(1, t.both));
  t.world.run_for(milliseconds(5'100));
  const auto errors = t.world.received(ana, Body::kError);
  ASSERT_EQ(errors.size(), 1U);
  EXPECT_EQ(errors[0].error().code(), client::UNAVAILABLE) << errors[0].error().message();
  t.world.restart(2);
  t.world.restart(3);
  t.world.send_frame(ana, send(1, t.both));
  t.world.run_for(seconds(5));
  EXPECT_EQ(t.world.received(ana, Body::kAccepted).size(), 1U);
  EXPECT_EQ(t.head(beto), 1U);
}

TEST(ClusterOfThree, what_happened_while_a_leader_changed_is_told_to_sessions_that_stayed) {
  Town t;
  t.world.run_for(seconds(10));
  const std::size_t leader = t.world.leader_of(t.of_beto);
  const std::size_t here = t.other_than(leader);
  const Client beto = t.world.connect(here, t.beto);
  // Its node cannot be reached by the leader, who goes on telling others.
  t.world.cut(leader, here);
  const Client ana = t.world.connect(t.other_than(leader, here), t.ana);
  for (std::uint64_t n = 1; n <= 3; ++n) t.world.send_frame(ana, send(n, t.both));
  t.world.run_for(seconds(2));
  t.world.mend(leader, here);
  t.world.run_for(seconds(2));
  EXPECT_EQ(t.head(beto), 3U);
  EXPECT_FALSE(t.world.closed(beto));
}

TEST(ClusterOfThree, marks_arrive_where_only_the_leader_heard_that_the_link_broke) {
  Town t;
  t.world.run_for(seconds(10));
  const std::size_t leader = t.world.leader_of(t.of_beto);
  const std::size_t here = t.other_than(leader);
  const Client beto = t.world.connect(here, t.beto);
  const Client ana = t.world.connect(leader, t.ana);
  t.world.send_frame(beto, send(1, t.both));
  client::ClientFrame accept;
  accept.mutable_set_gate()->set_user(t.beto.user.value());
  t.world.send_frame(ana, accept);
  t.world.run_for(seconds(2));
  t.world.input(leader, PeerUnreachable{NodeId(here)});
  t.world.mend(leader, here);  // the other side hears of the new link alone
  t.world.run_for(milliseconds(200));
  t.world.send_frame(ana, ack(t.both, 1));
  t.world.run_for(milliseconds(200));
  const auto receipts = t.world.received(beto, Body::kReceipt);
  ASSERT_EQ(receipts.size(), 2U) << "the first one is for his own message";
  EXPECT_EQ(receipts[1].receipt().user(), t.ana.user.value());
}

TEST(ClusterOfThree, a_node_gets_its_shards_back_though_one_of_them_has_no_leader) {
  Town t;
  t.world.run_for(seconds(10));
  const std::size_t led = t.world.shards_led(2);
  ASSERT_GT(led, 1U);
  t.world.kill(2);
  t.world.run_for(seconds(2));
  t.world.mute(t.of_beto, true);
  t.world.restart(2);
  t.world.run_for(seconds(20));
  EXPECT_GE(t.world.shards_led(2) + 1, led);
}

TEST(ClusterOfThree, a_shard_without_a_leader_holds_up_nobody_and_is_told_all_when_it_is_back) {
  Town t;
  t.world.run_for(seconds(10));
  ASSERT_NE(t.of_both, t.of_beto) << "or there is nothing to see";
  const Client ana = t.world.connect(1, t.ana);
  ASSERT_EQ(t.world.received(ana, Body::kHello).size(), 1U);
  std::size_t most = 0;
  for (std::uint64_t n = 1; n <= 120; ++n) {    // a minute
    if (n == 2) t.world.mute(t.of_beto, true);  // a first message waits for its recipient's shard
    t.world.send_frame(ana, send(n, t.both));
    t.world.run_for(milliseconds(500));
    ASSERT_EQ(t.world.received(ana, Body::kAccepted).size(), n);
    ASSERT_EQ(t.head(ana), n) << "her own index is told";
    most = std::max(most, t.rows(t.world.leader_of(t.of_both), t.of_both, keys::Kind::Feed));
  }
  EXPECT_LE(most, 20U) << "of 120: those of about 5 s, and the linger of park and cursor";
  EXPECT_EQ(t.rows(t.world.leader_of(t.of_both), t.of_both, keys::Kind::Parked), 1U);
  t.world.mute(t.of_beto, false);
  const MonoTime back = t.world.now().mono;
  while (t.world.leader_of(t.of_beto) == 0 && t.world.now().mono < back + seconds(5)) t.world.run_for(milliseconds(20));
  const Client beto = t.world.connect(2, t.beto);
  while (t.head(beto) < 120 && t.world.now().mono < back + seconds(10)) t.world.run_for(milliseconds(20));
  EXPECT_EQ(t.head(beto), 120U);
  EXPECT_LT(t.world.now().mono, back + seconds(5));
  t.world.run_for(limit_ms(2'000 + Limits{}.overlay_write_ms));
  for (std::size_t i = 1; i <= 3; ++i) {
    EXPECT_EQ(t.rows(i, t.of_both, keys::Kind::Parked), 0U) << "node " << i;
    EXPECT_EQ(t.rows(i, t.of_both, keys::Kind::Feed), 0U);
  }
}

TEST(ClusterOfThree, a_restarted_node_is_ready_when_it_has_applied_what_was_committed_without_it) {
  Limits limits;
  limits.send_device_burst = 10'000;
  limits.send_conversation_burst = 10'000;
  Nodes world(3, {6}, limits);
  const Login ana = world.provision("ana");
  const ConversationId self = ConversationId::direct(ana.user, ana.user);
  const ShardId shard = shard_of(self, world.shards());
  world.run_for(seconds(10));
  const std::size_t leader = world.leader_of(shard);
  const std::size_t other = leader % 3 + 1;
  const Client session = world.connect(leader, ana);
  for (std::uint64_t n = 1; n <= 600; ++n) {
    if (n == 300) world.kill(other);
    world.send_frame(session, send(n, self));
    world.run_for(milliseconds(5));
  }
  world.run_for(seconds(1));
  ASSERT_EQ(world.received(session, Body::kAccepted).size(), 600U);
  world.restart(other);
  ASSERT_FALSE(world.node(other).ready());
  const MonoTime back = world.now().mono;
  while (!world.node(other).ready() && world.now().mono < back + seconds(10)) world.run_for(milliseconds(1));
  ASSERT_TRUE(world.node(other).ready());
  world.node(other).write_rows();
  EXPECT_TRUE(world.store(other).get(keys::event(shard, self, Seq(600))).has_value());
}

TEST(ClusterOfThree, an_idle_node_wakes_as_seldom_with_many_shards_as_with_few) {
  Nodes world(3, {64});
  world.run_for(seconds(20));
  ASSERT_GE(world.shards_led(1), 21U);
  std::set<std::int64_t> wakes;
  const MonoTime until = world.now().mono + seconds(1);
  while (world.now().mono < until) {
    world.run_for(milliseconds(1));
    const MonoTime next = world.node(1).next_deadline();
    if (next < until) wakes.insert(next.ns);
  }
  EXPECT_LE(wakes.size(), 80U) << "the heartbeats of 21 shards are 210 a second; the rest is what is done each second";
}

}  // namespace
}  // namespace chasqui
