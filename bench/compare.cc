// bench_compare: the server CPU per message of two builds or thread counts, under the load of bench_throughput.
//
// The speed of a shared machine drifts by more than most optimizations gain. So both builds run at the same time and
// take short turns. In a round, each handles the same number of messages, and the result is the median of the rounds'
// ratios. A build is charged for the whole round, which includes the work that it defers into the other's turn.
//
// A median ignores rare work such as compactions, so the ratio of the totals is printed too. Each run starts new
// servers and swaps their order, because two processes of one build also differ slightly.
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/harness/devices.h"
#include "bench/harness/figures.h"
#include "bench/harness/main.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::compare {
namespace {

struct Settings {
  std::array<std::string, 2> programs{program_folder() + "/chasquid",
                                      program_folder() + "/chasquid"};  // before and after
  std::vector<std::size_t> threads{1};                                  // of both, or before and after
  std::size_t rate = 0;                                                 // messages per second; 0: a closed loop
  std::size_t nodes = 1;
  std::size_t pairs = 50;
  std::size_t window = 16;
  std::size_t text_bytes = 100;
  std::size_t turn_messages = 3000;
  std::size_t seconds = 10;
  std::size_t runs = 6;
  std::string folder;
  bool json = false;

  [[nodiscard]] std::size_t devices() const { return 2 * pairs; }
  [[nodiscard]] std::size_t sends_per_turn() const { return std::max(2 * window, turn_messages / devices()); }
  [[nodiscard]] std::size_t messages_per_turn() const {
    return rate > 0 ? turn_messages : devices() * sends_per_turn();
  }
};

struct Round {
  double before_us = 0;  // the CPU per message
  double after_us = 0;
  double seconds = 0;  // of both turns
};

// Sends messages between pairs of devices. The first half of the devices belongs to one build, the rest to the other.
class Turns {
 public:
  Turns(const Settings& settings, Devices& devices) : settings_(settings), devices_(devices), unsent_(devices.size()) {
    devices.set_listener([this](std::size_t device, const client::Happening& event) { on_happening(device, event); });
  }

  absl::Status run(std::size_t half) {
    settings_.rate > 0 ? send_at_rate(half) : fill_windows(half);
    return devices_.wait([this] { return pending_; }, "acknowledgements and deliveries are missing");
  }

 private:
  // Both halves get the same Poisson arrivals.
  void send_at_rate(std::size_t half) {
    std::exponential_distribution<double> gap_us(static_cast<double>(settings_.rate) / 1e6);
    auto due = std::chrono::steady_clock::now();
    for (std::size_t i = 0; i < settings_.turn_messages; ++i) {
      due += std::chrono::microseconds(whole(gap_us(random_[half])));
      timer_.expires_at(due);
      bool is_due = false;
      timer_.async_wait([&is_due](boost::system::error_code) { is_due = true; });
      while (!is_due) devices_.io().run_one();
      const std::size_t device = (half * settings_.devices()) + (random_[half]() % settings_.devices());
      unsent_[device] = 1;
      pending_ += 2;
      send(device);
    }
  }

  void fill_windows(std::size_t half) {
    for (std::size_t device = half * settings_.devices(); device < (half + 1) * settings_.devices(); ++device) {
      unsent_[device] = settings_.sends_per_turn();
      pending_ += 2 * unsent_[device];
      for (std::size_t i = 0; i < settings_.window; ++i) send(device);
    }
  }

  void send(std::size_t device) {
    if (unsent_[device] == 0) return;
    --unsent_[device];
    devices_[device].send(ConversationId::direct(devices_.user(device), devices_.user(device ^ 1U)),
                          std::string(settings_.text_bytes, 'x'));
  }

  void on_happening(std::size_t device, const client::Happening& happening) {
    if (std::holds_alternative<client::SendAccepted>(happening)) {
      --pending_;
      send(device);
    } else if (const auto* received = std::get_if<client::Received>(&happening)) {
      if (UserId(received->event.sender()) != devices_.user(device)) --pending_;
    }
  }

