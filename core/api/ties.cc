#include "core/api/ties.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "core/api/rows.h"
#include "core/shard/group.h"
#include "core/shard/group_grants.h"

namespace chasqui::api {
namespace {

using confinement::Tie;

// A client can hear of a new conversation, for example from its backend, just before its user's index does.
constexpr Duration index_lag = milliseconds(100);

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

// Sync lists the recently active conversations first, and includes updates that the index has yet to commit.
Task<> drop_indexed_ties(Call& call, Tie needed, std::vector<UserId>& users) {
  client::ClientFrame frame;
  frame.mutable_sync();
  while (!users.empty()) {
    const Result page = co_await call.ask(frame_query(call, shard_of(call.caller.id, call.shards()), frame));
    for (const client::IndexEntry& entry : page.frame.sync().entries()) {
      const ConversationId id = ConversationId::parse(entry.conversation()).value_or(ConversationId());
      if (!id.is_group()) co_await drop_direct_tie(call, id, needed, users);
      if (id.is_group() && needed != Tie::Direct) co_await drop_group_ties(call, id, needed, users);
      if (users.empty()) co_return;
    }
    if (page.frame.sync().next_below() == 0) co_return;
    frame.mutable_sync()->set_below_version(page.frame.sync().next_below());
  }
}

}  // namespace

Task<std::vector<UserId>> find_outsiders(Call& call, std::vector<UserId> users, Tie needed, MonoTime asked_at) {
  std::erase_if(users, [&](UserId user) {
    return !call.confined_to || confinement::direct_tie({call.caller.id, call.confined_to}, user, nullptr) >= needed;
  });
  const Duration lag = asked_at + index_lag - call.now().mono;
  co_await drop_indexed_ties(call, needed, users);
  if (users.empty() || lag.ns <= 0) co_return users;
  co_await call.sleep(lag.ns / 1'000'000);
  co_await drop_indexed_ties(call, needed, users);
  co_return users;
}

Task<bool> is_hidden_from_caller(Call& call, UserId user) {
  if (!call.confined_to) co_return false;
  std::vector<UserId> users(1, user);
  const std::vector<UserId> outsiders = co_await find_outsiders(call, std::move(users), Tie::Past, call.now().mono);
  co_return !outsiders.empty();
}

}  // namespace chasqui::api
