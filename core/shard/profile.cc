#include "core/shard/profile.h"

#include <cstdint>

namespace chasqui::shard {

bool shows_profile(const state::Account& account, client::Gate gate) {
  if (gate == client::BLOCKED) return false;
  if (account.profile() == static_cast<std::uint32_t>(client::EVERYONE)) return true;
  return account.profile() == static_cast<std::uint32_t>(client::CONTACTS) && gate == client::OPEN;
}

}  // namespace chasqui::shard
