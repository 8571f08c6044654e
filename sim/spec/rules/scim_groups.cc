// The rules for SCIM's groups (docs/operating/scim.md).
#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/spec/membership.h"
#include "sim/spec/rules/rules.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

template <class Predicate>
std::vector<ConversationId> scim_groups_of(const State& state, UserId bot, const Predicate& matches) {
  std::vector<ConversationId> found;
  for (const auto& [id, conversation] : state.conversations) {
    if (conversation.scim.bot == bot && state.model.group(id)->size() > 0 && matches(conversation.scim.shown))
      found.push_back(id);
  }
  return found;
}

ConversationId provisioned_group(Step& step, const std::string& id) {
  const auto found = scim_groups_of(step.state, step.caller_id(), [&](const auto& one) { return one.id() == id; });
  step.stop_if(found.empty(), client::NOT_FOUND);
  return found.front();
}

// Returns a default ID if the name is free.
ConversationId holder_of_group_name(Step& step, UserId bot, const std::string& name) {
  step.refuse_if(name.empty() || name.size() > 512, client::INVALID_ARGUMENT);
  const auto found = scim_groups_of(step.state, bot,
                                    [&](const auto& one) { return absl::EqualsIgnoreCase(one.display_name(), name); });
  return found.empty() ? ConversationId() : found.front();
}

// Stores `wanted`, unless it changes nothing. A client's bot creates and renames its own groups.
void store_scim_group(Step& step, const ConversationId& id, ScimGroup wanted, const std::set<UserId>& members,
                      const char* action, const std::set<UserId>& evicted = {}) {
  State& state = step.state;
  const bool is_new = !state.conversations.contains(id);
  ScimGroup& scim = state.conversations[id].scim;
  if (difference(wanted.shown, scim.shown).empty() && wanted.is_unclaimed == scim.is_unclaimed &&
      members == scim.members() && evicted.empty())
    return;
  const std::string name = wanted.shown.display_name();
  step.audit(action, id.hex(), name);
  Draft draft{id, wanted.bot, {}};
  client::GroupChange& change = *draft.payload.mutable_change();
  is_new ? change.mutable_create()->set_title(name) : change.mutable_edit()->set_title(name);
  if (is_new) change.mutable_create()->mutable_permissions()->set_add(client::ADMIN);
  if (id.is_group_of(wanted.bot) && name != scim.shown.display_name() && name != state.conversations[id].title)
    append_event(state, draft);
  if (!scim.bot) wanted.shown.set_created_ms(state.now_ms);
  wanted.shown.set_id(id.hex());
  wanted.shown.set_location(absl::StrCat(base_url, "/v1/scim/v2/Groups/", id.hex()));
  scim = wanted;
  scim.unsettled.insert(evicted.begin(), evicted.end());
  follow_scim_members(state, id, members);
}

// A user of the client whom it removes by name leaves the chat, even if it has never listed them.
std::set<UserId> evicted_by(Step& step, const ConversationId& id, const std::set<UserId>& listed,
                            const api::ScimGroupChange& change) {
  std::set<UserId> evicted;
  for (const auto& [user, account] : step.state.accounts) {
    const std::string value = absl::StrCat(user.value());
    const bool is_removed =
        std::ranges::count(change.removed(), value) > 0 && std::ranges::count(change.added(), value) == 0;
    if (is_removed && !listed.contains(user) && !account.is_deleted && account.scim.bot == step.caller_id() &&
        step.state.model.group(id)->is_member(user))
      evicted.insert(user);
  }
  return evicted;
}

// A default ID stands for a new group.
void change_scim_group(Step& step, ConversationId id, const api::ScimGroupChange& change, bool is_update,
                       api::ScimGroup& expected) {
  const bool is_new = !id.is_group();
  ScimGroup wanted = is_new ? ScimGroup() : step.state.conversations[id].scim;
  wanted.bot = step.caller_id();
  wanted.is_unclaimed = false;
  if (change.has_display_name()) wanted.shown.set_display_name(trimmed(change.display_name()));
  if (change.has_external_id()) wanted.shown.set_external_id(change.external_id());
  const ConversationId holder = holder_of_group_name(step, wanted.bot, wanted.shown.display_name());
  step.refuse_if(holder.is_group() && holder != id, client::ALREADY_EXISTS);
  std::set<UserId> members;
  for (const auto& [user, account] : step.state.accounts) {
    const auto names = [value = absl::StrCat(user.value())](const auto& list) {
      return std::ranges::count(list, value) > 0;
    };
    const bool was_listed = wanted.members().contains(user);
    if (names(change.added()) || (was_listed && !change.replaces_members() && !names(change.removed())))
      members.insert(user);
  }
  step.refuse_if(std::ranges::any_of(members,
                                     [&](UserId user) {
                                       const Account& account = step.state.accounts.at(user);
                                       return !wanted.members().contains(user) && !account.is_deleted &&
                                              account.scim.bot != wanted.bot;
                                     }),
                 client::INVALID_ARGUMENT);
  // Taking back an unsettled change takes longer than a response may.
  step.assume(std::ranges::all_of(
      wanted.unsettled, [&](UserId user) { return members.contains(user) == wanted.members().contains(user); }));
  const std::set<UserId> listed = wanted.members();
  const std::set<UserId> evicted = is_new ? std::set<UserId>() : evicted_by(step, id, listed, change);
  if (is_update && !step.refusals.empty()) {  // The removals are applied anyway.
    step.has_side_effect = true;
    std::erase_if(members, [&](UserId user) { return !listed.contains(user); });
    if (step.is_real()) {
      store_scim_group(step, id, step.state.conversations[id].scim, members, "scim.group_update", evicted);
    }
  }
  step.accept();
  std::erase_if(members, [&](UserId user) {
    const Account& account = step.state.accounts.at(user);
    return (account.is_deleted || account.scim.is_deleted) && !wanted.members().contains(user);
  });
  if (is_new) id = ConversationId::from_hex(step.actual(expected).id()).value_or(ConversationId());
  require(id.is_group() && step.state.conversations.contains(id) != is_new, "the group has the wrong ID");
  store_scim_group(step, id, wanted, members, is_new ? "scim.group_create" : "scim.group_update", evicted);
  expected = step.state.conversations[id].scim.shown;
}

