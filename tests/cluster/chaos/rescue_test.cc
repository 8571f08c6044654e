// Real processes: most of those that keep the cluster map are lost, and an operator brings it back.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "tests/cluster/chaos/cluster.h"

namespace chasqui::cluster::rescue_test {
namespace {

using ::testing::HasSubstr;

TEST(Rescue, the_map_goes_on_at_the_two_that_are_left_of_five_and_at_all_once_the_others_are_back) {
  const bench::TemporaryFolder folder;
  std::vector<Place> places = Cluster::on_loopback(5);
  for (Place& place : places) place.extra = "[limits]\ngone_after_ms = 3000\n";
  Cluster cluster(folder.path(), places);
  cluster.start_all();
  const auto say = [&](std::size_t place, std::vector<std::string> words) {
    words.insert(words.begin(), {CHASQUI_BIN_DIR "/chasqui", "cluster"});
    words.insert(words.end(), {"--data-dir", cluster.node(place).data_dir()});
    return e2e::run(words);
  };
  const auto soon = [](auto condition) {
    const auto until = Clock::now() + std::chrono::seconds(60);
    while (!condition() && Clock::now() < until) ::usleep(200'000);
    return condition();
  };
  const auto is_map_at = [&](std::size_t place, const boost::json::array& processes) {
    const boost::json::value status = boost::json::parse(say(place, {"status", "--json"}).out);
    return status.at("map_at") == processes && status.at("moving") == 0 && status.at("incomplete") == 0;
  };
  ASSERT_EQ(say(0, {"invite"}).exit_code, 0);
  ASSERT_TRUE(soon([&] { return is_map_at(3, {1, 2, 3, 4, 5}); })) << cluster.last_words();
  EXPECT_THAT(say(3, {"rescue"}).err, HasSubstr("needs no rescue"));

  for (std::size_t place = 0; place < 3; ++place) cluster.node(place).kill_9();
  ASSERT_TRUE(soon([&] { return say(3, {"rescue", "--dry-run"}).exit_code == 0; })) << say(3, {"rescue"}).err;
  EXPECT_THAT(say(4, {"status"}).out, HasSubstr("the cluster map on nodes 1, 2, 3, 4, 5 has lost its majority"));
  EXPECT_THAT(say(4, {"rescue"}).err, HasSubstr("run the command on node 4"));
  EXPECT_THAT(say(3, {"rescue"}).out, HasSubstr("nodes 4, 5 now store the cluster map"));
  EXPECT_EQ(say(4, {"invite"}).exit_code, 0) << cluster.last_words();

  for (std::size_t place = 0; place < 3; ++place) ASSERT_TRUE(cluster.node(place).spawn().ok());
  ASSERT_TRUE(soon([&] { return cluster.all_ready(); })) << cluster.last_words();
  ASSERT_TRUE(soon([&] { return is_map_at(0, {1, 2, 3, 4, 5}); })) << cluster.last_words();
  for (const std::size_t place : {3U, 4U}) cluster.node(place).kill_9();
  EXPECT_EQ(say(0, {"invite"}).exit_code, 0) << cluster.last_words();
}

}  // namespace
}  // namespace chasqui::cluster::rescue_test
