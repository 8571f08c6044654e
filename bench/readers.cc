// bench_readers: the cost of isolated messages in a group in which everybody reads.
//
// This is the most expensive kind of delivery. Each member reads at another moment, so few receipts share any work.
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <chrono>
#include <cstdio>
#include <string>

#include "bench/harness/callgrind.h"
#include "bench/harness/devices.h"
#include "bench/harness/figures.h"
#include "bench/harness/main.h"
#include "bench/harness/report.h"
#include "bench/harness/server_options.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::readers {
namespace {

struct Settings {
  Servers::Options servers;
  std::size_t members = 100;
  std::size_t messages = 10;
  std::size_t spread_ms = 2'000;
  std::string profile;
  bool json = false;
};

// Device 0 creates the group and sends all messages.
class Conversation {
 public:
  Conversation(const Settings& settings, Devices& devices)
      : settings_(settings), devices_(devices), id_(devices[0].draw_group()) {
    devices.set_listener([this](std::size_t device, const client::Happening& happening) {
      if (device != 0 && std::holds_alternative<client::Received>(happening)) --undelivered_;
      if (device == 0) count_readers(happening);
    });
  }

  absl::Status create() {
    client::GroupChange change;
    change.mutable_create()->set_title("bench");
    for (std::size_t member = 1; member < devices_.size(); ++member)
      change.mutable_create()->add_members(devices_.user(member).value());
    devices_[0].change(id_, change);
    return await_deliveries();
  }

  absl::Status send_and_read() {
    devices_[0].send(id_, std::string(100, 'x'));
    CHASQUI_TRY(await_deliveries());
    const std::chrono::microseconds pause(settings_.spread_ms * 250);
    const auto start = std::chrono::steady_clock::now() + pause;
    for (std::size_t member = 1; member < devices_.size(); ++member) {
      devices_.io().run_until(start +
                              std::chrono::microseconds(settings_.spread_ms * 1'000 * member / devices_.size()));
      devices_[member].mark_read(id_, head_);
    }
    devices_.io().run_for(pause);
    return devices_.wait([this] { return devices_.size() - 1 - readers_; }, "read receipts are missing");
  }

 private:
  // The sender gets each member's receipt in a small group, and only their number in a large one.
  void count_readers(const client::Happening& happening) {
    if (const auto* marks = std::get_if<client::MarksMoved>(&happening)) {
      if (marks->read == head_ && marks->user != devices_.user(0)) ++readers_;
    } else if (const auto* counted = std::get_if<client::ReceiptsCounted>(&happening)) {
      if (counted->counts.seq() == head_.value()) readers_ = counted->counts.read();
    }
  }

  absl::Status await_deliveries() {
    head_ = head_.next();
    readers_ = 0;
    undelivered_ = devices_.size() - 1;
    return devices_.wait([this] { return undelivered_; }, "deliveries are missing");
  }

  const Settings& settings_;
  Devices& devices_;
  ConversationId id_;
  Seq head_;
  std::size_t undelivered_ = 0;
  std::size_t readers_ = 0;  // of the last message
};

absl::Status run(const Settings& settings) {
  const bool counts = settings.servers.uses_callgrind;
  CHASQUI_TRY(reserve_descriptors(settings.members));
  const TemporaryFolder folder;
  Servers servers(folder.path(), settings.servers);
  CHASQUI_TRY(servers.start());
  CHASQUI_ASSIGN(users, servers.provision(settings.members, "reader"));
  Devices devices;
  for (const client::Credentials& user : users) devices.add(servers, user);
  CHASQUI_TRY(devices.connect());
  Conversation group(settings, devices);
  CHASQUI_TRY(group.create());
  if (counts) CHASQUI_TRY(callgrind::instrument(servers, true));
  CHASQUI_TRY(group.send_and_read());  // a warm-up

  if (counts) CHASQUI_TRY(callgrind::reset(servers));
  const std::uint64_t start_us = servers.cpu_us();
  for (std::size_t message = 0; message < settings.messages; ++message) CHASQUI_TRY(group.send_and_read());
  const auto deliveries = static_cast<double>(settings.messages * (settings.members - 1));
  Report report{{"bench", "readers"},
                {"machine", machine()},
                {"load_average", load_average()},
                {"nodes", settings.servers.nodes},
                {"threads", settings.servers.threads},
                {"members", settings.members},
                {"messages", settings.messages}};
  if (counts) {
    CHASQUI_ASSIGN(counted, callgrind::collect(servers, settings.profile));
    report["instructions_per_delivery"] = static_cast<double>(counted.instructions) / deliveries;
    report["allocations_per_delivery"] = static_cast<double>(counted.allocations) / deliveries;
  } else {
    report["server_cpu_us_per_delivery"] = static_cast<double>(servers.cpu_us() - start_us) / deliveries;
  }
  print_report(report, settings.json);
  return absl::OkStatus();
}

}  // namespace
}  // namespace chasqui::bench::readers

int bench_readers(int argc, char** argv) {
  using chasqui::bench::add_number;
  chasqui::bench::readers::Settings settings;
  CLI::App app("Measure the cost of isolated messages in a group in which everybody reads");
  add_server_options(app, settings.servers);
  add_count_options(app, settings.servers, settings.profile);
  add_number(app, "--members", settings.members, 2, 1'024, "Members of the group");
  add_number(app, "--messages", settings.messages, 1, 10'000, "Measured messages");
  add_number(app, "--spread", settings.spread_ms, 100, 60'000, "Milliseconds over which the members read a message");
  app.add_flag("--json", settings.json, "Print one JSON object");
  CLI11_PARSE(app, argc, argv);
  const absl::Status status = chasqui::bench::readers::run(settings);
  if (!status.ok()) std::fprintf(stderr, "bench_readers: %s\n", std::string(status.message()).c_str());
  return status.ok() ? 0 : 1;
}