void end_scim_group(Step& step, const ConversationId& id, const char* action) {
  step.accept();
  ScimGroup& scim = step.state.conversations[id].scim;
  if (!scim.bot) return;
  step.audit(action, id.hex(), scim.shown.display_name());
  follow_scim_members(step.state, id, scim.members());
  scim = {};
}

bool has_term(const api::ScimGroup& group, const api::ScimTerm& term) {
  if (term.attribute() == api::ScimTerm::ID) return group.id() == term.value();
  if (term.attribute() == api::ScimTerm::DISPLAY_NAME)
    return absl::EqualsIgnoreCase(group.display_name(), term.value());
  if (term.attribute() == api::ScimTerm::EXTERNAL_ID) return group.external_id() == term.value();
  return term.attribute() == api::ScimTerm::MEMBER &&
         std::ranges::any_of(group.members(), [&](std::uint64_t user) { return absl::StrCat(user) == term.value(); });
}

}  // namespace

void http::list_scim_groups(Step& step, const api::ScimGroupListRequest& request, api::ScimGroupPage& expected) {
  step.accept();
  expected.set_start_index(std::max(request.startindex(), 1U));
  const auto matches = [&](const api::ScimGroup& group) {
    return std::ranges::all_of(request.terms(), [&](const auto& term) { return has_term(group, term); });
  };
  for (const ConversationId& id : scim_groups_of(step.state, step.caller_id(), matches)) {
    expected.set_total(expected.total() + 1);
    if (expected.total() >= expected.start_index() && std::cmp_less(expected.items_size(), request.count()))
      *expected.add_items() = step.state.conversations[id].scim.shown;
  }
}

void http::get_scim_group(Step& step, const api::ScimGroupIdRequest& request, api::ScimGroup& expected) {
  expected = step.state.conversations[provisioned_group(step, request.id())].scim.shown;
}

void http::create_scim_group(Step& step, const api::ScimGroupCreateRequest& request, api::ScimGroup& expected) {
  const ConversationId assigned =
      holder_of_group_name(step, step.caller_id(), trimmed(request.change().display_name()));
  const bool adopts = assigned.is_group() && step.state.conversations[assigned].scim.is_unclaimed;
  change_scim_group(step, adopts ? assigned : ConversationId(), request.change(), false, expected);
}

void http::patch_scim_group(Step& step, const api::ScimGroupUpdateRequest& request, api::ScimGroup& expected) {
  step.refuse_if(request.has_refusal(), client::INVALID_ARGUMENT);
  change_scim_group(step, provisioned_group(step, request.id()), request.change(), true, expected);
}

void http::replace_scim_group(Step& step, const api::ScimGroupUpdateRequest& request, api::ScimGroup& expected) {
  patch_scim_group(step, request, expected);
}

void http::delete_scim_group(Step& step, const api::ScimGroupIdRequest& request, api::Empty&) {
  end_scim_group(step, provisioned_group(step, request.id()), "scim.group_delete");
}

void http::assign_scim_group(Step& step, const api::AssignScimGroupRequest& request, api::Empty&) {
  const ConversationId id = existing_group(step, request.conversation());
  const Account& bot = step.user(request.bot());
  step.refuse_if(!bot.is_bot(), client::FAILED_PRECONDITION);
  ScimGroup wanted = step.state.conversations[id].scim;
  step.refuse_if(wanted.bot && wanted.bot != bot.id, client::ALREADY_EXISTS);
  if (!wanted.bot) wanted.shown.set_display_name(step.state.conversations[id].title);
  if (request.has_display_name()) wanted.shown.set_display_name(trimmed(request.display_name()));
  const ConversationId holder = holder_of_group_name(step, bot.id, wanted.shown.display_name());
  step.refuse_if(holder.is_group() && holder != id, client::ALREADY_EXISTS);
  step.accept();
  wanted.is_unclaimed |= !std::exchange(wanted.bot, bot.id);
  store_scim_group(step, id, wanted, wanted.members(), "scim.group_assign");
}

void http::unassign_scim_group(Step& step, const api::ManagedGroupRequest& request, api::Empty&) {
  end_scim_group(step, existing_group(step, request.conversation()), "scim.group_unassign");
}

}  // namespace chasqui::sim::spec
