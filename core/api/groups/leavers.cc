// The job that flags suspended and deleted users in their direct conversations (core/shard/leavers.h).
//
// A record is removed after its flags are set, and only if it has not been written again in the meantime. A new leader
// may therefore repeat some flags, but skips none.
#include "core/api/groups/leavers.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/api/entry_points.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/shard/leavers.h"

namespace chasqui::api {
namespace {

constexpr std::uint32_t flags_per_round = 64;

void add_flag(const Call& call, const ConversationId& conversation, UserId user, std::vector<Query>& flags) {
  if (!conversation.has_direct_member(user) || conversation.is_with_oneself()) return;
  log::FlagLeaver& flag =
      *flags.emplace_back(shard_of(conversation, call.shards())).body.mutable_command()->mutable_flag_leaver();
  flag.set_conversation(conversation.str());
  flag.set_user(user.value());
}

Task<bool> try_flags(Call& call, std::vector<Query> flags) {
  const std::vector<Result> results = co_await call.try_ask_all(std::move(flags), 2'000);
  co_return std::ranges::all_of(results, &Result::ok);
}

// `name` is a user and optionally a conversation. Returns false if a shard is down, after flagging in all others.
Task<bool> flag_user(Call& call, ShardId shard, const std::string& name) {
  if (name.size() < sizeof(std::uint64_t)) co_return true;
  const UserId user(first_8(name));
  if (const auto only = ConversationId::parse(name.substr(sizeof(std::uint64_t)))) {
    std::vector<Query> flags;
    add_flag(call, *only, user, flags);
    const bool is_flagged = co_await try_flags(call, std::move(flags));
    co_return is_flagged;
  }
  std::string prefix = keys::index(shard, user, ConversationId());
  prefix.resize(prefix.size() - sizeof(ConversationId));
  bool is_complete = true;
  for (Scan scan(prefix, flags_per_round); !scan.is_done() && scan.position() < prefix + first_group_byte;) {
    const peer::ApiRows page = co_await scan.next(call);
    std::vector<Query> flags;
    for (const peer::StateRow& row : page.rows()) {
      if (const auto key = keys::parse(row.key())) add_flag(call, key->conversation, user, flags);
    }
    const bool is_flagged = co_await try_flags(call, std::move(flags));
    is_complete = is_complete && is_flagged;
  }
  co_return is_complete;
}

// Returns false if some work remains.
Task<bool> flag_recent_leavers(Call& call, ShardId shard) {
  std::string prefix = shard::leaver_work_key(shard, UserId());
  prefix.resize(prefix.size() - sizeof(std::uint64_t));
  bool is_complete = true;
  for (Scan scan(prefix, flags_per_round); !scan.is_done();) {
    const peer::ApiRows page = co_await scan.next(call);
    for (const peer::StateRow& row : page.rows()) {
      const std::string name = row.key().substr(prefix.size());
      const bool is_flagged = co_await flag_user(call, shard, name);
      is_complete = is_complete && is_flagged;
      if (!is_flagged) continue;
      const Result removal = co_await call.try_ask(write_record(row.key(), "", &row.value()));
      is_complete = is_complete && removal.ok();
    }
  }
  co_return is_complete;
}

// Until a member's shard has reached the level, it creates no work for a suspension, nor for a conversation that begins
// after the survey. `risen` counts the shards that are known to have reached it. Later cells begin above the level.
Task<bool> have_all_shards_risen(Call& call, std::uint32_t& risen) {
  for (; risen < call.shards().value; ++risen) {
    const std::string key = keys::numbers(ShardId(risen));
    const std::string numbers = co_await get_row(call, key);
    if (decode<state::Shard>(numbers).feature_level() < levels::organizations) co_return false;
  }
  co_return true;
}

// Returns false if a shard is down.
Task<bool> flag_members(Call& call, const std::vector<ConversationId>& conversations) {
  std::vector<std::string> accounts;
  for (const ConversationId& conversation : conversations) {
    for (const UserId user : {conversation.lower(), conversation.higher()}) accounts.push_back(account_key(call, user));
  }
  RowMap rows = co_await get_rows(call, accounts);
  std::vector<Query> flags;
  for (const ConversationId& conversation : conversations) {
    for (const UserId user : {conversation.lower(), conversation.higher()}) {
      const std::string& row = rows[account_key(call, user)];
      if (row.empty() || decode<state::Account>(row).security().is_suspended())
        add_flag(call, conversation, user, flags);
    }
  }
  const bool is_flagged = co_await try_flags(call, std::move(flags));
  co_return is_flagged;
}

enum class SurveyStep : std::uint8_t { Done, Advanced, Blocked };

// Checks the shard's next conversations. The index of a leaver from before the upgrade cannot be used, because it omits
// the conversations that began after a deletion.
Task<SurveyStep> survey_conversations(Call& call, ShardId shard, std::uint32_t& risen) {
  const std::string key = shard::leaver_survey_key(shard);
  const std::string stored = co_await get_row(call, key);
  if (stored.empty()) co_return SurveyStep::Done;
  const bool can_begin = co_await have_all_shards_risen(call, risen);
  if (!can_begin) co_return SurveyStep::Blocked;
  auto record = decode<records::Record>(stored);
  const std::string prefix = keys::conversations_begin(shard);
  Scan scan(prefix, 1);
  scan.skip_to(record.surveyed_to());
  const auto is_at_end = [&] { return scan.is_done() || scan.position() >= prefix + first_group_byte; };
  std::vector<ConversationId> conversations;
  while (!is_at_end() && conversations.size() < flags_per_round) {
    const peer::ApiRows page = co_await scan.next(call);
    const auto found = page.rows().empty() ? std::nullopt : keys::parse(page.rows(0).key());
    if (!found) continue;
    scan.skip_to(keys::prefix_end(prefix + found->conversation.str()));
    if (!found->conversation.is_group()) conversations.push_back(found->conversation);
  }
  const bool is_flagged = co_await flag_members(call, conversations);
  if (!is_flagged) co_return SurveyStep::Blocked;
  CHASQUI_ASSERT(is_at_end() || scan.position() > record.surveyed_to(), "a survey that continues has advanced");
  record.set_surveyed_to(scan.position());
  const std::string next = is_at_end() ? std::string() : record.SerializeAsString();
  co_await call.ask(write_record(key, next, &stored));
  co_return next.empty() ? SurveyStep::Done : SurveyStep::Advanced;
}

}  // namespace

Task<> flag_leavers(Call& call, ShardId shard) {
  std::uint32_t risen = 0;
  for (;;) {
    const bool is_complete = co_await flag_recent_leavers(call, shard);
    const SurveyStep step = co_await survey_conversations(call, shard, risen);
    if (is_complete && step == SurveyStep::Done) co_return;
    const std::int64_t pause_ms = !is_complete ? 2'000 : step == SurveyStep::Blocked ? 250 : 20;
    co_await call.sleep_until_woken(call.now().mono + milliseconds(pause_ms));
  }
}

Task<> await_leaver_flags(Call& call, UserId user) {
  const std::vector<std::string> work{shard::leaver_work_key(shard_of(user, call.shards()), user)};
  const MonoTime deadline = call.now().mono + seconds(1);
  for (std::int64_t pause_ms = 2; call.now().mono < deadline; pause_ms = std::min<std::int64_t>(2 * pause_ms, 100)) {
    const RowMap rows = co_await get_rows(call, work, true);
    if (rows.empty()) co_return;
    co_await call.sleep(pause_ms);
  }
}

}  // namespace chasqui::api
