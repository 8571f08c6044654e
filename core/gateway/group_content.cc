#include "core/gateway/group_content.h"

#include <cstdint>
#include <set>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/gateway/content.h"
#include "core/gateway/name_text.h"

namespace chasqui::gateway {
namespace {

using client::GroupChange;

absl::Status check_description(std::string_view text) {
  if (text.size() > bounds::group_description_bytes_max || text.find('\0') != std::string_view::npos ||
      !is_utf8(text)) {
    return absl::InvalidArgumentError(absl::StrCat("a group description must be UTF-8 without NUL and have at most ",
                                                   bounds::group_description_bytes_max, " bytes, but this one has ",
                                                   text.size()));
  }
  return absl::OkStatus();
}

// What is brought is brought to a group that there is.
absl::Status check_first_picture(std::string_view id) {
  if (id.empty() || id.size() == bounds::group_picture_bytes) return absl::OkStatus();
  return absl::InvalidArgumentError("a picture cannot be set while creating a group: create the group first");
}

absl::Status check_picture(std::string_view id) {
  if (id.size() == bounds::digest_bytes) return absl::OkStatus();
  if (id.empty() || id.size() == bounds::group_picture_bytes) return absl::OkStatus();
  return absl::InvalidArgumentError("a picture hash must be the 32-byte BLAKE2b-256 of the picture");
}

template <class Users>
absl::Status check_users(const Users& users) {
  std::set<std::uint64_t> all;
  for (const std::uint64_t user : users) {
    if (!is_valid(UserId(user)) || !all.insert(user).second) {
      return absl::InvalidArgumentError(
          absl::StrCat("user ID ", user, " is invalid or listed twice: list each user once"));
    }
  }
  if (all.size() >= bounds::group_members_max) {
    return absl::InvalidArgumentError(absl::StrCat("a group can have at most ", bounds::group_members_max,
                                                   " members including you, but ", all.size(),
                                                   " users are listed: create another group"));
  }
  return absl::OkStatus();
}

absl::Status check_hash(std::string_view hash) {
  if (hash.size() == bounds::digest_bytes) return absl::OkStatus();
  return absl::InvalidArgumentError("an invite link must be identified by the 32-byte BLAKE2b-256 of its secret");
}

absl::Status check_create(const client::CreateGroup& create) {
  absl::Status status = check_title(create.title());
  status.Update(check_description(create.description()));
  status.Update(check_first_picture(create.picture()));
  status.Update(check_users(create.members()));
  return status;
}

absl::Status check_edit(const client::EditGroup& edit) {
  absl::Status status;
  if (edit.has_title()) status.Update(check_title(edit.title()));
  if (edit.has_description()) status.Update(check_description(edit.description()));
  if (edit.has_picture()) status.Update(check_picture(edit.picture()));
  if (!edit.has_title() && !edit.has_description() && !edit.has_picture()) {
    status.Update(absl::InvalidArgumentError("the group edit is empty: specify a title, a description or a picture"));
  }
  return status;
}

}  // namespace

absl::Status check_title(std::string_view title) {
  const std::uint64_t points = points_in(title);
  if (points == 0 || points > bounds::group_title_points_max) {
    return absl::InvalidArgumentError(absl::StrCat("a group title must have 1 to ", bounds::group_title_points_max,
                                                   " characters, but this one has ", points));
  }
  if (has_control(title) || !is_utf8(title)) {
    return absl::InvalidArgumentError("a group title must be UTF-8 without control characters");
  }
  return absl::OkStatus();
}

absl::Status find_group_change(std::string_view bytes, log::Send& facts) {
  client::Payload payload;
  if (!payload.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || !payload.has_change()) {
    return absl::OkStatus();
  }
  facts.set_change(payload.change().SerializeAsString());
  const std::string& picture = payload.change().edit().picture();
  if (picture.size() == bounds::digest_bytes) facts.add_blobs(picture);
  if (facts.change().empty()) return absl::InvalidArgumentError("the group change is empty: specify an action");
  if (payload.has_about())
    return absl::InvalidArgumentError("a group change must not refer to an earlier event: omit the about field");
  // The custom data is in the key, so an edit that changes only that has no fields.
  if (facts.key().has_group_data() && payload.change().has_edit() && payload.change().edit().ByteSizeLong() == 0)
    return absl::OkStatus();
  return check_group_change(payload.change());
}

absl::Status check_group_change(const GroupChange& change) {
  switch (change.what_case()) {
    case GroupChange::kCreate: return check_create(change.create());
    case GroupChange::kAdd:
      if (change.add().users().empty()) return absl::InvalidArgumentError("no users to add: specify at least one user");
      return check_users(change.add().users());
    case GroupChange::kEdit: return check_edit(change.edit());
    case GroupChange::kCreateLink: return check_hash(change.create_link().secret_hash());
    case GroupChange::kRevokeLink: return check_hash(change.revoke_link().secret_hash());
    case GroupChange::kJoin:
      if (change.join().secret().empty()) return absl::OkStatus();  // who is invited
      if (change.join().secret().size() == bounds::group_link_secret_bytes) return absl::OkStatus();
      return absl::InvalidArgumentError("the secret of an invite link must have 16 bytes: copy the whole link");
    case GroupChange::kRemove:
    case GroupChange::kLeave:
    case GroupChange::kSetRole:
    case GroupChange::kSetPermissions:
    case GroupChange::kMute:
    case GroupChange::kLiftBan:
    case GroupChange::kAnswer:
    case GroupChange::kDeleteGroup:
    case GroupChange::WHAT_NOT_SET: break;  // what they name is judged where it is known
  }
  return absl::OkStatus();
}

}  // namespace chasqui::gateway
