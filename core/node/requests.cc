// What sessions ask, at the node that they are at: of which shard, and so of whom.
#include <utility>

#include "core/base/points.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "core/node/answers.h"
#include "core/node/impl.h"
#include "core/node/requests/requests.h"

namespace chasqui {

void Node::Impl::request(Now now, gateway::Request& in, const std::vector<UserId>& hidden, Outputs& out) {
  const auto frame_case = in.frame.body_case();
  if (frame_case == client::ClientFrame::kPing) {
    client::ServerFrame frame;
    frame.mutable_pong()->set_erase_before_ms(client_cutoff_ms());
    return gateway_.answer(now, in.session, in.request_id, frame, out);
  }
  if (frame_case == client::ClientFrame::kMarks) return receipts_.ask_marks(now, in, out);
  if (frame_case == client::ClientFrame::kWatch) return ephemeral_.ask_watch(now, in, hidden, out);
  if (frame_case == client::ClientFrame::kTyping) return ephemeral_.typing(now, in, out);
  const std::optional<ShardId> shard = shard_of_request(now, in, out);
  if (!shard) return;
  if (frame_case != client::ClientFrame::kAck) {
    if (leadership_.is_draining() && CHASQUI_CANARY("drain_serves_nobody")) {
      const char why[] = "this node is shutting down";
      return gateway_.refuse(now, in.session, in.request_id, {client::UNAVAILABLE, why, 0, OutboxSeq()}, out);
    }
    auto request = part_of(in);
    request->frame.Swap(&in.frame);
    return asks_.ask(now, *shard, std::move(request), in.request_id, out);
  }
  in.frame.mutable_ack()->set_read_is_private(gateway_.reads_private(in.session));
  receipts_.ack(now, in, *shard);
}

std::optional<ShardId> Node::Impl::shard_of_request(Now now, gateway::Request& in, Outputs& out) {
  const auto refuse = [&](client::Code code, std::string message) {
    gateway_.refuse(now, in.session, in.request_id, {code, std::move(message), 0, OutboxSeq()}, out);
    return std::nullopt;
  };
  if (const std::string* named = requests::conversation_of(in.frame)) {
    if (const auto conversation = ConversationId::parse(*named)) return router_.of_conversation(*conversation).shard;
    // An Ack has no answer of its own: what is not taken is not confirmed, and said again.
    if (in.frame.has_ack()) return std::nullopt;
    return refuse(client::INVALID_ARGUMENT, malformed_conversation);
  }
  if (in.frame.has_lookup()) {
    client::Lookup& look_up = *in.frame.mutable_lookup();
    if (look_up.handle().empty() == (look_up.user() == 0)) {
      return refuse(client::INVALID_ARGUMENT, "a lookup requires either a handle or a user ID, but not both");
    }
    if (look_up.handle().empty()) {
      if (!is_valid(UserId(look_up.user()))) return refuse(client::NOT_FOUND, nobody);
      return router_.of_user(UserId(look_up.user())).shard;
    }
    const auto folded = gateway::fold_handle(look_up.handle(), config_.limits);
    if (!folded.ok()) return refuse(client::INVALID_ARGUMENT, std::string(std_view(folded.status().message())));
    look_up.set_handle(*folded);
    return router_.of_handle(*folded).shard;
  }
  // Hello, Sync, RenewDevice, Logout, settings: what the user's own shard knows.
  if (!is_valid(in.user)) return refuse(client::UNAUTHENTICATED, bad_token);
  return router_.of_user(in.user).shard;
}

}  // namespace chasqui
