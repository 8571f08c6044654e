#include "cli/ipc/session.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/ipc/local_channel.h"

namespace chasqui::cli {
namespace {

constexpr auto lock_poll = std::chrono::milliseconds(50);
constexpr auto goodbye_max = std::chrono::seconds(2);
constexpr auto queued_text_wait_max = std::chrono::seconds(2);
constexpr auto own_events_wait_max = std::chrono::milliseconds(1'500);  // the client fetches a missing event after 1 s
constexpr auto followers_wait_max = std::chrono::seconds(3);
constexpr auto patience = std::chrono::milliseconds(1500);

constexpr const char* beside_a_chat =
    " for a second chat (chasqui --home DIR login HANDLE); `send` and `inbox --follow` can share a directory with a "
    "running chat";

// Of lists of URLs, as ServerList::text() writes them.
bool are_among(const std::string& servers, const std::string& others) {
  const std::set<std::string> known = absl::StrSplit(others, ',');
  const std::vector<std::string> named = absl::StrSplit(servers, ',');
  return std::all_of(named.begin(), named.end(), [&known](const std::string& url) { return known.contains(url); });
}

}  // namespace

absl::StatusOr<net::ServerList> choose_server(const Options& options, const std::string& login_server,
                                              const std::string& login_ca_file) {
  std::string url = options.server.empty() ? login_server : options.server;
  if (url.empty()) url = default_server;
  auto servers = net::parse_servers(url);
  if (!servers.ok()) return usage_error({servers.status().message().data(), servers.status().message().size()});
  const bool is_of_login = options.ca_file.empty() && are_among(servers->text(), login_server);
  servers->set_ca_file(is_of_login ? login_ca_file : options.ca_file);
  return servers;
}

absl::StatusOr<Home> open_locked_home(const Options& options) {
  auto home = Home::open(options.home);
  if (!home.ok()) return home.status();
  // A short command lets go soon; a program that stays does not.
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  for (;;) {
    auto locked = home->try_lock();
    if (!locked.ok()) return locked.status();
    if (*locked) return home;
    if (std::chrono::steady_clock::now() >= until) {
      return usage_error(absl::StrCat(home->holder(), " is using ", home->folder(),
                                      ": close that process first, or pass a different --home"));
    }
    std::this_thread::sleep_for(lock_poll);
  }
}

Session::Session(const Options& options, Home home) : options_(options), home_(std::move(home)) {
  if (!options_.follow) return;
  channel_.when_lost([this] { move_soon(); });
}

absl::StatusOr<std::unique_ptr<Session>> Session::open(const Options& options, Holding holding) {
  auto home = Home::open(options.home);
  if (!home.ok()) return home.status();
  std::unique_ptr<Session> session(new Session(options, *std::move(home)));
  if (absl::Status status = session->take_or_join(holding); !status.ok()) return status;
  return session;
}

absl::Status Session::take_or_join(Holding holding) {
  auto login = read_login(home_);
  if (!login.ok()) return login.status();
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(options_.timeout_s);
  std::size_t followers = 0;
  for (;;) {
    auto locked = home_.try_lock();
    if (!locked.ok()) return locked.status();
    if (*locked) {
      login = read_login(home_);  // it may have changed before the lock was ours
      return login.ok() ? take(*login, followers) : login.status();
    }
    auto joined = connect_to_home(io_, home_);
    if (joined.ok() && followers == 0) {
      channel_.use(*std::move(joined));
      if (holding == Holding::Any) return absl::OkStatus();
      followers = ask_for_home();
      if (followers == 0) {
        return usage_error(absl::StrCat(home_.holder(), " is using ", home_.folder(),
                                        ": close that process first, or pass a different --home",
                                        options_.command == Command::Chat ? beside_a_chat : ""));
      }
    }
    if (std::chrono::steady_clock::now() >= until) {
      return absl::UnavailableError(absl::StrCat(home_.holder(), " is still using ", home_.folder()));
    }
    std::this_thread::sleep_for(lock_poll);
  }
}

absl::Status Session::take(const Login& login, std::size_t followers) {
  auto server = choose_server(options_, login.server, authority_of(home_, login));
  if (!server.ok()) return server.status();
  auto device = Device::open(io_, home_, login, *std::move(server));
  if (!device.ok()) return device.status();
  device_ = *std::move(device);
  channel_.use(std::make_unique<LocalChannel>(io_, *device_));
  if (options_.follow || followers > 0) {
    if (absl::Status served = serve(); !served.ok()) return served;
    const auto until = std::chrono::steady_clock::now() + followers_wait_max;
    while (server_->served() < followers && std::chrono::steady_clock::now() < until) io_.run_one_for(lock_poll);
  }
  device_->start();
  patience_.expires_after(patience);
  patience_.async_wait([this](boost::system::error_code error) {
    if (!error) mention_trouble();
  });
  return absl::OkStatus();
}

Session::~Session() {
  on_interrupt_ = nullptr;  // Its command no longer exists.
  close_device();
}

void Session::close_device() {
  // Whoever waits for a reply goes first, then the socket, then the device they use.
  channel_.use(nullptr);
  server_.reset();
  if (!device_) return;
  if (!moves_ && finished_ && status_.ok() && options_.command != Command::Chat) {
    bring_what_was_left();
    await_own_events();
  }
  device_->stop();
  timeout_.cancel();
  patience_.cancel();
  move_timer_.cancel();
  signals_.cancel();
  // What is written in a moment is written: the goodbye, marks that wait for the journal.
  io_.restart();
  io_.run_for(goodbye_max);
  // Who has work left is still called by the loop.
  io_.stopped() ? device_.reset() : closed_.push_back(std::move(device_));
}

// Sends what earlier commands have queued. Uploads get the command's timeout. Text gets less, so that one unavailable
// conversation delays other commands only briefly.
void Session::bring_what_was_left() {
  const client::Client& client = device_->client();
  if (client.unsent() == 0 || !client.is_connected()) return;
  std::chrono::seconds wait = queued_text_wait_max;
  if (const std::vector<client::FileWanted> files = client.files_to_bring(); !files.empty()) {
    boost::system::error_code ignored;
    signals_.clear(ignored);  // Ctrl-C ends the process again. The journal keeps the upload.
    std::fprintf(stderr, "chasqui: finishing the pending upload of %s (press Ctrl-C to leave it for later)\n",
                 printable(files.front().attachment.name(), " ").c_str());
    wait = std::chrono::seconds(options_.timeout_s);
  }
  device_->forget_hearers();
  io_.restart();
  const auto until = std::chrono::steady_clock::now() + wait;
  while (client.unsent() > 0 && std::chrono::steady_clock::now() < until) io_.run_for(lock_poll);
}

// An accepted message has left the outbox, so an offline `chat` shows it only if its event has arrived too.
void Session::await_own_events() {
  if (!device_->awaits_own_events()) return;
  device_->forget_hearers();
  io_.restart();
  const auto until = std::chrono::steady_clock::now() + own_events_wait_max;
  while (device_->awaits_own_events() && device_->client().is_connected() && std::chrono::steady_clock::now() < until)
    io_.run_one_for(lock_poll);
}

absl::Status Session::serve() {
  if (server_) return absl::OkStatus();
  auto server = HomeServer::open(io_, home_, *device_,
                                 options_.follow ? std::function<void()>([this] { move_soon(); }) : nullptr);
  if (server.ok()) server_ = *std::move(server);
  return server.status();
}

absl::Status Session::run() {
  if (!finished_) {
    if (options_.timeout_s > 0 && timeout_.expiry() == std::chrono::steady_clock::time_point()) progress();
    io_.run();
  }
  while (!finished_ && std::exchange(moves_, false)) {
    if (absl::Status moved = move(); !moved.ok()) return moved;
    io_.run();
  }
  return status_;
}

// ------------------------------------------------------------------------------------- a home that changes its holder

// Nothing else runs here yet.
std::size_t Session::ask_for_home() {
  if (options_.command != Command::Chat) return 0;
  std::size_t followers = 0;
  channel_.listen(
      [&](const boost::json::object& reply) {
        if (reply.contains("home_given")) followers = std::max<std::size_t>(1, number_at(reply, "followers"));
        io_.stop();
      },
      [&](const absl::Status&) { io_.stop(); });
  channel_.request({{"id", 1}, {"give_home", true}});
  io_.run_for(patience);
  channel_.use(nullptr);
  io_.restart();
  return followers;
}

// The answer to who asked leaves first.
void Session::move_soon() {
  move_timer_.expires_after(lock_poll);
  move_timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    moves_ = true;
    io_.stop();
  });
}

