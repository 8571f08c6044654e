// Invitations to register. A token is the invitation's ID followed by its secret.
#include "core/api/accounts/invitations.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/commit.h"
#include "core/api/groups/managed_groups.h"
#include "core/api/handlers.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

void describe_invitation(const std::string& id, const records::Invitation& stored, Invitation& out) {
  out.set_id(id);
  out.set_note(stored.note());
  out.set_created_ms(stored.created_ms());
  out.set_expires_ms(stored.valid_until_ms());
  out.set_max_uses(stored.max_uses());
  out.set_uses(static_cast<std::uint32_t>(stored.used_by_size()));
  if (!stored.created_by().empty()) out.set_created_by(stored.created_by());
  if (stored.has_issuer()) describe_issuer(stored.issuer(), *out.mutable_issuer());
  *out.mutable_used_by() = stored.used_by();
  *out.mutable_groups() = stored.groups();
}

Task<> attach_groups(Call& call, const CreateInvitationRequest& request, records::Invitation& invitation) {
  if (request.groups().empty()) co_return;
  co_await require_group_management(call);
  if (std::cmp_greater(request.groups_size(), bounds::invitation_groups_max)) {
    co_await call.invalid(absl::StrCat("the invitation names ", request.groups_size(), " groups, but the limit is ",
                                       bounds::invitation_groups_max));
  }
  for (const std::string& name : request.groups()) {
    const ManagedGroupRow group = co_await resolve_managed_group(call, name);
    if (std::ranges::count(invitation.groups(), group.id.str()) == 0) invitation.add_groups(group.id.str());
  }
}

shard::Refused invitation_invalid(const char* why) {
  return shard::refused_for(client::ErrorDetails::LINK_INVALID, client::PERMISSION_DENIED,
                            absl::StrCat("this invitation ", why, ": ask an administrator for a new one"));
}

struct PresentedInvitation {
  std::string id;
  std::string key;
  std::string row;
  InvitationCheck check;
};

Task<PresentedInvitation> read_presented(Call& call, const std::string& token, const std::string& handle) {
  PresentedInvitation found;
  const std::string bytes = link_bytes(token);
  if (bytes.size() != 32) {
    found.check.refusal = shard::refused_for(client::ErrorDetails::LINK_INVALID, client::PERMISSION_DENIED,
                                             "this invitation is incomplete: copy the whole link");
    co_return found;
  }
  found.id = bytes.substr(0, 16);
  found.key = invitation_key(call, found.id);
  std::string row = co_await get_row(call, found.key);
  found.row = std::move(row);
  const records::Invitation invitation = decode<records::Record>(found.row).invitation();
  if (!equal_in_constant_time(invitation.secret_hash(), secret_hash(bytes.substr(16)))) {
    found.check.refusal = invitation_invalid("is wrong or has been revoked");
    co_return found;
  }
  found.check.groups.assign(invitation.groups().begin(), invitation.groups().end());
  const bool is_ended = co_await has_ended(call, invitation.issuer());
  if (invitation.valid_until_ms() <= call.now().wall.ms) {
    found.check.refusal = invitation_invalid("has expired");
  } else if (is_ended) {
    found.check.refusal = invitation_invalid("has ended, because its issuer is no longer an administrator");
  } else if (static_cast<std::uint32_t>(invitation.used_by_size()) >= invitation.max_uses()) {
    found.check.refusal = invitation_invalid("has been used up");
    found.check.is_reserved = std::ranges::count(invitation.used_by(), handle) > 0;
  }
  co_return found;
}

}  // namespace

std::string invitation_key(const Call& call, const std::string& id) {
  return shard::hashed_record_key(call.shards(), Table::Invitations, id);
}

// A node that knows only a level without invitations has not heard from its peers yet.
bool can_invitations_end(const Call& call) {
  return call.context.level >= levels::grants || call.context.level < levels::administration;
}

