// bench_fill: writes short messages into running servers as fast as they take them. aged.py and search.py use it.
//
// Each user has direct conversations with the next few users. Both members write, and receive and acknowledge
// everything, so the log has the receipts and index updates of real traffic.
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <CLI/Validators.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "bench/harness/devices.h"
#include "bench/harness/main.h"
#include "bench/realistic/population.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::fill {
namespace {

struct Settings {
  std::string urls;
  std::string users_file;
  std::uint64_t messages = 0;
  std::uint64_t conversations = 0;
  bool is_with_first_user = false;
};

class Filler {
 public:
  explicit Filler(const Settings& settings) : settings_(settings) {}

  absl::Status run() {
    CHASQUI_TRY(connect());
    constexpr std::chrono::seconds patience{120};
    auto deadline = std::chrono::steady_clock::now() + patience;
    while (accepted_ < settings_.messages && refusal_.ok()) {
      constexpr std::uint64_t unanswered_max = 4'000;
      while (sent_ < settings_.messages && sent_ - accepted_ < unanswered_max) CHASQUI_TRY(send_next());
      const std::uint64_t before = accepted_;
      io_.run_for(std::chrono::milliseconds(5));
      const auto now = std::chrono::steady_clock::now();
      if (accepted_ > before) deadline = now + patience;
      if (now > deadline)
        return absl::DeadlineExceededError(absl::StrCat("only ", accepted_, " messages were accepted"));
    }
    return refusal_;
  }

 private:
  absl::Status connect() {
    CHASQUI_ASSIGN(servers, net::parse_servers(settings_.urls));
    LoadClient::Options options{LoadClient::config({}), {}};
    options.config.fetch_events = false;  // A device has no journal here, and would read all history again.
    const auto hear = [this](LoadClient& /*client*/, const client::Happening& happening) {
      if (std::holds_alternative<client::SendAccepted>(happening)) ++accepted_;
      if (const auto* refused = std::get_if<client::SendRefused>(&happening)) refusal_.Update(refused->status);
    };
    std::ifstream file(settings_.users_file);
    std::string handle;
    std::string secret;
    for (std::uint64_t user = 0, device = 0; file >> handle >> user >> device >> secret;) {
      const client::Credentials me{UserId(user), DeviceId(device), absl::HexStringToBytes(secret), handle};
      clients_.push_back(std::make_unique<LoadClient>(io_, servers, me, hear, options, std::vector<std::string>()));
    }
    if (settings_.conversations > clients_.size() * (clients_.size() - 1) / 2 || clients_.size() < 2) {
      return absl::InvalidArgumentError(absl::StrCat(settings_.users_file, " has ", clients_.size(),
                                                     " users, too few for ", settings_.conversations,
                                                     " conversations"));
    }
    CHASQUI_TRY(reserve_descriptors(clients_.size()));
    for (const auto& client : clients_) client->start();
    return absl::OkStatus();
  }

  // The members take turns, with a few messages each.
  absl::Status send_next() {
    constexpr std::uint64_t turn_messages = 5;
    const std::uint64_t turn = sent_++ / turn_messages;
    const std::uint64_t conversation = turn / 2 % settings_.conversations;
    const std::size_t first = settings_.is_with_first_user ? 0 : conversation % clients_.size();
    const std::size_t distance = settings_.is_with_first_user ? conversation : conversation / clients_.size();
    const std::size_t second = (first + 1 + distance) % clients_.size();
    const auto id = ConversationId::direct(clients_[first]->me().user, clients_[second]->me().user);
    if (clients_[turn % 2 == 0 ? first : second]->send(id, realistic::message_text(random_))) return absl::OkStatus();
    return absl::InternalError("the client refused a message");
  }

  const Settings& settings_;
  boost::asio::io_context io_{1};
  std::vector<std::unique_ptr<LoadClient>> clients_;
  std::mt19937_64 random_;
  std::uint64_t sent_ = 0;
  std::uint64_t accepted_ = 0;
  absl::Status refusal_;
};

}  // namespace
}  // namespace chasqui::bench::fill

int bench_fill(int argc, char** argv) {
  chasqui::bench::fill::Settings settings;
  CLI::App app("Writes short messages into running servers, whose rate limits must be lifted");
  app.add_option("--server", settings.urls, "URLs, separated by commas")->required();
  app.add_option("--users", settings.users_file,
                 "The output of the admin socket's `provision`, for users who have not written yet")
      ->required()
      ->check(CLI::ExistingFile);
  app.add_option("--messages", settings.messages, "How many to write")->required();
  app.add_option("--conversations", settings.conversations, "Over how many to spread them")
      ->required()
      ->check(CLI::PositiveNumber);
  app.add_flag("--with-first-user", settings.is_with_first_user, "Makes the first user a member of each conversation");
  CLI11_PARSE(app, argc, argv);
  const absl::Status status = chasqui::bench::fill::Filler(settings).run();
  if (!status.ok()) std::fprintf(stderr, "bench_fill: %s\n", status.ToString().c_str());
  return status.ok() ? 0 : 1;
}
