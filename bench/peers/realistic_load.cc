// The realistic load. Keep its choices and delays equal to those of bench/realistic/traffic.cc and the client core.
#include <random>
#include <utility>
#include <vector>

#include "bench/harness/figures.h"
#include "bench/peers/fleet.h"
#include "bench/peers/loads.h"

namespace chasqui::bench::peers {
namespace {

using realistic::Population;

constexpr std::chrono::seconds typing_time{1};
constexpr std::chrono::seconds reading_time{1};
constexpr std::size_t messages_per_open_chat = 10;
constexpr std::chrono::milliseconds direct_ack_delay{20};
constexpr std::chrono::milliseconds group_ack_delay{200};
constexpr std::chrono::milliseconds ping_after{30'000};  // of silence

bool is_offline(std::size_t user) {
  return !Population::is_online(user);
}

std::vector<Members> groups_of(const Population& population) {
  std::vector<Members> groups;
  for (std::size_t group = 0; group < population.groups(); ++group) groups.push_back(population.group_members(group));
  return groups;
}

class RealisticLoad {
 public:
  RealisticLoad(const LoadOptions& options, const Population& population, std::size_t group_percent)
      : options_(options),
        population_(population),
        group_percent_(group_percent),
        fleet_(loop_, options.client, population.users(), groups_of(population)) {
    fleet_.on_delivered = [this](std::size_t user, std::size_t id, const Message& message) {
      if (Population::is_online(user)) on_delivered(user, id, message);
    };
  }

  Report run() {
    fleet_.log_in(is_offline);  // An MQTT broker queues messages only for sessions that it knows.
    fleet_.log_out(is_offline);
    fleet_.log_in(Population::is_online);
    start_pings();

    const auto first_due = Clock::now() + typing_time;
    measure_from_ = first_due + std::chrono::seconds(options_.warm_up_s);
    measure_until_ = measure_from_ + std::chrono::seconds(options_.seconds);
    plan_message(first_due);
    loop_.run_until(measure_from_);
    const Fleet::Counts measured = fleet_.measure_until(measure_until_);
    is_stopped_ = true;

    // Returning users read a room's archive only once, so all messages must have reached the rooms by then.
    loop_.wait([this] { return online_deliveries_due_ + planned_ - fleet_.counts().accepted; },
               "acknowledgements or deliveries to online devices were lost");
    fleet_.log_in(is_offline, true);
    fleet_.wait_for_deliveries();
    return {{"scheduled", lag_ms_.size()},
            {"accepted", measured.accepted},
            {"deliveries", measured.deliveries},
            {"delivered_p50_ms", percentile(delivered_ms_, 500)},
            {"delivered_p99_ms", percentile(delivered_ms_, 990)},
            {"generator_lag_p99_ms", percentile(lag_ms_, 990)},
            {"deliveries_verified", fleet_.counts().deliveries},
            {"direct_messages_sent", fleet_.counts().direct_messages},
            {"group_messages_sent", fleet_.counts().group_messages},
            {"read_markers_sent", fleet_.counts().read_markers}};
  }

 private:
  // Spreads the pings evenly, as bench_realistic does by connecting its devices over one ping interval.
  void start_pings() {
    const auto now = Clock::now();
    for (std::size_t n = 0; n < population_.online; ++n) {
      Client& client = fleet_[Population::nth_online(n)];
      client.last_input = now - Clock::duration(ping_after) * static_cast<std::int64_t>(n) /
                                    static_cast<std::int64_t>(population_.online);
      keep_alive(client);
    }
  }

  void keep_alive(Client& client) {
    if (const auto now = Clock::now(); now >= client.last_input + ping_after) {
      client.ping();
      client.last_input = now;
    }
    loop_.schedule(client.last_input + ping_after, [this, &client] { keep_alive(client); });
  }

  // Runs when the sender starts typing, and schedules itself for the next message.
  void plan_message(Clock::time_point due) {
    if (is_stopped_) return;
    const Message message = choose_message(due);
    const std::size_t id = planned_++;
    for (const std::size_t user : message.recipients) online_deliveries_due_ += Population::is_online(user) ? 1U : 0U;
    std::optional<std::size_t> watcher = message.recipients.front();
    if (id % messages_per_open_chat != 0 || is_offline(*watcher)) watcher.reset();
    fleet_.schedule_notice(due - typing_time, message.sender, watcher, Notice::Typing, id);
    loop_.schedule(due, [this, message] {
      record(message, lag_ms_);
      fleet_.send(message);
    });
    std::exponential_distribution<double> gap_s(static_cast<double>(options_.messages_per_s));
    const auto next = due + std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(gap_s(random_)));
    loop_.schedule(next - typing_time, [this, next] { plan_message(next); });
  }

  Message choose_message(Clock::time_point due) {
    const bool is_group = random_() % 100 < group_percent_;
    const std::size_t chat = random_() % (is_group ? population_.groups() : population_.direct_chats);
    Members members = is_group ? population_.group_members(chat) : population_.direct_members(chat);
    const std::size_t chosen = members[random_() % members.size()];
    const std::size_t sender = Population::is_online(chosen) ? chosen : members.front();
    std::erase(members, sender);
    const Address to{is_group, is_group ? chat : members.front()};
    return {due, sender, to, std::move(members)};
  }

  void on_delivered(std::size_t user, std::size_t id, const Message& message) {
    --online_deliveries_due_;
    record(message, delivered_ms_);
    const auto now = Clock::now();
    const auto ack_delay = message.to.is_group ? group_ack_delay : direct_ack_delay;
    fleet_.schedule_notice(now + ack_delay, user, message.sender, Notice::Delivered, id);
    fleet_.schedule_notice(now + reading_time, user, message.sender, Notice::Read, id);
  }

  void record(const Message& message, std::vector<double>& latencies_ms) const {
    if (message.start < measure_from_ || message.start >= measure_until_) return;
    latencies_ms.push_back(std::chrono::duration<double, std::milli>(Clock::now() - message.start).count());
  }

  LoadOptions options_;
  Population population_;
  std::size_t group_percent_;
  Loop loop_;
  Fleet fleet_;
  std::mt19937_64 random_{1};
  Clock::time_point measure_from_;
  Clock::time_point measure_until_;
  bool is_stopped_ = false;
  std::size_t planned_ = 0;
  std::size_t online_deliveries_due_ = 0;
  std::vector<double> lag_ms_;  // the generator's own delay
  std::vector<double> delivered_ms_;
};

}  // namespace

Report run_realistic(LoadOptions options, const Population& population, std::size_t group_percent) {
  // The acknowledgement of a message shares a write with its delivery receipt, which is always due earlier.
  options.client.ack_delay = group_ack_delay + direct_ack_delay;
  return RealisticLoad(options, population, group_percent).run();
}

}  // namespace chasqui::bench::peers