Task<> list_invitations(Call& call, const PageRequest& request, InvitationPage& response) {
  const Listing listing = co_await list_table(call, Table::Invitations, request.cursor(), request.limit());
  Authorities authorities;
  for (const auto& [id, value] : listing.rows) authorities.add(decode<records::Record>(value).invitation().issuer());
  co_await authorities.read(call);
  for (const auto& [id, value] : listing.rows) {
    const records::Invitation stored = decode<records::Record>(value).invitation();
    Invitation& item = *response.add_items();
    describe_invitation(id, stored, item);
    if (authorities.have_ended(stored.issuer())) item.set_has_ended(true);
  }
  if (!listing.next_cursor.empty()) response.set_next_cursor(listing.next_cursor);
}

Task<> create_invitation(Call& call, const CreateInvitationRequest& request, Invitation& response) {
  constexpr std::int64_t day_s = 86'400;
  const std::int64_t valid_s = request.expires_in_s();
  if (!call.policy().password_login) co_await call.fail(shard::passwords_disabled());
  const std::string id = new_record_id(call);
  const std::string secret = call.random().bytes(16);
  records::Record record;
  records::Invitation& invitation = *record.mutable_invitation();
  invitation.set_secret_hash(secret_hash(secret));
  invitation.set_note(request.note());
  co_await attach_groups(call, request, invitation);
  invitation.set_created_by(call.caller.row.handle());
  if (can_invitations_end(call)) *invitation.mutable_issuer() = caller_as_issuer(call);
  invitation.set_created_ms(call.now().wall.ms);
  invitation.set_valid_until_ms(call.now().wall.ms + valid_s * 1'000);
  invitation.set_max_uses(request.max_uses());
  record.set_expires_ms(invitation.valid_until_ms() + 30 * day_s * 1'000);  // it stays listed for a month
  Query query = write_record(invitation_key(call, id), record.SerializeAsString());
  index_invitation(call, query, id, invitation);
  std::string detail = request.note();
  for (const std::string& group : invitation.groups())
    absl::StrAppend(&detail, detail.empty() ? "" : "; ", "joins group ", absl::BytesToHexString(group));
  add_audit(call, query, "invitation.create", absl::BytesToHexString(id), detail);
  co_await call.ask(std::move(query));
  describe_invitation(id, invitation, response);
  make_link(call, "invite", id + secret, invitation.valid_until_ms(), *response.mutable_link());
}

Task<> revoke_invitation(Call& call, const IdRequest& request, Empty&) {
  const std::string key = invitation_key(call, request.id());
  const std::string stored = co_await get_row(call, key);
  if (stored.empty())
    co_await call.fail(client::NOT_FOUND, "there is no invitation with this ID: it may already be revoked");
  Query query = write_record(key, "");
  add_audit(call, query, "invitation.revoke", absl::BytesToHexString(request.id()),
            decode<records::Record>(stored).invitation().note());
  co_await call.ask(std::move(query));
}

Task<InvitationCheck> check_invitation(Call& call, const std::string& token, const std::string& handle) {
  PresentedInvitation found = co_await read_presented(call, token, handle);
  co_return std::move(found.check);
}

Task<RedeemedInvitation> redeem_invitation(Call& call, const std::string& token, const std::string& handle) {
  const MonoTime deadline = call.now().mono + limit_ms(call.limits().deadline_ms_max);
  for (;;) {
    const PresentedInvitation found = co_await read_presented(call, token, handle);
    if (found.check.refusal && !found.check.is_reserved) co_await call.fail(*found.check.refusal);
    auto record = decode<records::Record>(found.row);
    records::Invitation& invitation = *record.mutable_invitation();
    RedeemedInvitation redeemed{found.id, found.check.groups};
    if (std::ranges::count(invitation.used_by(), handle) > 0) co_return redeemed;
    invitation.add_used_by(handle);
    CHASQUI_ASSERT(static_cast<std::uint32_t>(invitation.used_by_size()) <= invitation.max_uses() && !found.row.empty(),
                   "a use is counted only on a stored invitation that has one left");
    const Result result = co_await commit(call, write_record(found.key, record.SerializeAsString(), &found.row));
    if (result.ok()) co_return redeemed;
    if (result.code() != client::ABORTED || call.now().mono >= deadline) co_await call.fail(result.frame.error());
    co_await call.sleep(static_cast<std::int64_t>(call.random().below(100)));  // others are registering too
  }
}

}  // namespace chasqui::api
