// The routes that list, keep and revoke grants, for administrators and for the owner of an account.
#include <algorithm>
#include <iterator>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/accounts/grants.h"
#include "core/api/accounts/invitations.h"
#include "core/api/handlers.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

constexpr char no_such_grant[] = "there is no grant with this ID: it may have expired, or been used or revoked";

struct FoundGrant {
  StoredGrant grant;
  StoredAccount account;   // unless it is an invitation
  std::string invitation;  // its record
};

Task<GrantId> parse_grant_id(Call& call, const std::string& text) {
  const std::optional<GrantId> id = GrantId::parse(text);
  if (!id) co_await call.invalid("this is not the ID of a grant: copy one from the list of grants");
  co_return id.value_or(GrantId());
}

Task<FoundGrant> find_grant(Call& call, const GrantId& id) {
  FoundGrant found;
  Grants grants;
  if (id.kind == Grant::INVITATION) {
    found.invitation = co_await get_row(call, invitation_key(call, id.invitation));
    grants = grants_of_invitation(call, id.invitation, decode<records::Record>(found.invitation).invitation());
  } else {
    found.account = co_await find_account(call, id.user);
    grants = co_await grants_of_account(call, found.account);
  }
  const auto grant = std::ranges::find(grants, id.text(), [](const StoredGrant& one) { return one.description.id(); });
  if (grant == grants.end()) co_await call.fail(client::NOT_FOUND, no_such_grant);
  found.grant = *grant;
  co_return found;
}

// Reads the grants that one record of the Issued table points to. `name` is the part of its key after the issuer.
Task<Grants> indexed_grants(Call& call, const std::string& name) {
  const auto kind = static_cast<shard::IssuedKind>(name.at(0));
  const std::string target = name.substr(1);
  if (kind == shard::IssuedKind::Invitation) {
    const std::string stored = co_await get_row(call, invitation_key(call, target));
    co_return grants_of_invitation(call, target, decode<records::Record>(stored).invitation());
  }
  const StoredAccount account = co_await find_account(call, UserId(first_8(target)));
  Grants grants = co_await grants_of_account(call, account);
  std::erase_if(grants, [&](const StoredGrant& grant) {
    return (grant.id.kind == Grant::RESET_LINK) != (kind == shard::IssuedKind::ResetLink);
  });
  co_return grants;
}

Task<Grants> grants_by_issuer(Call& call, const ListGrantsRequest& request, GrantPage& page) {
  const UserId issuer = co_await resolve_id(call, request.issuer());
  const std::string prefix = shard::record_key(ShardId(), Table::Issued, shard::big_endian_64(issuer.value()));
  const Listing listing = co_await list_rows(call, prefix, request.cursor(), request.limit());
  const auto is_issuers = [&](const StoredGrant& grant) {
    return UserId(grant.issuer.user()) == issuer ||
           std::ranges::count(grant.issuer.authorities(), issuer.value(), &state::Authority::user) > 0;
  };
  Grants all;
  for (const auto& [name, value] : listing.rows) {
    const Grants grants = co_await indexed_grants(call, name);
    std::ranges::copy_if(grants, std::back_inserter(all), is_issuers);
  }
  if (!listing.next_cursor.empty()) page.set_next_cursor(listing.next_cursor);
  co_return all;
}

Task<Grants> grants_of_bots_and_invitations(Call& call, const ListGrantsRequest& request, GrantPage& page) {
  const std::string prefix =
      shard::record_key(ShardId(), Table::Flags, std::string(1, static_cast<char>(shard::Flag::Bot)));
  Listing bots = co_await list_rows(call, prefix, request.cursor(), request.limit());
  Listing invitations = co_await list_table(call, Table::Invitations, request.cursor(), request.limit());
  const Listing both = merge_listings(std::move(bots), std::move(invitations), request.limit());
  Grants all;
  for (const auto& [name, value] : both.rows) {
    const auto record = decode<records::Record>(value);
    Grants grants = grants_of_invitation(call, name, record.invitation());
    if (record.has_user()) {
      const StoredAccount bot = co_await find_account(call, UserId(record.user()));
      grants = co_await grants_of_account(call, bot);
    }
    std::ranges::move(grants, std::back_inserter(all));
  }
  if (!both.next_cursor.empty()) page.set_next_cursor(both.next_cursor);
  co_return all;
}

