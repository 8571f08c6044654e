#include "core/gateway/awaited_receipts.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"

namespace chasqui::gateway {
namespace {

std::uint64_t fold_marks(std::uint64_t digest, std::initializer_list<std::uint64_t> values) {
  for (const std::uint64_t value : values) {
    digest = (digest ^ value) * 0x9e3779b97f4a7c15U;
    digest ^= digest >> 32;
  }
  return digest;
}

std::uint64_t fold_marks(std::uint64_t digest, const client::Receipt& receipt) {
  return fold_marks(digest, {receipt.user(), receipt.delivered_seq(), receipt.read_seq()});
}

struct ReceiptFrame {
  client::ServerFrame frame;
  std::uint64_t digest = 0;
};

// Converts the other members' watermarks to the frames in which they are normally pushed.
std::map<ConversationId, ReceiptFrame> receipt_frames(UserId self, const client::MarksPage& page) {
  std::map<ConversationId, ReceiptFrame> frames;
  for (const client::Receipt& receipt : page.receipts()) {
    const auto conversation = ConversationId::parse(receipt.conversation());
    if (!conversation || UserId(receipt.user()) == self || receipt.delivered_seq() == 0) continue;
    auto& [frame, digest] = frames[*conversation];
    digest = fold_marks(digest, receipt);
    if (!conversation->is_group()) {
      *frame.mutable_receipt() = receipt;
      continue;
    }
    frame.mutable_group_receipts()->set_conversation(receipt.conversation());
    client::MemberMarks& member = *frame.mutable_group_receipts()->add_members();
    member.set_user(receipt.user());
    member.set_delivered_seq(receipt.delivered_seq());
    member.set_read_seq(receipt.read_seq());
  }
  for (const client::PassiveMembers& passive : page.passive()) {
    const auto found = frames.find(ConversationId::parse(passive.conversation()).value_or(ConversationId()));
    if (found == frames.end()) continue;  // Without a receipt, there is no tick.
    auto& [frame, digest] = found->second;
    for (const std::uint64_t user : passive.users()) digest = fold_marks(digest, {user});
    *frame.mutable_group_receipts()->mutable_passive() = passive.users();
  }
  for (const client::ReceiptCounts& counts : page.counts()) {
    const auto conversation = ConversationId::parse(counts.conversation());
    if (!conversation || counts.delivered() == 0) continue;
    auto& [frame, digest] = frames[*conversation];
    digest = fold_marks(digest, {counts.seq(), counts.of(), counts.delivered(), counts.read()});
    frame.mutable_group_receipts()->set_conversation(counts.conversation());
    client::ReceiptCounts& copy = *frame.mutable_group_receipts()->add_counts();
    copy = counts;
    copy.clear_conversation();
  }
  return frames;
}

}  // namespace

AwaitedReceipts::Entry* AwaitedReceipts::find(const std::optional<ConversationId>& conversation) {
  if (!conversation) return nullptr;
  const auto found = std::ranges::lower_bound(entries_, *conversation, {}, &Entry::conversation);
  return found != entries_.end() && found->conversation == *conversation ? &*found : nullptr;
}

bool AwaitedReceipts::add(const ConversationId& conversation, ShardId shard, Seq own, Source source) {
  CHASQUI_ASSERT(shard.value() < shard_ids_max, "a shard's number has 16 bits");
  Entry* entry = find(conversation);
  // A page of history may contain an event before the gateway sees that it was accepted.
  const bool is_news = entry == nullptr || own > entry->own || (source == Source::Write && entry->written == 0);
  if (entry == nullptr) {
    if (entries_.size() == conversations_max) {
      if (source != Source::Write) return false;
      entries_.erase(std::ranges::min_element(entries_, {}, &Entry::written));
    }
    entry = &*entries_.emplace(std::ranges::lower_bound(entries_, conversation, {}, &Entry::conversation));
    entry->conversation = conversation;
    entry->shard = static_cast<std::uint16_t>(shard.value());
    entry->is_overtaken = true;  // A refresh in flight may belong to an entry that a receipt has removed.
  }
  if (source == Source::MarksRequest) entry->backlog = Backlog::Requested;
  if (source == Source::History && entry->backlog == Backlog::None) entry->backlog = Backlog::Missing;
  if (!is_news) return false;
  entry->own = std::max(entry->own, own);
  if (source == Source::Write) entry->written = ++writes_;
  return true;
}

bool AwaitedReceipts::take_missing_backlog(const ConversationId& conversation) {
  Entry* entry = find(conversation);
  if (entry == nullptr || entry->written == 0 || entry->backlog != Backlog::Missing) return false;
  entry->backlog = Backlog::Requested;
  return true;
}

void AwaitedReceipts::record(Entry& entry, std::uint64_t digest, const client::Receipt& direct) {
  entry.digest = digest;
  if (entry.own && Seq(direct.read_seq()) >= entry.own) entries_.erase(entries_.begin() + (&entry - entries_.data()));
}

void AwaitedReceipts::sent(UserId self, const client::Receipt& receipt) {
  Entry* entry = UserId(receipt.user()) == self ? nullptr : find(ConversationId::parse(receipt.conversation()));
  if (entry == nullptr) return;
  entry->is_overtaken = true;
  record(*entry, fold_marks(0, receipt), receipt);
}

void AwaitedReceipts::sent(const client::GroupReceipts& receipts) {
  Entry* entry = find(ConversationId::parse(receipts.conversation()));
  if (entry == nullptr) return;
  entry->is_overtaken = true;
  entry->digest = 0;
}

void AwaitedReceipts::sent(UserId self, const client::MarksPage& page) {
  for (const auto& [conversation, current] : receipt_frames(self, page)) {
    if (Entry* entry = find(conversation)) record(*entry, current.digest, current.frame.receipt());
  }
}

std::vector<client::ClientFrame> AwaitedReceipts::begin_refresh(ShardId shard) {
  std::vector<client::ClientFrame> requests;
  std::uint64_t count = 0;
  for (Entry& entry : entries_) {
    if (entry.shard != shard.value()) continue;
    if (count++ % bounds::marks_asked_max == 0) requests.emplace_back();
    requests.back().mutable_marks()->add_conversations(entry.conversation.str());
    requests.back().mutable_marks()->add_own_seqs(entry.own.value());
    entry.is_overtaken = false;
  }
  return requests;
}

AwaitedReceipts::Refreshed AwaitedReceipts::end_refresh(UserId self, const client::MarksPage& page) {
  Refreshed refreshed;
  for (auto& [conversation, current] : receipt_frames(self, page)) {
    Entry* entry = find(conversation);
    if (entry == nullptr || entry->digest == current.digest) continue;
    if (entry->is_overtaken) {
      refreshed.is_complete = false;
      continue;
    }
    record(*entry, current.digest, current.frame.receipt());
    refreshed.frames.push_back(std::move(current.frame));
  }
  return refreshed;
}

void AwaitedReceipts::check_invariants() const {
  CHASQUI_ASSERT(entries_.size() <= conversations_max, "one more conversation replaces another");
  CHASQUI_ASSERT(std::ranges::is_sorted(entries_, {}, &Entry::conversation), "entries are found by binary search");
}

}  // namespace chasqui::gateway
