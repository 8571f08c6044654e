#include "core/shard/profile.h"

#include <cstdint>

namespace chasqui::shard {

bool shows_profile(const state::Account& account, const state::Index& entry) {
  if (entry.stance() == state::BLOCKED) return false;
  if (account.profile() == static_cast<std::uint32_t>(client::EVERYONE)) return true;
  const bool is_contact = entry.stance() == state::ACCEPTED || entry.opened();
  return account.profile() == static_cast<std::uint32_t>(client::CONTACTS) && is_contact;
}

}  // namespace chasqui::shard
