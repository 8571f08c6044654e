// What a refusal of a change, or of a message into a group, is in words: made of the code and of the change alone.
#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/shard/group_change.h"

namespace chasqui::shard {

std::string refusal_words(std::uint32_t code, const client::GroupChange* change) {
  const bool joins = change != nullptr && change->has_join();
  if (code == client::PERMISSION_DENIED) {
    if (joins) return "that invite link or invitation is not valid for you, or has expired: ask for a new one";
    if (change != nullptr) return "your role in this group does not allow that, or the affected user is banned";
    return "you cannot send this to the group: you are no longer a member, you are muted, your role does not allow it, "
           "or it changes another user's message";
  }
  if (change == nullptr) return {};
  if (code == client::UNIMPLEMENTED && change->has_set_permissions())
    return "restricting @everyone needs feature level 12: ask the operator to finish the upgrade of all nodes";
  if (code == client::NOT_FOUND)
    return "that user or invite link was not found in this group: check the group's details";
  if (code == client::FAILED_PRECONDITION) {
    if (joins) return "your join request is waiting for an admin's approval, or you are already a member";
    if (change->has_create_link())
      return absl::StrCat("a group can have at most ", bounds::group_links_max,
                          " different invite links, including expired ones: revoke one first");
    if (change->edit().has_picture()) return "the picture was not found on the server: upload it again";
    return absl::StrCat("the change is already in effect, or the group is full: at most ", bounds::group_members_max,
                        " members, ", bounds::group_links_max, " invite links and ", bounds::group_banned_max,
                        " banned users");
  }
  return {};
}

}  // namespace chasqui::shard
