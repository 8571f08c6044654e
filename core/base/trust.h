// Who is a stranger to whom (docs/decisions/0040-one-rule-for-strangers.md).
//
// A stranger's first message is a message request, and strict limits apply to a stranger's lookups, first messages,
// additions to groups and new groups. Blocks and privacy settings do not depend on this: not being a stranger does not
// make an account a contact.
#pragma once

#include <cstdint>

#include "core/base/account_policy.h"

namespace chasqui {

// Nodes exchange these numbers. A node below feature level 12 sends none, which reads as Person.
enum class AccountKind : std::uint8_t { Person = 0, Embedded = 1, Administrator = 2, Bot = 3 };

// An unknown number is a Person.
[[nodiscard]] constexpr AccountKind account_kind_from(std::uint32_t number) {
  return number <= static_cast<std::uint32_t>(AccountKind::Bot) ? static_cast<AccountKind>(number)
                                                                : AccountKind::Person;
}

// Whether `actor` is a stranger to the account that it writes to, adds or looks for. Pass Person as `target` if the
// target is not known.
[[nodiscard]] inline bool is_stranger_to(const AccountPolicy& policy, AccountKind actor, AccountKind target) {
  if (actor == AccountKind::Administrator || actor == AccountKind::Bot || target == AccountKind::Bot) return false;
  if (actor == AccountKind::Embedded) return target != AccountKind::Administrator;
  return target == AccountKind::Embedded || policy.trust == AccountPolicy::Trust::Public;
}

}  // namespace chasqui
