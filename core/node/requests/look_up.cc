// Who has that handle, or that id? And what do they show of themselves: name and picture, to those who may see them.
#include <utility>
#include <vector>

#include "core/base/keys.h"
#include "core/node/requests/account_traces.h"
#include "core/node/requests/requests.h"
#include "core/shard/access.h"
#include "core/shard/profile.h"

namespace chasqui::requests {
namespace {

// A handle is never given up, so it proves that the account has existed.
void refuse_missing_user(Service& node, Now now, const RequestPtr& request, UserId user, Outputs& out) {
  node.read_for(
      now, request->asker, account_traces(node.router().of_user(user).shard, user),
      [&node, request](Now then, ReadDone& traces, Outputs& more) {
        if (request->frame.lookup().handle().empty() && !has_traces(traces))
          return node.refuse(then, request->asker, client::NOT_FOUND, nobody, more);
        node.respond(then, request->asker, as_refusal(shard::account_deleted()), more);
      },
      out);
}

void tell_profile(Service& node, Now now, Shard& shard, const RequestPtr& request, UserId user, Outputs& out) {
  const bool is_asked_well = is_valid(user) && is_valid(request->user);
  if (!is_asked_well) return node.refuse(now, request->asker, client::NOT_FOUND, nobody, out);
  if (user == server_user) {
    client::ServerFrame frame;
    frame.mutable_profile()->set_user(user.value());
    frame.mutable_profile()->set_handle(server_handle);
    return node.respond(now, request->asker, std::move(frame), out);
  }
  const ConversationId both = ConversationId::direct(user, request->user);
  std::vector<RangeRead> rows{RangeRead::row(keys::account(shard.id, user)),
                              RangeRead::row(keys::index(shard.id, user, both))};
  if (request->frame.lookup().picture()) rows.push_back(RangeRead::row(keys::picture(shard.id, user)));
  node.read_fresh(
      now, shard, request->asker, std::move(rows),
      [&node, request, user](Now then, ReadDone& done, Outputs& outputs) {
        const auto account = parsed<state::Account>(done, 0);
        if (!account) return refuse_missing_user(node, then, request, user, outputs);
        client::ServerFrame frame;
        client::Profile& profile = *frame.mutable_profile();
        profile.set_user(user.value());
        profile.set_handle(account->handle());
        profile.set_is_bot(account->security().is_bot());
        profile.set_is_guest(shard::is_embedded(*account));
        profile.set_is_suspended(account->security().is_suspended());
        if (user == request->user || shard::shows_profile(*account, parsed_or_empty<state::Index>(done, 1))) {
          profile.set_name(account->name());
          profile.set_picture_hash(account->picture_hash());
          const bool has_picture = done.results.size() > 2 && !done.results[2].rows.empty();
          if (has_picture) profile.set_picture(std::move(done.results[2].rows[0].value));
        }
        node.respond(then, request->asker, std::move(frame), outputs);
      },
      out);
}

// The user's shard answers as if it were asked for the ID, so a mere reservation of the handle is not found.
void forward_lookup(Service& node, Now now, const RequestPtr& request, UserId user, Outputs& out) {
  client::ClientFrame frame = request->frame;
  frame.mutable_lookup()->clear_handle();
  frame.mutable_lookup()->set_user(user.value());
  peer::ApiQuery query;
  query.set_user(request->user.value());
  query.set_frame(frame.SerializeAsString());
  const auto respond = [&node, asker = request->asker](Now then, Outcome& outcome, Outputs& more) {
    node.respond(then, asker, std::move(outcome), more);
  };
  node.ask_shard(now, node.router().of_user(user).shard, request->deadline, {std::move(query), respond}, out);
}

}  // namespace

void look_up(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::Lookup& look_up = request->frame.lookup();
  if (look_up.handle().empty()) return tell_profile(node, now, shard, request, UserId(look_up.user()), out);
  node.read_fresh(
      now, shard, request->asker, {RangeRead::row(keys::handle(shard.id, look_up.handle()))},  // folded by the gateway
      [&node, &shard, request](Now then, ReadDone& done, Outputs& outputs) {
        const auto claim = parsed<state::Handle>(done, 0);
        const UserId user(claim ? claim->user() : 0);
        if (!is_in_first_cell(user, node.router().shards())) return forward_lookup(node, then, request, user, outputs);
        tell_profile(node, then, shard, request, user, outputs);
      },
      out);
}

}  // namespace chasqui::requests
