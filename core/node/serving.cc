// The leader of a shard, as it is asked: by sessions and parts of this node, and by other nodes.
#include <memory>
#include <utility>

#include "core/api/confinement.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/node/impl.h"
#include "core/node/requests/requests.h"
#include "core/shard/commands/commands.h"

namespace chasqui {
namespace {

// Returns null unless the query has a frame that can be served without a session.
RequestPtr request_of(const peer::ApiQuery& query, const Asker& asker, MonoTime deadline) {
  auto request = std::make_shared<ShardRequest>();
  request->asker = asker;
  request->user = UserId(query.user());
  request->confined_to = UserId(query.confined_to());
  request->deadline = deadline;
  if (query.has_send_key()) request->send_key = std::make_unique<log::SendKey>(query.send_key());
  client::ClientFrame& frame = request->frame;
  if (!frame.ParseFromString(query.frame()) || !is_valid(request->user)) return nullptr;
  // Send is not in the table, because the node handles it itself.
  return frame.has_send() || wire::source_of(frame) == wire::RequestSource::SessionOrApi ? request : nullptr;
}

log::Command with_connected_logins(log::Command login, const Shard& shard) {
  for (const DeviceId device : shard.leading->registry.devices_of(UserId(login.add_device().user())))
    login.mutable_add_device()->mutable_embedded()->add_connected(static_cast<std::uint32_t>(device.value()));
  return login;
}

}  // namespace

void Node::Impl::serve(Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  CHASQUI_ASSERT(shard.led(), "requests are served by a leader");
  // This covers the requests that HTTP handlers make. A send is refused in the log instead.
  if (request->confined_to && !request->frame.has_send() &&
      !api::confinement::decide({request->user, request->confined_to}, &request->frame).is_listed)
    return respond(now, request->asker, as_refusal(api::confinement::denial()), out);
  switch (request->frame.body_case()) {
    case client::ClientFrame::kHello: return sessions_.hello(now, shard, request, out);
    case client::ClientFrame::kSend: return sends_.send(now, shard, request, out);
    case client::ClientFrame::kWatch: return ephemeral_.watch(now, shard, request, out);
#define CHASQUI_REQUEST(kind, function, effect, source, conversation) \
  case client::ClientFrame::kind: return requests::function(*this, now, shard, request, out);
      CHASQUI_REQUESTS(CHASQUI_REQUEST)
#undef CHASQUI_REQUEST
    case client::ClientFrame::kTyping:
    case client::ClientFrame::kAck:
    case client::ClientFrame::kPing:
    case client::ClientFrame::BODY_NOT_SET: break;  // none of these is asked of a leader
  }
  refuse(now, request->asker, client::UNIMPLEMENTED, "this server does not support this request type", out);
}

void Node::Impl::serve(Now now, Shard& shard, const Asker& asker, const AskedOfShard& what, MonoTime deadline,
                       Outputs& out) {
  if (const auto* query = std::get_if<peer::GateQuery>(&what)) return gates_.serve(now, shard, asker, *query, out);
  if (const auto* owner = std::get_if<OwnerOf>(&what)) {
    return requests::owner_of(*this, now, shard, asker, owner->handle, out);
  }
  if (const auto* credential = std::get_if<CredentialOf>(&what)) {
    return requests::credential_of(*this, now, shard, asker, credential->user, out);
  }
  if (const auto* proof = std::get_if<DeviceProof>(&what)) {
    return requests::prove_device(*this, now, shard, asker, *proof, out);
  }
  if (const auto* file = std::get_if<FileAsk>(&what)) return files_.serve(now, shard, asker, *file, out);
  if (const auto* wish = std::get_if<peer::MapWish>(&what)) return map_changes_.serve(now, shard, asker, *wish, out);
  const auto* api = std::get_if<peer::ApiQuery>(&what);
  if (api != nullptr && !shard::accepts_from(shard::CommandSource::Api, api->command())) {
    if (api->has_get()) return requests::get_rows(*this, now, shard, asker, api->get(), out);
    if (api->has_scan()) return requests::scan_rows(*this, now, shard, asker, api->scan(), out);
    if (api->has_poll()) return polls_.serve(now, shard, asker, UserId(api->user()), api->poll(), out);
    if (api->has_leader_state()) {
      const auto gateways = shard.leading->registry.nodes_of(UserId(api->leader_state().user()));
      return respond(now, asker, describe_leader(standing(shard.id), {gateways.begin(), gateways.end()}), out);
    }
    if (api->has_quota())
      return respond(now, asker, guest_quotas_.charge(now.mono, UserId(api->user()), api->quota(), out), out);
    if (api->has_partial_text()) return partial_texts_.serve(now, shard, asker, *api, out);
    if (const RequestPtr request = request_of(*api, asker, deadline)) return serve(now, shard, request, out);
    return refuse(now, asker, client::UNIMPLEMENTED, "this node does not support this request type", out);
  }
  const auto& command = api != nullptr ? api->command() : std::get<log::Command>(what);
  if (command.finish_work().poll_epoch() != 0) polls_.before_confirming(now, shard, command.finish_work());
  // The backup learns of a cell from the nodes that lead cell 0, so one of them must know it before it stores anything.
  if (const UserId user(command.reserve_handle().user()); user) {
    const state::Cell* cell = cells().find(router_.of_user(user).shard);
    if (cell == nullptr || cell->is_founding())
      return refuse(now, asker, client::UNAVAILABLE, "the new cell is not known to all nodes yet: try again", out, 200);
  }
  const bool gives_device = command.has_create_account() || command.has_add_device();
  const auto answer = [gives_device](const shard::Reply& reply) -> Outcome {
    if (!gives_device) return CommandTaken{};
    const auto* created = std::get_if<shard::AccountCreated>(&reply);
    CHASQUI_ASSERT(created != nullptr, "an account's command gives a device or is refused");
    return *created;
  };
  if (command.has_mark() || command.has_notify() || command.has_apply_retention()) {
    const auto proceed = [this, &shard, asker, deadline, answer](Now then, log::Command& ready, Outputs& more) {
      propose_for(then, shard, asker, ready, deadline, false, answer, more);
    };
    return prefetcher_.when_cached(now, shard, command, proceed, out);
  }
  if (command.add_device().has_embedded() && shard.machine.level() >= levels::guests)
    return propose_for(now, shard, asker, with_connected_logins(command, shard), deadline, true, answer, out);
  propose_for(now, shard, asker, command, deadline, gives_device, answer, out);
}

// ------------------------------------------------------------------------------------------------------ by other nodes

void Node::Impl::take(Now now, NodeId from, const peer::Ask& ask, Outputs& out) {
  const bool is_about_map = ask.has_map_wish() || ask.has_command();
  if (is_about_map ? !Shards::may_exist(ask.shard()) : !shards_.may_have_data(ask.shard())) return;
  const ShardId id(ask.shard());
  const Asker asker{from, ask.id()};
  Shard* shard = shards_.led(id);
  if (shard == nullptr) {
    CHASQUI_MARK("asked_elsewhere");
    if (ask.id() != 0) respond(now, asker, moved_from(router_, id), out);
    return;
  }
  const auto most_ms = std::min<std::uint64_t>(ask.deadline_ms(), config_.limits.deadline_ms_max);
  const MonoTime deadline = now.mono + milliseconds(static_cast<std::int64_t>(most_ms));
  const UserId user(ask.user());
  const DeviceId device(ask.device());
  const auto served = [&](const AskedOfShard& what) { serve(now, *shard, asker, what, deadline, out); };
  switch (ask.what_case()) {
    case peer::Ask::kFrame: {
      auto request = std::make_shared<ShardRequest>();
      request->asker = asker;
      request->user = user;
      request->device = device;
      request->session = SessionId(ask.session());
      request->deadline = deadline;
      request->network = ask.network();
      request->confined_to = UserId(ask.confined_to());
      if (!request->frame.ParseFromString(ask.frame())) break;
      const bool is_users = router_.of_user(user).shard == id;
      if (request->frame.has_hello() && !is_users) break;
      if (request->frame.has_typing()) {
        if (is_users) ephemeral_.tell_typing(now, *shard, user, request->frame.typing(), out);
        return;
      }
      if (request->frame.has_ack()) return receipts_.ack(now, *shard, *request, request->frame.request_id());
      // The deadline does not count the time in this node's socket. Meanwhile, the device may have got a new ID, missed
      // this message in the history, and sent it again.
      if (request->frame.has_send() && now.mono < stale_sends_until_)
        return refuse(now, asker, client::UNAVAILABLE, "this shard's leader was paused: try again", out, 200);
      return serve(now, *shard, request, out);
    }
    case peer::Ask::kHandle: return served(OwnerOf{ask.handle()});
    case peer::Ask::kAccount: return served(CredentialOf{UserId(ask.account())});
    case peer::Ask::kCommand: {
      log::Command command;
      if (!command.ParseFromString(ask.command())) break;
      if (!shard::accepts_from(shard::CommandSource::Node, command) && !gates_.is_stance(command, id, from)) break;
      return served(command);
    }
    case peer::Ask::kGates: return served(ask.gates());
    case peer::Ask::kSecretHash: return served(DeviceProof{user, device, ask.secret_hash(), ask.signed_text()});
    case peer::Ask::kFile: return served(FileAsk{user, ask.file()});
    case peer::Ask::kMapWish: return served(ask.map_wish());
    case peer::Ask::kApi: return served(ask.api());
    case peer::Ask::kTyping: return ephemeral_.tell_group_typing(now, *shard, user, ask.typing(), out);
    case peer::Ask::WHAT_NOT_SET: break;
  }
  refuse(now, asker, client::UNIMPLEMENTED, "this node does not support this request type", out);
}

}  // namespace chasqui
