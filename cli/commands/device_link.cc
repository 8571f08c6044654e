#include "cli/commands/device_link.h"

#include <sodium.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/commands/account.h"
#include "cli/format/outcome.h"
#include "cli/home/names.h"
#include "cli/ipc/session.h"
#include "cli/terminal/prompts.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/digest.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
constexpr const char* device_link_mark = "/#device=";
constexpr std::chrono::minutes device_link_lasts{2};

void print_device_link(const std::string& link, bool is_json) {
  std::printf("%s\n", (is_json ? json::serialize(json::object{{"link", link}}) : link).c_str());
  std::fflush(stdout);
  if (is_json) return;
  show_qr_code(link);
  std::fputs(
      "Open the link on the other device, or run this command on it: chasqui login 'LINK'\n"
      "The link works once, and expires after two minutes or when you press Ctrl-C. Keep it secret.\n",
      stderr);
}

// One request at a time: add the device, list the devices each second until its number is gone, or end it.
class LinkShower {
 public:
  LinkShower(Session& session, std::string server, client::Credentials me, bool is_json)
      : session_(session), server_(std::move(server)), me_(std::move(me)), is_json_(is_json) {}

  absl::Status run() {
    CHASQUI_ASSERT(::sodium_init() >= 0, "the system has a random generator");
    ::randombytes_buf(secret_.data(), secret_.size());
    session_.channel().listen([this](const json::object& reply) { on_reply(reply); },
                              [this](const absl::Status& why) { session_.finish(why); });
    signals_.async_wait([this](boost::system::error_code error, int) {
      if (!error)
        number_ == 0 ? session_.finish(absl::CancelledError("interrupted before a login link was shown")) : end();
    });
    const Digest hash = blake2b_256(secret_);
    ask({{"add", to_hex(view(hash))}});
    absl::Status status = session_.run();
    if (!status.ok() && !absl::IsCancelled(status) && number_ != 0) {
      std::fputs(
          absl::StrCat("The login link may still be valid. To revoke it, run: chasqui devices ", number_, " --revoke\n")
              .c_str(),
          stderr);
    }
    return status;
  }

 private:
  void ask(json::object body) { session_.channel().request({{"id", ++id_}, {"devices", std::move(body)}}); }
  void end() {
    is_ending_ = true;
    ask({{"device", number_}, {"end", true}});
  }

  void on_reply(const json::object& reply) {
    if (id_of(reply) != id_) return;
    session_.progress();
    const json::object* answer = object_at(reply, "devices");
    if (answer == nullptr) return session_.finish(error_of(reply));
    if (is_ending_) return session_.finish(absl::CancelledError("the login link is no longer valid"));
    if (number_ == 0) {
      number_ = number_at(*answer, "added");
      if (number_ == 0)
        return session_.finish(
            usage_error("an older chasqui process is using this client data directory: close that process first"));
      print_device_link(absl::StrCat(server_, device_link_mark, me_.user.value(), ".", number_, ".", to_hex(secret_),
                                     ".", me_.handle),
                        is_json_);
    } else if (!is_listed(*answer)) {
      return session_.finish(absl::OkStatus());
    }
    pause_.expires_after(std::chrono::seconds(1));
    pause_.async_wait([this](boost::system::error_code error) {
      if (!error && !is_ending_) std::chrono::steady_clock::now() < until_ ? ask({}) : end();
    });
  }

  [[nodiscard]] bool is_listed(const json::object& answer) const {
    const json::value* all = answer.if_contains("devices");
    return all != nullptr && all->is_array() && std::ranges::any_of(all->get_array(), [this](const json::value& one) {
             return one.is_object() && number_at(one.get_object(), "device") == number_;
           });
  }

  Session& session_;
  const std::string server_;
  const client::Credentials me_;
  const bool is_json_;
  const std::chrono::steady_clock::time_point until_ = std::chrono::steady_clock::now() + device_link_lasts;
  std::string secret_ = std::string(bounds::secret_bytes, '\0');
  boost::asio::steady_timer pause_{session_.io()};
  boost::asio::signal_set signals_{session_.io(), SIGINT, SIGTERM, SIGHUP};  // a closed terminal ends the link too
  std::uint64_t id_ = 0;
  std::uint64_t number_ = 0;  // of the link's device; whoever uses it gets another one
  bool is_ending_ = false;
};

}  // namespace

absl::Status show_device_link(const Options& options) {
  auto session = Session::open(options, Session::Holding::Any);
  if (!session.ok()) return session.status();
  const auto login = read_login((*session)->home());
  if (!login.ok()) return login.status();
  const auto servers = choose_server(options, login->server, "");
  if (!servers.ok()) return servers.status();
  if ((*session)->device() != nullptr) {
    if (absl::Status serving = (*session)->serve(); !serving.ok()) return serving;
  }
  return LinkShower(**session, net::ServerList(servers->current()).text(), login->credentials, options.json).run();
}

bool is_device_link(std::string_view typed) {
  return typed.find(device_link_mark) != std::string_view::npos;
}

absl::StatusOr<Login> keep_device_link(const Options& options, const Home& home) {
  const std::pair<std::string, std::string> halves =
      absl::StrSplit(absl::StripAsciiWhitespace(options.who), device_link_mark);
  const std::vector<std::string> parts = absl::StrSplit(halves.second, absl::MaxSplits('.', 3));
  std::uint64_t user = 0;
  std::uint32_t device = 0;
  const bool is_whole = parts.size() == 4 && absl::SimpleAtoi(parts[0], &user) && is_valid(UserId(user)) &&
                        absl::SimpleAtoi(parts[1], &device) && device != 0 &&
                        from_hex(parts[2]).size() == bounds::secret_bytes && !parts[3].empty() &&
                        parts[3].find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.") == std::string::npos;
  if (!is_whole) return absl::InvalidArgumentError("invalid or incomplete login link: copy the full link");
  const auto servers = choose_server(options, halves.first, "");
  if (!servers.ok()) return servers.status();
  Login login{servers->text(), {UserId(user), DeviceId(device), from_hex(parts[2]), parts[3]}, {}};
  if (absl::Status kept = keep_authority(home, options.ca_file, login); !kept.ok()) return kept;
  if (absl::Status kept = write_login(home, login); !kept.ok()) return kept;
  Names(home).remember(login.credentials.user, login.credentials.handle);
  return login;
}

absl::StatusOr<Login> use_device_link(const Options& options) {
  auto opened = Session::open(options, Session::Holding::MustHold);
  if (!opened.ok()) return opened.status();
  Session& session = **opened;
  Device& device = *session.device();
  device.subscribe([&](const client::Happening& happening) {
    if (std::holds_alternative<client::Ended>(happening)) {
      session.finish(
          absl::UnauthenticatedError("this login link is no longer valid: create a new one on your other device"));
    } else if (std::holds_alternative<client::DeviceChanged>(happening)) {
      session.finish(device.end());
    } else if (std::holds_alternative<client::DeviceDone>(happening)) {  // named or not: it can do without
      device.transport().call([](client::Client& client, Now now, client::Outputs& out) {
        client.take_new_secret(now, out);
        return 0;
      });
    }
  });
  device.when_online([&] {
    device.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      return client.name_device(now, device.me().device, device_name(), out);
    });
  });
  session.on_interrupt(
      [&] { session.finish(absl::CancelledError("the login was interrupted, so this device is not logged in")); });
  if (absl::Status status = session.run(); !status.ok()) {
    forget_login(session.home()).IgnoreError();  // the first error says more
    return status;
  }
  return read_login(session.home());
}

}  // namespace chasqui::cli
