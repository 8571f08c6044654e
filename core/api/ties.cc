#include "core/api/ties.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/shard/group.h"
#include "core/shard/group_grants.h"

namespace chasqui::api {
namespace {

using confinement::Tie;

// A client can hear of a new conversation, for example from its backend, just before its user's index does.
constexpr Duration index_lag = milliseconds(100);
constexpr std::uint32_t few_conversations = 8;
constexpr std::uint32_t ids_per_page = 32;

std::uint64_t last_seq_of(const state::Interval& interval) {
  return interval.left() == 0 ? std::numeric_limits<std::uint64_t>::max() : interval.left();
}

bool appears_to(const shard::Intervals& reader, const shard::Intervals& other) {
  return std::ranges::any_of(reader, [&](const state::Interval& seen) {
    return std::ranges::any_of(other, [&](const state::Interval& stay) {
      return stay.joined() <= last_seq_of(seen) && seen.from() <= last_seq_of(stay);
    });
  });
}

// These remove from `users` those with whom the conversation gives the caller the tie.
Task<> drop_group_ties(Call& call, ConversationId id, Tie needed, std::vector<UserId>& users) {
  const ShardId home = shard_of(id, call.shards());
  const UserId guest = call.caller.id;
  std::vector<std::string> wanted;
  wanted.push_back(keys::group(home, id));
  if (needed == Tie::Past) {
    wanted.push_back(keys::former(home, id, guest));
    for (const UserId user : users) wanted.push_back(keys::former(home, id, user));
  }
  RowMap rows = co_await get_rows(call, wanted);
  const auto group = decode<state::Group>(rows[wanted.front()]);
  const auto intervals_of = [&](UserId user) -> shard::Intervals {
    if (const state::Member* member = shard::find_member(group, user)) return member->intervals();
    return decode<state::FormerMember>(rows[keys::former(home, id, user)]).intervals();
  };
  const state::GroupInvitation* invitation = shard::find_invitation(group, guest);
  std::erase_if(users, [&](UserId user) {
    if (needed == Tie::Member)
      return !id.is_group_of(guest) && shard::find_member(group, guest) != nullptr &&
             shard::find_member(group, user) != nullptr;
    return appears_to(intervals_of(guest), intervals_of(user)) ||
           (invitation != nullptr && UserId(invitation->by()) == user);
  });
}

Task<> drop_direct_tie(Call& call, ConversationId id, Tie needed, std::vector<UserId>& users) {
  const UserId other = id.other_than(call.caller.id);
  if (std::ranges::count(users, other) == 0) co_return;
  const std::string row = co_await get_row(call, keys::header(shard_of(id, call.shards()), id));
  const auto header = decode<state::Header>(row);
  if (confinement::direct_tie({call.caller.id, call.confined_to}, other, &header) >= needed) std::erase(users, other);
}

Task<> drop_ties(Call& call, ConversationId id, Tie needed, std::vector<UserId>& users) {
  if (users.empty()) co_return;
  if (!id.is_group()) co_await drop_direct_tie(call, id, needed, users);
  if (id.is_group() && needed != Tie::Direct) co_await drop_group_ties(call, id, needed, users);
}

struct IndexPage {
  std::vector<ConversationId> ids;  // ascending
  bool has_more = false;
};

// The conversations in a user's index whose IDs sort at or after `from`. A shard that is down yields nullopt for
// another user, and fails the call for the caller.
Task<std::optional<IndexPage>> read_index(Call& call, UserId user, std::string from, std::uint32_t limit) {
  std::string prefix = keys::index(shard_of(user, call.shards()), user, ConversationId());
  prefix.resize(prefix.size() - sizeof(ConversationId));
  std::vector<Query> query;
  query.push_back(range_query(prefix + from, keys::prefix_end(prefix), limit));
  const bool is_own = user == call.caller.id;
  const std::vector<Result> results = co_await call.try_ask_all(std::move(query), is_own ? 0 : 1'000);
  const Result& result = results.front();
  if (!result.ok() && is_own) co_await call.fail(result.frame.error());
  if (!result.ok()) co_return std::nullopt;
  IndexPage page{{}, result.rows.more()};
  for (const peer::StateRow& row : result.rows.rows())
    page.ids.push_back(ConversationId::parse(row.key().substr(prefix.size())).value_or(ConversationId()));
  co_return page;
}

// Intersects the groups in both indexes. Each skips ahead to the other, so the cost depends on the smaller one. If the
// other user's shard is down, each of the caller's groups is a candidate, which gives the same result.
Task<> drop_common_group_tie(Call& call, UserId other, Tie needed, std::vector<UserId>& users) {
  UserId compared = other;
  for (std::string from(1, first_group_byte);;) {
    const std::optional<IndexPage> theirs = co_await read_index(call, compared, from, ids_per_page);
    if (!theirs) compared = call.caller.id;
    if (!theirs) continue;
    if (theirs->ids.empty()) co_return;
    const std::optional<IndexPage> read =
        co_await read_index(call, call.caller.id, theirs->ids.front().str(), ids_per_page);
    const IndexPage own = read.value_or(IndexPage());
    for (const ConversationId& id : own.ids) {
      if (std::ranges::binary_search(theirs->ids, id)) co_await drop_group_ties(call, id, needed, users);
      if (std::ranges::count(users, other) == 0) co_return;
    }
    const auto beyond = std::ranges::upper_bound(own.ids, theirs->ids.back());
    if (own.ids.empty() || (beyond == own.ids.end() ? !own.has_more : !theirs->has_more)) co_return;
    const std::string next = beyond == own.ids.end() ? own.ids.back().str() + '\0' : beyond->str();
    CHASQUI_ASSERT(next > from, "each round advances in both indexes");
    from = next;
  }
}

Task<> drop_indexed_ties(Call& call, Tie needed, std::vector<UserId>& users) {
  const UserId guest = call.caller.id;
  const std::optional<IndexPage> first = co_await read_index(call, guest, "", few_conversations);
  if (first && !first->has_more) {
    for (const ConversationId& id : first->ids) co_await drop_ties(call, id, needed, users);
    co_return;
  }
  const std::vector<UserId> asked = users;
  for (const UserId other : asked) {
    if (!is_valid(other) || std::ranges::count(users, other) == 0) continue;
    const ConversationId direct = ConversationId::direct(guest, other);
    const std::string entry = co_await get_row(call, keys::index(shard_of(guest, call.shards()), guest, direct));
    if (!entry.empty()) co_await drop_direct_tie(call, direct, needed, users);
    if (needed != Tie::Direct && std::ranges::count(users, other) > 0)
      co_await drop_common_group_tie(call, other, needed, users);
  }
}

// Either index may not list a new membership yet. Sync lists the recently active conversations first, and includes the
// updates that the caller's index has yet to commit, which have no version.
Task<> drop_recent_ties(Call& call, Tie needed, std::vector<UserId>& users) {
  if (users.empty()) co_return;
  client::ClientFrame frame;
  frame.mutable_sync();
  const Result page = co_await call.ask(frame_query(call, shard_of(call.caller.id, call.shards()), frame));
  std::uint32_t position = 0;
  for (const client::IndexEntry& entry : page.frame.sync().entries()) {
    const ConversationId id = ConversationId::parse(entry.conversation()).value_or(ConversationId());
    if (position++ < few_conversations || entry.version() == 0) co_await drop_ties(call, id, needed, users);
  }
}

}  // namespace

Task<std::vector<UserId>> find_outsiders(Call& call, std::vector<UserId> users, Tie needed, MonoTime asked_at) {
  std::erase_if(users, [&](UserId user) {
    return !call.confined_to || confinement::direct_tie({call.caller.id, call.confined_to}, user, nullptr) >= needed;
  });
  if (!users.empty()) co_await drop_indexed_ties(call, needed, users);
  co_await drop_recent_ties(call, needed, users);
  const Duration lag = asked_at + index_lag - call.now().mono;
  if (users.empty() || lag.ns <= 0) co_return users;
  co_await call.sleep(lag.ns / 1'000'000);
  co_await drop_recent_ties(call, needed, users);
  co_return users;
}

Task<bool> is_hidden_from_caller(Call& call, UserId user) {
  if (!call.confined_to) co_return false;
  std::vector<UserId> users(1, user);
  const std::vector<UserId> outsiders = co_await find_outsiders(call, std::move(users), Tie::Past, call.now().mono);
  co_return !outsiders.empty();
}

}  // namespace chasqui::api
