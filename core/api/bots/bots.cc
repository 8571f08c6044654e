// The routes that manage bots. A token is a device of the bot that has scopes.
#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/api/chat/events.h"
#include "core/api/guests/applications.h"
#include "core/api/handlers.h"
#include "core/api/identity/scim_accounts.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/gateway/content.h"
#include "core/shard/access.h"
#include "core/shard/embedded.h"

namespace chasqui::api {
namespace {

Task<> issue_token(Call& call, AccountEdit& edit, const std::string& name, Token& response) {
  CHASQUI_ASSERT(!edit->add_token().scopes().empty(), "a token without scopes would be a person's device");
  const absl::Status name_status = gateway::check_device_name(name, call.limits());
  if (!name_status.ok()) co_await call.fail(name_status);
  const std::string secret = call.random().bytes(bounds::secret_bytes);
  index_account_grant(call, edit.query, UserId(edit->user()));
  edit->mutable_add_token()->set_name(name);
  edit->mutable_add_token()->set_secret_hash(secret_hash(secret));
  co_await call.ask(edit.query);
  const StoredAccount bot = co_await find_account(call, UserId(edit->user()));
  const DeviceMap devices = co_await get_devices(call, bot);
  for (const auto& [id, device] : devices) {
    if (device.secret_hash() == edit->add_token().secret_hash()) response.set_id(id);
  }
  if (!response.has_id())
    co_await call.fail(client::FAILED_PRECONDITION, "the token was revoked while it was being created");
  if (shard::has_scope(edit->add_token(), shard::embed_scope)) response.set_is_confined(shard::is_confined(bot.row));
  response.set_token(absl::StrCat(bot.id.value(), ".", response.id(), ".", absl::BytesToHexString(secret)));
}

bool is_scope(std::string_view scope) {
  const auto grants = [&](const Route& route) {
    return route.access != Access::Hook && scope_of(route.access) == scope;
  };
  return scope == shard::files_scope || (!scope.empty() && std::ranges::any_of(routes(), grants));
}

}  // namespace

Task<> create_bot(Call& call, const CreateBotRequest& request, Account& response) {
  state::Security security;
  security.set_is_bot(true);
  const StoredAccount bot = co_await create_account(call, request.handle(), request.name(), security);
  describe_account(bot, response);
}

Task<> create_token(Call& call, const CreateTokenRequest& request, Token& response) {
  const std::set<std::string> scopes(request.scopes().begin(), request.scopes().end());
  if (scopes.empty() || !std::ranges::all_of(scopes, is_scope)) {
    co_await call.invalid(
        "scopes must list one or more of messages:read, messages:write, groups, files, profiles, embed, guests, scim "
        "and admin");
  }
  if (scopes.contains(std::string(shard::scim_scope))) co_await require_scim_level(call);
  if (scopes.contains(std::string(shard::guests_scope))) co_await require_guest_level(call);
  const bool embeds = scopes.contains(std::string(shard::embed_scope));
  if (request.confine() && !embeds) co_await call.invalid("only an application can be confined: add the embed scope");
  const StoredAccount bot = co_await resolve_user(call, request.user());
  state::ApplicationMode mode = state::MODE_UNSET;
  if (embeds) {
    const state::ApplicationMode least = co_await mode_for_embed_token(call, bot, request.confine());
    mode = least;
  }
  AccountEdit edit(call, bot, "token.create",
                   absl::StrJoin(scopes, " ") + (mode == state::MODE_CONFINED ? " (confined)" : ""));
  edit->set_least_mode(mode);
  edit->mutable_add_token()->mutable_scopes()->Add(scopes.begin(), scopes.end());
  // An older node would not end this token with its issuer.
  if (embeds && call.context.level < levels::organizations)
    co_await call.fail(client::UNAVAILABLE, shard::no_embedding_yet);
  if (shard::ends_with_issuer(edit->add_token()) && bot.id != call.caller.id &&
      edit->actor().authorities_size() >= authorities_max) {
    co_await call.fail(client::FAILED_PRECONDITION,
                       absl::StrCat("the admin scope can be passed on at most ", authorities_max - 1,
                                    " times: ask an administrator to create this token"));
  }
  co_await issue_token(call, edit, request.name(), response);
}

Task<> create_hook(Call& call, const CreateHookRequest& request, Token& response) {
  const StoredAccount bot = co_await resolve_user(call, request.user());
  if (!bot.row.security().is_bot())
    co_await call.fail(client::FAILED_PRECONDITION, bot.row.handle() + " is not a bot: create a bot for the webhook");
  const ConversationId conversation = co_await resolve_conversation(call, request.to(), bot.id);
  if (!conversation.has_direct_member(bot.id)) {
    Query membership = group_query(call, conversation);
    membership.body.set_user(bot.id.value());
    const Result result = co_await call.try_ask(std::move(membership));
    if (result.code() == client::PERMISSION_DENIED || !conversation.is_group())
      co_await call.fail(client::FAILED_PRECONDITION,
                         bot.row.handle() + " is not in that conversation: ask a member to add the bot first");
    if (!result.ok()) co_await call.fail(result.frame.error());
  }
  AccountEdit edit(call, bot, "hook.create", conversation.hex());
  edit->mutable_add_token()->add_scopes(std::string(scope_of(Access::Hook)));
  edit->mutable_add_token()->set_hook_conversation(conversation.str());
  co_await issue_token(call, edit, request.name(), response);
  response.set_url(absl::StrCat(call.input.base_url, "/v1/hooks/", response.token()));
}

Task<> set_webhook(Call& call, const SetWebhookRequest& request, Webhook& response) {
  const std::string url(absl::StripAsciiWhitespace(request.url()));
  const StoredAccount bot = co_await resolve_user(call, request.user());
  ExternalRequest check;
  check.set_check_url(url);
  co_await external(call, check);
  AccountEdit edit(call, bot, "webhook.set", origin_of(url));
  index_account_grant(call, edit.query, bot.id);
  edit->mutable_set_webhook()->set_url(url);
  edit->mutable_set_webhook()->set_secret(call.random().bytes(32));
  response.set_url(url);
  response.set_secret("whsec_" + absl::Base64Escape(edit->set_webhook().secret()));
  co_await call.ask(edit.query);
}

Task<> delete_webhook(Call& call, const UserRequest& request, Empty&) {
  const StoredAccount bot = co_await resolve_user(call, request.user());
  AccountEdit edit(call, bot, "webhook.delete");
  edit->mutable_set_webhook();
  co_await call.ask(edit.query);
}

}  // namespace chasqui::api
