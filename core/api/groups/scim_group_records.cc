#include "core/api/groups/scim_group_records.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/api/commit.h"
#include "core/api/handlers.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/shard/group_work.h"

namespace chasqui::api {
namespace {

std::string scim_name_key(UserId bot, const std::string& display_name) {
  return shard::record_key(
      ShardId(0), Table::GroupRules,
      "name/" + secret_hash(shard::big_endian_64(bot.value()) + absl::AsciiStrToLower(display_name)));
}

std::string name_key_of(const records::ScimGroup& group) {
  return group.bot() == 0 || group.is_deleted() ? "" : scim_name_key(UserId(group.bot()), group.display_name());
}

ConversationId group_in_name_record(const std::string& row) {
  return ConversationId::parse(decode<records::Record>(row).group()).value_or(ConversationId());
}

// Moves the group's entry in the index of names, which may replace that of a deleted conversation.
Task<> add_scim_name_writes(Call& call, const StoredScimGroup& known, const records::ScimGroup& wanted,
                            Query& transaction) {
  const std::string old_key = name_key_of(known.group);
  const std::string new_key = name_key_of(wanted);
  if (old_key == new_key) co_return;
  if (!old_key.empty()) {
    const std::string old_row = co_await get_row(call, old_key);
    if (group_in_name_record(old_row) == known.id) add_write(transaction, old_key, "", &old_row);
  }
  if (new_key.empty()) co_return;
  const std::string row = co_await get_row(call, new_key);
  const StoredScimGroup holder = co_await read_scim_group(call, group_in_name_record(row));
  const bool is_taken = co_await is_visible_scim_group(call, UserId(wanted.bot()), holder);
  if (is_taken && holder.id != known.id)
    co_await call.fail(client::ALREADY_EXISTS, "this SCIM client already has a group named " + wanted.display_name() +
                                                   ": update that group, or choose another name");
  records::Record record;
  record.set_group(known.id.str());
  add_write(transaction, new_key, record.SerializeAsString(), &row);
}

}  // namespace

Task<StoredScimGroup> read_scim_group(Call& call, ConversationId id) {
  const std::string row = co_await get_row(call, shard::scim_group_key(id.bytes()));
  StoredScimGroup known{id, row, decode<records::Record>(row).scim_group()};
  co_return known;
}

Task<StoredScimGroup> find_scim_group(Call& call, UserId bot, const std::string& display_name) {
  const std::string row = co_await get_row(call, scim_name_key(bot, display_name));
  StoredScimGroup known = co_await read_scim_group(call, group_in_name_record(row));
  co_return known;
}

ScimGroupScan::ScimGroupScan(UserId bot) : bot_(bot), scan_(shard::scim_group_key(""), 64) {}

Task<std::vector<StoredScimGroup>> ScimGroupScan::next(Call& call) {
  const peer::ApiRows page = co_await scan_.next(call);
  std::vector<StoredScimGroup> groups;
  for (const peer::StateRow& row : page.rows()) {
    const auto id = ConversationId::parse(row.key().substr(shard::scim_group_key("").size()));
    StoredScimGroup known{id.value_or(ConversationId()), row.value(),
                          decode<records::Record>(row.value()).scim_group()};
    if (known.client() == bot_) groups.push_back(std::move(known));
  }
  co_return groups;
}

bool awaits_creation(const StoredScimGroup& known, const ManagedGroupRow& conversation) {
  return conversation.row.creator() == 0 && known.id.is_group_of(known.client());
}

Task<bool> is_visible_scim_group(Call& call, UserId bot, const StoredScimGroup& known) {
  if (known.client() != bot) co_return false;
  const ManagedGroupRow conversation = co_await read_managed_group(call, known.id);
  co_return conversation.exists() || awaits_creation(known, conversation);
}

Task<bool> try_store_scim_group(Call& call, const StoredScimGroup& known, records::ScimGroup wanted,
                                const char* action) {
  CHASQUI_ASSERT(known.id.is_group() && wanted.bot() != 0 && std::ranges::is_sorted(wanted.members()),
                 "a SCIM group has a client, and its members are in order");
  if (wanted.SerializeAsString() == known.group.SerializeAsString()) co_return true;
  if (known.stored.empty()) wanted.set_created_ms(call.now().wall.ms);
  wanted.set_modified_ms(call.now().wall.ms);
  records::Record record;
  *record.mutable_scim_group() = wanted;
  Query query = write_record(shard::scim_group_key(known.id.bytes()), record.SerializeAsString(), &known.stored);
  co_await add_scim_name_writes(call, known, wanted, query);
  record.mutable_group_work()->set_version(call.random().next_64());
  add_write(query, shard::scim_group_work_key(known.id.bytes()), record.SerializeAsString());
  add_audit(call, query, action, known.id.hex(), wanted.display_name());
  const bool is_stored = co_await try_commit(call, std::move(query));
  co_return is_stored;
}

Task<bool> await_scim_group(Call& call, ConversationId id) {
  const std::vector<std::string> wanted(1, shard::scim_group_work_key(id.bytes()));
  const MonoTime deadline = call.now().mono + seconds(10);
  for (std::int64_t pause_ms = 10; call.now().mono < deadline; ++pause_ms) {
    const RowMap pending = co_await get_rows(call, wanted, true);
    if (pending.empty()) co_return true;
    co_await call.sleep(pause_ms);
  }
  co_return false;
}

// A provider sends one request for each new member, and many of them at once.
Task<> pace_scim_attempt(Call& call, int round) {
  constexpr int rounds_max = 32;
  if (round == rounds_max) co_await call.fail(client::ABORTED, "other requests keep changing this group: try again");
  if (round > 0) co_await call.sleep(static_cast<std::int64_t>(call.random().below(20)) * round);
}

Task<> drop_from_scim_groups(Call& call, UserId bot, UserId user) {
  if (call.context.level < levels::scim_lifecycle) co_return;
  for (ScimGroupScan scan(bot); !scan.is_done();) {
    std::vector<StoredScimGroup> page = co_await scan.next(call);
    for (StoredScimGroup& known : page) {
      for (int round = 0; known.client() == bot && std::ranges::binary_search(known.group.members(), user.value());
           ++round) {
        co_await pace_scim_attempt(call, round);
        records::ScimGroup wanted = known.group;
        wanted.mutable_members()->erase(std::ranges::find(wanted.members(), user.value()));
        co_await try_store_scim_group(call, known, wanted, "scim.group_update");
        StoredScimGroup current = co_await read_scim_group(call, known.id);
        known = std::move(current);
      }
    }
  }
}

}  // namespace chasqui::api
