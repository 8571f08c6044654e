// The short form of tests/cluster/chaos/chaos_test.cc. It injects each kind of fault once, because a few random draws
// would leave some out.
#include <gtest/gtest.h>

#include <functional>
#include <vector>

#include "tests/cluster/chaos/faults.h"
#include "tests/cluster/chaos/progress.h"

namespace chasqui::cluster::short_chaos_test {
namespace {

class ShortChaos : public testing::Test {
 protected:
  void kill_one(std::size_t place) {
    chaos_.kill(place);
    ASSERT_TRUE(every_phone_sends(phones_));
    chaos_.start(place);
    chaos_.wait_until_ready(place);
  }

  void isolate(std::size_t place) {
    LinkFault fault;
    fault.is_held = true;
    set_links_of(proxies_, cluster_.size(), place, fault);
    phones_.note(static_cast<std::uint32_t>(place), "cut off from all nodes");
    const auto do_others_lead_all = [&] {
      phones_.run_for(milliseconds(200));
      return cluster_.stat((place + 1) % 3, "shards_led") + cluster_.stat((place + 2) % 3, "shards_led") >=
             std::int64_t{Cluster::shards};
    };
    ASSERT_TRUE(phones_.run_until(do_others_lead_all, settle_bound)) << cluster_.last_words();
    proxies_.clear();
  }

  void kill_all() {
    for (std::size_t place = 0; place < cluster_.size(); ++place) chaos_.kill(place);
    for (std::size_t place = 0; place < cluster_.size(); ++place) chaos_.start(place);
    for (std::size_t place = 0; place < cluster_.size(); ++place) chaos_.wait_until_ready(place);
  }

  bench::TemporaryFolder folder_;
  std::vector<Place> places_ = Cluster::on_loopback(3);
  Proxies proxies_{Cluster::peer_addresses(places_)};
  Cluster cluster_{folder_.path(), with_faulty_disks(behind(proxies_, places_))};
  Phones phones_{history_path("short_chaos"), "tests/durability/short_chaos_test.cc"};
  Chaos chaos_{cluster_, phones_, 1};
  DiskTrouble disks_{cluster_, phones_, chaos_};
};

TEST_F(ShortChaos, no_accepted_message_is_lost_or_repeated_after_one_fault_of_each_kind) {
  ASSERT_NO_FATAL_FAILURE(cluster_.start_all());
  ASSERT_NO_FATAL_FAILURE(start_chatting(cluster_, phones_, cluster_.provision(18)));
  const std::vector<std::function<void()>> faults = {
      [&] { isolate(0); },
      [&] { kill_one(1); },
      [&] { chaos_.pause(2, std::chrono::seconds(2)); },
      [&] {
        disks_.fail_a_sync(0);
        disks_.take_back(0);
      },
      [&] { kill_all(); },
  };
  ASSERT_TRUE(every_phone_sends(phones_));
  for (const auto& inject : faults) {
    ASSERT_NO_FATAL_FAILURE(inject());
    ASSERT_TRUE(every_phone_sends(phones_)) << cluster_.last_words();
  }
  phones_.settle();
  phones_.check_both_sides();
  phones_.judge();
}

}  // namespace
}  // namespace chasqui::cluster::short_chaos_test
