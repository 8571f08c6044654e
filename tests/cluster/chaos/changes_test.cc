// Real processes on loopback under load, whose number goes up and down. Whatever was accepted is there once and in
// order, and no sender waits for long.
//
// $CHASQUI_CHAOS_SECONDS (60) is how long the chaos lasts, $CHASQUI_SEED repeats its draws.
#include <gtest/gtest.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <filesystem>
#include <future>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "tests/cluster/chaos/cluster.h"

namespace chasqui::cluster::changes_test {
namespace {

namespace json = boost::json;

constexpr std::size_t devices = 30;
constexpr std::size_t machines = 7;
constexpr auto pause_max = std::chrono::seconds(3);

// Machines are used again: who is removed joins later under another number.
class Changing : public ::testing::Test {
 protected:
  void begin(std::size_t founders) {
    std::printf("CHASQUI_SEED=%llu\n", static_cast<unsigned long long>(seed_));
    cluster_ = std::make_unique<Cluster>(folder_.path(), Cluster::on_loopback(founders));
    cluster_->start_all();
    for (std::size_t place = 0; place < founders; ++place) numbers_[place] = place + 1;
    for (const Place& place : Cluster::on_loopback(machines - founders)) cluster_->add_machine(place);
    const auto users = cluster_->provision(devices);
    ASSERT_EQ(users.size(), devices);
    phones_.add(users, [&](std::size_t i) { return cluster_->urls(i % founders); });
    ASSERT_TRUE(phones_.run_until([&] { return phones_.all_connected(); }, std::chrono::seconds(20)));
    chaos_ = std::make_unique<Chaos>(*cluster_, phones_, seed_);
    phones_.begin_load();
  }

  // The phones go on meanwhile.
  e2e::Ran say(std::size_t place, std::vector<std::string> words) {
    words.insert(words.begin(), {CHASQUI_BIN_DIR "/chasqui", "cluster"});
    words.insert(words.end(), {"--json", "--data-dir", cluster_->node(place).data_dir()});
    auto ran = std::async(std::launch::async, [&words] { return e2e::run(words); });
    while (ran.wait_for(milliseconds(0)) != std::future_status::ready) phones_.run_for(milliseconds(5));
    return ran.get();
  }
  json::value must(std::size_t place, const std::vector<std::string>& words) {
    const e2e::Ran ran = say(place, words);
    if (ran.exit_code != 0) throw std::runtime_error(absl::StrCat(words[0], ": ", ran.err, cluster_->last_words()));
    return json::parse(ran.out);
  }
  template <class Condition>
  void wait_for(const char* what, Condition condition) {
    const auto until = Clock::now() + std::chrono::seconds(120);
    while (!condition()) {
      if (Clock::now() > until) throw std::runtime_error(absl::StrCat("in vain: ", what, "\n", cluster_->last_words()));
      phones_.run_for(milliseconds(200));
    }
  }
  std::size_t any_member() {
    return std::next(numbers_.begin(), static_cast<std::ptrdiff_t>(chaos_->draw(0, numbers_.size() - 1)))->first;
  }
  std::size_t another_than(std::size_t place) {
    return (numbers_.begin()->first == place ? *numbers_.rbegin() : *numbers_.begin()).first;
  }

