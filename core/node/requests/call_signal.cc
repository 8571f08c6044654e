// Relays a call's signal to one device of the other member. It contains addresses, so it is neither stored nor logged.
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/levels.h"
#include "core/node/requests/requests.h"
#include "core/shard/direct.h"
#include "core/shard/gates.h"

namespace chasqui::requests {
namespace {

void relay_cached_signal(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  // A deposed leader would not know of a block (R5).
  const auto again = [&node, &shard, request](Now then, Outputs& more) {
    relay_cached_signal(node, then, shard, request, more);
  };
  if (!node.fresh(now, shard, request->asker, again, out)) return;
  const client::CallSignal& signal = request->frame.call_signal();
  const ConversationId conversation = ConversationId::parse(signal.conversation()).value_or(ConversationId());
  const UserId recipient = conversation.other_than(request->user);
  const state::DirectMember* member = shard::member(shard.machine.header(conversation), conversation, recipient);
  // The response is the same in either case, so that it does not reveal a block.
  if (member != nullptr && shard::gate_of(*member) == client::OPEN) {
    client::ServerFrame frame;
    *frame.mutable_call_signal() = signal;
    frame.mutable_call_signal()->set_device(static_cast<std::uint32_t>(request->device.value()));
    frame.DiscardUnknownFields();
    node.relay_to_sessions(now, {recipient}, DeviceId(signal.device()), frame, out);
  }
  client::ServerFrame response;
  response.mutable_signal_sent();
  node.respond(now, request->asker, std::move(response), out);
}

}  // namespace

void relay_signal(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::CallSignal& signal = request->frame.call_signal();
  const auto refuse = [&](client::Code code, std::string message) {
    node.refuse(now, request->asker, code, std::move(message), out);
  };
  const auto conversation = ConversationId::parse(signal.conversation());
  if (!conversation || conversation->is_group() || conversation->is_with_oneself() || signal.device() == 0)
    return refuse(client::INVALID_ARGUMENT, "a call signal needs a direct conversation and a device of the other user");
  if (!conversation->has_direct_member(request->user)) return refuse(client::PERMISSION_DENIED, not_a_member);
  if (signal.data().size() > bounds::call_signal_bytes_max) {
    return refuse(client::INVALID_ARGUMENT,
                  absl::StrCat("a call signal can have at most ", bounds::call_signal_bytes_max,
                               " bytes, but this one has ", signal.data().size()));
  }
  if (shard.machine.level() < levels::calls)
    return refuse(client::FAILED_PRECONDITION, "calls are not available until the cluster's upgrade is finished");
  log::Command reads_conversation;  // It is never proposed.
  reads_conversation.mutable_mark()->set_conversation(conversation->str());
  reads_conversation.mutable_mark()->set_user(request->user.value());
  const auto proceed = [&node, &shard, request](Now then, log::Command&, Outputs& more) {
    relay_cached_signal(node, then, shard, request, more);
  };
  node.when_cached(now, shard, std::move(reads_conversation), proceed, out);
}

}  // namespace chasqui::requests
