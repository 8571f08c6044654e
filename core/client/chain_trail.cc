#include "core/client/chain_trail.h"

#include <algorithm>

namespace chasqui::client {

void ChainTrail::add(const Event& event) {
  constexpr std::size_t links_max = 8;
  time_ms_ = std::max(time_ms_, event.time_ms());
  if (event.link() == 0) return;
  if (links_.size() >= links_max) links_.erase(links_.begin());
  links_.emplace_back(Seq(event.seq()), static_cast<std::uint32_t>(event.link()));
}

void ChainTrail::note_restore_point(const HistoryPage& page) {
  if (!page.restore_points().empty()) restore_point_ = Seq(page.restore_points().rbegin()->seq());
}

void ChainTrail::truncate(Seq last) {
  while (!links_.empty() && links_.back().first > last) links_.pop_back();
}

std::optional<std::uint32_t> ChainTrail::chain_at(Seq seq) const {
  for (const auto& [known, chain] : links_) {
    if (known == seq) return chain;
  }
  return std::nullopt;
}

std::optional<bool> ChainTrail::matches(const Event& event) const {
  const std::optional<std::uint32_t> chain = chain_at(Seq(event.seq()));
  return chain ? std::optional(*chain == static_cast<std::uint32_t>(event.link())) : std::nullopt;
}

bool ChainTrail::contradicts(const Event& event, Seq position) const {
  if (event.link() == 0 || links_.empty()) return false;
  if (Seq(event.seq()) <= position) return !matches(event).value_or(time_ms_ == 0 || event.time_ms() <= time_ms_);
  const std::optional<std::uint32_t> before = chain_at(Seq(event.seq() - 1));
  return before && *before != event.link() >> 32;
}

void ChainTrail::save(JournalPosition& record) const {
  if (links_.empty() && time_ms_ == 0 && !restore_point_) return;
  JournalTrail& trail = *record.mutable_trail();
  for (const auto& [seq, chain] : links_) {
    trail.add_seqs(seq.value());
    trail.add_chains(chain);
  }
  trail.set_time_ms(time_ms_);
  trail.set_restore_point(restore_point_.value());
}

void ChainTrail::load(const JournalPosition& record) {
  if (const JournalTrail& trail = record.trail(); record.has_trail()) {
    links_.clear();
    for (int i = 0; i < std::min(trail.seqs_size(), trail.chains_size()); ++i)
      links_.emplace_back(Seq(trail.seqs(i)), trail.chains(i));
    time_ms_ = trail.time_ms();
    restore_point_ = Seq(trail.restore_point());
  }
  truncate(Seq(record.taken()));
}

std::optional<Seq> ForkSearch::recorded_point(const ChainTrail& trail, const HistoryPage& page) const {
  std::optional<Seq> lowest;
  bool is_descendant = false;
  for (const RestorePoint& point : page.restore_points()) {
    if (HistoryEpoch(point.epoch()) <= epoch_) continue;
    lowest = std::min(lowest.value_or(position_), Seq(point.seq()));
    is_descendant = is_descendant || HistoryEpoch(point.previous_epoch()) == epoch_;
  }
  // If the backup predates the device's epoch, nothing that was sent in that epoch has survived.
  return lowest && !is_descendant ? std::min(*lowest, trail.restore_point()) : lowest;
}

std::optional<Seq> ForkSearch::on_page(const ChainTrail& trail, const HistoryPage& page) {
  const std::optional<Seq> recorded = recorded_point(trail, page);
  const Seq asked_below = below_;
  for (auto event = page.events().rbegin(); event != page.events().rend(); ++event) {
    const Seq seq(event->seq());
    if (!seq || seq >= below_) continue;
    const std::optional<bool> matches = trail.matches(*event);
    if (matches.value_or(false)) return seq;
    if (!matches && recorded) return std::min(seq, *recorded);
    // Without a recorded point: the new history's events were accepted after all that the device has.
    const bool has_time = event->time_ms() != 0 && trail.time_ms() != 0;
    const bool is_old = has_time ? event->time_ms() <= trail.time_ms() : !has_diverged_ && !trail.last();
    if (!matches && is_old && trusts_time_) return seq;
    if (matches && is_old) trusts_time_ = false;  // the clock was rolled back with the data
    has_diverged_ = true;
    below_ = seq;
  }
  if (below_ < asked_below && below_ > Seq(1)) return std::nullopt;
  if (!has_diverged_) return std::min({position_, Seq(page.head()), recorded.value_or(position_)});
  // The server could not send the events below its floor again, so the device keeps its copies of them.
  const std::uint64_t lowest_seen = std::min(below_.value(), page.floor());
  return std::min(Seq(lowest_seen == 0 ? 0 : lowest_seen - 1), recorded.value_or(position_));
}

}  // namespace chasqui::client
