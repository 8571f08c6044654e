// Of requests: what is asked for oneself, and of others: hide, presence, privacy, profile, gates.
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "cli/format/outcome.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/requests.h"

namespace chasqui::cli {

namespace json = boost::json;

void Requests::hide(std::uint64_t id, const json::object& request) {
  const Seq seq(number_at(request, "seq"));
  if (const auto shown = ConversationId::from_hex(string_at(request, "shown_in"))) {
    if (hide_here(id, *shown, seq)) say_hidden(id, *shown, seq);
    return;
  }
  with_conversation(id, request, [id, seq](Requests& self, const ConversationId& conversation) {
    self.hide_everywhere(id, conversation, seq);
  });
}

// Of this home first: then it is kept, whatever becomes of the server. Answered once that has it, too.
void Requests::hide_everywhere(std::uint64_t id, const ConversationId& conversation, Seq seq) {
  if (!device_.is_synced()) return later([this, id, conversation, seq] { hide_everywhere(id, conversation, seq); });
  if (!hide_here(id, conversation, seq)) return;
  hiding_[id] = {conversation, seq};
  say_if_hidden();
}

bool Requests::hide_here(std::uint64_t id, const ConversationId& conversation, Seq seq) {
  const absl::Status status = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
    return client.hide(now, conversation, seq, seq, out);
  });
  if (!status.ok()) reply_(error_reply(id, status));
  return status.ok();
}

void Requests::say_hidden(std::uint64_t id, const ConversationId& conversation, Seq seq) {
  reply_({{"id", id}, {"hidden", json::object{{"conversation", conversation.hex()}, {"seq", seq.value()}}}});
}

void Requests::say_if_hidden() {
  for (auto it = hiding_.begin(); it != hiding_.end();) {
    const auto& [id, hiding] = *it;
    if (device_.client().is_hidden_everywhere(hiding.conversation, hiding.seq)) {
      say_hidden(id, hiding.conversation, hiding.seq);
      it = hiding_.erase(it);
    } else {
      ++it;
    }
  }
}

void Requests::presence(std::uint64_t id, const json::object& request) {
  device_.when_online([weak = weak_from_this(), id, who = string_at(request, "who")] {
    const auto self = weak.lock();
    if (!self) return;
    self->device_.resolve(who, [weak, id](absl::StatusOr<UserId> user) {
      const auto still = weak.lock();
      if (!still) return;
      if (!user.ok()) return still->reply_(error_reply(id, user.status()));
      still->watched_[*user] = id;
      still->device_.watch({*user});
    });
  });
}

void Requests::say_presence(const client::Presence& presence) {
  const auto it = watched_.find(UserId(presence.user()));
  if (it == watched_.end()) return;
  device_.name_of(it->first, [this, id = it->second, presence](const std::string& name) {
    json::object answer{{"user", name}};
    if (presence.is_online()) answer["online"] = true;
    if (presence.last_seen_ms() != 0) answer["last_seen_ms"] = presence.last_seen_ms();
    reply_({{"id", id}, {"presence", std::move(answer)}});
  });
}

namespace {

std::optional<client::Audience> audience_of(const std::string& word) {
  if (word == "nobody") return client::NOBODY;
  if (word == "contacts") return client::CONTACTS;
  return word == "everyone" ? std::optional(client::EVERYONE) : std::nullopt;
}

}  // namespace

void Requests::privacy(std::uint64_t id, const json::object& request) {
  client::SetPrivacy settings;
  if (const auto presence = audience_of(string_at(request, "presence"))) settings.set_presence(*presence);
  if (const auto adds = audience_of(string_at(request, "adds"))) settings.set_adds(*adds);
  if (const auto profile = audience_of(string_at(request, "profile"))) settings.set_profile(*profile);
  const std::string reads = string_at(request, "read_receipts");
  if (!reads.empty()) settings.set_read_receipts(reads == "on");
  device_.when_online([weak = weak_from_this(), id, settings] {
    const auto self = weak.lock();
    if (!self) return;
    const std::uint64_t asked = self->device_.transport().call(
        [&](client::Client& client, Now now, client::Outputs& out) { return client.set_privacy(now, settings, out); });
    self->asked_[asked] = id;
  });
}

// What one shows of oneself is set first.
void Requests::profile(std::uint64_t id, const json::object& request) {
  client::SetProfile wanted;
  if (request.contains("name")) wanted.set_name(string_at(request, "name"));
  if (request.contains("picture")) {
    std::string picture;
    if (!absl::Base64Unescape(string_at(request, "picture"), &picture)) {
      return reply_(error_reply(id, absl::InvalidArgumentError("the picture must be base64-encoded")));
    }
    wanted.set_picture(picture);
  }
  const bool with_picture = flag_at(request, "with_picture");
  device_.when_online([weak = weak_from_this(), id, wanted, with_picture, who = string_at(request, "who")] {
    const auto self = weak.lock();
    if (!self) return;
    if (wanted.has_name() || wanted.has_picture()) {
      const std::uint64_t asked = self->device_.transport().call(
          [&](client::Client& client, Now now, client::Outputs& out) { return client.set_profile(now, wanted, out); });
      self->showing_[asked] = {id, with_picture};
      return;
    }
    if (who.empty()) return self->say_profile(id, self->device_.me().user, with_picture);
    self->device_.resolve(who, [weak, id, with_picture](absl::StatusOr<UserId> user) {
      const auto still = weak.lock();
      if (!still) return;
      user.ok() ? still->say_profile(id, *user, with_picture) : still->reply_(error_reply(id, user.status()));
    });
  });
}

