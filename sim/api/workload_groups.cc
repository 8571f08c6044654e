// What administrators do to the groups that the workload's accounts have created, and how those groups lose owners.
#include "absl/strings/str_cat.h"
#include "sim/api/workload.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

void ApiWorkload::manage_group() {
  std::vector<ConversationId> groups;
  for (const auto& [id, conversation] : model().conversations()) {
    if (!id.is_group() || model().group(id)->size() == 0) continue;
    if (std::ranges::count(accounts_, conversation.events.front().sender, &Account::id) > 0) groups.push_back(id);
  }
  if (groups.empty()) return create_group();
  const ConversationId group = any_of(groups);
  const std::uint64_t choice = dice_.roll(0, 2);
  if (choice == 0) return toggle_default_group(group);
  if (choice == 1) return remove_owner(group);
  ApiExchange exchange = as_administrator(group.hex());
  const UserId user = any_of(accounts_).id;
  const std::string name = absl::StrCat("id:", user.value());
  if (model().group(group)->is_member(user)) {
    const Operation operation = dice_.chance(500'000) ? Operation::set_group_owner : Operation::remove_managed_member;
    auto& request = exchange.prepare<api::ManagedMemberRequest>(operation);
    request.set_conversation(group.hex());
    request.set_user(name);
  } else {
    auto& request = exchange.prepare<api::AddMembersRequest>(Operation::add_managed_members);
    request.set_conversation(group.hex());
    request.add_users(name);
  }
  clients_.call(exchange);
}

// The plan decides which groups its own users are in, so they must have registered. Malicious users keep registering.
void ApiWorkload::toggle_default_group(const ConversationId& group) {
  if (world_.hostiles.size() > 0 || std::ranges::count(world_.people, UserId()) > 0) return;
  ApiExchange exchange = as_administrator(group.hex());
  const Operation operation = dice_.chance(800'000) ? Operation::set_default_group : Operation::unset_default_group;
  exchange.prepare<api::ManagedGroupRequest>(operation).set_conversation(group.hex());
  clients_.call(exchange, [this](const ApiExchange&) { dice_.chance(700'000) ? create_user() : sign_on(); });
}

void ApiWorkload::remove_owner(const ConversationId& group) {
  const auto owner = std::ranges::find(accounts_, model().group(group)->owner(), &Account::id);
  if (owner == accounts_.end()) return;
  if (dice_.chance(500'000)) return suspend_account(*owner);
  ApiExchange exchange = as_user(owner->id);
  exchange.conversation = group;
  set_new_key(exchange);
  auto& request = exchange.prepare<api::RemoveMemberRequest>(Operation::remove_member);
  request.set_conversation(group.hex());
  request.set_user(absl::StrCat("id:", owner->id.value()));
  clients_.call(exchange);
}

}  // namespace chasqui::sim
