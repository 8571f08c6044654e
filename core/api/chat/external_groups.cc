#include "core/api/chat/external_groups.h"

#include "absl/strings/str_cat.h"
#include "core/api/rows.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/records.h"

namespace chasqui::api {

Task<> require_application_level(Call& call) {
  if (call.context.level < levels::applications) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
}

// The group's ID is a hash, so no record is needed, and concurrent creations meet at one shard. A deleted group's ID is
// never used again, so each external ID stands for a series of them.
Task<ExternalGroup> find_external_group(Call& call, const std::string& external_id) {
  constexpr std::uint64_t generations_max = 100;
  for (std::uint64_t generation = 0; generation < generations_max; ++generation) {
    const Digest hash = blake2b_256("external group" + shard::big_endian_64(generation), external_id);
    const ConversationId id = ConversationId::group(call.caller.id, first_8(view(hash)));
    const std::string row = co_await get_row(call, keys::group(shard_of(id, call.shards()), id));
    ExternalGroup group{id, decode<state::Group>(row)};
    if (group.row.creator() == 0 || (group.exists() && group.row.external_id() == external_id)) co_return group;
  }
  co_await call.fail(client::FAILED_PRECONDITION,
                     absl::StrCat(generations_max, " groups with this external_id have been deleted: use another"));
  co_return ExternalGroup();
}

}  // namespace chasqui::api
