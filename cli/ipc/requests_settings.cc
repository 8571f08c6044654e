// Reads and changes account settings, and nicknames among them.
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/format/outcome.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/requests.h"
#include "core/wire/account_settings.h"

namespace chasqui::cli {

namespace json = boost::json;

void Requests::with_settings(std::function<void(Requests&)> then) {
  client::ClientFrame frame;
  frame.mutable_get_settings();
  ask_server(frame, [then = std::move(then)](Requests& self, const client::Response&) { then(self); });
}

void Requests::add_nickname(UserId user, const char* member, json::object& object) const {
  if (const std::string nickname = device_.nickname_of(user); !nickname.empty()) object[member] = nickname;
}

json::array Requests::settings_array() const {
  json::array entries;
  for (const client::Setting& entry : device_.client().settings().entries())
    entries.push_back(json::object{{"name", entry.name()}, {"key", entry.key()}, {"value", entry.value()}});
  return entries;
}

// Reading falls back to the device's copy if the server does not respond soon.
void Requests::nickname(std::uint64_t id, const json::object& request) {
  const auto has_begun = std::make_shared<bool>(false);
  const auto begin = [id, request, has_begun](Requests& self, bool is_offline) {
    if (!std::exchange(*has_begun, true)) self.serve_nickname(id, request, is_offline);
  };
  with_settings([begin](Requests& self) { begin(self, false); });
  if (request.contains("nickname")) return;
  offline_timer_.expires_after(std::chrono::seconds(3));
  offline_timer_.async_wait([weak = weak_from_this(), begin](boost::system::error_code error) {
    if (const auto self = weak.lock(); self && !error) begin(*self, true);
  });
}

void Requests::serve_nickname(std::uint64_t id, const json::object& request, bool is_offline) {
  const std::string who = string_at(request, "who");
  if (who.empty()) return list_nicknames(id, is_offline);
  const auto found = [weak = weak_from_this(), id, request, is_offline](const absl::StatusOr<UserId>& user) {
    const auto self = weak.lock();
    if (!self) return;
    if (!user.ok()) return self->reply_(error_reply(id, user.status()));
    if (request.contains("nickname")) return self->set_nickname(id, *user, string_at(request, "nickname"));
    self->say_nicknames(id, {*user}, is_offline);
  };
  std::uint64_t number = 0;  // A deleted account has no username.
  if (!who.starts_with('#') || !absl::SimpleAtoi(who.substr(1), &number)) return device_.resolve(who, found);
  if (device_.nickname_of(UserId(number)).empty())
    return found(absl::NotFoundError(absl::StrCat("you have no nickname for #", number, ": pass a username")));
  found(UserId(number));
}

void Requests::set_nickname(std::uint64_t id, UserId user, const std::string& nickname) {
  client::ClientFrame frame;
  client::Setting& setting = *frame.mutable_set_setting()->mutable_setting();
  setting.set_name(wire::nickname_setting);
  setting.set_key(absl::StrCat(user.value()));
  setting.set_value(nickname);
  ask_server(frame, [id, user](Requests& self, const client::Response& response) {
    response.status.ok() ? self.say_nicknames(id, {user}, false) : self.reply_(error_reply(id, response.status));
  });
}

void Requests::list_nicknames(std::uint64_t id, bool is_offline) {
  Users users;
  for (const client::Setting& entry : device_.client().settings().entries()) {
    std::uint64_t user = 0;
    if (entry.name() == wire::nickname_setting && absl::SimpleAtoi(entry.key(), &user)) users.emplace_back(user);
  }
  say_nicknames(id, std::move(users), is_offline);
}

// A new device must look up each username. Separate replies keep the command from timing out under the rate limit.
void Requests::say_nicknames(std::uint64_t id, Users users, bool is_offline) {
  const auto say = [this, id](UserId user, const std::string& handle) {
    const json::object entry{{"user", handle.empty() ? absl::StrCat("#", user.value()) : handle},
                             {"id", absl::StrCat(user.value())},
                             {"nickname", device_.nickname_of(user)}};
    reply_({{"id", id}, {"nickname", entry}});
  };
  for (; !users.empty(); users.pop_back()) {
    const std::optional<std::string> handle = device_.known_handle(users.back());
    if (!handle && !is_offline) break;
    say(users.back(), handle.value_or(""));
  }
  if (users.empty()) return reply_({{"id", id}, {"done", true}, {"is_offline", is_offline}});
  device_.profile_of(users.back(), false,
                     [this, weak = weak_from_this(), id, users, say](const client::LookupDone& done) mutable {
                       const auto self = weak.lock();
                       if (!self) return;
                       if (exit_code(done.status) == exit_unreachable || absl::IsResourceExhausted(done.status))
                         return later([this, id, users] { say_nicknames(id, users, false); });
                       say(users.back(), done.profile.handle());
                       users.pop_back();
                       say_nicknames(id, std::move(users), false);
                     });
}

}  // namespace chasqui::cli
