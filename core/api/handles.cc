#include "core/api/handles.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/points.h"
#include "core/shard/embedded.h"
#include "core/shard/records.h"

namespace chasqui::api {
namespace {

// The time that a concurrent sign-up gets for its second step before it is cancelled.
constexpr std::int64_t reservation_grace_ms = 500;

UserId user_beside_handle(Call& call, const std::string& handle) {
  constexpr std::uint64_t random_bits = (std::uint64_t{1} << 53) - 1;
  const ShardId wanted = shard_of_handle(handle, call.shards());
  for (;;) {
    const UserId user(call.random().next_64() & random_bits);
    if (is_valid(user) && shard_of(user, call.shards()) == wanted) return user;
  }
}

// Gives a concurrent sign-up time to finish. Its account can still be created just after this check.
Task<bool> gets_account_soon(Call& call, UserId holder) {
  if (!holder || is_in_first_cell(holder, call.shards())) co_return bool{holder};
  if (CHASQUI_MAYBE("account_created_after_check")) co_return false;
  const bool has_account = co_await has_had_account(call, holder);
  if (has_account) co_return true;
  co_await call.sleep(reservation_grace_ms);
  const bool has_finished = co_await has_had_account(call, holder);
  co_return has_finished;
}

// Returns false if the holder's account exists after all. Otherwise it can never be created.
Task<bool> cancel_reservation(Call& call, UserId holder) {
  CHASQUI_ASSERT(!is_in_first_cell(holder, call.shards()),
                 "an account of cell 0 is created together with its username");
  CHASQUI_MARK("reservation_cancelled");
  records::Record record;
  record.set_marker(true);
  co_await call.ask(
      write_record(shard::cancelled_key(shard_of(holder, call.shards()), holder), record.SerializeAsString()));
  const bool was_faster = co_await has_had_account(call, holder);
  co_return !was_faster;
}

}  // namespace

state::Cell cell_for_new_account(Call& call) {
  std::vector<const state::Cell*> open;
  for (const state::Cell& cell : call.cells().all()) {
    if (wire::is_open(cell)) open.push_back(&cell);
  }
  const auto is_remote = [&](const state::Cell* cell) { return cell->region() != call.context.region; };
  if (!std::ranges::all_of(open, is_remote)) std::erase_if(open, is_remote);
  if (open.size() < 2) return open.empty() ? call.cells().all().front() : *open.front();
  std::uint64_t shards = 0;
  for (const state::Cell* cell : open) shards += cell->shards();
  std::uint64_t chosen = call.random().below(shards);
  auto cell = open.begin();
  while (chosen >= (*cell)->shards()) chosen -= (*cell++)->shards();
  return **cell;
}

absl::Status check_unreserved(const std::string& handle) {
  if (!handle.starts_with(shard::embedded_handle_prefix)) return absl::OkStatus();
  return absl::InvalidArgumentError("usernames that begin with guest__ are reserved for guests: choose another");
}

Task<UserId> new_user_id(Call& call, state::Cell cell, const std::string& handle) {
  if (cell.number() == 0) co_return user_beside_handle(call, handle);
  // These IDs have few enough random bits to collide, and a reservation for a used ID would name the wrong account.
  for (;;) {
    const UserId user = user_in_cell(CellId(cell.number()), cell.shards(), call.random().next_64());
    const bool is_used = co_await has_had_account(call, user);
    if (!is_used) co_return user;
  }
}

Task<UserId> holder_of_handle(Call& call, const std::string& handle) {
  Query query(shard_of_handle(handle, call.shards()));
  query.account = OwnerOf{handle};
  const Result result = co_await call.ask(std::move(query));
  co_return is_valid(result.user) ? result.user : UserId();
}

Task<bool> has_had_account(Call& call, UserId holder) {
  if (is_in_first_cell(holder, call.shards())) co_return bool{holder};
  std::vector<std::string> wanted;
  wanted.push_back(account_key(call, holder));
  wanted.push_back(shard::deleted_key(shard_of(holder, call.shards()), holder));
  const RowMap rows = co_await get_rows(call, wanted);  // one shard, and therefore one snapshot
  co_return !rows.empty();
}

Task<UserId> owner_of_handle(Call& call, const std::string& handle) {
  const UserId holder = co_await holder_of_handle(call, handle);
  const bool is_owner = co_await has_had_account(call, holder);
  co_return is_owner ? holder : UserId();
}

Task<UserId> claim_handle(Call& call, const std::string& handle, UserId user) {
  const UserId wanted = is_in_first_cell(user, call.shards()) ? UserId() : user;
  if (!wanted && !call.cells().has_added()) co_return UserId();
  for (int round = 0; round < handle_rounds_max; ++round) {
    const UserId holder = co_await holder_of_handle(call, handle);
    if (holder == wanted) co_return UserId();
    const bool is_taken = co_await gets_account_soon(call, holder);
    if (is_taken) co_return holder;
    if (holder) {
      const bool is_cancelled = co_await cancel_reservation(call, holder);
      if (!is_cancelled) co_return holder;
    }
    Query query(shard_of_handle(handle, call.shards()));
    log::ReserveHandle& reserve = *query.body.mutable_command()->mutable_reserve_handle();
    reserve.set_handle(handle);
    reserve.set_user(wanted.value());
    reserve.set_replaces(holder.value());
    const Result result = co_await call.try_ask(std::move(query));
    if (result.ok()) {
      CHASQUI_MARK("handle_reserved");
      co_return UserId();
    }
    if (result.code() != client::ALREADY_EXISTS) co_await call.fail(result.frame.error());
  }
  co_await give_up_on_handle(call, handle);
  co_return UserId();
}

Task<> give_up_on_handle(Call& call, const std::string& handle) {
  co_await call.fail(client::ABORTED, "other requests keep registering the handle " + handle + ": try again");
}

}  // namespace chasqui::api
