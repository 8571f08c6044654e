// What a loss costs people, in figures: the pause when a node dies by which a third of the shards are led, restarts of
// all nodes one by one, and two nodes of three gone. Bounds here are generous; the figures are printed.
//
// $CHASQUI_KILLS (5) is how often a leader is killed.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tests/cluster/chaos/cluster.h"
#include "tests/harness/raw_session.h"

namespace chasqui::cluster::figures_test {
namespace {

using std::chrono::seconds;
constexpr std::size_t devices = 30;

// Prints, and returns the longest.
milliseconds figures(const char* what, std::vector<milliseconds> times) {
  if (times.empty()) {
    std::printf("%s: none\n", what);
    return {};
  }
  std::sort(times.begin(), times.end());
  std::printf("%s: %zu, p50 %lld ms, longest %lld ms\n", what, times.size(),
              static_cast<long long>(times[times.size() / 2].count()), static_cast<long long>(times.back().count()));
  return times.back();
}

class Figures : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.start_all();
    ASSERT_FALSE(HasFailure());
    users_ = cluster_.provision(devices + strangers);
    ASSERT_EQ(users_.size(), devices + strangers);
    phones_.add({users_.begin(), users_.begin() + devices},
                [&](std::size_t i) { return cluster_.urls(i % cluster_.size()); });
    ASSERT_TRUE(phones_.run_until([&] { return phones_.all_connected(); }, seconds(20))) << phones_.what_is_missing();
    phones_.begin_load();
  }
  void finish() {
    phones_.settle();
    phones_.check_both_sides();
    phones_.judge();
    EXPECT_FALSE(HasFailure()) << cluster_.last_words();
  }
  void wait_until_it_leads_its_part(std::size_t place) {
    EXPECT_TRUE(phones_.run_until(
        [&] {
          phones_.run_for(milliseconds(300));
          return cluster_.stat(place, "shards_led") >= static_cast<std::int64_t>(Cluster::shards / 4);
        },
        seconds(40)))
        << "node " << place + 1 << " leads too little: " << cluster_.stat(place, "shards_led");
  }
  // Of each phone the longest wait for a tick that it got since then, if that is no usual one.
  [[nodiscard]] std::vector<milliseconds> pauses_since(Clock::time_point moment) const {
    std::map<std::uint32_t, milliseconds> longest;
    for (const Ticked& tick : phones_.ticked()) {
      if (tick.accepted > moment) longest[tick.phone] = std::max(longest[tick.phone], tick.pause());
    }
    std::vector<milliseconds> pauses;
    for (const auto& [phone, pause] : longest) {
      if (pause > usual) pauses.push_back(pause);
    }
    return pauses;
  }
  [[nodiscard]] bool everybody_got_a_tick_for_what_was_sent_after(Clock::time_point moment) const {
    std::map<std::uint32_t, bool> who;
    for (const Ticked& tick : phones_.ticked()) {
      if (tick.sent > moment) who[tick.phone] = true;
    }
    return who.size() == devices;
  }

  static constexpr std::size_t strangers = 16;
  static constexpr milliseconds usual{100};
  bench::TemporaryFolder folder_;
  Cluster cluster_{folder_.path(), Cluster::on_loopback(3)};
  Phones phones_{history_path(::testing::UnitTest::GetInstance()->current_test_info()->name()),
                 "tests/cluster/chaos/figures_test.cc"};
  Chaos chaos_{cluster_, phones_, 1};
  std::vector<client::Credentials> users_;
};

TEST_F(Figures, the_death_of_a_leader_of_a_third_of_the_shards_loses_nothing_and_pauses_senders_for_moments) {
  const std::uint64_t kills = environment("CHASQUI_KILLS", 5);
  std::vector<milliseconds> outstanding;
  std::vector<milliseconds> senders;
  for (std::uint64_t i = 0; i < kills; ++i) {
    const std::size_t place = i % cluster_.size();
    // What is promised is about one death at a time: all are there, and each leads its part again.
    for (std::size_t each = 0; each < cluster_.size(); ++each) wait_until_it_leads_its_part(each);
    phones_.run_for(milliseconds(chaos_.draw(0, 500)));
    chaos_.kill(place);
    const auto moment = Clock::now();
    EXPECT_TRUE(phones_.run_until([&] { return everybody_got_a_tick_for_what_was_sent_after(moment); }, seconds(20)))
        << "kill " << i + 1 << ": " << phones_.what_is_missing();
    phones_.run_for(seconds(1));
    for (const Ticked& tick : phones_.ticked()) {
      if (tick.sent <= moment && tick.accepted > moment) outstanding.push_back(tick.pause());
    }
    const auto pauses = pauses_since(moment);
    figures(absl::StrCat("  kill ", i + 1, ", of node ", place + 1).c_str(), pauses);
    senders.insert(senders.end(), pauses.begin(), pauses.end());
    chaos_.start(place);
    chaos_.wait_until_ready(place);
    ASSERT_FALSE(HasFailure()) << "kill " << i + 1 << "\n" << cluster_.last_words();
  }
  finish();
  std::printf("%llu kills, %zu messages accepted, all there, once and in order\n",
              static_cast<unsigned long long>(kills), phones_.accepted());
  EXPECT_LT(figures("sends outstanding at the kill", outstanding), seconds(15));
  EXPECT_LT(figures("senders who waited over 100 ms", senders), seconds(15));
}

