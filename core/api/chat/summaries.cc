// The routes that report the state that events have built up: pins, the timer, receipts, reactions and votes.
//
// The server stores no totals. Like a client, a handler counts the events that the caller can see, a bounded number for
// each request (docs/decisions/0048-http-reads-what-clients-read.md).
#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/api/chat/events.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/digest.h"
#include "core/client/reactions.h"

namespace chasqui::api {
namespace {

struct Remarks {
  client::Payload message;
  std::map<std::uint64_t, client::Payload> last_by_user;
};

// Reads the reactions or the votes on a message. The cursor is the seq at which the previous page ended.
Task<Remarks> read_remarks(Call& call, const TallyRequest& request, client::About::Kind kind, Tally& response) {
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  const std::string position = co_await decode_cursor(call, request.cursor());
  if (!position.empty() && position.size() != 8) co_await call.invalid("the cursor belongs to another list");
  const client::Event message = co_await find_event(call, conversation, Seq(request.seq()));
  if (!is_readable_message(message)) {
    co_await call.fail(client::NOT_FOUND,
                       absl::StrCat("this conversation has no message ", request.seq(), ", or it was deleted"));
  }
  Remarks remarks;
  remarks.message = decode<client::Payload>(message.payload());
  if (kind == client::About::VOTE && !remarks.message.has_poll())
    co_await call.fail(client::FAILED_PRECONDITION, absl::StrCat("message ", request.seq(), " is not a poll"));

  const auto page_events = static_cast<std::uint32_t>(call.limits().page_events_max);
  const std::uint64_t pages_max = std::min(bounds::tally_pages_max, call.limits().api_token_burst);
  const auto rate = gateway::Rate::per_token_ms(call.limits().api_token_burst, call.limits().api_token_refill_ms);
  Seq last(position.empty() ? request.seq() : first_8(position));
  for (std::uint64_t pages = 0; pages < pages_max; ++pages) {
    // Each further page counts as if the caller had requested it.
    if (pages > 0) co_await call.charge(LimitId::api_token_burst, call.token.secret_hash(), rate, "pages of history");
    const Result result = co_await call.ask(history_query(call, conversation, last, page_events));
    const client::HistoryPage& page = result.frame.history();
    for (const client::Event& event : page.events()) {
      last = Seq(event.seq());
      if (event.about().kind() == kind && event.about().seq() == request.seq() && !event.payload().empty())
        remarks.last_by_user[event.sender()] = decode<client::Payload>(event.payload());
    }
    if (page.events().empty() || last >= Seq(page.head())) co_return remarks;
  }
  response.set_next_cursor(encode_cursor(shard::big_endian_64(last.value())));
  co_return remarks;
}

void count_user(std::uint64_t user, Total& total) {
  total.add_users()->set_id(user);
  total.set_count(total.count() + 1);
}

}  // namespace

Task<> get_conversation(Call& call, const ConversationRequest& request, ConversationState& response) {
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  const Result result = co_await call.ask(history_query(call, conversation, Seq(), 1, true));
  const client::HistoryPage& page = result.frame.history();
  // A former member gets neither the chain nor the state, and must not read that as "no timer".
  if (conversation.is_group() && page.chain().empty())
    co_await call.fail(client::PERMISSION_DENIED, "you are no longer a member of this group: ask to be added again");
  response.set_id(conversation.str());
  response.set_is_group(conversation.is_group());
  *response.mutable_pins() = page.pins();
  response.set_timer_s(page.timer_s());
}

Task<> get_receipts(Call& call, const MessageRequest& request, Receipts& response) {
  const ConversationId conversation = co_await resolve_conversation(call, request.conversation(), call.caller.id);
  client::ClientFrame frame;
  frame.mutable_ask_receipts()->set_conversation(conversation.str());
  frame.mutable_ask_receipts()->set_seq(request.seq());
  const Result result = co_await call.ask(frame_query(call, shard_of(conversation, call.shards()), frame));
  for (const client::MemberReceipt& member : result.frame.receipts_of().members()) {
    Receipt& receipt = *response.add_members();
    receipt.mutable_user()->set_id(member.user());
    receipt.set_is_delivered(member.delivered());
    if (member.is_passive()) receipt.set_is_passive(true);
    if (member.delivered_ms() != 0) receipt.set_delivered_ms(member.delivered_ms());
    if (call.caller.row.reads_private()) continue;  // A user who sends no read receipts gets none.
    receipt.set_is_read(member.read());
    if (member.read_ms() != 0) receipt.set_read_ms(member.read_ms());
  }
}

Task<> count_reactions(Call& call, const TallyRequest& request, Tally& response) {
  const Remarks remarks = co_await read_remarks(call, request, client::About::REACTION, response);
  std::map<std::string, Total> by_text;
  for (const auto& [user, reaction] : remarks.last_by_user) {
    if (reaction.has_text()) {
      count_user(user, by_text[client::fold_emoji(reaction.text())]);
    } else {
      response.add_withdrawn()->set_id(user);
    }
  }
  std::vector<Total> totals;
  for (auto& [reaction, total] : by_text) {
    total.set_text(reaction);
    totals.push_back(std::move(total));
  }
  std::ranges::stable_sort(totals, std::greater(), &Total::count);
  for (Total& total : totals) *response.add_totals() = std::move(total);
}

Task<> count_votes(Call& call, const TallyRequest& request, Tally& response) {
  const Remarks remarks = co_await read_remarks(call, request, client::About::VOTE, response);
  for (const std::string& option : remarks.message.poll().options()) response.add_totals()->set_text(option);
  for (const auto& [user, vote] : remarks.last_by_user) {
    if (vote.votes().empty()) response.add_withdrawn()->set_id(user);
    for (const std::uint32_t option : vote.votes()) {
      if (std::cmp_less(option, response.totals_size()))
        count_user(user, *response.mutable_totals(static_cast<int>(option)));
    }
  }
}

}  // namespace chasqui::api
