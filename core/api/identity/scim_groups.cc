// The routes of the SCIM resource Group (RFC 7644), and those by which an administrator assigns a group to a client.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/api/accounts/display_names.h"
#include "core/api/groups/scim_group_records.h"
#include "core/api/handlers.h"
#include "core/api/identity/scim_accounts.h"
#include "core/api/identity/scim_removals.h"
#include "core/base/levels.h"
#include "core/gateway/group_content.h"
#include "core/gateway/name_text.h"

namespace chasqui::api {
namespace {

std::string scim_group_name(const std::string& sent) {
  return std::string(gateway::without_blanks_around(sent));
}

void describe_scim_group(const Call& call, const StoredScimGroup& known, ScimGroup& out) {
  out.set_id(known.id.hex());
  out.set_display_name(known.group.display_name());
  out.set_external_id(known.group.external_id());
  *out.mutable_members() = known.group.members();
  out.set_created_ms(known.group.created_ms());
  out.set_modified_ms(known.group.modified_ms());
  out.set_location(absl::StrCat(call.input.base_url, "/v1/scim/v2/Groups/", known.id.hex()));
}

Task<StoredScimGroup> resolve_scim_group(Call& call, const std::string& id) {
  StoredScimGroup known = co_await read_scim_group(call, ConversationId::from_hex(id).value_or(ConversationId()));
  const bool is_visible = co_await is_visible_scim_group(call, call.caller.id, known);
  if (!is_visible)
    co_await call.fail(client::NOT_FOUND, "this SCIM client has no group with that id: find the group with a filter");
  co_return known;
}

Task<> refuse_scim_member(Call& call, const std::string& value) {
  co_await call.invalid(
      absl::StrCat("the member ", first_characters(value, 64),
                   " is not a user of this SCIM client: provision the user first, and do not nest groups"));
}

// The conversation also has members whom the client does not list, such as its own bot.
Task<> check_scim_group_size(Call& call, const StoredScimGroup& known, ScimMemberIds members) {
  const ManagedGroupRow conversation = co_await read_managed_group(call, known.id);
  if (!conversation.exists()) members.insert(call.caller.id.value());
  for (const state::Member& member : conversation.row.members()) {
    if (!std::ranges::binary_search(known.group.members(), member.user())) members.insert(member.user());
  }
  if (members.size() <= bounds::group_members_max) co_return;
  co_await call.invalid(absl::StrCat("the group would have ", members.size(),
                                     " members, including those whom SCIM does not list, but the limit is ",
                                     bounds::group_members_max, ": split the group"));
}

Task<ScimMemberIds> changed_scim_members(Call& call, const StoredScimGroup& known, const ScimGroupChange& change) {
  ScimMemberIds members = kept_scim_members(known.group, change);
  std::vector<UserId> added;
  for (const std::string& value : change.added()) {
    const std::uint64_t id = scim_member_id(value);
    if (id == 0) co_await refuse_scim_member(call, value);
    if (members.insert(id).second) added.emplace_back(id);
  }
  if (!added.empty()) co_await check_scim_group_size(call, known, members);
  const std::vector<StoredAccount> accounts = co_await find_accounts(call, added);
  for (std::size_t i = 0; i < added.size(); ++i) {
    const state::Scim& scim = accounts[i].row.security().scim();
    if (UserId(scim.bot()) != call.caller.id) {
      const std::string tombstone =
          co_await get_row(call, shard::deleted_key(shard_of(added[i], call.shards()), added[i]));
      if (accounts[i].id || tombstone.empty()) co_await refuse_scim_member(call, absl::StrCat(added[i].value()));
    }
    // A provider may still list someone whose name was released or whose account was erased, because nobody tells it.
    if (scim.is_deleted() || !accounts[i].id) members.erase(added[i].value());
  }
  co_return members;
}

Task<> check_scim_group_name(Call& call, const std::string& name) {
  if (name.empty()) co_await call.invalid("displayName is empty: every group needs one");
  co_await check_size(call, "displayName", name, 4 * bounds::group_title_points_max);
  const absl::Status status = gateway::check_title(first_characters(name, bounds::group_title_points_max));
  if (!status.ok()) co_await call.fail(status);
}

// Returns false if another request came first.
Task<bool> try_change_scim_group(Call& call, const StoredScimGroup& known, const ScimGroupChange& change,
                                 ScimGroup& response) {
  records::ScimGroup wanted = known.group;
  wanted.set_bot(call.caller.id.value());
  wanted.clear_is_unclaimed();
  if (change.has_display_name()) wanted.set_display_name(scim_group_name(change.display_name()));
  if (change.has_external_id()) wanted.set_external_id(change.external_id());
  co_await check_scim_group_name(call, wanted.display_name());
  co_await check_size(call, "externalId", wanted.external_id(), scim_attribute_bytes_max);
  const ScimMemberIds members = co_await changed_scim_members(call, known, change);
  wanted.mutable_members()->Assign(members.begin(), members.end());
  co_await add_scim_evictions(call, known, change, wanted);
  const bool is_stored = co_await try_store_scim_group(
      call, known, wanted, known.stored.empty() ? "scim.group_create" : "scim.group_update");
  if (!is_stored) co_return false;
  co_await await_scim_removals(call, known, wanted);
  const StoredScimGroup current = co_await resolve_scim_group(call, known.id.hex());
  describe_scim_group(call, current, response);
  co_return true;
}

bool matches_scim_term(const StoredScimGroup& known, const ScimTerm& term) {
  switch (term.attribute()) {
    case ScimTerm::ID: return known.id.hex() == term.value();
    case ScimTerm::DISPLAY_NAME:
      return absl::EqualsIgnoreCase(known.group.display_name(), scim_group_name(term.value()));
    case ScimTerm::EXTERNAL_ID: return !term.value().empty() && known.group.external_id() == term.value();
    case ScimTerm::MEMBER: return std::ranges::binary_search(known.group.members(), scim_member_id(term.value()));
    case ScimTerm::MANAGER: break;
  }
  return false;
}

Task<> add_to_scim_page(Call& call, const ScimGroupListRequest& request, const StoredScimGroup& known,
                        ScimGroupPage& page) {
  const auto matches = [&known](const ScimTerm& term) { return matches_scim_term(known, term); };
  if (!std::ranges::all_of(request.terms(), matches)) co_return;
  const bool is_visible = co_await is_visible_scim_group(call, call.caller.id, known);
  if (!is_visible) co_return;
  page.set_total(page.total() + 1);
  if (page.total() >= page.start_index() && std::cmp_less(page.items_size(), std::min(request.count(), scim_page_max)))
    describe_scim_group(call, known, *page.add_items());
}

// The job first finishes the earlier changes. The conversation keeps its members and its history.
Task<> end_scim_group(Call& call, const StoredScimGroup& seen, const char* action) {
  for (int round = 0;; ++round) {
    co_await pace_scim_attempt(call, round);
    const StoredScimGroup known = co_await read_scim_group(call, seen.id);
    if (!known.client() || known.client() != seen.client()) break;
    records::ScimGroup wanted = known.group;
    wanted.set_is_deleted(true);
    const bool is_stored = co_await try_store_scim_group(call, known, wanted, action);
    if (is_stored) break;
  }
  co_await await_scim_group(call, seen.id);
}

}  // namespace

Task<> list_scim_groups(Call& call, const ScimGroupListRequest& request, ScimGroupPage& response) {
  response.set_start_index(std::max(request.startindex(), 1U));
  response.set_total(0);
  for (const ScimTerm& term : request.terms()) {
    if (term.attribute() != ScimTerm::ID && term.attribute() != ScimTerm::DISPLAY_NAME) continue;
    const std::string name = scim_group_name(term.value());
    Task<StoredScimGroup> lookup =
        term.attribute() == ScimTerm::ID
            ? read_scim_group(call, ConversationId::from_hex(name).value_or(ConversationId()))
            : find_scim_group(call, call.caller.id, name);
    const StoredScimGroup known = co_await lookup;
    co_await add_to_scim_page(call, request, known, response);
    co_return;
  }
  for (ScimGroupScan scan(call.caller.id); !scan.is_done();) {
    const std::vector<StoredScimGroup> groups = co_await scan.next(call);
    for (const StoredScimGroup& known : groups) co_await add_to_scim_page(call, request, known, response);
  }
}

Task<> get_scim_group(Call& call, const ScimGroupIdRequest& request, ScimGroup& response) {
  const StoredScimGroup known = co_await resolve_scim_group(call, request.id());
  describe_scim_group(call, known, response);
}

// A client that does not search first gets the group that was assigned to it under this name.
Task<> create_scim_group(Call& call, const ScimGroupCreateRequest& request, ScimGroup& response) {
  co_await require_scim_level(call, levels::scim_lifecycle);
  const std::string name = scim_group_name(request.change().display_name());
  for (int round = 0;; ++round) {
    co_await pace_scim_attempt(call, round);
    StoredScimGroup known = co_await find_scim_group(call, call.caller.id, name);
    const bool is_visible = co_await is_visible_scim_group(call, call.caller.id, known);
    if (!is_visible || !known.group.is_unclaimed())
      known = {ConversationId::group(call.caller.id, call.random().next_64()), {}, {}};
    const bool is_done = co_await try_change_scim_group(call, known, request.change(), response);
    if (is_done) co_return;
  }
}

Task<> patch_scim_group(Call& call, const ScimGroupUpdateRequest& request, ScimGroup& response) {
  call.recovery = remove_despite_refusal;
  if (request.has_refusal()) co_await call.invalid(request.refusal());
  for (int round = 0;; ++round) {
    co_await pace_scim_attempt(call, round);
    const StoredScimGroup known = co_await resolve_scim_group(call, request.id());
    const bool is_done = co_await try_change_scim_group(call, known, request.change(), response);
    if (is_done) co_return;
  }
}

// The parser has turned the replacement into a change.
Task<> replace_scim_group(Call& call, const ScimGroupUpdateRequest& request, ScimGroup& response) {
  return patch_scim_group(call, request, response);
}

Task<> delete_scim_group(Call& call, const ScimGroupIdRequest& request, Empty&) {
  const StoredScimGroup known = co_await resolve_scim_group(call, request.id());
  co_await end_scim_group(call, known, "scim.group_delete");
}

Task<> assign_scim_group(Call& call, const AssignScimGroupRequest& request, Empty&) {
  co_await require_scim_level(call, levels::scim_lifecycle);
  const ManagedGroupRow conversation = co_await resolve_managed_group(call, request.conversation());
  const StoredAccount bot = co_await resolve_scim_client(call, request.bot());
  const std::string name =
      scim_group_name(request.has_display_name() ? request.display_name() : conversation.row.title());
  co_await check_scim_group_name(call, name);
  for (int round = 0;; ++round) {
    co_await pace_scim_attempt(call, round);
    const StoredScimGroup known = co_await read_scim_group(call, conversation.id);
    if (known.group.is_deleted()) continue;  // The job has yet to finish with the previous client.
    if (known.client() && known.client() != bot.id)
      co_await call.fail(client::ALREADY_EXISTS, "another SCIM client manages this group: unassign the group first");
    records::ScimGroup wanted = known.group;
    wanted.set_bot(bot.id.value());
    if (!known.client() || request.has_display_name()) wanted.set_display_name(name);
    if (!known.client()) wanted.set_is_unclaimed(true);
    const bool is_stored = co_await try_store_scim_group(call, known, wanted, "scim.group_assign");
    if (is_stored) co_return;
  }
}

Task<> unassign_scim_group(Call& call, const ManagedGroupRequest& request, Empty&) {
  const ManagedGroupRow conversation = co_await resolve_managed_group(call, request.conversation());
  const StoredScimGroup known = co_await read_scim_group(call, conversation.id);
  co_await end_scim_group(call, known, "scim.group_unassign");
}

}  // namespace chasqui::api
