#include "cli/home/names.h"

#include <boost/json.hpp>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/home/file.h"
#include "core/base/text.h"
#include "core/client/mentions.h"

namespace chasqui::cli {

namespace json = boost::json;

// names.json: {"ana": "USER", "eva": "-SECONDS": nobody was called so then, "#GROUP": "#SEQ TITLE", or "#SEQ- TITLE" if
// the group was left}. What has no number alone behind it is passed over by a program that does not know it.
// "@ana": "person" records that ana is not a bot. "!epoch": "#NUMBER" is the server's history epoch, unless that is 1.
// "~USER": "@ana" is a username from before a restore.
constexpr char former_mark = '~';
constexpr char epoch_key[] = "!epoch";
constexpr char group_mark = '#';
constexpr char person_mark = '@';

std::string fold_handle(std::string_view who) {
  return client::fold_handle(who);
}

Names::Names(const Home& home) : path_(home.path("names.json")) {
  const auto bytes = read_file(path_);
  if (!bytes.ok()) return;
  boost::system::error_code error;
  const json::value value = json::parse(*bytes, error);
  if (error || !value.is_object()) return;
  for (const auto& [key, said] : value.get_object()) {
    if (said.is_string()) read({key.data(), key.size()}, {said.get_string().data(), said.get_string().size()});
  }
}

void Names::read(std::string_view key, std::string_view value) {
  std::uint64_t number = 0;
  if (key.starts_with(group_mark)) {
    const auto group = ConversationId::from_hex(key.substr(1));
    const std::size_t space = value.find(' ');
    if (!group || !value.starts_with(group_mark) || space == std::string_view::npos) return;
    std::string_view seq = value.substr(1, space - 1);
    const bool is_left = seq.ends_with('-');
    if (is_left) seq.remove_suffix(1);
    if (absl::SimpleAtoi(text(seq), &number)) {
      titles_[*group] = {Seq(number), std::string(value.substr(space + 1)), is_left};
    }
  } else if (key == epoch_key) {
    if (!value.empty() && absl::SimpleAtoi(text(value.substr(1)), &number)) epoch_ = HistoryEpoch(number);
  } else if (key.starts_with(former_mark)) {
    if (!value.empty() && absl::SimpleAtoi(text(key.substr(1)), &number))
      former_handles_[UserId(number)] = value.substr(1);
  } else if (key.starts_with(person_mark)) {
    people_.emplace(key.substr(1));
  } else if (value.starts_with('-')) {
    std::int64_t since_s = 0;
    if (absl::SimpleAtoi(text(value.substr(1)), &since_s)) nobodies_[std::string(key)] = since_s;
  } else if (absl::SimpleAtoi(text(value), &number)) {
    users_[std::string(key)] = UserId(number);
    handles_[UserId(number)] = std::string(key);
  }
}

std::optional<UserId> Names::user(std::string_view folded_handle) const {
  const auto it = users_.find(folded_handle);
  return it == users_.end() ? std::nullopt : std::optional(it->second);
}

std::optional<std::string> Names::handle(UserId user) const {
  const auto it = handles_.find(user);
  return it == handles_.end() ? std::nullopt : std::optional(it->second);
}

void Names::forget_users() {
  handles_.clear();
  users_.clear();
  people_.clear();
}

void Names::remember(UserId user, std::string_view handle) {
  if (this->handle(user) == std::string(handle) && this->user(handle) == user) return;
  if (handles_.size() >= names_max) forget_users();
  former_handles_.erase(user);
  handles_[user] = std::string(handle);
  users_[std::string(handle)] = user;
  nobodies_.erase(std::string(handle));
  save();
}

void Names::remember_person(UserId user, std::string_view handle) {
  const bool is_new = people_.emplace(handle).second;
  if (this->handle(user) != std::string(handle)) return remember(user, handle);
  if (is_new) save();
}

bool Names::may_be_bot(UserId user) const {
  const auto known = handles_.find(user);
  return known == handles_.end() || !people_.contains(known->second);
}

void Names::set_epoch(HistoryEpoch epoch) {
  if (epoch == epoch_) return;
  epoch_ = epoch;
  if (former_handles_.size() + handles_.size() > names_max) former_handles_.clear();
  former_handles_.merge(handles_);
  forget_users();
  nobodies_.clear();
  save();
}

std::string Names::describe(const ConversationId& conversation, UserId self) const {
  if (conversation.is_group()) {
    const std::string known = title(conversation).value_or("");
    return known.empty() ? "the group " + conversation.hex() : absl::StrCat("the group \"", known, "\"");
  }
  if (conversation.is_with_oneself()) return "the chat with yourself";
  for (const auto* handles : {&handles_, &former_handles_}) {
    const auto found = handles->find(conversation.lower() == self ? conversation.higher() : conversation.lower());
    if (found != handles->end()) return "the chat with " + found->second;
  }
  return "conversation " + conversation.hex();
}

void Names::remember_nobody(std::string_view folded_handle, std::int64_t now_s) {
  if (nobodies_.size() >= nobodies_max) nobodies_.clear();
  nobodies_[std::string(folded_handle)] = now_s;
  save();
}

bool Names::is_nobody(std::string_view folded_handle, std::int64_t now_s, std::int64_t age_s) const {
  const auto it = nobodies_.find(folded_handle);
  return it != nobodies_.end() && it->second <= now_s && now_s - it->second < age_s;
}

void Names::remember_title(const ConversationId& group, std::string_view title, Seq as_of) {
  const auto it = titles_.find(group);
  if (it != titles_.end() && as_of < it->second.as_of) return;
  if (it != titles_.end() && it->second.title == title) {
    it->second.as_of = as_of;  // not worth a write
    return;
  }
  if (titles_.size() >= titles_max) titles_.clear();
  titles_[group] = {as_of, std::string(title)};
  save();
}

void Names::remember_left(const ConversationId& group, bool is_left) {
  const auto it = titles_.find(group);
  if (it == titles_.end() || it->second.is_left == is_left) return;
  it->second.is_left = is_left;
  save();
}

bool Names::is_left(const ConversationId& group) const {
  const auto it = titles_.find(group);
  return it != titles_.end() && it->second.is_left;
}

std::optional<std::string> Names::title(const ConversationId& group) const {
  const auto it = titles_.find(group);
  return it == titles_.end() ? std::nullopt : std::optional(it->second.title);
}

void Names::save() const {
  json::object object;
  if (epoch_ != HistoryEpoch(1)) object[epoch_key] = absl::StrCat("#", epoch_.value());
  for (const auto& [handle, user] : users_) object[handle] = absl::StrCat(user.value());
  for (const auto& [handle, since_s] : nobodies_) object[handle] = absl::StrCat("-", since_s);
  for (const std::string& handle : people_) object[person_mark + handle] = "person";
  for (const auto& [user, handle] : former_handles_) object[former_mark + absl::StrCat(user.value())] = "@" + handle;
  for (const auto& [group, title] : titles_) {
    object[group_mark + group.hex()] = absl::StrCat("#", title.as_of.value(), title.is_left ? "- " : " ", title.title);
  }
  // A cache that cannot be written is no reason to fail: the disk's trouble shows at the journal.
  write_file_durably(path_, json::serialize(object) + "\n").IgnoreError();
}

}  // namespace chasqui::cli
