// Of a device: who is called what. People by their handles, groups by their titles, and whom a message names.
#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/device/device.h"
#include "cli/format/group_text.h"
#include "cli/format/outcome.h"
#include "cli/home/titles.h"
#include "core/base/bounds.h"
#include "core/client/mentions.h"
#include "core/wire/account_settings.h"

namespace chasqui::cli {
namespace {

bool is_outage(const absl::Status& status) {
  return exit_code(status) == exit_unreachable;
}

std::int64_t now_s() {
  return net::now().wall.ms / 1'000;
}

}  // namespace

void Device::resolve(const std::string& who, Resolved done) {
  const std::string handle = fold_handle(who);
  if (handle == fold_handle(me().handle)) return done(me().user);
  if (const auto user = names_.user(handle)) return done(*user);
  auto& waiting = handles_asked_[handle];
  waiting.push_back(std::move(done));
  if (waiting.size() == 1) look_up_handle(handle);
}

std::optional<UserId> Device::known(const std::string& who) const {
  const std::string handle = fold_handle(who);
  return handle == fold_handle(me().handle) ? me().user : names_.user(handle);
}

void Device::look_up_handle(const std::string& handle) {
  when_online([this, handle] {
    const std::uint64_t request = transport_->call(
        [&handle](client::Client& client, Now now, client::Outputs& out) { return client.look_up(now, handle, out); });
    asked_[request] = [this, handle](const client::LookupDone& done) { on_handle(handle, done); };
  });
}

void Device::on_handle(const std::string& handle, const client::LookupDone& done) {
  if (is_outage(done.status)) {
    // Asked again at the next connection; or at once, if this one still stands, but not in a tight loop.
    auto timer = std::make_shared<boost::asio::steady_timer>(io_, std::chrono::milliseconds(200));
    timer->async_wait([this, handle, timer](boost::system::error_code) {
      if (handles_asked_.contains(handle)) look_up_handle(handle);
    });
    return;
  }
  const UserId user(done.profile.user());
  if (done.status.ok()) names_.remember(user, handle);
  if (absl::IsNotFound(done.status)) names_.remember_nobody(handle, now_s());
  auto node = handles_asked_.extract(handle);
  if (!node) return;
  for (auto& waiting : node.mapped()) {
    done.status.ok() ? waiting(user) : waiting(done.status);
  }
}

void Device::name_of(UserId user, std::function<void(const std::string&)> done) {
  if (user == me().user) return done(me().handle);
  if (const auto handle = names_.handle(user)) return done(*handle);
  auto& waiting = users_asked_[user];
  waiting.push_back(std::move(done));
  if (waiting.size() == 1) look_up_user(user);
}

void Device::look_up_user(UserId user) {
  when_online([this, user] {
    const std::uint64_t request = transport_->call(
        [user](client::Client& client, Now now, client::Outputs& out) { return client.look_up(now, user, out); });
    asked_[request] = [this, user](const client::LookupDone& done) { on_user(user, done); };
  });
}

void Device::on_user(UserId user, const client::LookupDone& done) {
  std::string name = absl::StrCat("#", user.value());
  if (done.status.ok()) {
    name = done.profile.handle();
    names_.remember(user, name);
  }
  auto node = users_asked_.extract(user);
  if (!node) return;
  for (auto& waiting : node.mapped()) waiting(name);
}

void Device::profile_of(UserId user, bool with_picture, WithProfile done) {
  when_online([this, user, with_picture, done = std::move(done)] {
    const std::uint64_t request = transport_->call([&](client::Client& client, Now now, client::Outputs& out) {
      return with_picture ? client.look_up_with_picture(now, user, out) : client.look_up(now, user, out);
    });
    asked_[request] = done;
  });
}

std::string Device::nickname_of(UserId user) const {
  return wire::find_setting(client().settings(), {wire::nickname_setting, absl::StrCat(user.value())});
}

void Device::note_shown_name(const client::Profile& profile) {
  if (shown_names_.size() >= shown_names_max) shown_names_.clear();
  shown_names_[UserId(profile.user())] = {profile.name(), net::now().mono + shown_name_stands};
  if (profile.is_bot()) return names_.remember(UserId(profile.user()), profile.handle());
  names_.remember_person(UserId(profile.user()), profile.handle());
}

void Device::shown_name_of(UserId user, std::function<void(const std::string&)> done) {
  const auto known = shown_names_.find(user);
  const bool is_fresh = known != shown_names_.end() && net::now().mono < known->second.until;
  if (is_fresh || !client().is_connected()) return done(known == shown_names_.end() ? "" : known->second.name);
  auto& waiting = shown_names_asked_[user];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return;
  profile_of(user, false, [this, user](const client::LookupDone&) {
    const auto told = shown_names_.find(user);
    const std::string name = told == shown_names_.end() ? "" : told->second.name;
    auto node = shown_names_asked_.extract(user);
    if (!node) return;
    for (auto& one : node.mapped()) one(name);
  });
}

// ----------------------------------------------------------------------------------------------------------- groups

void Device::when_synced(std::function<void()> go) {
  if (synced_) return go();
  unsynced_.push_back(std::move(go));
}

void Device::find(const std::string& who, Found done) {
  if (const auto group = group_of(who)) return done(*group);
  const std::string handle = fold_handle(who);
  const auto find_person = [this, who](const Found& found) {
    resolve(who, [this, found](absl::StatusOr<UserId> user) {
      found(user.ok() ? absl::StatusOr<ConversationId>(ConversationId::direct(me().user, *user)) : user.status());
    });
  };
  const bool is_person = who.starts_with('@') || who.starts_with("＠");
  if (is_person || known(who)) return find_person(done);
  if (!client::may_be_handle(handle)) {  // so it is a title, or nothing, of which the server has something to say
    return find_group(who, [find_person, done](absl::StatusOr<ConversationId> group) {
      absl::IsNotFound(group.status()) ? find_person(done) : done(std::move(group));
    });
  }
  find_person([this, who, handle, done](absl::StatusOr<ConversationId> person) {
    // Look-ups are rationed: when none is left, who was nobody a while ago is nobody.
    const bool is_nobody = absl::IsNotFound(person.status()) || (absl::IsResourceExhausted(person.status()) &&
                                                                 names_.is_nobody(handle, now_s(), nobody_kept_s));
    if (!is_nobody) return done(std::move(person));
    find_group(who, [person, done](absl::StatusOr<ConversationId> group) {
      done(absl::IsNotFound(group.status()) ? person : std::move(group));
    });
  });
}

void Device::find_group(const std::string& typed, Found done) {
  if (const auto group = group_of(typed)) return done(*group);
  when_synced([this, typed, done = std::move(done)] {
    std::vector<ConversationId> groups = client().conversations();
    for (const ConversationId& invited : client().gated()) groups.push_back(invited);
    std::erase_if(groups, [](const ConversationId& one) { return !one.is_group(); });
    std::sort(groups.begin(), groups.end());
    groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
    with_titles(groups, [this, groups, typed, done](const TitlesOfGroups& titles) {
      std::vector<TitledGroup> present;
      std::vector<TitledGroup> left;  // meant only if no other is
      for (const ConversationId& group : groups) {
        const auto title = titles.find(group);
        (names_.is_left(group) ? left : present).push_back({group, title == titles.end() ? "" : title->second});
      }
      absl::StatusOr<ConversationId> found = cli::find_group(typed, present);
      done(absl::IsNotFound(found.status()) ? cli::find_group(typed, left) : std::move(found));
    });
  });
}

void Device::with_titles(const std::vector<ConversationId>& conversations, WithTitles done) {
  struct Waiting {
    TitlesOfGroups titles;
    std::size_t left = 1;
    WithTitles done;
  };
  const auto waiting = std::make_shared<Waiting>();
  waiting->done = std::move(done);
  const auto answered = [waiting] {
    if (--waiting->left == 0) waiting->done(waiting->titles);
  };
  std::size_t asked = 0;
  for (const ConversationId& group : conversations) {
    if (!group.is_group()) continue;
    if (const auto title = names_.title(group)) {
      waiting->titles[group] = *title;
    } else if (!untitled_.contains(group) && asked < titles_asked_max && client().is_connected()) {
      ++asked;
      ++waiting->left;
      describe(group, [this, group, waiting, answered](const client::GroupDescribed& described) {
        if (described.status.ok()) waiting->titles[group] = described.description.title();
        if (!described.status.ok() && !is_outage(described.status))
          untitled_.insert(group);  // not ours to see (any more)
        answered();
      });
    }
  }
  answered();
}

void Device::describe(const ConversationId& group, std::function<void(const client::GroupDescribed&)> done) {
  auto& waiting = describing_[group];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return;
  const std::uint64_t request = transport_->call([&group](client::Client& client, Now now, client::Outputs& out) {
    return client.describe_group(now, group, out);
  });
  described_[request] = group;
}

// Whoever has asked: it tells title and members.
void Device::on_described(const client::GroupDescribed& described) {
  const auto group = ConversationId::parse(described.description.conversation());
  if (described.status.ok() && group) {
    names_.remember_title(*group, described.description.title(), Seq(described.description.head()));
    std::vector<UserId>& members = members_[*group];
    members.clear();
    for (const client::GroupMember& member : described.description.members()) members.emplace_back(member.user());
  }
  const auto asked = described_.extract(described.request);
  if (!asked) return;
  const auto waiting = describing_.extract(asked.mapped());
  if (!waiting) return;
  for (const auto& done : waiting.mapped()) done(described);
}

void Device::note_change(const ConversationId& group, const client::Event& event) {
  members_.erase(group);
  untitled_.erase(group);
  const client::GroupChange& change = event.change();
  if (change.has_create()) names_.remember_title(group, change.create().title(), Seq(event.seq()));
  if (change.edit().has_title()) names_.remember_title(group, change.edit().title(), Seq(event.seq()));
  // Who is out hears of nothing after that; whoever hears of something is in.
  const std::uint64_t self = me().user.value();
  names_.remember_left(group, change.has_delete_group() || (change.has_leave() && event.sender() == self) ||
                                  (change.has_remove() && change.remove().user() == self));
}

// --------------------------------------------------------------------------------------------------------- mentions

// Of one message. In a group its members can be named; between two, anybody who has a handle.
struct Device::Naming {
  client::NamesAsked asked;
  std::vector<UserId> members;
  bool knows_members = true;  // by their handles
  std::size_t place = 0;
  std::size_t handle = 0;  // of the place
  std::vector<UserId> users;
};

void Device::answer_names(const client::NamesAsked& asked) {
  auto naming = std::make_shared<Naming>();
  naming->asked = asked;
  const ConversationId& conversation = asked.conversation;
  if (!conversation.is_group()) {
    naming->members = {conversation.lower(), conversation.higher()};
    return name_next(naming);
  }
  const auto go = [this, naming] {
    naming->members = members_[naming->asked.conversation];
    naming->knows_members = std::all_of(naming->members.begin(), naming->members.end(), [this](UserId user) {
      return user == me().user || names_.handle(user).has_value();
    });
    name_next(naming);
  };
  if (members_.contains(conversation)) return go();
  when_online([this, naming, go] {
    describe(naming->asked.conversation, [this, naming, go](const client::GroupDescribed& described) {
      if (!is_outage(described.status)) return go();
      // The message waits, because it would otherwise lose its mentions.
      auto timer = std::make_shared<boost::asio::steady_timer>(io_, std::chrono::milliseconds(200));
      timer->async_wait([this, naming, timer](boost::system::error_code) { answer_names(naming->asked); });
    });
  });
}

void Device::name_next(const std::shared_ptr<Naming>& naming) {
  const client::NamesAsked& asked = naming->asked;
  const bool is_group = asked.conversation.is_group();
  const auto is_member = [&](UserId user) {
    return std::find(naming->members.begin(), naming->members.end(), user) != naming->members.end();
  };
  const auto put = [&](UserId user) {
    if (std::find(naming->users.begin(), naming->users.end(), user) == naming->users.end())
      naming->users.push_back(user);
    ++naming->place;
    naming->handle = 0;
  };
  while (naming->place < asked.handles.size() && naming->users.size() < bounds::mentions_max) {
    const std::vector<std::string>& handles = asked.handles[naming->place];
    const auto known_member = std::find_if(handles.begin(), handles.end(), [&](const std::string& handle) {
      const auto user = known(handle);
      return user && is_member(*user);
    });
    // Who is there goes before a stranger with a longer handle, unless that one may be there, too.
    if (known_member != handles.end() && (naming->knows_members || known_member == handles.begin())) {
      put(*known(*known_member));
      continue;
    }
    if (naming->handle == handles.size() || (is_group && naming->knows_members)) {
      ++naming->place;
      naming->handle = 0;
      continue;
    }
    const std::string& handle = handles[naming->handle++];
    if (const auto user = known(handle)) {
      if (!is_group || is_member(*user)) put(*user);
      continue;
    }
    if (!may_look_up(handle)) continue;
    return resolve(handle, [this, naming, is_group](absl::StatusOr<UserId> user) {
      const auto& members = naming->members;
      if (user.ok() && (!is_group || std::find(members.begin(), members.end(), *user) != members.end())) {
        naming->users.push_back(*user);
        ++naming->place;
        naming->handle = 0;
      }
      name_next(naming);
    });
  }
  if (!client().is_current(asked)) return;
  const auto is_named = [&](const std::string& handle) {
    const auto user = known(handle);
    return user && std::ranges::count(naming->users, *user) > 0;
  };
  const auto means_group = [&](const client::PossibleHandles& place) {
    return client::may_mean_everyone(place) && std::ranges::none_of(place, is_named);
  };
  const bool everyone_is_member =
      std::ranges::any_of(asked.handles, client::may_mean_everyone) && std::ranges::none_of(asked.handles, means_group);
  transport_->call([&](client::Client& client, Now now, client::Outputs& out) {
    client.name(now, asked.conversation, asked.outbox_seq, naming->users, out, everyone_is_member);
    return 0;
  });
}

// Texts are full of what looks like a name. Its look-ups leave most of the ration to those who want to write to
// somebody.
bool Device::may_look_up(const std::string& handle) {
  if (names_.is_nobody(handle, now_s(), nobody_fresh_s)) return false;
  const MonoTime now = net::now().mono;
  const MonoTime from = std::max(look_ups_spent_until_, now);
  if (from + look_up_costs > now + look_ups_span) return false;
  look_ups_spent_until_ = from + look_up_costs;
  return true;
}

}  // namespace chasqui::cli
