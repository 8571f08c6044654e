// Checks the authorities of a grant for the file routes and for Hello. core/api/issuers.h does the same for handlers.
#include <functional>
#include <utility>

#include "core/base/keys.h"
#include "core/node/requests/requests.h"
#include "core/shard/access.h"

namespace chasqui::requests {

void with_authorities(Service& node, Now now, const Asker& asker, AuthorityList unchecked, const shard::Refused& ended,
                      const std::function<void(Now, bool is_confined, Outputs&)>& then, Outputs& out) {
  if (unchecked.empty()) return then(now, false, out);
  const state::Authority authority = unchecked[0];
  unchecked.DeleteSubrange(0, 1);
  const UserId user(authority.user());
  const ShardId shard = node.router().of_user(user).shard;
  peer::ApiQuery query;
  query.mutable_get()->add_keys(keys::account(shard, user));
  const auto next = [&node, asker, authority, unchecked, ended, then](Now later, Outcome& outcome, Outputs& more) {
    const auto* found = std::get_if<peer::ApiRows>(&outcome);
    if (found == nullptr)
      return node.refuse(later, asker, client::UNAVAILABLE, "the grant's issuer cannot be checked: try again", more);
    state::Account account;
    if (found->rows().empty() || !account.ParseFromString(found->rows(0).value()) || !shard::holds(authority, account))
      return node.respond(later, asker, as_refusal(ended), more);
    if (unchecked.empty()) return then(later, shard::is_confined(account), more);
    with_authorities(node, later, asker, unchecked, ended, then, more);
  };
  node.ask_shard(now, shard, now.mono + limit_ms(node.limits().deadline_ms_max), {std::move(query), next}, out);
}

}  // namespace chasqui::requests
