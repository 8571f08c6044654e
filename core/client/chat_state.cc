#include "core/client/chat_state.h"

#include "core/wire/chat_settings.h"

namespace chasqui::client {

ChangeChat ChatState::unconfirmed() const {
  ChangeChat all = sent_;
  wire::merge_change(unsent_, all);
  return all;
}

ChatSettings ChatState::current(const SeqRanges& hidden) const {
  ChatSettings settings = stored_.value_or(ChatSettings());
  wire::apply_change(unconfirmed(), hidden, settings);
  return settings;
}

absl::Status ChatState::change(const ChangeChat& change, const SeqRanges& hidden) {
  ChatState next = *this;
  wire::merge_change(change, next.unsent_);
  if (!change.star().empty() && next.current(hidden).starred_size() > wire::stars_max)
    return absl::FailedPreconditionError(wire::too_many_stars);
  const ChangeChat all = next.unconfirmed();
  if (std::max(all.star_size(), all.unstar_size()) > wire::stars_max)
    return absl::FailedPreconditionError("1,000 changes of stars are not saved yet: connect to the server first");
  *this = std::move(next);
  return absl::OkStatus();
}

ChangeChat ChatState::start_sending() {
  sent_ = unconfirmed();
  unsent_.Clear();
  return sent_;
}

void ChatState::rewind(Seq last) {
  for (ChangeChat* change : {&sent_, &unsent_}) {
    if (!last) change->Clear();  // the server no longer has the conversation
    if (Seq(change->deleted_seq()) > last) change->set_deleted_seq(last.value());
    wire::remove_seqs(*change->mutable_star(), [&](std::uint64_t seq) { return Seq(seq) > last; });
  }
}

void ChatState::save(JournalHidden& record) const {
  if (stored_) *record.mutable_settings() = *stored_;
  if (has_unconfirmed()) *record.mutable_unconfirmed() = unconfirmed();
}

void ChatState::load(const JournalHidden& record) {
  *this = {};
  if (record.has_settings()) stored_ = record.settings();
  wire::merge_change(record.unconfirmed(), unsent_);
}

}  // namespace chasqui::client
