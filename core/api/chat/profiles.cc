// The routes for profiles and the user directory, and the job that builds the directory's index.

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/entry_points.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/shard/access.h"
#include "core/shard/embedded.h"
#include "core/shard/profile.h"
#include "core/shard/search_words.h"

namespace chasqui::api {

Task<> get_me(Call& call, const Empty&, Account& response) {
  describe_account(call.caller, response);
  if (shard::is_embedded(call.caller.row)) response.set_is_confined(bool{call.confined_to});
  const std::int64_t expiry_ms = shard::login_expiry_ms(call.token, call.policy().max_login_age_s);
  if (expiry_ms != 0) response.set_login_expires_ms(expiry_ms);
  if (shard::lacks_totp(call.token, call.caller.row, call.policy(), call.caller.row.security().is_admin()))
    response.set_must_set_up_totp(true);
  co_return;
}

Task<> edit_profile(Call& call, const EditProfileRequest& request, Empty&) {
  client::ClientFrame frame;
  client::SetProfile& profile = *frame.mutable_set_profile();
  if (request.has_name()) profile.set_name(request.name());
  if (request.has_picture() && !absl::Base64Unescape(request.picture(), profile.mutable_picture()))
    co_await call.invalid("picture must be Base64");
  co_await charge_setting(call, profile.picture().size());
  co_await call.ask(frame_query(call, shard_of(call.caller.id, call.shards()), frame));
}

Task<> get_profile(Call& call, const UserRequest& request, Profile& response) {
  const UserId user = co_await resolve_id(call, request.user());
  client::ClientFrame frame;
  frame.mutable_lookup()->set_user(user.value());
  frame.mutable_lookup()->set_picture(true);
  const Result result = co_await call.ask(frame_query(call, shard_of(user, call.shards()), frame));
  const client::Profile& profile = result.frame.profile();
  response.set_id(user.value());
  response.set_handle(profile.handle());
  response.set_is_bot(profile.is_bot());
  if (profile.is_guest()) response.set_is_guest(true);
  if (profile.is_suspended()) response.set_is_suspended(true);
  response.set_conversation(ConversationId::direct(user, call.caller.id).str());
  if (!profile.name().empty()) response.set_name(profile.name());
  if (!profile.picture().empty()) response.set_picture(absl::Base64Escape(profile.picture()));
}

Task<> search_directory(Call& call, const SearchRequest& request, ProfilePage& response) {
  if (shard::is_embedded(call.caller.row))
    co_await call.fail(client::PERMISSION_DENIED,
                       "an embedded account cannot use the directory: name a user by handle");
  const bool is_enabled = call.policy().directory;
  if (!is_enabled)
    co_await call.fail(client::PERMISSION_DENIED,
                       "the user directory is off: the operator can set accounts.directory = true");
  const AccountListing page = co_await search_accounts(call, request.q(), request.cursor(), request.limit());
  std::vector<std::string> gates;
  gates.reserve(page.accounts.size());
  for (const StoredAccount& account : page.accounts) {
    gates.push_back(keys::index(shard_of(account.id, call.shards()), account.id,
                                ConversationId::direct(account.id, call.caller.id)));
  }
  RowMap rows = co_await get_rows(call, gates);
  for (std::size_t i = 0; i < gates.size(); ++i) {
    const auto& [id, account] = page.accounts[i];
    if (account.security().is_suspended() || shard::is_embedded(account)) continue;
    const ConversationId conversation = ConversationId::direct(id, call.caller.id);
    const bool shows_name = id == call.caller.id || shard::shows_profile(account, decode<state::Index>(rows[gates[i]]));
    // A match would confirm a hidden name, and tell a block apart from the privacy setting.
    if (!shows_name && !matches_query(shard::search_words(account.handle()), request.q())) continue;
    Profile& profile = *response.add_items();
    profile.set_id(id.value());
    profile.set_handle(account.handle());
    profile.set_is_bot(account.security().is_bot());
    profile.set_conversation(conversation.str());
    if (shows_name && !account.name().empty()) profile.set_name(account.name());
  }
  if (page.next_cursor.empty()) co_return;
  // Embedded accounts may outnumber all others, and a cursor among them would reveal a handle.
  const std::string position = co_await decode_cursor(call, page.next_cursor);
  const std::string embedded(shard::embedded_handle_prefix);
  response.set_next_cursor(position.starts_with(embedded) ? encode_cursor(keys::prefix_end(embedded))
                                                          : page.next_cursor);
}

namespace {

// The next users of the shard. `position` is the end of the last one's key: a handle in cell 0, which is all that older
// versions know, and elsewhere the user ID in hex, because the stored field must be UTF-8.
Task<std::vector<UserId>> next_users(Call& call, ShardId shard, Scan& scan, std::string& position) {
  constexpr std::size_t users_max = 64;
  std::vector<UserId> users;
  while (!scan.is_done() && users.size() < users_max) {
    const peer::ApiRows page = co_await scan.next(call);
    for (const peer::StateRow& row : page.rows()) {
      const keys::Parsed key = keys::parse(row.key()).value_or(keys::Parsed());
      const bool is_handle = key.kind == keys::Kind::Handle;
      const UserId user = is_handle ? UserId(decode<state::Handle>(row.value()).user()) : key.user;
      const std::string id = shard::big_endian_64(user.value());
      position = is_handle ? key.handle : absl::BytesToHexString(id);
      if (!is_handle) scan.skip_to(keys::prefix_end(keys::shard_begin(shard) + 'U' + id));
      if (shard_of(user, call.shards()) == shard) users.push_back(user);
    }
    if (!cell_of(shard, call.shards())) break;  // one page of handles
  }
  co_return users;
}

}  // namespace

// Once the setting exists, every change to an account updates the index. This job adds the older accounts.
Task<> build_name_index(Call& call, ShardId shard) {
  const std::string key = shard::record_key(shard, Table::Settings, shard::name_index_setting);
  const std::string stored = co_await get_row(call, key);
  auto record = decode<records::Record>(stored);
  records::NameIndex& progress = *record.mutable_name_index();
  if (stored.empty()) co_await call.ask(write_record(key, record.SerializeAsString()));
  const bool has_handles = !cell_of(shard, call.shards());
  const std::string prefix = has_handles ? keys::handle(shard, "") : keys::shard_begin(shard) + 'U';
  Scan scan(prefix, has_handles ? 64 : 1);
  scan.skip_to(prefix + (has_handles ? progress.backfilled_to() : absl::HexStringToBytes(progress.backfilled_to())) +
               '\0');
  while (!progress.is_complete()) {
    const std::vector<UserId> users = co_await next_users(call, shard, scan, *progress.mutable_backfilled_to());
    std::vector<Query> edits;
    for (const UserId user : users) {
      AccountEdit edit(call, user);
      edit->set_index_name(true);
      edits.push_back(std::move(edit.query));
    }
    const std::vector<Result> results = co_await call.try_ask_all(std::move(edits));
    for (const Result& result : results) {
      if (!result.ok() && result.code() != client::NOT_FOUND) co_await call.fail(result.frame.error());
    }
    progress.set_is_complete(scan.is_done());
    co_await call.ask(write_record(key, record.SerializeAsString()));
    co_await call.sleep(200);
  }
}

}  // namespace chasqui::api