  void join() {
    std::size_t place = 0;
    while (numbers_.contains(place)) ++place;
    const std::size_t inviter = any_member();
    const json::value invited = must(inviter, {"invite", "--address", cluster_->place(inviter).peer_address});
    const json::value joined =
        must(place, {"join", invited.at("address").as_string().c_str(), invited.at("word").as_string().c_str(),
                     "--address", cluster_->place(place).peer_address});
    numbers_[place] = joined.at("process").to_number<std::uint64_t>();
    chaos_->start(place);
    chaos_->wait_until_ready(place);
    ++joins_;
  }
  void remove(std::size_t place) {
    const std::string number = absl::StrCat(numbers_[place]);
    const std::size_t at = another_than(place);
    (void)must(at, {"drain", number});
    wait_for("drained", [&] { return say(at, {"remove", number, "--dry-run"}).exit_code == 0; });
    chaos_->stop(place);
    (void)must(at, {"remove", number});
    std::filesystem::remove_all(cluster_->node(place).data_dir());
    numbers_.erase(place);
    ++removals_;
  }
  void replace_disk(std::size_t place) {
    wait_until_whole();
    chaos_->kill(place);
    std::filesystem::remove_all(cluster_->node(place).data_dir() + "/store");
    chaos_->start(place);
    const std::string number = absl::StrCat(numbers_[place]);
    wait_for("replaced", [&] { return say(another_than(place), {"replace", number}).exit_code == 0; });
    chaos_->wait_until_ready(place);
    wait_until_whole();
    ++replacements_;
  }
  // Twice: between two rounds of moves there may be a moment without any.
  void wait_until_whole() {
    for (int i = 0; i < 2; ++i) {
      wait_for("at rest", [&] {
        return std::ranges::all_of(numbers_, [&](const auto& one) {
          const json::value status = must(one.first, {"status"});
          return status.at("moving") == 0 && status.at("incomplete") == 0 && status.at("without_leader") == 0;
        });
      });
      phones_.run_for(milliseconds(500));
    }
  }
  void kill_for_a_moment(std::size_t place) {
    chaos_->kill(place);
    phones_.run_for(milliseconds(chaos_->draw(0, 3'000)));
    chaos_->start(place);
    chaos_->wait_until_ready(place);
    ++kills_;
  }

  void end() {
    phones_.settle();
    phones_.check_both_sides();
    phones_.judge();
    const milliseconds longest = std::ranges::max(phones_.ticked(), {}, &Ticked::pause).pause();
    std::printf(
        "%d joins, %d removals, %d replaced disks, %d kills; %zu messages accepted, all there; longest pause %lld ms\n",
        joins_, removals_, replacements_, kills_, phones_.accepted(), static_cast<long long>(longest.count()));
    EXPECT_LE(longest, pause_max);
  }

  const std::uint64_t seed_ = environment("CHASQUI_SEED", std::random_device()());
  const bench::TemporaryFolder folder_;
  std::unique_ptr<Cluster> cluster_;
  Phones phones_{history_path("changes"), "tests/cluster/chaos/changes_test.cc"};
  std::unique_ptr<Chaos> chaos_;
  std::map<std::size_t, std::uint64_t> numbers_;  // of the machines that are nodes, by place
  int joins_ = 0;
  int removals_ = 0;
  int replacements_ = 0;
  int kills_ = 0;
};

TEST_F(Changing, one_node_becomes_three_then_five_then_three_and_no_send_is_refused) {
  begin(1);
  for (const std::size_t nodes : {3U, 5U}) {
    const auto begun = Clock::now();
    while (numbers_.size() < nodes) join();
    wait_until_whole();
    std::printf("%zu nodes after %lld ms\n", nodes, static_cast<long long>((Clock::now() - begun) / milliseconds(1)));
  }
  EXPECT_EQ(phones_.connections_lost(), 0U);
  remove(0);
  remove(3);
  end();
}

TEST_F(Changing, joins_drains_lost_disks_and_kills_among_three_to_seven_nodes_lose_and_double_nothing) {
  begin(3);
  const auto until = Clock::now() + std::chrono::seconds(environment("CHASQUI_CHAOS_SECONDS", 60));
  while (Clock::now() < until && !HasFailure()) {
    phones_.run_for(milliseconds(chaos_->draw(200, 3'000)));
    const std::uint64_t what = chaos_->draw(0, 9);
    if (what < 3 && numbers_.size() < machines) {
      join();
    } else if (what < 5 && numbers_.size() > 3) {
      remove(any_member());
    } else if (what == 5) {
      replace_disk(any_member());
    } else {
      kill_for_a_moment(any_member());  // often amid the moves of a join
    }
  }
  end();
}

}  // namespace
}  // namespace chasqui::cluster::changes_test