Task<> keep_invitation(Call& call, const FoundGrant& found) {
  if (!can_invitations_end(call)) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
  const std::string& id = found.grant.id.invitation;
  auto record = decode<records::Record>(found.invitation);
  shard::keep_grant(*record.mutable_invitation()->mutable_issuer(), caller_as_issuer(call));
  Query query = write_record(invitation_key(call, id), record.SerializeAsString(), &found.invitation);
  index_invitation(call, query, id, record.invitation());
  add_audit(call, query, "grant.keep", absl::BytesToHexString(id), found.grant.description.id());
  co_await call.ask(std::move(query));
}

Task<> keep_account_grant(Call& call, const FoundGrant& found) {
  AccountEdit edit(call, found.account, "grant.keep", found.grant.description.id());
  edit->mutable_keep()->set_token(found.grant.id.device);
  edit->mutable_keep()->set_secret_hash(found.grant.secret_hash);
  if (found.grant.id.kind == Grant::TOKEN) {
    index_account_grant(call, edit.query, found.account.id);
  } else {
    index_reset_link(call, edit.query, found.account.id, found.account.row.security().reset_link());
  }
  co_await call.ask(edit.query);
}

Task<> unsubscribe_device(Call& call, const GrantId& id) {
  Query query(shard_of(id.user, call.shards()));
  query.body.mutable_command()->mutable_set_push()->set_user(id.user.value());
  query.body.mutable_command()->mutable_set_push()->set_device(id.device);
  co_await call.ask(std::move(query));
}

// The grant existed a moment ago, so NOT_FOUND means that a repeated query has found it revoked.
Task<> revoke_own(Call& call, const Query& revocation) {
  const Result result = co_await call.try_ask(revocation);
  if (!result.ok() && result.code() != client::NOT_FOUND) co_await call.fail(result.frame.error());
}

}  // namespace

Task<> list_grants(Call& call, const ListGrantsRequest& request, GrantPage& response) {
  if (request.has_issuer() && (request.has_user() || request.unknown_issuer()))
    co_await call.invalid("issuer cannot be combined with user or unknown_issuer: pass only one of them");
  Grants grants;
  if (request.has_user()) {
    const StoredAccount account = co_await resolve_user(call, request.user());
    grants = co_await grants_of_account(call, account);
  } else if (request.has_issuer()) {
    grants = co_await grants_by_issuer(call, request, response);
  } else {
    grants = co_await grants_of_bots_and_invitations(call, request, response);
  }
  if (request.unknown_issuer()) {
    std::erase_if(grants, [](const StoredGrant& grant) { return grant.issuer.credential() != state::Issuer::UNKNOWN; });
  }
  co_await describe_grants(call, grants, response);
}

// Keeping transfers the grant to the keeper, so an administrator cannot make their own grants outlive them.
Task<> keep_grant(Call& call, const GrantRequest& request, Grant& response) {
  if (call.is_bot())
    co_await call.fail(client::PERMISSION_DENIED, "a bot cannot keep a grant: ask a person who is an administrator");
  const GrantId id = co_await parse_grant_id(call, request.id());
  const FoundGrant found = co_await find_grant(call, id);
  const bool is_privileged = std::ranges::any_of(found.grant.description.scopes(), shard::is_privileged_scope);
  if (id.kind == Grant::INVITATION) {
    co_await keep_invitation(call, found);
  } else if (id.kind == Grant::RESET_LINK || is_privileged) {
    co_await keep_account_grant(call, found);
  } else if (found.grant.description.ends_with_issuer()) {
    co_await call.fail(client::FAILED_PRECONDITION, "an embedded login cannot be kept: keep its application's token");
  } else {
    co_await call.fail(client::FAILED_PRECONDITION,
                       "this grant does not end with its issuer: it stays valid until you revoke it");
  }
  const FoundGrant kept = co_await find_grant(call, id);
  const Grants one{kept.grant};
  GrantPage page;
  co_await describe_grants(call, one, page);
  response = page.items(0);
}

