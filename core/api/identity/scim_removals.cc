#include "core/api/identity/scim_removals.h"

#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "core/api/users.h"
#include "core/base/levels.h"
#include "core/shard/group.h"

namespace chasqui::api {
namespace {

ScimMemberIds scim_member_ids(const google::protobuf::RepeatedPtrField<std::string>& values) {
  ScimMemberIds ids;
  for (const std::string& value : values) ids.insert(scim_member_id(value));
  ids.erase(0);
  return ids;
}

// Returns whether anyone was removed.
Task<bool> apply_only_removals(Call& call, const ScimGroupUpdateRequest& request) {
  const ConversationId id = ConversationId::from_hex(request.id()).value_or(ConversationId());
  for (int round = 0;; ++round) {
    co_await pace_scim_attempt(call, round);
    const StoredScimGroup known = co_await read_scim_group(call, id);
    const bool is_visible = co_await is_visible_scim_group(call, call.caller.id, known);
    if (!is_visible) co_return false;
    const ScimMemberIds kept = kept_scim_members(known.group, request.change());
    records::ScimGroup wanted = known.group;
    wanted.mutable_members()->Assign(kept.begin(), kept.end());
    co_await add_scim_evictions(call, known, request.change(), wanted);
    const bool is_stored = co_await try_store_scim_group(call, known, wanted, "scim.group_update");
    if (!is_stored) continue;
    co_await await_scim_removals(call, known, wanted);
    co_return !wanted.evicted().empty() || wanted.members_size() < known.group.members_size();
  }
}

}  // namespace

std::uint64_t scim_member_id(const std::string& value) {
  std::uint64_t id = 0;
  return absl::SimpleAtoi(value, &id) && is_valid(UserId(id)) ? id : 0;
}

ScimMemberIds kept_scim_members(const records::ScimGroup& group, const ScimGroupChange& change) {
  const ScimMemberIds added = scim_member_ids(change.added());
  const ScimMemberIds removed = scim_member_ids(change.removed());
  ScimMemberIds kept;
  for (const std::uint64_t id : group.members()) {
    if (added.contains(id) || (!change.replaces_members() && !removed.contains(id))) kept.insert(id);
  }
  return kept;
}

Task<> add_scim_evictions(Call& call, const StoredScimGroup& known, const ScimGroupChange& change,
                          records::ScimGroup& wanted) {
  ScimMemberIds named = scim_member_ids(change.removed());
  for (const std::uint64_t id : scim_member_ids(change.added())) named.erase(id);
  for (const std::uint64_t id : known.group.members()) named.erase(id);
  for (const std::uint64_t id : known.group.evicted()) named.erase(id);
  if (named.empty() || call.context.level < levels::scim_evictions) co_return;
  const ManagedGroupRow conversation = co_await read_managed_group(call, known.id);
  std::vector<UserId> members;
  for (const std::uint64_t id : named) {
    if (shard::find_member(conversation.row, UserId(id)) != nullptr) members.emplace_back(id);
  }
  const std::vector<StoredAccount> accounts = co_await find_accounts(call, members);
  for (const StoredAccount& account : accounts) {
    if (UserId(account.row.security().scim().bot()) == call.caller.id) wanted.add_evicted(account.id.value());
  }
}

Task<> await_scim_removals(Call& call, const StoredScimGroup& before, const records::ScimGroup& stored) {
  const bool has_followed = co_await await_scim_group(call, before.id);
  // The client must not take a pending removal for done. A creation removes nobody, and cannot be repeated.
  if (!has_followed && before.client() && (!before.group.is_unclaimed() || !stored.evicted().empty()))
    co_await call.fail(client::UNAVAILABLE, "the change is stored, but is still being applied: repeat the request");
}

Task<> remove_despite_refusal(Call& call, client::Error failure) {
  if (failure.code() == client::INVALID_ARGUMENT || failure.code() == client::ALREADY_EXISTS) {
    const auto& request = static_cast<const ScimGroupUpdateRequest&>(*call.input.request);
    const bool has_removed = co_await apply_only_removals(call, request);
    if (has_removed) failure.mutable_message()->append(" (only the removals were applied)");
  }
  co_await call.fail(failure);
}

}  // namespace chasqui::api
