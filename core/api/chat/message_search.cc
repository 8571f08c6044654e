// GET /v1/search walks the caller's conversations by ID, and asks the leader of each for its matches.
#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "core/api/chat/chats.h"
#include "core/api/chat/conversation_list.h"
#include "core/api/chat/events.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/few.h"
#include "core/base/levels.h"
#include "core/shard/folded_text.h"
#include "core/shard/message_query.h"

namespace chasqui::api {
namespace {

// The cursor. The conversations below `conversation` are done.
struct SearchPosition {
  static constexpr std::size_t id_bytes = 16;
  static constexpr std::size_t bytes = id_bytes + 17;

  std::string conversation;      // empty at the start
  std::uint64_t before_seq = 0;  // 0: that conversation is done too
  std::uint32_t history_epoch = 0;
  bool has_skipped = false;  // This page or an earlier one has reported an unavailable conversation.

  [[nodiscard]] static SearchPosition parse(const std::string& text) {
    return {text.substr(0, id_bytes), first_8(text.substr(id_bytes)),
            static_cast<std::uint32_t>(first_8(text.substr(id_bytes + 8))), text.back() != 0};
  }
  [[nodiscard]] std::string str() const {
    return conversation + shard::big_endian_64(before_seq) + shard::big_endian_64(history_epoch) +
           static_cast<char>(has_skipped);
  }
};

Task<client::Search> search_of(Call& call, const MessageSearchRequest& request) {
  client::Search search;
  for (std::string& term : shard::search_terms(request.q())) search.add_terms()->set_text(std::move(term));
  search.set_has(request.has_has() ? static_cast<client::Search::Has>(request.has()) : client::Search::ANYTHING);
  search.set_since_ms(request.since_ms());
  // The protocol takes 0 for no bound.
  if (request.has_until_ms()) search.set_until_ms(std::max<std::int64_t>(request.until_ms(), 1));
  if (search.ByteSizeLong() == 0 && !request.has_from())
    co_await call.invalid("the search is empty: pass q, from, has, since_ms or until_ms");
  if (const absl::Status status = shard::check_search(search); !status.ok()) co_await call.fail(status);
  if (request.has_from()) {
    const UserId sender = co_await resolve_id(call, request.from());
    search.set_sender(sender.value());
  }
  co_return search;
}

// One page of results.
class MessageSearch {
 public:
  MessageSearch(Call& call, client::Search search, SearchPosition position, std::uint32_t limit,
                MessageSearchPage& page)
      : call_(call),
        search_(std::move(search)),
        position_(std::move(position)),
        limit_(limit),
        page_(page),
        deadline_(call.now().mono + page_time) {}

  // A failure of this conversation fails the call.
  Task<> search_one(const ConversationId& conversation) {
    if (!position_.conversation.empty() && position_.conversation != conversation.str())
      co_await call_.invalid("the cursor belongs to a search in another conversation: start again without it");
    const Result failure = co_await search_in(conversation, position_.before_seq, true);
    if (!failure.ok() && !has_advanced_) co_await call_.fail(failure.frame.error());
    finish(position_.before_seq == 0);
  }

  Task<> search_all() {
    if (position_.before_seq != 0) {
      const ConversationId unfinished = ConversationId::parse(position_.conversation).value_or(ConversationId());
      co_await search_or_skip(unfinished, position_.before_seq, true);
      if (is_full()) co_return finish(false);
    }
    const auto listed = static_cast<std::uint32_t>(CHASQUI_FEW(conversations_per_page));
    const IndexPage index = co_await page_by_id(call_, position_.conversation, listed);
    for (const client::IndexEntry& entry : index.entries) {
      if (is_full()) co_return finish(false);
      const ConversationId conversation = ConversationId::parse(entry.conversation()).value_or(ConversationId());
      co_await search_or_skip(conversation, 0, entry.hides() != 0);
    }
    if (is_throttled_ || position_.before_seq != 0) co_return finish(false);
    if (!index.next.empty()) position_.conversation = index.next;
    finish(index.next.empty());
  }

 private:
  static constexpr std::uint64_t conversations_per_page = 100;
  static constexpr std::uint64_t long_scans_per_page = 12;  // about 50,000 events
  static constexpr Duration page_time = seconds(2);

  [[nodiscard]] bool is_full() const {
    return is_throttled_ || std::cmp_greater_equal(page_.items_size(), limit_) || long_scans_ >= long_scans_per_page ||
           bytes_ >= call_.limits().page_bytes_max || (has_advanced_ && call_.now().mono >= deadline_);
  }

