#include "cli/commands/device_link.h"

#include <sodium.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/commands/account.h"
#include "cli/commands/ask_once.h"
#include "cli/format/outcome.h"
#include "cli/home/names.h"
#include "cli/ipc/session.h"
#include "cli/terminal/prompts.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "net/client/failover.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
constexpr const char* device_link_mark = "/#device=";
constexpr std::uint32_t device_link_s = 120;

// `enforced_s` is the lifetime that the server enforces, or 0 if it treats the link as an ordinary device.
void print_device_link(const std::string& link, std::uint32_t enforced_s, bool is_json) {
  json::object object{{"link", link}};
  if (enforced_s != 0) object["expires_in_s"] = enforced_s;
  std::printf("%s\n", (is_json ? json::serialize(object) : link).c_str());
  std::fflush(stdout);
  if (is_json) return;
  show_qr_code(link);
  print_notice("Open the link on the other device, or run this command on it: chasqui login 'LINK'");
  if (enforced_s != 0)
    return print_notice("The link works once, and expires after two minutes or when you press Ctrl-C. Keep it secret.");
  print_notice("Keep the link secret: the server, or another chasqui process, is too old to limit it to one login.");
  print_notice("It gives full access until this command revokes it, after two minutes or when you press Ctrl-C.");
}

// A process of format 7 that holds the home forwards no frames. These two translate to and from its "devices" request,
// which cannot mark a link.
json::object devices_request(const client::ClientFrame& frame) {
  json::object body;
  if (frame.has_add_device()) body["add"] = to_hex(frame.add_device().secret_hash());
  if (frame.has_end_device()) body = json::object{{"device", frame.end_device().device()}, {"end", true}};
  json::object request;
  request["devices"] = std::move(body);
  return request;
}

client::ServerFrame parse_devices_reply(const json::object& body) {
  client::ServerFrame frame;
  if (body.contains("added"))
    frame.mutable_device_added()->set_device(static_cast<std::uint32_t>(number_at(body, "added")));
  for (const json::object& device : objects_at(body, "devices"))
    frame.mutable_devices()->add_devices()->set_device(static_cast<std::uint32_t>(number_at(device, "device")));
  return frame;
}

// Creates a link, and lists the devices each second until one has used it. If the link disappears, expires or is
// interrupted instead, it is revoked, and one more list decides whether it was used at the last moment.
class LinkShower {
 public:
  LinkShower(Session& session, std::string server, client::Credentials me, bool is_json)
      : session_(session), server_(std::move(server)), me_(std::move(me)), is_json_(is_json) {}

  absl::Status run() {
    CHASQUI_ASSERT(::sodium_init() >= 0, "the system has a random generator");
    ::randombytes_buf(secret_.data(), secret_.size());
    session_.channel().listen([this](const json::object& reply) { on_reply(reply); },
                              [this](const absl::Status& why) { session_.finish(why); });
    signals_.async_wait([this, alive = std::weak_ptr<int>(alive_)](boost::system::error_code error, int) {
      if (error || alive.expired()) return;
      if (step_ == Step::Add) return session_.finish(absl::CancelledError("interrupted before a login link was shown"));
      if (step_ == Step::Watch) begin(Step::Revoke);
    });
    begin(Step::Add);
    absl::Status status = session_.run();
    if (!status.ok() && (step_ == Step::Watch || step_ == Step::Revoke)) {
      print_notice(absl::StrCat("The login link may still be valid. To revoke it, run: chasqui devices ",
                                link_.device(), " --revoke"));
    }
    return status;
  }

 private:
  enum class Step : std::uint8_t { Add, Watch, Revoke, Conclude };

  // Sends the step's request, which is safe to repeat. The reply to an earlier request is then ignored.
  void begin(Step step) {
    step_ = step;
    client::ClientFrame frame;
    if (step == Step::Add) {
      const Digest hash = blake2b_256(secret_);
      frame.mutable_add_device()->set_secret_hash(std::string(view(hash)));
      frame.mutable_add_device()->set_name("by a link");
      frame.mutable_add_device()->set_link_s(device_link_s);
    } else if (step == Step::Revoke) {
      frame.mutable_end_device()->set_device(link_.device());
    } else {
      frame.mutable_ask_devices();
    }
    json::object request = forwards_frames_ ? frame_request(frame) : devices_request(frame);
    request["id"] = ++id_;
    session_.channel().request(std::move(request));
  }

