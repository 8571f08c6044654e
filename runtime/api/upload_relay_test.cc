#include <gtest/gtest.h>
#include <deque>
#include <random>
#include <vector>

#include "runtime/api/upload_relay.h"

namespace chasqui::upload_relay_test {
namespace {

constexpr NodeId gateway_node(1);
constexpr NodeId holder_node(2);
constexpr std::string_view request_body = "abcdefgh";

// One request whose body travels a byte at a time, over an ordered link that can lose frames.
struct Relaying {
  std::deque<std::pair<NodeId, peer::UploadRelay>> link;
  std::function<bool()> is_lost = [] { return false; };
  std::vector<unsigned> statuses;
  std::string written;
  std::size_t sent = 0;
  CallId served;
  bool responds = true;
  SendRelayFrame send = [this](NodeId to, peer::UploadRelay frame) { link.emplace_back(to, std::move(frame)); };
  UploadRelay gateway{~std::uint64_t{0},
                      send,
                      {[this](CallId call) { gateway.send_chunk(call, std::string(1, request_body.at(sent++))); },
                       [this](CallId, const HttpResponse& response) { statuses.push_back(response.status); }}};
  RelayedUploads holder{20,
                        send,
                        {[this] { return served = served.next(); },
                         [this](CallId call, const peer::UploadRelay::Request&) { holder.read_body(call); },
                         [this](CallId call, const std::string& chunk) {
                           written += chunk;
                           if (written.size() < request_body.size()) return holder.read_body(call);
                           if (responds) holder.respond(call, {204, "", "", {}});
                         },
                         [](CallId) {}}};

  Relaying() { gateway.begin(CallId(1), holder_node, {}); }

  void run(unsigned ticks) {
    for (unsigned tick = 0; tick < ticks; ++tick) {
      for (; !link.empty(); link.pop_front()) {
        const auto& [to, frame] = link.front();
        if (!is_lost()) to == holder_node ? holder.receive(gateway_node, frame) : gateway.receive(holder_node, frame);
      }
      gateway.tick();
      holder.tick();
    }
  }
};

TEST(UploadRelay, lost_frames_never_corrupt_the_body_or_leak_a_request) {
  std::map<unsigned, int> outcomes;
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    Relaying relay;
    relay.is_lost = [&] { return random() % 300 < seed; };
    relay.run(100);
    ASSERT_EQ(relay.statuses.size(), 1U) << seed;
    EXPECT_TRUE(relay.statuses[0] == 204 ? relay.written == request_body : request_body.starts_with(relay.written))
        << seed;
    EXPECT_TRUE(relay.gateway.is_idle() && relay.holder.is_idle()) << seed;
    ++outcomes[relay.statuses[0]];
  }
  for (const unsigned status : {204U, 404U, 503U}) EXPECT_GT(outcomes[status], 0) << status;
}

TEST(UploadRelay, a_request_waits_for_a_holder_that_restarts_or_is_slow) {
  Relaying relay;
  relay.responds = false;
  relay.is_lost = [] { return true; };
  relay.run(UploadRelay::unreachable_ticks_max);
  relay.is_lost = [] { return false; };
  relay.run(50);
  relay.holder.respond(relay.served, {204, "", "", {}});
  relay.run(1);
  EXPECT_EQ(relay.statuses, std::vector<unsigned>{204});
}

TEST(UploadRelay, requests_for_a_dead_holder_do_not_block_other_holders) {
  Relaying relay;
  for (std::size_t i = 0; i < UploadRelay::requests_per_holder_max; ++i)
    relay.gateway.begin(CallId(2 + i), holder_node, {});
  relay.gateway.begin(CallId(1'000), NodeId(3), {});
  EXPECT_EQ(relay.statuses, std::vector<unsigned>{503});
}

}  // namespace
}  // namespace chasqui::upload_relay_test
