#include "core/client/acks.h"

#include <algorithm>
#include <optional>

#include "core/base/check.h"

namespace chasqui::client {
namespace {

constexpr std::int64_t repeat_ms = 2'000;
constexpr std::int64_t repeat_ms_max = 30'000;

}  // namespace

void Acks::on_taken(const ConversationId& conversation, Seq seq, MonoTime now) {
  Lane& lane = lanes_[conversation];
  if (seq <= lane.delivered) return;
  lane.delivered = seq;
  const Duration linger = conversation.is_group() ? group_linger_ : linger_;
  if (!lane.is_confirmed()) lingering_.set_earlier(conversation, now + linger);
}

bool Acks::on_read(const ConversationId& conversation, Seq seq, MonoTime now) {
  Lane& lane = lanes_[conversation];
  seq = std::min(seq, lane.delivered);  // what comes behind it was for others
  if (seq <= lane.read) return false;
  lane.read = seq;
  if (!lane.is_confirmed()) lingering_.set_earlier(conversation, now + linger_);
  return true;
}

bool Acks::on_confirmed(const ConversationId& conversation, Seq delivered, Seq read) {
  const auto it = lanes_.find(conversation);
  if (it == lanes_.end()) return false;  // of a conversation of which we never said anything
  Lane& lane = it->second;
  const Seq ceiling_before = ceiling(conversation, lane);
  const bool news = delivered > lane.delivered_confirmed || read > lane.read_confirmed;
  lane.delivered_confirmed = std::max(lane.delivered_confirmed, delivered);
  lane.read_confirmed = std::max(lane.read_confirmed, read);
  if (!has_news(conversation, lane)) {
    lingering_.clear(conversation);
    repeats_.clear(conversation);
    lane.repeats = 0;
  } else if (ceiling(conversation, lane) > ceiling_before) {
    lingering_.set_earlier(conversation, MonoTime());
  }
  return news;
}

void Acks::on_indexed(const ConversationId& conversation, Seq read) {
  if (!read) return;
  lanes_.try_emplace(conversation);
  on_confirmed(conversation, read, read);
}

void Acks::on_gap_shrunk(const ConversationId& conversation, MonoTime now) {
  if (has_news(conversation, lanes_[conversation])) lingering_.set_earlier(conversation, now + linger_);
}

Seq Acks::ceiling(const ConversationId& conversation, const Lane& lane) const {
  const auto complete = gaps_ != nullptr ? gaps_->complete_up_to(conversation, lane.delivered_confirmed) : std::nullopt;
  return std::min(lane.delivered, complete.value_or(lane.delivered));
}

bool Acks::has_news(const ConversationId& conversation, const Lane& lane) const {
  const Seq delivered = ceiling(conversation, lane);
  return delivered > lane.delivered_confirmed || std::min(lane.read, delivered) > lane.read_confirmed;
}

Ack Acks::ack_of(const ConversationId& conversation, const Lane& lane, HistoryEpoch epoch) const {
  const Seq delivered = ceiling(conversation, lane);
  Ack ack;
  ack.set_conversation(conversation.str());
  ack.set_delivered_seq(delivered.value());
  ack.set_read_seq(std::min(lane.read, delivered).value());
  ack.set_history_epoch(static_cast<std::uint32_t>(epoch.value()));
  return ack;
}

void Acks::go_back(const ConversationId& conversation, Seq taken) {
  Lane& lane = lanes_[conversation];
  lane.delivered = std::min(lane.delivered, taken);
  lane.read = std::min(lane.read, taken);
  lane.delivered_confirmed = lane.read_confirmed = Seq();
}

void Acks::confirm_all_anew() {
  for (auto& [conversation, lane] : lanes_) lane.delivered_confirmed = lane.read_confirmed = Seq();
}

void Acks::on_connected(MonoTime now) {
  lingering_.clear_all();
  repeats_.clear_all();
  for (auto& [conversation, lane] : lanes_) {
    lane.repeats = 0;
    if (!lane.is_confirmed()) lingering_.set(conversation, now);
  }
}

std::vector<Ack> Acks::take(MonoTime now, bool riding, HistoryEpoch epoch) {
  std::vector<Ack> out;
  const MonoTime due = riding ? now + group_linger_ : now;
  while (out.size() < at_once_max) {
    std::optional<ConversationId> next = lingering_.pop_due(due);
    if (!next) next = repeats_.pop_due(now);
    if (!next) break;
    say(*next, lanes_[*next], now, epoch, out);
  }
  while (out.size() < at_once_max && !asks_.empty()) {
    const ConversationId conversation = asks_.extract(asks_.begin()).value();
    out.push_back(ack_of(conversation, lanes_[conversation], epoch));
  }
  return out;
}

void Acks::say(const ConversationId& conversation, Lane& lane, MonoTime now, HistoryEpoch epoch,
               std::vector<Ack>& out) {
  if (!has_news(conversation, lane)) return;
  Ack& ack = out.emplace_back(ack_of(conversation, lane, epoch));
  CHASQUI_ASSERT(lane.read <= lane.delivered, "what was seen was delivered");
  const std::int64_t delay_ms = std::min(repeat_ms << std::min(lane.repeats, 4U), repeat_ms_max);
  const bool may_defer = deferred_wait_.ns > 0 && conversation.is_group() && lane.read <= lane.read_confirmed;
  ack.set_may_defer_response(may_defer);
  if (!may_defer && lane.repeats < 4) ++lane.repeats;
  repeats_.set(conversation, now + (may_defer ? deferred_wait_ : milliseconds(delay_ms)));
}

void Acks::replay(const ConversationId& conversation, const JournalMarks& record) {
  Lane& lane = lanes_[conversation];
  lane.read = std::max(lane.read, std::min(Seq(record.read()), lane.delivered));
  lane.delivered_confirmed = std::max(lane.delivered_confirmed, Seq(record.delivered_confirmed()));
  lane.read_confirmed = std::max(lane.read_confirmed, Seq(record.read_confirmed()));
}

void Acks::describe(const ConversationId& conversation, JournalMarks& record) const {
  const auto it = lanes_.find(conversation);
  if (it == lanes_.end()) return;
  record.set_delivered_confirmed(it->second.delivered_confirmed.value());
  record.set_read(it->second.read.value());
  record.set_read_confirmed(it->second.read_confirmed.value());
}

Seq Acks::read(const ConversationId& conversation) const {
  const auto it = lanes_.find(conversation);
  return it == lanes_.end() ? Seq() : it->second.read;
}

Seq Acks::delivered_confirmed(const ConversationId& conversation) const {
  const auto it = lanes_.find(conversation);
  return it == lanes_.end() ? Seq() : it->second.delivered_confirmed;
}

Seq Acks::read_confirmed(const ConversationId& conversation) const {
  const auto it = lanes_.find(conversation);
  return it == lanes_.end() ? Seq() : it->second.read_confirmed;
}

bool Acks::all_confirmed() const {
  return std::all_of(lanes_.begin(), lanes_.end(), [](const auto& lane) { return lane.second.is_confirmed(); });
}

std::vector<ConversationId> Acks::conversations() const {
  std::vector<ConversationId> all;
  for (const auto& [conversation, lane] : lanes_) all.push_back(conversation);
  return all;
}

}  // namespace chasqui::client
