#include "core/node/messaging/partial_texts.h"

#include <algorithm>
#include <string_view>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "core/node.h"
#include "core/node/answers.h"
#include "core/node/replication/prefetcher.h"
#include "core/node/replication/proposals.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/gates.h"
#include "core/shard/group.h"

namespace chasqui {
namespace {

std::uint64_t digest_of_partial_text(std::string_view text) {
  return first_8(view(blake2b_256(text)));
}

// Accepts the same texts as a send, and the empty one.
absl::Status check_partial_text(const std::string& text, const Limits& limits) {
  if (text.empty()) return absl::OkStatus();
  client::Payload payload;
  payload.set_nonce(std::string(bounds::nonce_bytes, '\0'));
  payload.set_text(text);
  log::Send unused;
  return gateway::check_payload(payload.SerializeAsString(), limits, unused);
}

struct PartialTextAudience {
  std::uint64_t members = 0;
  std::vector<UserId> readers;
};

// A block empties the readers and changes nothing else, so the writer cannot detect it.
absl::StatusOr<PartialTextAudience> audience_of_partial_text(Now now, Shard& shard, const ConversationId& conversation,
                                                             UserId writer) {
  if (conversation.is_group()) {
    const state::Group* group = shard.machine.group(conversation);
    const state::Member* member = group == nullptr ? nullptr : shard::find_member(*group, writer);
    if (member == nullptr) return absl::PermissionDeniedError(not_a_member);
    if (!shard::may_send(*group, *member, entry_time(shard, now)))
      return absl::PermissionDeniedError("you are muted, or your role may not send to this group: ask a group admin");
    return PartialTextAudience{static_cast<std::uint64_t>(group->members_size()), shard::member_users(*group)};
  }
  if (!conversation.has_direct_member(writer)) return absl::PermissionDeniedError(not_a_member);
  // Before the first message, this shard may not know of a block.
  const state::Header* header = shard.machine.header(conversation);
  if (header == nullptr || header->head() == 0)
    return absl::FailedPreconditionError("this conversation has no message yet: send one before you stream");
  if (shard::is_withheld(*header, conversation, writer)) return PartialTextAudience{2, {}};
  return PartialTextAudience{2, {conversation.other_than(writer)}};
}

}  // namespace

PartialTexts::PartialTexts(const NodeConfig& config, Service& node)
    : config_(config),
      node_(node),
      budgets_(config.limits.rate_entries_max),
      last_texts_(config.limits.rate_entries_max) {}

void PartialTexts::serve(Now now, Shard& shard, const Asker& asker, const peer::ApiQuery& query, Outputs& out) {
  const auto conversation = ConversationId::parse(query.partial_text().conversation());
  if (!conversation || node_.router().of_conversation(*conversation).shard != shard.id)
    return node_.refuse(now, asker, client::INVALID_ARGUMENT, malformed_conversation, out);
  if (const absl::Status content = check_partial_text(query.partial_text().text(), config_.limits); !content.ok())
    return node_.refuse(now, asker, client::INVALID_ARGUMENT, std::string(std_view(content.message())), out);
  log::Command reads_conversation;  // It is never proposed.
  reads_conversation.mutable_mark()->set_conversation(conversation->str());
  reads_conversation.mutable_mark()->set_user(query.user());
  const auto proceed = [this, &shard, asker, query](Now then, log::Command&, Outputs& more) {
    relay(then, shard, asker, query, more);
  };
  node_.prefetcher().when_cached(now, shard, std::move(reads_conversation), proceed, out);
}

void PartialTexts::relay(Now now, Shard& shard, const Asker& asker, const peer::ApiQuery& query, Outputs& out) {
  // A deposed leader would not know of a removal or a block (R5).
  const auto again = [this, &shard, asker, query](Now then, Outputs& more) { relay(then, shard, asker, query, more); };
  if (!node_.fresh(now, shard, asker, again, out)) return;
  const peer::PartialTextQuery& update = query.partial_text();
  const ConversationId conversation = ConversationId::parse(update.conversation()).value_or(ConversationId());
  const auto audience = audience_of_partial_text(now, shard, conversation, UserId(query.user()));
  if (!audience.ok()) {
    const absl::Status& why = audience.status();
    return node_.refuse(now, asker, static_cast<client::Code>(why.code()), std::string(std_view(why.message())), out);
  }
  const state::Header* header = shard.machine.header(conversation);
  CHASQUI_ASSERT(header != nullptr, "a conversation with an audience has an event");
  client::ServerFrame frame;
  client::PartialText& partial = *frame.mutable_partial_text();
  partial.set_conversation(conversation.str());
  partial.set_user(query.user());
  partial.set_after_seq(header->head());
  partial.set_is_over(update.is_over());
  if (const auto refusal = encode(now, conversation, audience->members, update.text(), partial)) {
    out.emplace_back(limit_reached(refusal->limit));
    return node_.refuse(now, asker, client::RESOURCE_EXHAUSTED, refusal->message, out, refusal->retry_after_ms);
  }
  node_.relay_to_sessions(now, audience->readers, DeviceId(), frame, out);
  node_.respond(now, asker, CommandTaken{}, out);
}

std::optional<gateway::RateRefusal> PartialTexts::encode(Now now, const ConversationId& conversation,
                                                         std::uint64_t members, const std::string& text,
                                                         client::PartialText& partial) {
  const Limits& limits = config_.limits;
  auto rate = gateway::Rate::per_token_ms(limits.partial_conversation_burst, limits.partial_conversation_refill_ms);
  rate.token_ns = std::max(rate.token_ns, members * 1'000'000'000 / limits.send_conversation_deliveries_per_s);
  const auto tokens_for = [&rate](std::uint64_t bytes) { return std::min(rate.burst, 1 + (bytes / 1'024)); };

  LastText& last = last_texts_.at({conversation, UserId(partial.user())});
  const bool has_grown = last.bytes > 0 && last.bytes <= text.size() &&
                         digest_of_partial_text(std::string_view(text).substr(0, last.bytes)) == last.digest;
  const std::uint64_t known_bytes = has_grown ? last.bytes : 0;
  Budget& budget = budgets_.at(conversation);
  auto refusal =
      gateway::take_tokens(now.mono, budget.updates, LimitId::partial_conversation_burst, rate,
                           "updates of partial text in this conversation", tokens_for(text.size() - known_bytes));
  if (refusal) return refusal;

  // A new event may be the message that has ended the readers' partial text.
  const bool is_whole_due = last.whole_due <= now.mono || last.whole_after != Seq(partial.after_seq());
  if (!has_grown || (is_whole_due && budget.repeats.take(now.mono, rate, tokens_for(text.size())))) {
    partial.set_text(text);
    last.whole_after = Seq(partial.after_seq());
    last.whole_due = now.mono + limit_ms(bounds::partial_text_repeat_ms);
  } else {
    partial.set_extends(last.digest);
    partial.set_text(text.substr(known_bytes));
  }
  last.bytes = text.size();
  last.digest = digest_of_partial_text(text);
  partial.set_digest(last.digest);
  return std::nullopt;
}

void PartialTexts::check_invariants() const {
  budgets_.check_invariants();
  last_texts_.check_invariants();
}

}  // namespace chasqui