  const Settings& settings_;
  Devices& devices_;
  boost::asio::steady_timer timer_{devices_.io()};
  std::array<std::mt19937_64, 2> random_;
  std::vector<std::size_t> unsent_;  // by device, in this turn
  std::size_t pending_ = 0;          // acknowledgements and deliveries
};

absl::StatusOr<std::vector<Round>> measure_run(const Settings& settings, std::size_t first_build) {
  const TemporaryFolder folder(settings.folder);
  std::array builds{
      Servers(folder.path() + "/0",
              {.nodes = settings.nodes, .threads = settings.threads.front(), .program = settings.programs[0]}),
      Servers(folder.path() + "/1",
              {.nodes = settings.nodes, .threads = settings.threads.back(), .program = settings.programs[1]})};
  Devices devices;
  for (const std::size_t build : {first_build, 1 - first_build}) {
    CHASQUI_TRY(builds[build].start());
    CHASQUI_ASSIGN(users, builds[build].provision(settings.devices(), "cmp"));
    for (const client::Credentials& user : users) devices.add(builds[build], user);
  }
  CHASQUI_TRY(devices.connect());

  Turns turns(settings, devices);
  constexpr std::size_t warm_up_turns = 6;
  for (std::size_t turn = 0; turn < warm_up_turns; ++turn) CHASQUI_TRY(turns.run(turn % 2));

  const auto messages = static_cast<double>(settings.messages_per_turn());
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(settings.seconds);
  std::vector<Round> rounds;
  do {
    const std::array start_us{builds[0].cpu_us(), builds[1].cpu_us()};
    const auto start = std::chrono::steady_clock::now();
    CHASQUI_TRY(turns.run(0));
    CHASQUI_TRY(turns.run(1));
    rounds.push_back({static_cast<double>(builds[0].cpu_us() - start_us[0]) / messages,
                      static_cast<double>(builds[1].cpu_us() - start_us[1]) / messages,
                      std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count()});
  } while (std::chrono::steady_clock::now() < end);
  return rounds;
}

struct Summary {
  double before_us = 0;  // the mean CPU per message
  double after_us = 0;
  double round_s = 0;  // the mean duration
  double median = 0;   // of the ratios of after to before
  std::array<double, 2> quartiles{};
  std::array<double, 2> interval{};  // the median's 95 % confidence interval, if rounds are independent
};

Summary summarize(const std::vector<Round>& rounds) {
  const auto count = static_cast<double>(rounds.size());
  Summary summary;
  std::vector<double> ratios;
  for (const auto& [before, after, seconds] : rounds) {
    summary.round_s += seconds / count;
    summary.before_us += before / count;
    summary.after_us += after / count;
    ratios.push_back(after / before);
  }
  summary.median = percentile(ratios, 500);
  summary.quartiles = {percentile(ratios, 250), percentile(ratios, 750)};
  // The share of rounds below the true median is binomial, with a standard deviation of 0.5 / sqrt(count).
  const auto margin_permille = static_cast<unsigned>(std::min(500.0, std::ceil(1.96 * 500 / std::sqrt(count))));
  summary.interval = {percentile(ratios, 500 - margin_permille), percentile(ratios, 500 + margin_permille)};
  return summary;
}

void print(const Settings& settings, const std::vector<Round>& rounds) {
  const Summary all = summarize(rounds);
  const double reached_per_s = 2 * static_cast<double>(settings.messages_per_turn()) / all.round_s;
  if (rounds.size() < 6)
    std::fprintf(stderr, "warning: the 95 %% interval needs six rounds: raise --seconds or --runs\n");
  if (settings.json) {
    const boost::json::object object{{"bench", "compare"},
                                     {"machine", machine()},
                                     {"load_average", load_average()},
                                     {"limits", "bench"},
                                     {"before", settings.programs[0]},
                                     {"after", settings.programs[1]},
                                     {"nodes", settings.nodes},
                                     {"devices", settings.devices()},
                                     {"threads", {settings.threads.front(), settings.threads.back()}},
                                     {"offered_per_s", settings.rate},
                                     {"reached_per_s", reached_per_s},
                                     {"window", settings.window},
                                     {"text_bytes", settings.text_bytes},
                                     {"runs", settings.runs},
                                     {"rounds", rounds.size()},
                                     {"before_cpu_us_per_message", all.before_us},
                                     {"after_cpu_us_per_message", all.after_us},
                                     {"ratio_median", all.median},
                                     {"ratio_quartiles", {all.quartiles[0], all.quartiles[1]}},
                                     {"ratio_interval_95", {all.interval[0], all.interval[1]}}};
    std::printf("%s\n", boost::json::serialize(object).c_str());
    return;
  }
  std::printf("machine         %s, load average %s\n", machine().c_str(), load_average().c_str());
  std::printf("load            nodes %zu, devices %zu, window %zu, %zu bytes per message, %zu rounds\n", settings.nodes,
              settings.devices(), settings.window, settings.text_bytes, rounds.size());
  if (settings.rate > 0)
    std::printf("offered rate    %zu messages/s, instead of the window; %.0f reached\n", settings.rate, reached_per_s);
  std::printf("threads         %zu before, %zu after\n", settings.threads.front(), settings.threads.back());
  std::printf("before          %.1f us of CPU per message (%s)\n", all.before_us, settings.programs[0].c_str());
  std::printf("after           %.1f us of CPU per message (%s)\n", all.after_us, settings.programs[1].c_str());
  std::printf("after / before  median %.3f (95 %% interval %.3f to %.3f), quartiles %.3f and %.3f, totals %.3f\n",
              all.median, all.interval[0], all.interval[1], all.quartiles[0], all.quartiles[1],
              all.after_us / all.before_us);
}

absl::Status run(const Settings& settings) {
  CHASQUI_TRY(reserve_descriptors(2 * settings.devices()));
  std::vector<Round> all;
  for (std::size_t i = 0; i < settings.runs; ++i) {
    CHASQUI_ASSIGN(rounds, measure_run(settings, i % 2));
    const Summary summary = summarize(rounds);
    std::fprintf(stderr, "run %-11zu before %.1f us, after %.1f us, median ratio %.3f\n", i + 1, summary.before_us,
                 summary.after_us, summary.median);
    all.insert(all.end(), rounds.begin(), rounds.end());
  }
  print(settings, all);
  return absl::OkStatus();
}

}  // namespace
}  // namespace chasqui::bench::compare