  // Searches until the conversation ends or the page is full. Returns the failed request, if there is one.
  Task<Result> search_in(const ConversationId& conversation, std::uint64_t before_seq, bool may_hide) {
    SeqRanges hidden;
    if (may_hide) {
      const std::string key = chat_key(call_, conversation);
      const std::string row = co_await get_row(call_, key);
      hidden = decode_chat(row).hidden;
    }
    client::ClientFrame frame;
    client::Search& search = *frame.mutable_search();
    search = search_;
    search.set_conversation(conversation.str());
    if (const auto& ranges = hidden.numbers(); !ranges.empty() && ranges[0] == 1) search.set_after_seq(ranges[1]);
    for (;; before_seq = position_.before_seq) {
      search.set_before_seq(before_seq);
      search.set_history_epoch(position_.history_epoch);
      search.set_limit(limit_ - static_cast<std::uint32_t>(page_.items_size()));
      Result result = co_await call_.try_ask(frame_query(call_, shard_of(conversation, call_.shards()), frame));
      if (!result.ok()) co_return result;
      take(conversation, result.frame.search(), hidden);
      if (position_.before_seq == 0 || is_full()) co_return Result();
    }
  }

  void take(const ConversationId& conversation, const client::SearchPage& found, const SeqRanges& hidden) {
    for (const client::SearchMatch& match : found.matches()) {
      if (hidden.contains(Seq(match.message().seq()))) continue;
      describe_event(conversation, match.message(), match.edit(), *page_.add_items());
      bytes_ += match.ByteSizeLong();
    }
    position_.history_epoch = found.history_epoch();
    advance(conversation, found.next_before_seq());
    if (found.next_before_seq() != 0) ++long_scans_;
  }

  // The other conversations are still searched if a shard is down, but the page names the ones that it has skipped.
  Task<> search_or_skip(const ConversationId& conversation, std::uint64_t before_seq, bool may_hide) {
    const ShardId shard = shard_of(conversation, call_.shards());
    if (!failed_shards_.contains(shard)) {
      const Result result = co_await search_in(conversation, before_seq, may_hide);
      if (result.ok()) co_return;
      if (result.code() == client::PERMISSION_DENIED) co_return advance(conversation, 0);  // only an invitation
      is_throttled_ = result.code() == client::RESOURCE_EXHAUSTED;
      if (is_throttled_ && has_advanced_) co_return;
      if (is_throttled_ || result.code() == client::FAILED_PRECONDITION) co_await call_.fail(result.frame.error());
      failed_shards_.insert(shard);
    }
    page_.add_unavailable(conversation.str());
    position_.has_skipped = true;
    advance(conversation, 0);
  }

  void advance(const ConversationId& conversation, std::uint64_t before_seq) {
    position_.conversation = conversation.str();
    position_.before_seq = before_seq;
    has_advanced_ = true;
  }

  void finish(bool is_last) {
    CHASQUI_ASSERT(std::cmp_less_equal(page_.items_size(), limit_), "a page respects its limit");
    CHASQUI_ASSERT(is_last || position_.str().size() == SearchPosition::bytes, "each page makes progress");
    page_.set_is_complete(is_last && !position_.has_skipped);
    if (!is_last) page_.set_next_cursor(encode_cursor(position_.str()));
  }

  Call& call_;
  client::Search search_;
  SearchPosition position_;
  std::uint32_t limit_;
  MessageSearchPage& page_;
  MonoTime deadline_;
  std::set<ShardId> failed_shards_;
  std::uint64_t long_scans_ = 0;
  std::uint64_t bytes_ = 0;
  bool has_advanced_ = false;
  bool is_throttled_ = false;
};

}  // namespace

Task<> search_messages(Call& call, const MessageSearchRequest& request, MessageSearchPage& response) {
  if (call.context.level < levels::search)
    co_await call.fail(client::UNAVAILABLE, "this cluster cannot search yet: ask its operator to finish the upgrade");
  const std::string cursor = co_await decode_cursor(call, request.cursor());
  if (!cursor.empty() && cursor.size() != SearchPosition::bytes)
    co_await call.invalid("the cursor belongs to another list: start again without it");
  client::Search query = co_await search_of(call, request);
  MessageSearch search(call, std::move(query), cursor.empty() ? SearchPosition() : SearchPosition::parse(cursor),
                       request.limit(), response);
  if (!request.has_conversation()) co_return co_await search.search_all();
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  co_await search.search_one(conversation);
}

}  // namespace chasqui::api