TEST_F(Figures, restarts_of_all_nodes_one_by_one_fail_no_send_and_drop_only_the_sockets_of_the_node_that_goes) {
  const auto begin = Clock::now();
  std::vector<milliseconds> stops;
  std::vector<milliseconds> starts;
  for (std::size_t place = 0; place < cluster_.size(); ++place) {
    wait_until_it_leads_its_part(place);
    const std::int64_t sessions = cluster_.stat(place, "sessions");
    const std::uint64_t lost = phones_.connections_lost();
    const auto stopping = Clock::now();
    chaos_.stop(place);
    std::printf("node %zu has stopped after %lld ms\n", place + 1,
                static_cast<long long>(std::chrono::duration_cast<milliseconds>(Clock::now() - stopping).count()));
    phones_.run_for(seconds(3));
    for (const milliseconds pause : pauses_since(stopping)) stops.push_back(pause);
    EXPECT_LE(static_cast<std::int64_t>(phones_.connections_lost() - lost), sessions) << "its own sockets, not others'";
    const auto starting = Clock::now();
    chaos_.start(place);
    chaos_.wait_until_ready(place);
    wait_until_it_leads_its_part(place);
    phones_.run_for(seconds(2));
    for (const milliseconds pause : pauses_since(starting)) starts.push_back(pause);
    ASSERT_FALSE(HasFailure()) << cluster_.last_words();
  }
  phones_.run_for(seconds(2));
  const auto pauses = pauses_since(begin);
  finish();
  std::printf("3 restarts, %zu messages accepted, none failed\n", phones_.accepted());
  figures("senders who waited over 100 ms, at the stops", stops);
  figures("senders who waited over 100 ms, at the starts", starts);
  EXPECT_LT(figures("senders who waited over 100 ms", pauses), seconds(15));
}

TEST_F(Figures, with_two_of_three_gone_sends_are_unavailable_in_5_s_and_what_is_pending_arrives_on_their_return) {
  for (std::size_t place = 0; place < cluster_.size(); ++place) wait_until_it_leads_its_part(place);
  struct Asker {
    std::unique_ptr<e2e::RawSession> session;
    ConversationId conversation;
    std::optional<client::ServerFrame> answer;
    milliseconds time{};
  };
  std::vector<Asker> askers(strangers);
  for (std::size_t i = 0; i < strangers; ++i) {
    const client::Credentials& me = users_[devices + i];
    askers[i].session = std::make_unique<e2e::RawSession>(cluster_.client_port(0), me);
    askers[i].conversation = ConversationId::direct(me.user, users_[devices + (i ^ 1U)].user);
    const auto hello = askers[i].session->hello();
    ASSERT_TRUE(hello && hello->has_hello());
  }
  chaos_.kill(1);
  chaos_.kill(2);
  std::atomic<std::size_t> done = 0;
  std::vector<std::thread> threads;
  for (Asker& asker : askers) {
    threads.emplace_back([&asker, &done] {
      const auto begin = Clock::now();
      asker.answer = asker.session->send_text(asker.conversation, 1, 10);
      asker.time = std::chrono::duration_cast<milliseconds>(Clock::now() - begin);
      ++done;
    });
  }
  (void)phones_.run_until([&] { return done == strangers; }, seconds(30));
  for (std::thread& thread : threads) thread.join();
  std::vector<milliseconds> times;
  std::map<client::Code, int> codes;
  for (const Asker& asker : askers) {
    ASSERT_TRUE(asker.answer) << "no answer after " << asker.time.count() << " ms";
    ASSERT_TRUE(asker.answer->has_error()) << asker.answer->ShortDebugString();
    ++codes[asker.answer->error().code()];
    times.push_back(asker.time);
  }
  std::printf("answers with two of three gone: %d UNAVAILABLE, %d ABORTED\n", codes[client::UNAVAILABLE],
              codes[client::ABORTED]);
  EXPECT_EQ(codes[client::UNAVAILABLE] + codes[client::ABORTED], static_cast<int>(strangers));
  EXPECT_LT(figures("until that answer", times), milliseconds(5'000));

  phones_.run_for(seconds(3));
  phones_.end_load();
  chaos_.start(1);
  chaos_.start(2);
  const auto spawned = Clock::now();
  chaos_.wait_until_ready(1);
  chaos_.wait_until_ready(2);
  const auto ready = Clock::now();
  EXPECT_TRUE(phones_.run_until([&] { return phones_.is_drained(); }, seconds(20))) << phones_.what_is_missing();
  const auto ms = [](Clock::duration time) {
    return static_cast<long long>(std::chrono::duration_cast<milliseconds>(time).count());
  };
  std::printf("all that was pending delivered %lld ms after both are started, %lld ms after both are ready\n",
              ms(Clock::now() - spawned), ms(Clock::now() - ready));
  finish();
}

}  // namespace
}  // namespace chasqui::cluster::figures_test