Task<> revoke_grant(Call& call, const GrantRequest& request, Empty& response) {
  const GrantId id = co_await parse_grant_id(call, request.id());
  const FoundGrant found = co_await find_grant(call, id);
  UserRequest user;
  user.set_user(absl::StrCat("id:", id.user.value()));
  if (id.kind == Grant::PASSWORD) {
    co_await call.fail(client::FAILED_PRECONDITION,
                       "a password cannot be revoked: suspend the account, or issue a reset link");
  } else if (id.kind == Grant::INVITATION) {
    IdRequest invitation;
    invitation.set_id(id.invitation);
    co_await revoke_invitation(call, invitation, response);
  } else if (id.kind == Grant::IDENTITY) {
    co_await unlink_identity(call, user, response);
  } else if (id.kind == Grant::OUTGOING_WEBHOOK) {
    co_await delete_webhook(call, user, response);
  } else if (id.kind == Grant::RESET_LINK) {
    AccountEdit edit(call, found.account, "password_reset.revoke");
    edit->set_revoke_reset(true);
    co_await call.ask(edit.query);
  } else if (id.kind == Grant::PUSH_SUBSCRIPTION) {
    co_await unsubscribe_device(call, id);
    Query audit(shard_of(id.user, call.shards()));
    add_audit(call, audit, "push.revoke", found.account.row.handle(), absl::StrCat("device ", id.device));
    co_await call.ask(std::move(audit));
  } else {
    DeviceRequest device;
    device.set_user(user.user());
    device.set_device(id.device);
    co_await revoke_device(call, device, response);
  }
}

Task<> list_own_grants(Call& call, const Empty&, GrantPage& response) {
  const Grants grants = co_await grants_of_account(call, call.caller);
  co_await describe_grants(call, grants, response);
}

Task<> revoke_own_grant(Call& call, const GrantRequest& request, Empty&) {
  co_await charge_setting(call);
  const GrantId id = co_await parse_grant_id(call, request.id());
  if (id.user != call.caller.id) co_await call.fail(client::NOT_FOUND, no_such_grant);
  co_await find_grant(call, id);
  if (id.kind == Grant::PASSWORD || id.kind == Grant::IDENTITY) {
    co_await call.fail(client::FAILED_PRECONDITION,
                       "this needs your password: change the password, or unlink single sign-on");
  }
  if (id.kind == Grant::PUSH_SUBSCRIPTION) {
    co_await unsubscribe_device(call, id);
    co_return;
  }
  CHASQUI_ASSERT(id.kind == Grant::RESET_LINK || id.device != 0, "a person's other grants are devices");
  AccountEdit edit(call, id.user);
  id.kind == Grant::RESET_LINK ? edit->set_revoke_reset(true) : edit->set_revoke_device(id.device);
  add_access_entry(call, edit.query, id.kind == Grant::RESET_LINK ? "password_reset.revoke" : "device.revoke",
                   call.caller.row.handle(), id.kind == Grant::RESET_LINK ? "" : absl::StrCat("device ", id.device));
  co_await revoke_own(call, edit.query);
}

Task<> log_out(Call& call, const Empty&, Empty&) {
  const std::uint64_t device = call.requester().device.value();
  AccountEdit edit(call, call.caller.id);
  edit->set_revoke_device(static_cast<std::uint32_t>(device));
  add_access_entry(call, edit.query, "logout", call.caller.row.handle(), absl::StrCat("device ", device));
  co_await revoke_own(call, edit.query);
}

}  // namespace chasqui::api
