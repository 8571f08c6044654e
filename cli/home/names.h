// Handles and the users they name, and the titles of groups, as they were heard: kept in the home, since look-ups are
// rationed and a name is also needed offline. A cache: lost or stale, it costs a question.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cli/home/home.h"
#include "core/base/ids.h"

namespace chasqui::cli {

// "@Ana" -> "ana": as the server folds it.
[[nodiscard]] std::string fold_handle(std::string_view who);

class Names {
 public:
  // Keeps nothing beyond these; then it starts anew.
  static constexpr std::size_t names_max = 100'000;
  static constexpr std::size_t titles_max = 10'000;
  static constexpr std::size_t nobodies_max = 1'000;

  explicit Names(const Home& home);

  [[nodiscard]] std::optional<UserId> user(std::string_view folded_handle) const;
  [[nodiscard]] std::optional<std::string> handle(UserId user) const;
  // Remembers it for this run, and for later ones as well as may be.
  void remember(UserId user, std::string_view handle);
  // Like remember(), for a user whose profile has shown that it is not a bot.
  void remember_person(UserId user, std::string_view handle);
  [[nodiscard]] bool may_be_bot(UserId user) const;

  // Forgets all usernames if the server has been restored, because a lost account's username is free again.
  void set_epoch(HistoryEpoch epoch);

  // Names a conversation of `self` in a notice: by its title or username, even one from before a restore, or else by
  // ID.
  [[nodiscard]] std::string describe(const ConversationId& conversation, UserId self) const;

  // Nobody had that handle when it was asked; whether that was less than `age_s` ago.
  void remember_nobody(std::string_view folded_handle, std::int64_t now_s);
  [[nodiscard]] bool is_nobody(std::string_view folded_handle, std::int64_t now_s, std::int64_t age_s) const;

  // The title that the group had at `as_of`, or later: what is older changes nothing.
  void remember_title(const ConversationId& group, std::string_view title, Seq as_of);
  [[nodiscard]] std::optional<std::string> title(const ConversationId& group) const;
  // Of a group whose title is known: whether this user is in it no more.
  void remember_left(const ConversationId& group, bool is_left);
  [[nodiscard]] bool is_left(const ConversationId& group) const;

 private:
  struct Title {
    Seq as_of;
    std::string title;
    bool is_left = false;
  };
  void read(std::string_view key, std::string_view value);
  void forget_users();
  void save() const;

  std::string path_;
  HistoryEpoch epoch_{1};
  std::map<UserId, std::string> handles_;
  std::map<UserId, std::string> former_handles_;  // from before a restore; never used to find a user
  std::map<std::string, UserId, std::less<>> users_;
  std::map<std::string, std::int64_t, std::less<>> nobodies_;  // since when, in seconds
  std::set<std::string, std::less<>> people_;                  // handles
  std::map<ConversationId, Title> titles_;
};

}  // namespace chasqui::cli
