// What logins and registrations ask of a shard: who has that handle, and by which password they log in.
#include "core/base/keys.h"
#include "core/node/requests/requests.h"

namespace chasqui::requests {

void owner_of(Service& node, Now now, Shard& shard, const Asker& asker, const std::string& handle, Outputs& out) {
  node.read_fresh(
      now, shard, asker, {RangeRead::row(keys::handle(shard.id, handle))},
      [&node, asker](Now then, ReadDone& done, Outputs& more) {
        node.respond(then, asker, HandleOwner{UserId(parsed_or_empty<state::Handle>(done, 0).user())}, more);
      },
      out);
}

void credential_of(Service& node, Now now, Shard& shard, const Asker& asker, UserId user, Outputs& out) {
  node.read_fresh(
      now, shard, asker, {RangeRead::row(keys::account(shard.id, user))},
      [&node, asker](Now then, ReadDone& done, Outputs& more) {
        const auto account = parsed_or_empty<state::Account>(done, 0);
        node.respond(then, asker,
                     Credential{account.credential(), account.security().totp().is_confirmed(),
                                account.security().is_suspended()},
                     more);
      },
      out);
}

}  // namespace chasqui::requests
