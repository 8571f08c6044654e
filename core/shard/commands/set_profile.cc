// The name and the picture that a user shows. The name and the picture's hash stand in the account, which is read each
// time when somebody asks who that is; the picture has a row of its own, which is read if it is asked for.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/shard/commands/commands.h"
#include "core/shard/profile.h"

namespace chasqui::shard {
namespace {

constexpr std::size_t name_bytes_max = 4 * bounds::name_points_max;  // of UTF-8

std::string hash_of(const std::string& picture) {
  return picture.empty() ? std::string() : std::string(view(blake2b_256(picture)));
}

}  // namespace

Effects set_profile(const ShardView& view, const log::SetProfile& command) {
  if (view.level() < levels::profiles) return Effects::refused(client::FAILED_PRECONDITION, no_profiles_yet);
  if (command.name().size() > name_bytes_max || command.picture().size() > bounds::picture_bytes_max) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            absl::StrCat("a display name can have at most ", name_bytes_max,
                                         " bytes, and a profile picture at most ", bounds::picture_bytes_max));
  }
  const UserId user(command.user());
  const state::Account* stored = view.account(user);
  if (stored == nullptr) return Effects::refused(client::NOT_FOUND, "there is no such account");
  state::Account account = *stored;
  if (command.has_name()) account.set_name(command.name());
  if (command.has_picture()) account.set_picture_hash(hash_of(command.picture()));
  Effects effects = Effects::only(ProfileNow{account.name(), account.picture_hash()});
  const bool has_other_picture = account.picture_hash() != stored->picture_hash();
  if (!has_other_picture && account.name() == stored->name()) return effects;
  if (has_other_picture && command.picture().empty()) {
    effects.remove(keys::picture(view.shard(), user));
  } else if (has_other_picture) {
    effects.put(keys::picture(view.shard(), user), command.picture());
  }
  effects.put(keys::account(view.shard(), user), std::move(account));
  return effects;
}

}  // namespace chasqui::shard
