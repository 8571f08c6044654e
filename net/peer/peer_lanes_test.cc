// Links with lanes on loopback. One thread polls all event loops, so a test can pause any of them.
// runtime/cluster/peer_exchange_test.cc runs lanes on real threads.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "net/peer/cluster_certificates.h"
#include "net/testing/peer_end.h"
#include "net/testing/raw_client.h"

namespace chasqui::peer_lanes_test {

using testing::PeerEnd;
using testing::RawClient;
using Strings = std::vector<std::string>;

std::string on_wire(const std::string& frame, NodeId to = NodeId()) {
  std::string bytes;
  wire::append_addressed({NodeId(2), to}, frame, bytes);
  return bytes;
}

class Lanes : public ::testing::Test {
 protected:
  static constexpr std::size_t threads_max = 4;

  Lanes() {
    times_.dead = times_.hello = seconds(20);
    refusing_.open(boost::asio::ip::tcp::v4());
    refusing_.bind({boost::asio::ip::address_v4::loopback(), 0});
  }

  // Starts process 1 or 2. The two find each other once both exist.
  PeerEnd& start(std::uint64_t process, std::uint64_t threads = threads_max, std::uint64_t peer_threads = threads_max,
                 std::shared_ptr<PeerTls> tls = nullptr) {
    const auto configure = [&](PeerLinksConfig& config) {
      config.times = times_;
      config.queue = bounds_;
      for (std::size_t thread = 0; thread < threads; thread++) config.threads.push_back(&loop(process, thread));
      PeerProcess& other = config.others.front();
      other.endpoint.port = std::to_string(refusing_.local_endpoint().port());
      other.nodes.clear();
      for (std::uint64_t i = 0; i < peer_threads; i++) other.nodes.push_back(node_of(other.process, i));
    };
    ends_.at(process - 1) = std::make_unique<PeerEnd>(loop(process, 0), process, 2, threads, std::move(tls), configure);
    if (ends_[0] && ends_[1]) {
      ends_[0]->knows(2, ends_[1]->port());
      ends_[1]->knows(1, ends_[0]->port());
    }
    return *ends_.at(process - 1);
  }
  boost::asio::io_context& loop(std::uint64_t process, std::size_t thread) {
    return loops_.at((process - 1) * threads_max + thread);
  }
  void send(std::uint64_t process, std::size_t from, std::size_t to, std::string frame) {
    PeerLinks& links = *ends_.at(process - 1)->links;
    links.send({node_of(ProcessId(process), from), node_of(ProcessId(3 - process), to), std::move(frame)}, from);
    links.flush(from);
  }
  // Each round polls the loops of process 1 and then those of process 2.
  [[nodiscard]] bool run_until(const std::function<bool()>& condition, int ms = 10'000) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(ms);
    while (!condition() && std::chrono::steady_clock::now() < until) {
      std::size_t handlers = 0;
      for (boost::asio::io_context& io : loops_) {
        io.restart();
        if (!paused_.contains(&io)) handlers += io.poll();
      }
      if (handlers == 0) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return condition();
  }
  void run_for(int ms) {
    (void)run_until([] { return false; }, ms);
  }
  void connect() {
    ends_[0]->links->dial_all();
    ASSERT_TRUE(run_until([&] { return !ends_[0]->told.empty() && !ends_[1]->told.empty(); }));
  }

  // Sends numbered frames between all pairs of core nodes, before, while and after the link is established.
  void expect_order(std::uint64_t process, std::size_t senders, std::size_t receivers) {
    constexpr std::size_t rounds = 40;
    for (std::size_t round = 0; round < rounds; round++) {
      for (std::size_t pair = 0; pair < senders * receivers; pair++) {
        send(process, pair % senders, pair / senders, std::to_string(round));
      }
      run_for(1);
    }
    const Strings& heard = ends_.at(2 - process)->heard;
    ASSERT_TRUE(run_until([&] { return heard.size() == rounds * senders * receivers; })) << heard.size();
    std::map<std::string, int> next;
    for (const std::string& line : heard) {
      const std::string pair = line.substr(0, line.find(' '));
      ASSERT_EQ(line, absl::StrCat(pair, " ", next[pair]++));
    }
  }

  // Plays process 2 on `main`, up to the response to its hello, which it returns.
  peer::PeerHello greet(RawClient& main, std::uint32_t lanes) {
    main.send(on_wire(hello_frame(PeerEnd::identity(2, threads_max), ProcessId(1), {}, {lanes, 0})));
    Strings bodies;
    wire::FrameSplitter splitter;
    const auto has_response = [&] {
      return main.receive(0) && splitter.take(std::exchange(main.in(), {}), bodies).ok() && !bodies.empty();
    };
    peer::PeerFrame response;
    const bool responded = run_until([&] { return !bodies.empty() || has_response(); });
    EXPECT_TRUE(responded && wire::take_address(bodies[0]) && response.ParseFromString(bodies[0]));
    return response.hello();
  }
  RawClient open_lane(std::uint64_t token, std::uint32_t lane) {
    RawClient client(ends_[0]->port());
    client.send(on_wire(lane_hello_frame(ProcessId(2), token, lane)));
    return client;
  }
  [[nodiscard]] bool is_closed(RawClient& client) {
    return run_until([&] { return client.sees_end(5); });
  }

  PeerTimes times_ = testing::quick_times();
  PeerQueue::Bounds bounds_;
  std::set<boost::asio::io_context*> paused_;
  std::array<boost::asio::io_context, 2 * threads_max> loops_;
  Socket refusing_{loops_[0].get_executor()};  // bound but not listening: the address of a peer that does not run
  std::array<std::unique_ptr<PeerEnd>, 2> ends_;
};

TEST_F(Lanes, every_pair_of_core_nodes_keeps_its_order_and_every_thread_takes_a_share) {
  const PeerEnd& one = start(1);
  const PeerEnd& two = start(2);
  expect_order(1, 4, 4);
  expect_order(2, 4, 4);
  for (const PeerEnd* end : {&one, &two}) {
    EXPECT_EQ(end->told.size(), 1U);
    EXPECT_EQ(end->links->stats().links, 1U);
    EXPECT_EQ(end->links->stats().lanes, 5U);
    for (std::size_t thread = 0; thread < 4; thread++) EXPECT_EQ(std::ranges::count(end->threads, thread), 160);
  }
}

TEST_F(Lanes, the_process_with_fewer_threads_decides_the_number) {
  for (const std::size_t threads : {1U, 2U, 3U}) {
    for (const std::uint64_t dialler : {1U, 2U}) {
      ends_ = {};
      const PeerEnd& one = start(1, 4, threads);
      const PeerEnd& two = start(2, threads, 4);
      const std::array<std::size_t, 2> counts{4, threads};
      for (const std::uint64_t from : {dialler, 3 - dialler}) expect_order(from, counts[from - 1], counts[2 - from]);
      EXPECT_EQ(one.links->stats().lanes, threads == 1 ? 0 : threads + 1);
      EXPECT_EQ(two.links->stats().lanes, one.links->stats().lanes);
    }
  }
}

TEST_F(Lanes, a_version_without_lanes_gets_every_frame_on_one_connection) {
  const PeerEnd& one = start(1);
  RawClient older(one.port());
  EXPECT_EQ(greet(older, 0).lanes(), 0U);
  older.send(on_wire("up", node_of(ProcessId(1), 3)));
  ASSERT_TRUE(run_until([&] { return one.heard == Strings{"2>12289 up"}; }));
  send(1, 3, 2, "down");
  EXPECT_TRUE(run_until([&] {
    older.receive(0);
    return older.in().find("down") != std::string::npos;
  }));
  EXPECT_EQ(one.links->stats().lanes, 0U);
}

TEST_F(Lanes, frames_need_neither_the_first_thread_nor_the_file_lane) {
  start(1);
  const PeerEnd& two = start(2);
  connect();
  paused_ = {&loop(1, 0), &loop(2, 0), &loop(2, 3)};
  peer::PeerFrame piece;
  piece.mutable_blob_piece()->set_offset(1);
  send(1, 1, 2, piece.SerializeAsString());
  send(1, 1, 2, "message");
  ASSERT_TRUE(run_until([&] { return !two.heard.empty(); }));
  EXPECT_EQ(two.heard, Strings{"4097>8194 message"});
  paused_.erase(&loop(2, 3));
  ASSERT_TRUE(run_until([&] { return two.heard.size() == 2; }));
  EXPECT_EQ(two.threads, (std::vector<std::size_t>{1, 3}));
}

TEST_F(Lanes, one_broken_lane_ends_the_link_and_nothing_of_it_arrives_afterwards) {
  const PeerEnd& one = start(1);
  RawClient main(one.port());
  const std::uint64_t token = greet(main, 3).lane_token();
  std::array lanes{open_lane(token, 1), open_lane(token, 2), open_lane(token, 3)};
  ASSERT_TRUE(run_until([&] { return one.told == Strings{"+2"}; }));
  lanes[1].send(on_wire("early", NodeId(1)));
  ASSERT_TRUE(run_until([&] { return one.heard.size() == 1; }));

  paused_ = {&loop(1, 1)};  // the thread of lane 2
  lanes[1].send(on_wire("late", NodeId(1)));
  lanes[0].close();
  ASSERT_TRUE(run_until([&] { return one.told.size() >= 2; }));
  EXPECT_EQ(one.told[1], "-2");
  paused_.clear();
  EXPECT_TRUE(is_closed(main) && is_closed(lanes[1]) && is_closed(lanes[2]));
  EXPECT_EQ(one.heard, Strings{"2>1 early"});
  EXPECT_EQ(one.links->stats().lanes, 0U);
}

TEST_F(Lanes, a_silent_lane_is_detected_on_both_sides_and_the_link_recovers) {
  times_.dead = milliseconds(300);
  const PeerEnd& one = start(1);
  const PeerEnd& two = start(2);
  connect();
  paused_ = {&loop(2, 2)};
  send(1, 2, 0, "lost");
  ASSERT_TRUE(run_until([&] { return one.told.size() >= 2 && two.told.size() >= 2; }));
  EXPECT_EQ(one.told[1], "-2");
  EXPECT_EQ(two.told[1], "-1");
  paused_.clear();
  ASSERT_TRUE(run_until([&] {
    send(1, 2, 0, "again");
    return !two.heard.empty();
  }));
  EXPECT_EQ(two.heard.front(), "8193>2 again");
}

TEST_F(Lanes, a_link_is_not_established_without_each_of_its_lanes) {
  const PeerEnd& one = start(1);
  RawClient main(one.port());
  const peer::PeerHello response = greet(main, 2);
  ASSERT_EQ(response.lanes(), 2U);
  RawClient first = open_lane(response.lane_token(), 1);
  run_for(20);
  std::array wrong{open_lane(response.lane_token(), 1), open_lane(response.lane_token(), 3),
                   open_lane(response.lane_token() + 1, 2)};
  for (RawClient& lane : wrong) EXPECT_TRUE(is_closed(lane));
  main.send(on_wire("too early", NodeId(1)));
  EXPECT_TRUE(is_closed(main) && is_closed(first));
  EXPECT_TRUE(one.has_event("before all of its connections were open"));
  EXPECT_TRUE(one.told.empty() && one.heard.empty());
}

TEST_F(Lanes, a_store_that_is_replaced_while_its_lanes_connect_gets_no_link) {
  PeerEnd& one = start(1);
  RawClient main(one.port());
  const std::uint64_t token = greet(main, 2).lane_token();
  one.stores[ProcessId(2)].clear();
  one.links->check_stores();
  std::array lanes{open_lane(token, 1), open_lane(token, 2)};
  EXPECT_TRUE(is_closed(main) && is_closed(lanes[0]) && is_closed(lanes[1]));
  EXPECT_EQ(one.told, Strings{"-2"});
}

TEST_F(Lanes, if_both_dial_at_the_same_time_one_link_stays_and_no_frame_is_lost) {
  const PeerEnd& one = start(1);
  const PeerEnd& two = start(2);
  send(1, 0, 1, "a");
  send(2, 0, 1, "b");
  ASSERT_TRUE(run_until([&] { return !one.heard.empty() && !two.heard.empty(); }));
  EXPECT_EQ(one.told, Strings{"+2"});
  EXPECT_EQ(two.told, Strings{"+1"});
  EXPECT_EQ(one.links->stats().lanes, 5U);
}

TEST_F(Lanes, a_link_is_idle_only_if_all_lanes_are_and_then_closes_without_an_alarm) {
  times_.idle = milliseconds(600);
  const PeerEnd& one = start(1);
  times_.idle = milliseconds(1'200);
  const PeerEnd& two = start(2);
  for (int i = 0; i < 20; i++) {
    send(2, 2, 0, "busy");
    run_for(50);
  }
  EXPECT_EQ(two.links->stats().dials, 1U);
  ASSERT_TRUE(run_until([&] { return one.links->stats().links + two.links->stats().links == 0; }));
  send(1, 3, 0, "again");
  ASSERT_TRUE(run_until([&] { return !two.heard.empty(); }));
  EXPECT_EQ(one.told, Strings{"+2"});
  EXPECT_EQ(two.told, Strings{"+1"});
}

TEST_F(Lanes, all_lanes_share_one_bound) {
  bounds_ = {.bytes_max = 1 << 20, .raft_bytes_max = 3 << 18};
  const PeerEnd& one = start(1);
  start(2);
  connect();
  for (std::size_t i = 0; i < 100; i++) send(1, i % 4, 0, std::string(65'536, 'x'));  // no write completes meanwhile
  EXPECT_LE(one.links->stats().queued_bytes, bounds_.bytes_max);
  EXPECT_GT(one.links->stats().dropped_frames, 0U);
}

TEST_F(Lanes, each_lane_uses_mutual_tls_and_needs_the_certificate_of_its_node) {
  std::string directory = ::testing::TempDir() + "chasqui-lanes-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  const absl::Cleanup remove = [&] { std::filesystem::remove_all(directory); };
  ASSERT_TRUE(make_cluster_certificates("home", {ProcessId(1), ProcessId(2), ProcessId(3)}, directory + "/a").ok());
  const auto tls = [&](std::uint64_t node) {
    const std::string stem = absl::StrCat(directory, "/a/node-", node);
    return PeerTls::load({stem + ".pem", stem + ".key", directory + "/a/ca.pem"}, {"home", ProcessId(node)}).value();
  };
  start(1, 4, 4, tls(1));
  start(2, 4, 4, tls(2));
  expect_order(1, 4, 4);
  expect_order(2, 4, 4);

  // Process 1 dials. After the hellos, one side continues with the certificate of node 3.
  for (const std::size_t changed : {0U, 1U}) {
    ends_ = {};
    const PeerEnd& one = start(1, 4, 4, tls(1));
    const PeerEnd& two = start(2, 4, 4, tls(2));
    send(1, 0, 0, "secret");
    ASSERT_TRUE(run_until([&] { return !two.stores.empty(); }));
    ends_.at(changed)->links->set_tls(tls(3));
    EXPECT_TRUE(run_until([&] { return ends_.at(1 - changed)->has_event("is for chasqui://home/node/3"); }));
    EXPECT_EQ(one.links->stats().links + two.links->stats().links, 0U);
    EXPECT_TRUE(two.heard.empty());
  }
}

}  // namespace chasqui::peer_lanes_test
