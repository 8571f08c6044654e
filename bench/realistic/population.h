// Who talks to whom in bench_realistic. Users are numbered from 0 and have one device each.
//
// Every fifth user is offline during the measurement. Each direct chat has at least one online member, so the traffic
// can reach every chat in the store. A change to this layout needs a new `store_format` in store.cc.
#pragma once

#include <algorithm>
#include <cstddef>
#include <random>
#include <string>
#include <vector>

namespace chasqui::bench::realistic {

struct Population {
  using Members = std::vector<std::size_t>;  // the first one is online

  std::size_t online = 15'000;
  std::size_t direct_chats = 100'000;

  [[nodiscard]] static bool is_online(std::size_t user) { return user % 5 != 4; }
  [[nodiscard]] static std::size_t nth_online(std::size_t n) { return n + n / 4; }
  [[nodiscard]] static std::size_t nth_offline(std::size_t n) { return 5 * n + 4; }
  [[nodiscard]] std::size_t users() const { return nth_online(online); }
  [[nodiscard]] std::size_t groups() const { return online / 10; }
  // With more direct chats than this, a pair of users would occur twice.
  [[nodiscard]] std::size_t direct_chats_max() const { return online * ((users() - 1) / 2); }

  // An online user has chats with the users that follow. They are numbered consecutively, which makes the fill faster.
  [[nodiscard]] Members direct_members(std::size_t chat) const {
    const std::size_t chats_per_user = (direct_chats + online - 1) / online;
    const std::size_t first = nth_online(chat * online / direct_chats);
    return {first, (first + 1 + chat % chats_per_user) % users()};
  }

  // Every twentieth group has 100 members, and the others have 8.
  [[nodiscard]] Members group_members(std::size_t group) const {
    Members members(std::min<std::size_t>(group % 20 == 19 ? 100 : 8, users()));
    for (std::size_t i = 0; i < members.size(); ++i) members[i] = (nth_online(10 * group) + i) % users();
    return members;
  }
};

// Pads `text` to 100 bytes with random letters, so that the store cannot compress messages to nothing.
inline std::string message_text(std::mt19937_64& random, std::string text = "") {
  while (text.size() < 100) text.push_back(static_cast<char>('a' + random() % 26));
  return text;
}

}  // namespace chasqui::bench::realistic
