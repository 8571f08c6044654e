// The load of pairs or groups of one size, either saturating or at a fixed rate.
#include <numeric>
#include <utility>
#include <vector>

#include "bench/harness/figures.h"
#include "bench/peers/fleet.h"
#include "bench/peers/loads.h"

namespace chasqui::bench::peers {
namespace {

Members members_of(const UniformChats& chats, std::size_t chat) {
  Members members(chats.members);
  std::iota(members.begin(), members.end(), chat * chats.members);
  return members;
}

class UniformLoad {
 public:
  UniformLoad(const LoadOptions& options, const UniformChats& chats)
      : options_(options), chats_(chats), fleet_(loop_, options.client, chats.count * chats.members, groups()) {
    for (std::size_t user = 0; user < chats.count * chats.members; user += is_groups() ? chats.members : 1) {
      senders_.push_back(user);
    }
    fleet_.on_delivered = [this](std::size_t, std::size_t, const Message& message) {
      if (!is_groups() || !message.recipients.empty() || message.start < measure_from_) return;
      last_member_ms_.push_back(std::chrono::duration<double, std::milli>(Clock::now() - message.start).count());
    };
  }

  Report run() {
    fleet_.log_in([](std::size_t) { return true; });
    measure_from_ = Clock::now() + std::chrono::seconds(options_.warm_up_s);
    if (options_.messages_per_s == 0) {
      saturate();
    } else {
      pace(Clock::now(), 0);
    }
    loop_.run_until(measure_from_);
    const Fleet::Counts measured = fleet_.measure_until(Clock::now() + std::chrono::seconds(options_.seconds));
    is_stopped_ = true;
    fleet_.wait_for_deliveries();
    Report report{{"accepted", measured.accepted}, {"deliveries_verified", fleet_.counts().deliveries}};
    if (is_groups()) {
      report["last_member_p50_ms"] = percentile(last_member_ms_, 500);
      report["last_member_p99_ms"] = percentile(last_member_ms_, 990);
    }
    return report;
  }

 private:
  [[nodiscard]] bool is_groups() const { return chats_.members > 2; }

  [[nodiscard]] std::vector<Members> groups() const {
    std::vector<Members> all;
    for (std::size_t chat = 0; is_groups() && chat < chats_.count; ++chat) all.push_back(members_of(chats_, chat));
    return all;
  }

  void saturate() {
    fleet_.on_completed = [this](const Message& message) {
      if (!is_stopped_) send(message.sender);
    };
    for (const std::size_t sender : senders_) {
      for (std::size_t i = 0; i < chats_.window; ++i) send(sender);
    }
  }

  void pace(Clock::time_point due, std::size_t turn) {
    if (is_stopped_) return;
    send(senders_[turn % senders_.size()]);
    const auto next =
        due + Clock::duration(std::chrono::seconds(1)) / static_cast<std::int64_t>(options_.messages_per_s);
    loop_.schedule(next, [this, next, turn] { pace(next, turn + 1); });
  }

  void send(std::size_t sender) {
    const std::size_t chat = sender / chats_.members;
    Members recipients = members_of(chats_, chat);
    std::erase(recipients, sender);
    const Address to{is_groups(), is_groups() ? chat : recipients.front()};
    fleet_.send({Clock::now(), sender, to, std::move(recipients)});
  }

  LoadOptions options_;
  UniformChats chats_;
  Loop loop_;
  Fleet fleet_;
  Members senders_;
  Clock::time_point measure_from_;
  bool is_stopped_ = false;
  std::vector<double> last_member_ms_;
};

}  // namespace

Report run_uniform(const LoadOptions& options, const UniformChats& chats) {
  return UniformLoad(options, chats).run();
}

}  // namespace chasqui::bench::peers
