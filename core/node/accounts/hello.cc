// A session begins, at the leader of its user's shard: the device shows its secret, is registered, and told what has
// changed since it was there last.
#include <utility>

#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/accounts/sessions.h"
#include "core/node/peer_outbox.h"
#include "core/node/requests/requests.h"
#include "core/shard/access.h"
#include "core/shard/devices.h"

namespace chasqui {

namespace {

// Why a device cannot continue in the server's history; nullptr if it can. A refusal affects only that device.
const char* epoch_conflict(const client::Hello& hello, HistoryEpoch epoch) {
  const HistoryEpoch known(hello.history_epoch());
  if (hello.can_rewind() && known > epoch) {
    return "this device has already used a restored copy of this server: connect to that copy, or log out and log in "
           "again";
  }
  if (!hello.can_rewind() && epoch > HistoryEpoch(1) && known && known != epoch) {
    return "the server was restored from a backup: upgrade this client to continue with your unsent messages, or log "
           "in again";
  }
  return nullptr;
}

}  // namespace

void Sessions::hello(Now now, Shard& shard, const RequestPtr& request, Outputs& out, IssuerCheck issuer) {
  const auto again = [this, &shard, request, issuer](Now then, Outputs& more) {
    hello(then, shard, request, more, issuer);
  };
  if (!node_.fresh(now, shard, request->asker, again, out)) return;
  const RaftTerm term = shard.replica.term();
  const bool asked = node_.read(
      {RangeRead::row(keys::device(shard.id, request->user, request->device)),
       RangeRead::row(keys::account(shard.id, request->user))},
      [this, &shard, request, term, issuer](Now then, ReadDone& done, Outputs& more) {
        if (!shard.led() || shard.replica.term() != term) {
          return node_.respond(then, request->asker, moved_from(router_, shard.id), more);
        }
        hello_checked(then, shard, request, done, issuer, more);
      },
      out);
  if (!asked) return node_.refuse(now, request->asker, client::UNAVAILABLE, too_many_reads, out, 500);
  shard.leading->registry.check_begin(request->user, request->device, request->asker.node, request->asker.ask);
}

// Hello then starts over, because the device may be revoked while the other shards respond.
void Sessions::check_issuer(Now now, Shard& shard, const RequestPtr& request, const state::Device& device,
                            Outputs& out) {
  const auto again = [this, &shard, request](Now then, bool is_confined, Outputs& more) {
    if (!shard.led()) return node_.respond(then, request->asker, moved_from(router_, shard.id), more);
    hello(then, shard, request, more, is_confined ? IssuerCheck::Confined : IssuerCheck::Open);
  };
  requests::with_authorities(node_, now, request->asker, device.issuer().authorities(), shard::token_ended(device),
                             again, out);
}

// `rows` has the device and the account.
void Sessions::hello_checked(Now now, Shard& shard, const RequestPtr& request, const ReadDone& rows, IssuerCheck issuer,
                             Outputs& out) {
  const auto row = parsed_or_empty<state::Device>(rows, 0);
  gateway::Registry& registry = shard.leading->registry;
  const client::Hello& hello = request->frame.hello();
  const Digest digest = blake2b_256(hello.secret());
  // The same words and the same work whether user, device or secret is wrong.
  const bool there = !row.secret_hash().empty();
  const bool good = equal_in_constant_time(view(digest), there ? row.secret_hash() : std::string(32, '\0'));
  const bool revoked = registry.check_end(request->user, request->asker.node, request->asker.ask);
  if (revoked) CHASQUI_MARK("revoked_amid_hello");
  if (!there || !good || revoked || hello.secret().size() != bounds::secret_bytes) {
    return refuse_hello(now, shard, request, out);
  }
  const auto account = parsed_or_empty<state::Account>(rows, 1);
  if (auto refused = shard::refuse_token(row, account, {.accepts_link = true}, config_.accounts, now.wall)) {
    refused->code = client::UNAUTHENTICATED;  // the code at which clients stop reconnecting
    return node_.respond(now, request->asker, as_refusal(*refused), out);
  }
  if (shard::ends_with_issuer(row) && issuer == IssuerCheck::Pending)
    return check_issuer(now, shard, request, row, out);
  if (const char* conflict = epoch_conflict(hello, shard.machine.history_epoch())) {
    return node_.refuse(now, request->asker, client::UNAUTHENTICATED, conflict, out);
  }
  std::vector<gateway::Registered> replaced;
  const gateway::Registered entry{request->asker.node, request->session,   request->user,
                                  request->device,     hello.generation(), now.wall.ms};
  const bool stands = registry.add(entry, now, replaced);
  if (stands) tell_replaced(shard, replaced, out);
  // The gateway is told either way: of its own sessions it sees itself which one must end.
  // An older one accepts all requests of a registered session until the response to Hello, so only that response
  // registers a link.
  if (!shard::is_link(row)) node_.respond(now, request->asker, SessionRegistered{}, out);
  if (!stands) return tell_replaced(shard, {entry}, out);
  // Its other sessions there, of the same user maybe, are not known here: since its link broke, as it seemed from here.
  // They must be before they hear anything, or they would take it for all that there is.
  if (entry.node != config_.node && registry.round(entry.node) == 0) {
    CHASQUI_MARK("hello_before_list");
    const auto id = static_cast<std::uint32_t>(shard.id.value());
    peers_.to(entry.node).before_tells.emplace_back().mutable_register_again()->set_shard(id);
  }
  const bool same_history = hello.history_epoch() == shard.machine.history_epoch().value();
  const bool has_moved = shard.machine.level() >= levels::device_networks && request->network != row.network();
  touch_device(node_, now, shard, request->user, request->device, row.last_seen_ms(),
               has_moved ? request->network : "");
  // Versions of another history mean nothing here: such a device is told everything.
  const Version since = same_history ? Version(hello.synced_version()) : Version();
  client::HelloAnswer answer;
  answer.set_server(config_.version);
  answer.set_is_link(shard::is_link(row));
  answer.set_account_kind(static_cast<std::uint32_t>(shard::account_kind(account)));
  if (issuer == IssuerCheck::Confined) answer.set_confined_to(account.security().application());
  if (shard::is_embedded(account) && node_.agreed_level() >= levels::guests) {  // An older gateway would pass it on.
    state::Issuer shared;                                                       // by all logins of one token
    shared.set_user(account.security().application());
    *shared.mutable_authorities() = row.issuer().authorities();
    answer.set_guest_issuer(shared.SerializeAsString());
  }
  const std::int64_t expiry_ms = shard::login_expiry_ms(row, config_.accounts.max_login_age_s);
  if (expiry_ms != 0) answer.set_login_expires_in_ms(static_cast<std::uint64_t>(expiry_ms - now.wall.ms));
  requests::sync_since(node_, now, shard, request, since, Version(), std::move(answer), out);
}

// The answer to a RenewDevice may have been lost: whoever has the new secret hears which device it is.
void Sessions::refuse_hello(Now now, const Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto answer = [this, request](Now then, ReadDone& done, Outputs& more) {
    gateway::Refusal refusal{client::UNAUTHENTICATED, bad_token, 0, OutboxSeq()};
    const Digest digest = blake2b_256(request->frame.hello().secret());
    for (const Row& row : done.results.empty() ? std::vector<Row>() : done.results[0].rows) {
      const auto key = keys::parse(row.key);
      state::Device device;
      const bool is_its =
          key && device.ParseFromString(row.value) && equal_in_constant_time(view(digest), device.secret_hash());
      if (is_its && DeviceId(key->number) != request->device) refusal.device = DeviceId(key->number);
    }
    const bool has_revocations = done.results.size() > 1 && !done.results[1].rows.empty();
    if (!refusal.device && has_revocations && shard::is_revoked(done.results[1].rows[0].value, view(digest))) {
      client::ErrorDetails details;
      details.set_reason(client::ErrorDetails::DEVICE_REVOKED);
      refusal.details = details.SerializeAsString();
    }
    node_.respond(then, request->asker, std::move(refusal), more);
  };
  const RangeRead revocations = RangeRead::row(keys::revocations(shard.id, request->user));
  if (!node_.read({devices_of(shard.id, request->user), revocations}, answer, out)) {
    node_.refuse(now, request->asker, client::UNAVAILABLE, too_many_reads, out, 500);
  }
}

void touch_device(Service& node, Now now, Shard& shard, UserId user, DeviceId device, std::int64_t touched_ms,
                  const std::string& moved_to) {
  constexpr std::int64_t hour_ms = 3'600'000;
  if (touched_ms / hour_ms == now.wall.ms / hour_ms && moved_to.empty()) return;
  log::Command touch;
  touch.mutable_touch_device()->set_user(user.value());
  touch.mutable_touch_device()->set_device(static_cast<std::uint32_t>(device.value()));
  touch.mutable_touch_device()->set_network(moved_to);
  (void)node.enqueue(shard, touch, nullptr, now, MonoTime::never(), false);
}

}  // namespace chasqui