absl::Status Session::move() {
  signals_.cancel();
  close_device();
  home_.unlock();
  std::this_thread::sleep_for(4 * lock_poll);  // whoever asked looks for the lock more often
  io_.restart();
  if (absl::Status status = take_or_join(Holding::Any); !status.ok()) return status;
  wait_for_interrupt();
  channel_.go_on();
  return absl::OkStatus();
}

void Session::finish(const absl::Status& status) {
  if (std::exchange(finished_, true)) return;
  status_ = status;
  io_.stop();
}

void Session::progress() {
  timeout_.expires_after(std::chrono::seconds(options_.timeout_s));
  timeout_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    finish(absl::DeadlineExceededError(absl::StrCat("no response within ", options_.timeout_s, " s: ", trouble())));
  });
}

void Session::no_timeout() {
  timeout_.expires_at(std::chrono::steady_clock::time_point::max());
}

void Session::on_interrupt(std::function<void()> go) {
  signals_.add(SIGINT);
  signals_.add(SIGTERM);
  on_interrupt_ = std::move(go);
  wait_for_interrupt();
}

void Session::wait_for_interrupt() {
  if (!on_interrupt_) return;
  signals_.async_wait([this](boost::system::error_code error, int) {
    if (!error && on_interrupt_) on_interrupt_();
  });
}

std::string Session::trouble() const {
  return device_ ? device_->trouble()
                 : absl::StrCat(home_.holder(),
                                ", which is using this client data directory, received no response from the server");
}

void Session::mention_trouble() {
  if (finished_ || !device_ || device_->client().is_connected() || device_->transport().last_error().ok()) return;
  std::fprintf(stderr, "chasqui: %s; retrying\n", printable(device_->trouble()).c_str());
}

}  // namespace chasqui::cli
