// Reduces all operations on a group to one ScimGroupChange.
#include <algorithm>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/formats/encoding.h"
#include "runtime/services/identity/scim_syntax.h"

namespace chasqui::api::scim_parser {
namespace {

// After an error, `ids` still has every member that can be recognized, so that the removals can be applied.
absl::Status read_member_ids(const json::value& list, std::vector<std::string>& ids) {
  bool is_valid = true;
  for (const json::value& item :
       list.is_array() ? std::span<const json::value>(list.get_array()) : std::span(&list, 1)) {
    const json::value& value = item.is_object() || !list.is_array() ? member_in_any_case(item, "value") : item;
    std::string id;
    if (!read_text("", value, id).ok() || id.empty() || !item.is_object()) is_valid = false;
    if (value.is_int64()) id = absl::StrCat(value.get_int64());
    if (!id.empty()) ids.push_back(id);
  }
  if (is_valid) return absl::OkStatus();
  return absl::InvalidArgumentError("each item of members must be an object whose value is a user's id, as a string");
}

class GroupChanges {
 public:
  explicit GroupChanges(ScimGroupChange& out) : out_(out) {}

  absl::Status apply(Mode mode, const std::string& path, const json::value& value) {
    if (path.empty()) return apply_each(mode, value);
    if (path == "displayname" || path == "externalid") {
      return read_text(path, mode == Mode::Remove ? json::value() : value,
                       path == "displayname" ? *out_.mutable_display_name() : *out_.mutable_external_id());
    }
    if (path == "members") return change_members(mode, value);
    std::string rest = path;
    if (const auto member = take_value_filter("members", rest); member && rest.empty() && mode == Mode::Remove) {
      remove(*member);
      return absl::OkStatus();
    }
    if (mode == Mode::Whole || path == "id" || path == "schemas" || path == "meta" || path == "description" ||
        path.starts_with("urn:"))
      return absl::OkStatus();
    return error(
        "invalidPath",
        absl::StrCat(
            outbound::quote_value(path),
            R"( is not supported: change displayName, externalId or members, or remove members[value eq "ID"])"));
  }

  void finish() { out_.mutable_added()->Assign(added_.begin(), added_.end()); }

 private:
  absl::Status apply_each(Mode mode, const json::value& value) {
    if (!value.is_object()) return absl::InvalidArgumentError("without a path, value must be an object");
    absl::Status status;
    for (const auto& member : value.get_object()) status.Update(apply(mode, normalized(member.key()), member.value()));
    return status;
  }

  // Entra ID removes some members with the path "members" and a list of them. Only without a value does that remove
  // all.
  absl::Status change_members(Mode mode, const json::value& value) {
    if (mode == Mode::Replace && value.is_null())
      return absl::InvalidArgumentError("replace needs a value: pass [] to remove all members");
    std::vector<std::string> ids;
    absl::Status status = value.is_null() ? absl::OkStatus() : read_member_ids(value, ids);
    if (!status.ok() && ids.empty()) return status;  // A list that is wholly unreadable must not empty the group.
    if (mode == Mode::Remove ? value.is_null() : mode != Mode::Add) {
      out_.set_replaces_members(true);
      added_.clear();
    }
    if (mode != Mode::Remove) added_.insert(ids.begin(), ids.end());
    if (mode == Mode::Remove) std::ranges::for_each(ids, std::bind_front(&GroupChanges::remove, this));
    return status;
  }

  void remove(const std::string& id) {
    added_.erase(id);
    out_.add_removed(id);
  }

  ScimGroupChange& out_;
  std::set<std::string> added_;  // The core adds these after the removals.
};

}  // namespace

absl::Status read_group(bool is_patch, std::string_view body, ScimGroupChange& out) {
  if (!is_patch) out.set_display_name("");
  GroupChanges changes(out);
  absl::Status status = read_operations(is_patch, body, std::bind_front(&GroupChanges::apply, &changes));
  changes.finish();
  return status;
}

}  // namespace chasqui::api::scim_parser
