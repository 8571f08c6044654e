// The list of the caller's conversations, from their index.
#include "core/api/chat/conversation_list.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/api/chat/chats.h"
#include "core/api/chat/events.h"
#include "core/api/chat/group_previews.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/gates.h"
#include "core/wire/account_settings.h"

namespace chasqui::api {
namespace {

constexpr char foreign_cursor[] = "the cursor belongs to another list or order: start again without it";

// Index updates are committed in batches. Waiting for the current batch lets a caller see what it has just sent.
Task<client::SyncPage> read_index(Call& call, Version below) {
  constexpr int attempts_max = 12;
  client::ClientFrame frame;
  frame.mutable_sync()->set_below_version(below.value());
  std::uint64_t first_top = 0;
  for (int attempt = 1;; ++attempt) {
    const Result result = co_await call.ask(frame_query(call, shard_of(call.caller.id, call.shards()), frame));
    const client::SyncPage& page = result.frame.sync();
    if (attempt == 1) first_top = page.top_version();
    const bool has_uncommitted = !page.entries().empty() && page.entries().rbegin()->version() == 0;
    if (!has_uncommitted || page.top_version() != first_top || attempt == attempts_max) co_return page;
    co_await call.sleep(std::int64_t{20} * attempt);
  }
}

// A group without events is one whose invitation has ended.
bool is_listed(const client::IndexEntry& entry) {
  const auto id = ConversationId::parse(entry.conversation());
  return id && entry.version() != 0 && (!id->is_group() || entry.head() != 0 || entry.is_invitation());
}

// The position is the index version and the ID of the last conversation. Several conversations can share a version.
Task<IndexPage> page_by_recency(Call& call, const std::string& position, std::uint32_t limit) {
  if (!position.empty() && position.size() != 8 && position.size() != 24) co_await call.invalid(foreign_cursor);
  const std::uint64_t version = position.empty() ? 0 : first_8(position);
  const std::string last_id = position.substr(std::min<std::size_t>(position.size(), 8));
  const Version below(last_id.empty() ? version : version + 1);
  const client::SyncPage changed = co_await read_index(call, below);
  IndexPage page;
  if (changed.next_below() != 0) page.next = shard::big_endian_64(changed.next_below());
  for (const client::IndexEntry& entry : changed.entries()) {
    const bool has_moved_up = version != 0 && entry.version() > version;
    if (!is_listed(entry) || has_moved_up || (entry.version() == version && entry.conversation() <= last_id)) continue;
    if (page.entries.size() == limit) {
      page.next = shard::big_endian_64(page.entries.back().version()) + page.entries.back().conversation();
      break;
    }
    page.entries.push_back(entry);
  }
  co_return page;
}

void describe_entry(const ConversationId& id, const client::IndexEntry& entry, UserId self, Conversation& out) {
  out.set_id(id.str());
  out.set_is_group(id.is_group());
  if (!id.is_group()) out.mutable_peer()->set_id(id.other_than(self).value());
  out.set_last_seq(entry.head());
  out.set_read_seq(entry.read());
  out.set_unread(entry.messages() - std::min(entry.messages(), entry.messages_read()));
  out.set_is_request(entry.gate() == client::REQUEST || entry.is_invitation());
  out.set_is_blocked(entry.gate() == client::BLOCKED);
}

Task<> add_nicknames(Call& call, ConversationPage& page) {
  if (call.caller.row.settings_version() == 0) co_return;
  const std::string key = keys::settings(shard_of(call.caller.id, call.shards()), call.caller.id);
  const std::string row = co_await get_row(call, key);
  const auto settings = decode<client::AccountSettings>(row);
  for (Conversation& item : *page.mutable_items()) {
    std::string nickname = wire::find_setting(settings, {wire::nickname_setting, std::to_string(item.peer().id())});
    if (!nickname.empty()) item.set_nickname(std::move(nickname));
  }
}

}  // namespace

Task<IndexPage> page_by_id(Call& call, const std::string& position, std::uint32_t limit) {
  const std::size_t id_bytes = ConversationId().str().size();
  if (!position.empty() && position.size() != id_bytes) co_await call.invalid(foreign_cursor);
  if (position.empty()) co_await read_index(call, Version());
  std::string prefix = index_key(call, ConversationId());
  prefix.resize(prefix.size() - id_bytes);
  Scan scan(prefix, limit);
  if (!position.empty()) scan.skip_to(prefix + position + '\0');
  const peer::ApiRows found = co_await scan.next(call);
  IndexPage page;
  for (const peer::StateRow& stored : found.rows()) {
    const auto row = decode<state::Index>(stored.value());
    client::IndexEntry entry;
    entry.set_conversation(stored.key().substr(prefix.size()));
    put_index_marks(index_marks_of(row), entry);
    entry.set_version(row.version());
    entry.set_hides(row.hides());
    entry.set_gate(shard::gate_of(row, ConversationId::parse(entry.conversation()).value_or(ConversationId())));
    entry.set_is_invitation(shard::is_invitation(row));
    if (!scan.is_done()) page.next = entry.conversation();
    if (is_listed(entry)) page.entries.push_back(std::move(entry));
  }
  co_return page;
}

Task<> list_conversations(Call& call, const ListConversationsRequest& request, ConversationPage& response) {
  const std::string position = co_await decode_cursor(call, request.cursor());
  const auto read_page = request.order() == ListConversationsRequest::ID ? page_by_id : page_by_recency;
  const IndexPage page = co_await read_page(call, position, request.limit());
  CHASQUI_ASSERT(page.entries.size() <= request.limit(), "a page respects its limit");
  if (!page.next.empty()) response.set_next_cursor(encode_cursor(page.next));
  std::vector<Query> groups;
  std::vector<ChatToDescribe> chats;
  for (const client::IndexEntry& entry : page.entries) {
    const auto id = ConversationId::parse(entry.conversation()).value_or(ConversationId());
    Conversation& item = *response.add_items();
    describe_entry(id, entry, call.caller.id, item);
    ChatSettings* settings = item.mutable_settings();
    const bool has_preview = entry.is_invitation() && call.context.level >= levels::alerts;
    if (id.is_group()) groups.push_back(has_preview ? group_preview_query(call, id, "") : group_query(call, id));
    if (entry.hides() != 0) chats.push_back({id, index_marks_of(entry), settings});
  }
  const std::vector<Result> described = co_await call.try_ask_all(std::move(groups), 1'000);
  co_await describe_chats(call, chats);
  co_await add_nicknames(call, response);
  auto group = described.begin();
  for (Conversation& item : *response.mutable_items()) {
    if (!item.is_group()) continue;
    CHASQUI_ASSERT(group != described.end(), "each listed group was queried");
    const client::ServerFrame& frame = group->frame;
    if (frame.has_group()) item.set_title(frame.group().title());
    if (frame.has_group_preview()) describe_group_preview(frame.group_preview(), *item.mutable_invitation());
    if (!frame.group().requests().empty())
      item.set_join_request_count(static_cast<std::uint32_t>(frame.group().requests_size()));
    ++group;
  }
}

}  // namespace chasqui::api
