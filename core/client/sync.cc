#include "core/client/sync.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace chasqui::client {
namespace {

constexpr std::int64_t clock_news_ms = 60'000;  // less is not worth a sync of the journal

}  // namespace

absl::StatusOr<SyncRun::Started> SyncRun::on_hello(HistoryEpoch epoch, const SyncPage& page, bool reads_all) {
  CHASQUI_ASSERT(!running_ && !outstanding_, "a session's sync starts once");
  Started started;
  const bool first_contact = epoch_ == HistoryEpoch();
  started.restored = is_distrusted_ || (!first_contact && epoch != epoch_) || page.top_version() < version_.value();
  server_epoch_ = epoch;
  since_ = started.restored || reads_all ? Version() : version_;
  waiting_.clear();
  below_ = 0;
  top_known_ = false;
  running_ = true;
  // Which history the taken events are of must be known before the first is taken, or a restore could go unnoticed.
  if (first_contact && epoch != HistoryEpoch()) record(epoch, version_);
  if (started.restored) {
    is_distrusted_ = true;
    record(epoch_, Version(), true);
  }
  if (started.restored || reads_all) {  // the page answers a question that has become meaningless
    wants_page_ = true;
    retry_at_ = MonoTime{};
    return started;
  }
  absl::StatusOr<std::vector<Known>> known = read(page);
  if (!known.ok()) return known.status();
  started.known = *std::move(known);
  return started;
}

absl::StatusOr<std::vector<Known>> SyncRun::on_page(const SyncPage& page) {
  CHASQUI_ASSERT(outstanding_, "a page of the index was asked for");
  outstanding_ = false;
  return read(page);
}

absl::StatusOr<std::vector<Known>> SyncRun::read(const SyncPage& page) {
  if (page.next_below() != 0 && below_ != 0 && page.next_below() >= below_) {
    return absl::InvalidArgumentError(absl::StrCat("the index page below version ", below_,
                                                   " points to a next page below version ", page.next_below(),
                                                   ": pagination would never end"));
  }
  if (!top_known_) top_ = Version(page.top_version());
  if (!top_known_) top_time_ms_ = page.top_time_ms();
  top_known_ = true;
  std::vector<Known> known;
  known.reserve(static_cast<std::size_t>(page.entries_size()));
  for (const IndexEntry& entry : page.entries()) {
    const std::optional<ConversationId> conversation = ConversationId::parse(entry.conversation());
    if (!conversation) return absl::InvalidArgumentError("an index entry has no conversation ID");
    known.push_back({*conversation, Seq(entry.head()), Seq(entry.read()), entry.hides(), counts_of(entry),
                     Version(entry.version()), entry.gate(), entry.is_invitation()});
    Seq& wanted = waiting_[*conversation];
    wanted = std::max(wanted, Seq(entry.head()));
  }
  below_ = page.next_below();
  wants_page_ = below_ != 0;
  retry_at_ = MonoTime{};
  return known;
}

std::optional<Sync> SyncRun::next_request(MonoTime now) {
  if (!wants_page_ || outstanding_ || now < retry_at_) return std::nullopt;
  wants_page_ = false;
  outstanding_ = true;
  Sync sync;
  sync.set_since_version(since_.value());
  sync.set_below_version(below_);
  return sync;
}

void SyncRun::on_error(MonoTime retry_at) {
  outstanding_ = false;
  wants_page_ = true;
  retry_at_ = retry_at;
}

void SyncRun::on_connection_lost() {
  running_ = wants_page_ = outstanding_ = false;
  waiting_.clear();
}

void SyncRun::on_progress(const ConversationId& conversation, Seq taken, Seq head) {
  const auto it = waiting_.find(conversation);
  // The head may have turned out to be lower than announced; never the other way round, since more may come meanwhile.
  if (it != waiting_.end() && taken >= std::min(it->second, head)) waiting_.erase(it);
}

bool SyncRun::complete(bool verified) {
  if (!running_ || wants_page_ || outstanding_ || !waiting_.empty() || !verified) return false;
  running_ = false;
  const bool is_clock_news = std::abs(clock_ahead_ms_ - recorded_ahead_ms_) > clock_news_ms;
  version_time_ms_ = top_time_ms_;
  if (std::exchange(is_distrusted_, false) || server_epoch_ != epoch_ || top_ != version_ || is_clock_news)
    record(server_epoch_, top_);
  return true;
}

std::vector<ConversationId> SyncRun::waiting() const {
  std::vector<ConversationId> all;
  for (const auto& [conversation, head] : waiting_) all.push_back(conversation);
  return all;
}

void SyncRun::distrust() {
  is_distrusted_ = true;
  record(epoch_, Version());
}

void SyncRun::record(HistoryEpoch epoch, Version version, bool resets) {
  epoch_ = epoch;
  version_ = version;
  JournalRecord record;
  record.mutable_synced()->set_history_epoch(static_cast<std::uint32_t>(epoch.value()));
  record.mutable_synced()->set_version(version.value());
  record.mutable_synced()->set_clock_ahead_ms(recorded_ahead_ms_ = clock_ahead_ms_);
  record.mutable_synced()->set_version_time_ms(version_time_ms_);
  record.mutable_synced()->set_is_distrusted(is_distrusted_);
  record.mutable_synced()->set_resets(resets);
  journal_.write(record);
}

void SyncRun::replay(const JournalSynced& record) {
  epoch_ = HistoryEpoch(record.history_epoch());
  version_ = Version(record.version());
  version_time_ms_ = record.version_time_ms();
  is_distrusted_ = record.is_distrusted();
  clock_ahead_ms_ = recorded_ahead_ms_ = record.clock_ahead_ms();
}

void SyncRun::compact(std::vector<JournalRecord>& out) const {
  if (epoch_ == HistoryEpoch() && version_ == Version()) return;
  JournalSynced& synced = *out.emplace_back().mutable_synced();
  synced.set_history_epoch(static_cast<std::uint32_t>(epoch_.value()));
  synced.set_version(version_.value());
  synced.set_version_time_ms(version_time_ms_);
  synced.set_is_distrusted(is_distrusted_);
  synced.set_clock_ahead_ms(recorded_ahead_ms_);
}

}  // namespace chasqui::client
