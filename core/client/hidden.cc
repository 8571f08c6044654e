#include "core/client/hidden.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/wire/chat_settings.h"

namespace chasqui::client {

absl::Status Hidden::hide(const ConversationId& conversation, std::uint64_t first, std::uint64_t last) {
  Lane& lane = lanes_[conversation];
  SeqRanges both = lane.known;
  both.merge(lane.wanted);
  if (!both.add(first, last)) return absl::OkStatus();
  if (both.size() > bounds::hidden_ranges_max) {
    return absl::ResourceExhaustedError(
        absl::StrCat("at most ", bounds::hidden_ranges_max,
                     " separate ranges of a conversation can be hidden: hide one longer range that covers several"));
  }
  const ChatSettings before = settings(conversation);
  lane.wanted.add(first, last);
  report_if_changed(conversation, before);
  may_want_ = true;
  journal_.write(record(conversation, lane));
  return absl::OkStatus();
}

bool Hidden::is_hidden(const ConversationId& conversation, Seq seq) const {
  const auto it = lanes_.find(conversation);
  return it != lanes_.end() && (it->second.known.contains(seq) || it->second.wanted.contains(seq));
}

bool Hidden::is_confirmed(const ConversationId& conversation, Seq seq) const {
  const auto it = lanes_.find(conversation);
  return it != lanes_.end() && it->second.known.contains(seq);
}

SeqRanges Hidden::all(const ConversationId& conversation) const {
  const auto it = lanes_.find(conversation);
  if (it == lanes_.end()) return {};
  SeqRanges both = it->second.known;
  both.merge(it->second.wanted);
  return both;
}

absl::Status Hidden::change(const ConversationId& conversation, const ChangeChat& change) {
  Lane& lane = lanes_[conversation];
  if (absl::Status status = lane.chat.change(change, all(conversation)); !status.ok()) return status;
  may_want_ = true;
  journal_.write(record(conversation, lane));
  report(conversation);
  return absl::OkStatus();
}

ChatSettings Hidden::settings(const ConversationId& conversation) const {
  const auto it = lanes_.find(conversation);
  return it == lanes_.end() ? ChatSettings() : it->second.chat.current(all(conversation));
}

void Hidden::report(const ConversationId& conversation, absl::Status status, bool is_of_hide) {
  Change& change = changes_[conversation];
  if (change.status.ok()) change = {std::move(status), is_of_hide};
}

void Hidden::report_if_changed(const ConversationId& conversation, const ChatSettings& before) {
  if (settings(conversation).SerializeAsString() != before.SerializeAsString()) report(conversation);
}

void Hidden::take_changes(std::vector<ChatChanged>& out) {
  for (const auto& [conversation, change] : changes_) {
    out.push_back({conversation, settings(conversation), !lanes_[conversation].chat.has_unconfirmed(), change.status,
                   change.is_of_hide});
  }
  changes_.clear();
}

void Hidden::note(const ConversationId& conversation, std::uint64_t hides) {
  if (hides == 0) return;
  Lane& lane = lanes_[conversation];
  if (hides <= lane.hides) return;
  lane.noted = std::max(lane.noted, hides);
  know(lane, true);
}

void Hidden::know(Lane& lane, bool lacks) {
  if (lacks && !lane.lacks) ++lacking_;
  if (!lacks && lane.lacks) --lacking_;
  lane.lacks = lacks;
  may_want_ = may_want_ || lacks;
}

void Hidden::on_history_restored() {
  for (auto& [conversation, lane] : lanes_) {
    lane.wanted.merge(lane.known);
    lane.known = {};
    lane.hides = lane.noted = 0;
    const ChatSettings before = settings(conversation);
    lane.chat.set_stored(std::nullopt);
    report_if_changed(conversation, before);
    may_want_ = true;
    journal_.write(record(conversation, lane));
  }
}

std::optional<Hidden::Request> Hidden::next_request(MonoTime now) {
  if (is_asking_ || !may_want_ || now < retry_at_) return std::nullopt;
  auto it = lanes_.upper_bound(failed_);
  for (std::size_t i = 0; i < lanes_.size(); ++i, ++it) {
    if (it == lanes_.end()) it = lanes_.begin();
    auto& [conversation, lane] = *it;
    if (!lane.has_work()) continue;
    is_asking_ = true;
    lane.noted = 0;
    Request request{conversation, std::nullopt};
    const bool skips_hide = lane.wanted.empty() ||
                            (std::exchange(lane.has_hide_failed, false) && (lane.lacks || lane.chat.has_unconfirmed()));
    is_changing_ = skips_hide && lane.chat.has_unconfirmed();
    if (is_changing_) {
      ChangeChat& change = request.change.emplace(lane.chat.start_sending());
      change.set_conversation(conversation.str());
      change.set_if_hides(lane.hides);
    }
    if (skips_hide) return request;
    HideEvents& hide = request.hide.emplace();
    hide.set_conversation(conversation.str());
    hide.set_first_seq(lane.wanted.numbers()[0]);
    hide.set_last_seq(lane.wanted.numbers()[1]);
    return request;
  }
  may_want_ = false;
  return std::nullopt;
}

bool Hidden::on_answer(const ConversationId& conversation, const HiddenEvents& events, bool& is_news) {
  const std::optional<SeqRanges> ranges = SeqRanges::from(events.ranges());
  if (!ranges || ranges->size() > bounds::hidden_ranges_max || events.conversation() != conversation.str() ||
      events.settings().starred_size() > wire::stars_max) {
    return false;
  }
  is_asking_ = false;
  Lane& lane = lanes_[conversation];
  // An answer that was overtaken; to be asked again if something is lacking.
  if (events.hides() < lane.hides && !events.is_conflict()) {
    return true;
  }
  const ChatSettings settings_before = settings(conversation);
  SeqRanges before = lane.known;
  before.merge(lane.wanted);
  lane.known = *ranges;
  lane.hides = events.hides();
  know(lane, lane.noted > lane.hides);  // more was hidden while the answer was on its way
  SeqRanges rest;
  const std::vector<std::uint64_t> wanted = lane.wanted.numbers();
  for (std::size_t i = 0; i < wanted.size(); i += 2) {
    SeqRanges one;
    one.add(wanted[i], wanted[i + 1]);
    if (!lane.known.contains_all(one)) rest.merge(one);
  }
  lane.wanted = rest;
  is_news = !before.contains_all(lane.known);
  lane.chat.set_stored(events.settings());
  if (is_changing_ && !events.is_conflict()) {
    lane.chat.finish_sending();
    report(conversation);
  } else {
    report_if_changed(conversation, settings_before);
  }
  journal_.write(record(conversation, lane));
  return true;
}

void Hidden::on_error(const ConversationId& conversation, bool is_final, MonoTime retry_at, absl::Status status) {
  failed_ = conversation;
  lanes_[conversation].has_hide_failed = !is_changing_ && !lanes_[conversation].wanted.empty();
  is_asking_ = false;
  retry_at_ = retry_at;
  if (!is_final) return;
  // The server will not have it: what it has is the truth.
  Lane& lane = lanes_[conversation];
  if (is_changing_) {
    lane.chat.finish_sending();
    report(conversation, std::move(status));
  } else {
    const ChatSettings before = settings(conversation);
    const bool was_hiding = !lane.wanted.empty();
    lane.wanted = {};
    know(lane, false);
    if (was_hiding) report(conversation, std::move(status), true);
    report_if_changed(conversation, before);
  }
  journal_.write(record(conversation, lane));
}

MonoTime Hidden::next_deadline() const {
  return is_asking_ || !may_want_ ? MonoTime::never() : retry_at_;
}

absl::Status Hidden::replay(const ConversationId& conversation, const JournalHidden& record) {
  const auto known = SeqRanges::from(record.ranges());
  const auto wanted = SeqRanges::from(record.wanted());
  if (!known || !wanted) {
    return absl::InvalidArgumentError(
        "journal: the ranges of hidden messages are invalid: the file is damaged or is not a journal");
  }
  Lane& lane = lanes_[conversation];
  lane.hides = record.hides();
  lane.known = *known;
  lane.wanted = *wanted;
  lane.chat.load(record);
  know(lane, lane.hides != 0 && !lane.chat.is_known());  // an older version did not store the settings
  return absl::OkStatus();
}

JournalRecord Hidden::record(const ConversationId& conversation, const Lane& lane) const {
  JournalRecord record;
  JournalHidden& hidden = *record.mutable_hidden();
  hidden.set_conversation(conversation.str());
  hidden.set_hides(lane.hides);
  hidden.mutable_ranges()->Assign(lane.known.numbers().begin(), lane.known.numbers().end());
  hidden.mutable_wanted()->Assign(lane.wanted.numbers().begin(), lane.wanted.numbers().end());
  lane.chat.save(hidden);
  return record;
}

void Hidden::compact(std::vector<JournalRecord>& out) const {
  for (const auto& [conversation, lane] : lanes_) {
    if (lane.hides != 0 || !lane.wanted.empty() || lane.chat.has_unconfirmed())
      out.push_back(record(conversation, lane));
  }
}

void Hidden::rewind(const ConversationId& conversation, Seq last) {
  const auto lane = lanes_.find(conversation);
  if (lane == lanes_.end()) return;
  lane->second.wanted.truncate(last);
  if (!lane->second.chat.has_unconfirmed()) return;
  lane->second.chat.rewind(last);
  report(conversation);
}

}  // namespace chasqui::client
