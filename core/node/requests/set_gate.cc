// A user says something of another: at the user's shard, and then at that of their conversation, which is told by the
// feed in any case. Told at once, so that the answer can say that it is in force (docs/decisions/0013-gates.md).
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node/requests/account_traces.h"
#include "core/node/requests/requests.h"
#include "core/shard/access.h"

namespace chasqui::requests {
namespace {

constexpr char malformed_gate[] = "a gate requires another user's ID and one of OPEN, REQUEST or BLOCKED";

state::Stance stance_of(client::Gate gate) {
  if (gate == client::BLOCKED) return state::BLOCKED;
  return gate == client::OPEN ? state::ACCEPTED : state::NOTHING_SAID;
}

void gate_set(Service& node, Now now, const RequestPtr& request, const shard::GateNow& gate, Outputs& out) {
  const UserId other(request->frame.set_gate().user());
  const ConversationId conversation = ConversationId::direct(request->user, other);
  client::ServerFrame frame;
  frame.mutable_gate_set()->set_user(other.value());
  frame.mutable_gate_set()->set_gate(gate.gate);
  log::Command command;
  log::IndexMark& mark = *command.mutable_notify()->add_marks();
  mark.set_user(request->user.value());
  mark.set_conversation(conversation.str());
  mark.set_stance(gate.stance);
  mark.set_stance_version(gate.version.value());
  node.ask_shard(now, node.router().of_conversation(conversation).shard, half_way(now, request->deadline),
                 ShardAsk{std::move(command),
                          [&node, asker = request->asker, frame](Now then, Outcome& what, Outputs& outputs) mutable {
                            const bool is_told = std::holds_alternative<CommandTaken>(what);
                            if (!is_told) CHASQUI_MARK("gate_not_yet_in_force");
                            frame.mutable_gate_set()->set_in_force(is_told);
                            node.respond(then, asker, std::move(frame), outputs);
                          }},
                 out);
}

// This node's map may be outdated. A request to the shard ends with NOT_FOUND only if the leader of the map lacks the
// shard too (ShardAsks::answer_if_absent).
void refuse_unknown_shard(Service& node, Now now, const RequestPtr& request, ShardId unknown, Outputs& out) {
  peer::MapWish wish;
  wish.set_find_shard(static_cast<std::uint32_t>(unknown.value()));
  const auto refuse = [&node, asker = request->asker](Now then, Outcome& found, Outputs& more) {
    const auto* refusal = std::get_if<gateway::Refusal>(&found);
    if (refusal != nullptr && refusal->code == client::NOT_FOUND) return node.respond(then, asker, *refusal, more);
    node.refuse(then, asker, client::UNAVAILABLE, "that user's cell is not known here: try again", more, 200);
  };
  node.ask_shard(now, unknown, half_way(now, request->deadline), ShardAsk{std::move(wish), refuse}, out);
}

void propose_gate(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::SetGate& wanted = request->frame.set_gate();
  const UserId other(wanted.user());
  log::Command command;
  command.mutable_set_gate()->set_user(request->user.value());
  command.mutable_set_gate()->set_other(other.value());
  command.mutable_set_gate()->set_stance(static_cast<std::uint32_t>(stance_of(wanted.gate())));
  Proposer proposer = [&node, request](Now then, Fate& fate, Outputs& more) {
    if (auto* why_not = std::get_if<Outcome>(&fate))
      return node.respond(then, request->asker, std::move(*why_not), more);
    const auto* gate = std::get_if<shard::GateNow>(std::get<const shard::Reply*>(fate));
    CHASQUI_ASSERT(gate != nullptr, "a SetGate is answered with the gate, or refused");
    gate_set(node, then, request, *gate, more);
  };
  if (auto refused = node.enqueue(shard, command, std::move(proposer), now, request->deadline, true)) {
    node.respond(now, request->asker, *std::move(refused), out);
  }
}

// Only a block is refused, but the other gates wait for the answer too, so that they do not overtake one. Without an
// answer the block is stored, because a user's protection must not depend on the other user's shard.
void propose_gate_unless_lost(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const UserId other(request->frame.set_gate().user());
  peer::GateQuery query;
  query.set_who(request->user.value());
  query.add_users(other.value());
  const auto decide = [&node, &shard, request, other](Now then, Outcome& outcome, Outputs& more) {
    const auto* found = std::get_if<peer::GateAnswers>(&outcome);
    const bool is_lost = found != nullptr && found->answers_size() == 1 && is_lost_account(shard, found->answers(0));
    if (!is_lost || request->frame.set_gate().gate() != client::BLOCKED)
      return propose_gate(node, then, shard, request, more);
    shard::Refused refused = shard::account_deleted();
    refused.message = absl::StrCat("user ", other.value(), " has had no account since the server was restored, so ",
                                   "nobody was blocked: look up the username again, or upgrade this client");
    node.respond(then, request->asker, as_refusal(refused), more);
  };
  node.ask_shard(now, node.router().of_user(other).shard, half_way(now, request->deadline),
                 ShardAsk{std::move(query), decide}, out);
}

}  // namespace

void set_gate(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::SetGate& wanted = request->frame.set_gate();
  const UserId other(wanted.user());
  if (!is_valid(other) || other == request->user || !client::Gate_IsValid(wanted.gate())) {
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT, malformed_gate, out);
  }
  // An update for a shard that does not exist would stay parked forever.
  const ShardId chat_shard = node.router().of_conversation(ConversationId::direct(request->user, other)).shard;
  if (!node.cells().contains(chat_shard)) return refuse_unknown_shard(node, now, request, chat_shard, out);
  if (may_have_lost_accounts(shard)) return propose_gate_unless_lost(node, now, shard, request, out);
  propose_gate(node, now, shard, request, out);
}

}  // namespace chasqui::requests