  void repeat_soon() {
    pause_.expires_after(std::chrono::seconds(1));
    pause_.async_wait([this, id = id_, alive = std::weak_ptr<int>(alive_)](boost::system::error_code error) {
      if (error || alive.expired() || id != id_) return;
      begin(step_ == Step::Watch && std::chrono::steady_clock::now() >= until_ ? Step::Revoke : step_);
    });
  }

  void on_reply(const json::object& reply) {
    const absl::Status error = error_of(reply);
    if (id_of(reply) == 0 && !error.ok()) return session_.finish(error);  // the device has ended
    if (id_of(reply) != id_) return;
    if (absl::IsUnimplemented(error) && std::exchange(forwards_frames_, false)) return begin(step_);
    if (exit_code(error) == exit_unreachable) return repeat_soon();
    const json::object* body = object_at(reply, forwards_frames_ ? "frame" : "devices");
    if (body == nullptr) return session_.finish(error.ok() ? holder_too_old() : error);
    if (!forwards_frames_) return on_response(parse_devices_reply(*body));
    const absl::StatusOr<client::ServerFrame> response = parse_frame_reply(*body);
    response.ok() ? on_response(*response) : session_.finish(response.status());
  }

  void on_response(const client::ServerFrame& response) {
    session_.progress();
    if (step_ == Step::Add) return on_added(response.device_added());
    if (step_ == Step::Revoke) return begin(Step::Conclude);
    const auto& devices = response.devices().devices();
    const bool is_listed = std::ranges::count(devices, link_.device(), &client::DeviceInfo::device) > 0;
    // The server does not record who used an unmarked link. Using one replaces it with a newer device.
    const bool is_used = std::ranges::any_of(devices, [&](const client::DeviceInfo& device) {
      return link_.link_s() != 0 ? device.from_link() == link_.device()
                                 : !is_listed && device.device() > link_.device();
    });
    if (is_used) return session_.finish(absl::OkStatus());
    if (step_ == Step::Watch) return is_listed ? repeat_soon() : begin(Step::Revoke);
    session_.finish(absl::CancelledError("the login link is no longer valid, and no device is logged in with it"));
  }

  void on_added(const client::DeviceAdded& added) {
    if (added.device() == 0) return session_.finish(holder_too_old());
    link_ = added;
    until_ = std::chrono::steady_clock::now() + std::chrono::seconds(device_link_s);
    print_device_link(absl::StrCat(server_, device_link_mark, me_.user.value(), ".", link_.device(), ".",
                                   to_hex(secret_), ".", me_.handle),
                      link_.link_s(), is_json_);
    step_ = Step::Watch;
    repeat_soon();
  }

  static absl::Status holder_too_old() {
    return usage_error("an older chasqui process is using this client data directory: close that process first");
  }

  Session& session_;
  const std::string server_;
  const client::Credentials me_;
  const bool is_json_;
  std::chrono::steady_clock::time_point until_;
  std::string secret_ = std::string(bounds::secret_bytes, '\0');
  boost::asio::steady_timer pause_{session_.io()};
  boost::asio::signal_set signals_{session_.io(), SIGINT, SIGTERM, SIGHUP};  // a closed terminal ends the link too
  std::shared_ptr<int> alive_ = std::make_shared<int>();                     // The event loop outlives this object.
  Step step_ = Step::Add;
  std::uint64_t id_ = 0;  // of the latest request
  client::DeviceAdded link_;
  bool forwards_frames_ = true;  // whether the process that holds the home does
};

}  // namespace

absl::Status show_device_link(const Options& options) {
  auto session = Session::open(options, Session::Holding::Any);
  if (!session.ok()) return session.status();
  const auto login = read_login((*session)->home());
  if (!login.ok()) return login.status();
  const auto servers = choose_server(options, login->server, authority_of((*session)->home(), *login));
  if (!servers.ok()) return servers.status();
  // The new device learns only this server.
  const auto server = net::Failover(*servers, seconds(options.timeout_s)).choose_for_one_attempt();
  if (!server.ok()) return server.status();
  if ((*session)->device() != nullptr) {
    if (absl::Status serving = (*session)->serve(); !serving.ok()) return serving;
  }
  return LinkShower(**session, server->url(), login->credentials, options.json).run();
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