int bench_compare(int argc, char** argv) {
  chasqui::bench::compare::Settings settings;
  CLI::App app("Compare the CPU per message of two chasquid builds or thread counts in alternating rounds");
  app.option_defaults()->always_capture_default();
  app.add_option("before", settings.programs[0], "The baseline chasquid")->check(CLI::ExistingFile);
  app.add_option("after", settings.programs[1], "The chasquid to compare with it")->check(CLI::ExistingFile);
  app.add_option("--nodes", settings.nodes, "Server processes per build")->check(CLI::Range(1, 9));
  app.add_option("--threads", settings.threads,
                 "Threads per process: one number, or two for before and after. Name the programs first")
      ->expected(1, 2)
      ->check(CLI::Range(1, 64));
  app.add_option("--rate", settings.rate, "Offer this many messages per second instead of keeping a window full")
      ->check(CLI::Range(0, 100'000));
  app.add_option("--pairs", settings.pairs, "Pairs of devices per build")->check(CLI::Range(1, 100'000));
  app.add_option("--window", settings.window, "Messages in flight per device")->check(CLI::Range(1, 1000));
  app.add_option("--bytes", settings.text_bytes, "Size of a message's text")->check(CLI::Range(1, 65'536));
  app.add_option("--turn", settings.turn_messages, "Messages per turn; at least two windows per device")
      ->check(CLI::Range(1, 10'000'000));
  app.add_option("--seconds", settings.seconds, "Measured time per run")->check(CLI::Range(1, 3600));
  app.add_option("--runs", settings.runs, "Runs, each with new servers")->check(CLI::Range(1, 1000));
  app.add_option("--folder", settings.folder, "Directory for temporary server data")->check(CLI::ExistingDirectory);
  app.add_flag("--json", settings.json, "Print one JSON object");
  CLI11_PARSE(app, argc, argv);
  if (settings.rate > 0 && app.count("--turn") == 0) settings.turn_messages = settings.rate;  // one second
  const absl::Status status = chasqui::bench::compare::run(settings);
  if (!status.ok()) std::fprintf(stderr, "bench_compare: %s\n", std::string(status.message()).c_str());
  return status.ok() ? 0 : 1;
}
