// What HTTP asks about files: is this the secret of that device, is its user a member, may he have what a message
// names? The same as in a history: what he does not see is not there for him.
#include <algorithm>
#include <utility>

#include "core/api/confinement.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/node/requests/requests.h"
#include "core/shard/access.h"
#include "core/shard/gates.h"
#include "core/shard/group.h"
#include "core/shard/records.h"

namespace chasqui::requests {
namespace {

constexpr char no_such_file[] = "that message has no such file, or the file was deleted";

// A group's picture belongs to no message: its members fetch it as of message 0.
bool is_picture(const ReadDone& done, std::size_t group_at, const FileAsk& ask) {
  const auto group = parsed<state::Group>(done, group_at);
  return group && shard::find_member(*group, ask.user) != nullptr && group->picture() == ask.query.hash();
}

// None: he was never there.
std::optional<bool> sees_in_group(const ReadDone& done, std::size_t first, UserId user, Seq seq) {
  const auto header = parsed<state::Header>(done, first);
  const auto group = parsed<state::Group>(done, first + 1);
  const auto former = parsed<state::FormerMember>(done, first + 2);
  const state::Member* member = group ? shard::find_member(*group, user) : nullptr;
  if (!header || (member == nullptr && !former)) return std::nullopt;
  const shard::Intervals& intervals = member != nullptr ? member->intervals() : former->intervals();
  return std::ranges::any_of(shard::visible(intervals, Seq(header->head())),
                             [seq](const shard::SeqRange& range) { return range.from <= seq && seq <= range.to; });
}

}  // namespace

void prove_device(Service& node, Now now, Shard& shard, const Asker& asker, const DeviceProof& proof, Outputs& out) {
  node.read_fresh(
      now, shard, asker,
      {RangeRead::row(keys::device(shard.id, proof.user, proof.device)),
       RangeRead::row(keys::account(shard.id, proof.user))},
      [&node, asker, shown = proof.secret_hash, text = proof.signed_text](Now then, ReadDone& done, Outputs& more) {
        const auto device = parsed<state::Device>(done, 0);
        std::string right = device ? device->secret_hash() : std::string(bounds::digest_bytes, '\0');
        if (!text.empty()) right = std::string(view(blake2b_256(right, text)));
        if (!equal_in_constant_time(shown, right) || !device) {
          return node.refuse(then, asker, client::UNAUTHENTICATED, "the token is not valid: log in again", more);
        }
        const auto account = parsed_or_empty<state::Account>(done, 1);
        if (auto refused = shard::refuse_token(*device, account, {shard::files_scope}, node.policy(), then.wall)) {
          // A client discards a queued message whose upload gets PERMISSION_DENIED, but keeps it with this code.
          if (shard::lacks_totp(*device, account, node.policy(), false)) refused->code = client::UNAUTHENTICATED;
          return node.respond(then, asker, as_refusal(*refused), more);
        }
        if (!shard::ends_with_issuer(*device)) return node.respond(then, asker, DeviceProven{}, more);
        const auto proven = [&node, asker, application = UserId(account.security().application())](
                                Now later, bool is_confined, Outputs& last) {
          node.respond(later, asker, DeviceProven{is_confined ? application : UserId()}, last);
        };
        with_authorities(node, then, asker, device->issuer().authorities(), shard::token_ended(*device), proven, more);
      },
      out);
}

void with_member(Service& node, Now now, Shard& shard, const Asker& asker, const FileAsk& ask,
                 const ConversationId& conversation, std::function<void(Now, Outputs&)> then, Outputs& out) {
  const api::confinement::Guest uploader{ask.user, UserId(ask.query.confined_to())};
  if (!conversation.may_have_member(ask.user))
    return node.refuse(now, asker, client::PERMISSION_DENIED, not_a_member, out);
  if (!conversation.is_group() && !uploader.application) return then(now, out);
  node.read_fresh(
      now, shard, asker,
      {RangeRead::row(keys::group(shard.id, conversation)), RangeRead::row(keys::header(shard.id, conversation))},
      [&node, asker, uploader, conversation, then = std::move(then)](Now later, ReadDone& done, Outputs& more) {
        const auto group = parsed_or_empty<state::Group>(done, 0);
        if (conversation.is_group() && shard::find_member(group, uploader.user) == nullptr)
          return node.refuse(later, asker, client::PERMISSION_DENIED, not_a_member, more);
        const auto header = parsed_or_empty<state::Header>(done, 1);
        if (uploader.application &&
            !api::confinement::may_write(uploader, api::confinement::Upload{conversation}, &header))
          return node.respond(later, asker, as_refusal(api::confinement::denial()), more);
        then(later, more);
      },
      out);
}

void grant_upload(Service& node, Now now, const Asker& asker, const FileAsk& ask, std::uint64_t size_mib,
                  const FileGranted& granted, Outputs& out) {
  const UserId application(ask.query.confined_to());
  if (!application) return node.respond(now, asker, granted, out);
  peer::ApiQuery query;
  query.set_user(application.value());
  query.mutable_quota()->set_guest(ask.user.value());
  query.mutable_quota()->set_upload_mib(size_mib);
  const auto respond = [&node, asker, granted](Now then, Outcome& outcome, Outputs& more) {
    node.respond(then, asker, std::holds_alternative<CommandTaken>(outcome) ? granted : outcome, more);
  };
  node.ask_shard(now, node.router().of_user(application).shard, now.mono + limit_ms(node.limits().deadline_ms_max),
                 {std::move(query), respond}, out);
}

void with_blob(Service& node, Now now, Shard& shard, const FileAsk& ask, std::function<void(Now, Outputs&)> then,
               Outputs& out) {
  log::Command reads_blob;  // It is never proposed.
  reads_blob.mutable_store_blob()->set_conversation(ask.query.conversation());
  reads_blob.mutable_store_blob()->set_hash(ask.query.hash());
  reads_blob.mutable_store_blob()->set_user(ask.user.value());
  auto proceed = [then = std::move(then)](Now cached, log::Command&, Outputs& more) { then(cached, more); };
  node.when_cached(now, shard, std::move(reads_blob), std::move(proceed), out);
}

void find_file(Service& node, Now now, Shard& shard, const Asker& asker, const FileAsk& ask, Outputs& out) {
  const auto conversation = ConversationId::parse(ask.query.conversation());
  if (!conversation) {
    return node.refuse(now, asker, client::PERMISSION_DENIED, not_a_member, out);
  }
  const Seq seq(ask.query.seq());
  std::vector<RangeRead> rows{RangeRead::row(keys::event(shard.id, *conversation, seq)),
                              RangeRead::row(keys::blob(shard.id, ask.query.hash(), *conversation))};
  if (conversation->is_group()) {
    rows.push_back(RangeRead::row(keys::header(shard.id, *conversation)));
    rows.push_back(RangeRead::row(keys::group(shard.id, *conversation)));
    rows.push_back(RangeRead::row(keys::former(shard.id, *conversation, ask.user)));
  }
  rows.push_back(RangeRead::row(shard::file_grant_key(shard.id, *conversation, seq, ask.user)));
  node.read_fresh(
      now, shard, asker, std::move(rows),
      [&node, asker, ask, seq, is_group = conversation->is_group(),
       is_member = conversation->has_direct_member(ask.user)](Now then, ReadDone& done, Outputs& more) {
        std::optional<bool> sees = is_group ? sees_in_group(done, 2, ask.user, seq) : std::nullopt;
        if (is_member) sees = true;
        // An administrator who reviews a report has a grant for the reported message.
        const auto grant = parsed_or_empty<records::Record>(done, is_group ? 5 : 2);
        const bool uses_grant = !sees.value_or(false) && grant.expires_ms() > std::max<std::int64_t>(then.wall.ms, 0);
        if (uses_grant) sees = true;
        if (!sees) return node.refuse(then, asker, client::PERMISSION_DENIED, not_a_member, more);
        const auto blob = parsed<state::Blob>(done, 1);
        const client::Event event = shard::as_seen(parsed_or_empty<client::Event>(done, 0), ask.user);
        const bool names = *sees && !node.clock().hides(then, event.expires_ms()) &&
                           std::ranges::find(event.blobs(), ask.query.hash()) != event.blobs().end();
        const bool is_there = names || (is_group && seq == Seq() && is_picture(done, 3, ask));
        if (!blob || !is_there) return node.refuse(then, asker, client::NOT_FOUND, no_such_file, more);
        const FileGranted file{blob->size_bytes(), blob->direct_id(), 0,
                               RaftIndex(blob->is_moved() ? blob->stored_index() : 0)};
        if (!uses_grant) return node.respond(then, asker, file, more);
        const auto granted = [&node, asker, file](Now later, bool, Outputs& last) {
          node.respond(later, asker, file, last);
        };
        with_authorities(node, then, asker, grant.authorities(), {client::PERMISSION_DENIED, not_a_member, {}}, granted,
                         more);
      },
      out);
}

}  // namespace chasqui::requests