void Requests::say_profile(std::uint64_t id, UserId user, bool with_picture) {
  device_.profile_of(user, with_picture,
                     [weak = weak_from_this(), id, user, with_picture](const client::LookupDone& done) {
                       const auto self = weak.lock();
                       if (!self) return;
                       if (exit_code(done.status) == exit_unreachable) {
                         return self->later([weak, id, user, with_picture] {
                           if (const auto still = weak.lock()) still->say_profile(id, user, with_picture);
                         });
                       }
                       if (!done.status.ok()) return self->reply_(error_reply(id, done.status));
                       const client::Profile& profile = done.profile;
                       json::object told{{"user", profile.handle()}};
                       if (profile.is_bot()) told["is_bot"] = true;
                       if (profile.is_suspended()) told["is_suspended"] = true;
                       if (!profile.name().empty()) told["name"] = profile.name();
                       if (!profile.picture_hash().empty()) told["picture"] = to_hex(profile.picture_hash());
                       if (!profile.picture().empty()) told["picture_bytes"] = absl::Base64Escape(profile.picture());
                       self->with_settings([id, user, told](Requests& still) mutable {
                         still.add_nickname(user, "nickname", told);
                         still.reply_({{"id", id}, {"profile", std::move(told)}});
                       });
                     });
}

void Requests::set_gate(std::uint64_t id, const json::object& request) {
  const std::string word = string_at(request, "gate");
  const client::Gate gate = word == "blocked" ? client::BLOCKED : word == "open" ? client::OPEN : client::REQUEST;
  device_.when_online([weak = weak_from_this(), id, gate, who = string_at(request, "who")] {
    const auto self = weak.lock();
    if (!self) return;
    self->device_.resolve(who, [weak, id, gate](absl::StatusOr<UserId> user) {
      const auto still = weak.lock();
      if (!still) return;
      if (!user.ok()) return still->reply_(error_reply(id, user.status()));
      const std::uint64_t asked =
          still->device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
            return client.set_gate(now, *user, gate, out);
          });
      still->gating_[asked] = {id, *user};
    });
  });
}

void Requests::say_gate(const client::GateDone& done) {
  const auto node = gating_.extract(done.request);
  if (!node) return;
  const auto [id, user] = node.mapped();
  if (!done.status.ok()) return reply_(error_reply(id, done.status));
  device_.name_of(user, [this, request = id, gate = done.gate](const std::string& name) {
    const char* word = gate.gate() == client::BLOCKED ? "blocked" : gate.gate() == client::OPEN ? "open" : "request";
    json::object answer{{"user", name}, {"gate", word}};
    if (gate.in_force()) answer["in_force"] = true;
    reply_({{"id", request}, {"gate", std::move(answer)}});
  });
}

void Requests::list_requests(std::uint64_t id) {
  device_.when_online([weak = weak_from_this(), id] {
    if (const auto self = weak.lock()) self->list_requests_here(id);
  });
}

// Once all is known that the index knows.
void Requests::list_requests_here(std::uint64_t id) {
  if (!device_.is_synced()) return later([this, id] { list_requests_here(id); });
  std::vector<ConversationId> waiting;
  Users users;
  for (const ConversationId& conversation : device_.client().gated()) {
    const bool is_request = device_.client().gate(conversation) == client::REQUEST;
    if (!is_request && !device_.client().is_invitation(conversation)) continue;
    waiting.push_back(conversation);
    if (conversation.is_group()) continue;
    users.push_back(conversation.other_than(device_.me().user));
  }
  with_names(users, {}, [weak = weak_from_this(), id, waiting, users](const NamesOfUsers& handles) {
    const auto self = weak.lock();
    if (!self) return;
    self->with_shown_names(users, {}, [weak, id, waiting, handles](const NamesOfUsers& names) {
      if (const auto still = weak.lock()) still->say_requests(id, waiting, handles, names);
    });
  });
}

void Requests::say_requests(std::uint64_t id, const std::vector<ConversationId>& waiting, const NamesOfUsers& handles,
                            const NamesOfUsers& names) {
  json::array all;
  for (const ConversationId& conversation : waiting) {
    json::object one{{"conversation", conversation.hex()}};
    const UserId other = conversation.other_than(device_.me().user);
    const auto handle = handles.find(other);
    if (!conversation.is_group() && handle != handles.end()) {
      one["user"] = handle->second;
      const auto name = names.find(other);
      if (name != names.end() && !name->second.empty()) one["name"] = name->second;
      add_nickname(other, "nickname", one);
    }
    one["seq"] = device_.client().taken(conversation).value();
    all.push_back(std::move(one));
  }
  say_invitations(id, std::move(all), 0);
}

}  // namespace chasqui::cli
