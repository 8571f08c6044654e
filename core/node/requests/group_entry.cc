// The requests of a user who is not yet a member: previewing a group, and declining an invitation.
//
// Both run at the user's shard, whose index says which invitation the user was shown. Its sender is the sender of that
// event. The group's own record may name another member, such as a blocked one who has repeated the invitation.
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/node/requests/requests.h"
#include "core/shard/gates.h"
#include "core/shard/group.h"
#include "core/shard/group_change.h"
#include "core/shard/group_grants.h"
#include "core/shard/records.h"

namespace chasqui::requests {
namespace {

using FetchedRows = std::map<std::string, std::string>;  // by key; it lacks the rows that do not exist

template <class Message>
Message fetched(const FetchedRows& rows, const std::string& key) {
  Message message;
  if (const auto row = rows.find(key); row != rows.end()) (void)message.ParseFromString(row->second);
  return message;
}

// Reads rows at the leader of `shard`. If that fails, it refuses the request instead of calling `then`.
void fetch_rows(Service& node, Now now, const RequestPtr& request, ShardId shard,
                const std::vector<std::string>& wanted, std::function<void(Now, const FetchedRows&, Outputs&)> then,
                Outputs& out) {
  peer::ApiQuery query;
  for (const std::string& key : wanted) query.mutable_get()->add_keys(key);
  const auto done = [&node, request, then = std::move(then)](Now later, Outcome& outcome, Outputs& more) {
    const auto* found = std::get_if<peer::ApiRows>(&outcome);
    if (found == nullptr)
      return node.refuse(later, request->asker, client::UNAVAILABLE, "the group cannot be read now: try again", more,
                         500);
    FetchedRows rows;
    for (const peer::StateRow& row : found->rows()) rows[row.key()] = row.value();
    then(later, rows, more);
  };
  node.ask_shard(now, shard, half_way(now, request->deadline), ShardAsk{std::move(query), done}, out);
}

// Checks what both requests require, and passes the user's index entry of the group to `then`.
void with_group_entry(Service& node, Now now, Shard& shard, const RequestPtr& request, const std::string& id,
                      std::function<void(Now, const ConversationId&, const state::Index&, Outputs&)> then,
                      Outputs& out) {
  const ConversationId group = ConversationId::parse(id).value_or(ConversationId());
  if (!group.is_group())
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT,
                       "invalid group ID: expected the 16-byte ID of a group", out);
  const auto read = [&node, &shard, request, group, then = std::move(then)](Now later, ReadDone& done, Outputs& more) {
    if (shard.machine.level() < levels::alerts)
      return node.refuse(later, request->asker, client::FAILED_PRECONDITION, shard::no_administration_yet, more);
    then(later, group, parsed_or_empty<state::Index>(done, 0), more);
  };
  node.read_fresh(now, shard, request->asker, {RangeRead::row(keys::index(shard.id, request->user, group))}, read, out);
}

// Every cause gets the same words, so that a stranger does not learn whether the group exists.
void refuse_preview(Service& node, Now now, const RequestPtr& request, Outputs& out) {
  client::GroupChange change;
  change.mutable_join();
  node.refuse(now, request->asker, client::PERMISSION_DENIED, shard::refusal_words(client::PERMISSION_DENIED, &change),
              out);
}

// As for a join, the link or invitation is void while its issuer is suspended or deleted. `issuer` is 0 if there is
// none to check.
void send_preview(Service& node, Now now, const RequestPtr& request, UserId issuer, const client::GroupPreview& preview,
                  Outputs& out) {
  client::ServerFrame frame;
  *frame.mutable_group_preview() = preview;
  if (!is_valid(issuer)) return node.respond(now, request->asker, std::move(frame), out);
  const ShardId home = node.router().of_user(issuer).shard;
  const std::string key = keys::account(home, issuer);
  const auto check = [&node, request, key, frame](Now then, const FetchedRows& rows, Outputs& more) {
    if (!rows.contains(key) || fetched<state::Account>(rows, key).security().is_suspended())
      return refuse_preview(node, then, request, more);
    node.respond(then, request->asker, frame, more);
  };
  fetch_rows(node, now, request, home, {key}, check, out);
}

void preview_link(Service& node, Now now, const RequestPtr& request, const state::Group& group, Outputs& out) {
  const bool is_member = shard::find_member(group, request->user) != nullptr;
  const state::Link* link =
      is_member
          ? nullptr
          : shard::working_link(group, request->user, request->frame.preview_group().secret(), LogTime{now.wall.ms});
  if (!is_member && link == nullptr) return refuse_preview(node, now, request, out);
  client::GroupPreview preview;
  preview.set_title(group.title());
  preview.set_member_count(static_cast<std::uint32_t>(group.members_size()));
  preview.set_asks_approval(link != nullptr && link->asks_approval());
  preview.set_is_member(is_member);
  preview.set_has_requested(shard::is_request(group, request->user.value()));
  send_preview(node, now, request, link == nullptr ? UserId() : UserId(link->by()), preview, out);
}

void preview_invitation(Service& node, Now now, const RequestPtr& request, const state::Group& group, UserId sender,
                        Outputs& out) {
  if (!shard::has_invitation(group, request->user)) return refuse_preview(node, now, request, out);
  client::GroupPreview preview;
  preview.set_title(group.title());
  preview.set_invited_by(sender.value());
  const state::GroupInvitation* record = shard::find_invitation(group, request->user);
  send_preview(node, now, request, record == nullptr ? UserId() : UserId(record->by()), preview, out);
}

void read_preview(Service& node, Now now, const RequestPtr& request, const ConversationId& id,
                  const state::Index& entry, Outputs& out) {
  const bool has_secret = !request->frame.preview_group().secret().empty();
  if (!has_secret && !shard::is_invitation(entry)) return refuse_preview(node, now, request, out);
  const ShardId home = node.router().of_conversation(id).shard;
  std::vector<std::string> wanted{keys::group(home, id)};
  if (!has_secret) wanted.push_back(keys::event(home, id, Seq(entry.invited())));
  const auto answer = [&node, request, wanted, has_secret](Now then, const FetchedRows& rows, Outputs& more) {
    const auto group = fetched<state::Group>(rows, wanted[0]);
    if (has_secret) return preview_link(node, then, request, group, more);
    preview_invitation(node, then, request, group, UserId(fetched<client::Event>(rows, wanted[1]).sender()), more);
  };
  fetch_rows(node, now, request, home, wanted, answer, out);
}

Outcome invitation_declined(const shard::Reply& /*reply*/) {
  client::ServerFrame frame;
  frame.mutable_invitation_declined();
  return frame;
}

void propose_decline(Service& node, Now now, Shard& shard, const RequestPtr& request, const ConversationId& id,
                     const state::Index& entry, Outputs& out) {
  if (entry.invited() <= entry.head())
    return node.refuse(now, request->asker, client::NOT_FOUND, shard::no_invitation, out);
  const ShardId home = node.router().of_conversation(id).shard;
  const Seq seq(entry.invited());
  const std::string key = keys::event(home, id, seq);
  const auto propose = [&node, &shard, request, id, seq, key](Now then, const FetchedRows& rows, Outputs& more) {
    log::Command command;
    log::Decline& decline = *command.mutable_decline();
    decline.set_user(request->user.value());
    decline.set_conversation(id.str());
    decline.set_seq(seq.value());
    decline.set_sender(fetched<client::Event>(rows, key).sender());
    node.propose_for(then, shard, request->asker, command, request->deadline, true, invitation_declined, more);
  };
  fetch_rows(node, now, request, home, {key}, propose, out);
}

}  // namespace

void preview_group(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto next = [&node, request](Now then, const ConversationId& id, const state::Index& entry, Outputs& more) {
    read_preview(node, then, request, id, entry, more);
  };
  with_group_entry(node, now, shard, request, request->frame.preview_group().conversation(), next, out);
}

void decline_invitation(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto next = [&node, &shard, request](Now then, const ConversationId& id, const state::Index& entry,
                                             Outputs& more) {
    propose_decline(node, then, shard, request, id, entry, more);
  };
  with_group_entry(node, now, shard, request, request->frame.decline_invitation().conversation(), next, out);
}

}  // namespace chasqui::requests
