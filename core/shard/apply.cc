// The one writer of a shard's rows. An entry is decoded, its commands run one after the other over an overlay of the
// store, and what they changed becomes one batch with the shard's numbers and the rolling hash.
#include "core/shard/apply.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/direct_object.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/shard/access_entry.h"
#include "core/shard/blobs.h"
#include "core/shard/commands/commands.h"
#include "core/shard/effects.h"
#include "core/shard/feed.h"
#include "core/shard/overlay.h"
#include "core/shard/read_set.h"
#include "core/shard/records.h"
#include "core/shard/view.h"
#include "core/wire/arena_message.h"
#include "core/wire/row_checksums.h"

namespace chasqui::shard {
namespace {

// An entry above these is a no-op like one that does not decode: nothing that we propose comes near them, and apply
// must stay bounded whatever the log holds.
constexpr std::uint64_t entry_bytes_max = bounds::peer_frame_bytes_max;
constexpr int entry_commands_max = 16'384;
// A CheckHash is proposed when its index has been applied, behind at most the entries in flight.
constexpr std::size_t hashes_kept = 256;
static_assert(2 * Limits{}.entries_in_flight_max < hashes_kept);
static_assert(Limits{}.raft_entry_bytes_max < entry_bytes_max && Limits{}.raft_entry_commands_max < entry_commands_max,
              "what is proposed is applied");

// The one switch: a new kind of command does not compile until it has a row in commands.h.
Effects run(const ShardView& view, const log::Command& command) {
  switch (command.body_case()) {
#define CHASQUI_COMMAND(Message, name, source, behind_gap) \
  case log::Command::k##Message: return name(view, command.name());
    CHASQUI_COMMANDS(CHASQUI_COMMAND)
#undef CHASQUI_COMMAND
    case log::Command::BODY_NOT_SET: break;
  }
  return unknown_command();
}

Effects run_with_access_entry(const ShardView& view, const log::Command& command) {
  if (std::optional<Refused> refused = refuse_access_entry(view, command)) return Effects::only(*std::move(refused));
  Effects effects = run(view, command);
  store_access_entry(view, command, effects);
  return effects;
}

Effects effects_of(const ShardView& view, const log::Command& command) {
  Effects effects = command.has_access_entry() ? run_with_access_entry(view, command) : run(view, command);
  count_namings(view, effects);
  index_changed_accounts(view, effects);
  return effects;
}

// Runs the command and discards its effects. Appends the first uncached row that it reads or, if there is none, all
// uncached rows that it overwrites, whose old values the checksums need. Returns true if no row is missing.
bool passes_dry_run(const ShardView& view, const log::Command& command, Overlay& overlay,
                    std::vector<std::string>& missing) {
  CHASQUI_MUTE_MARKS();
  const std::size_t missing_before = missing.size();
  std::vector<Effects::Change> changes;
  if (auto key = overlay.dry_run([&] { changes = effects_of(view, command).changes; }))
    missing.push_back(*std::move(key));
  for (Effects::Change& change : changes) {
    if (view.level() >= levels::checksums && !change.is_new && !overlay.load_cached(change.key))
      missing.push_back(std::move(change.key));
  }
  return missing.size() == missing_before;
}

void write(Effects& effects, Overlay& overlay, state::Shard& numbers, OwedMarks& owed, Applied& applied) {
  for (Effects::Change& change : effects.changes) {
    if (change.row) {
      overlay.put(std::move(change.key), std::move(*change.row), change.is_new);
    } else {
      overlay.remove(change.key);
    }
  }
  for (const state::FeedItem& item : effects.owed) owed.add(item);
  for (Consequence& consequence : effects.consequences) applied.consequences.push_back(std::move(consequence));
  if (effects.feed_cursor) {
    CHASQUI_ASSERT(effects.feed_cursor->value() > numbers.feed_cursor(), "the feed's cursor only grows");
    numbers.set_feed_cursor(effects.feed_cursor->value());
  }
  if (effects.level) numbers.set_feature_level(std::max(numbers.feature_level(), *effects.level));
  if (effects.history_epoch) numbers.set_history_epoch(*effects.history_epoch);
  numbers.set_expiries(numbers.expiries() + static_cast<std::uint64_t>(effects.expiries));  // modulo 2^64: may shrink
  numbers.set_unnamed_blobs(numbers.unnamed_blobs() + static_cast<std::uint64_t>(effects.unnamed_blobs));
  if (effects.scrubbed_ms) numbers.set_scrubbed_ms(*effects.scrubbed_ms);
  if (effects.checksums_correction != nullptr) {
    wire::add_checksums(*effects.checksums_correction, 1, *numbers.mutable_checksums());
    numbers.set_checksums_generation(numbers.checksums_generation() + 1);
  }
  applied.replies.push_back(std::move(effects.reply));
}

// A feed row for what the entry owes. If nothing was outstanding, the cursor first jumps over the entries since, which
// owed nothing: so it never has to walk through a long quiet time.
void write_feed(RaftIndex index, const OwedMarks& owed, Overlay& overlay, ShardId shard, state::Shard& numbers,
                Applied& applied) {
  if (owed.empty()) return;
  if (numbers.feed_last() <= numbers.feed_cursor()) numbers.set_feed_cursor(index.value() - 1);
  numbers.set_feed_last(index.value());
  state::Feed row = owed.row();
  overlay.put(keys::feed(shard, index), row, true);
  applied.consequences.push_back(FeedOwed{index, std::move(row)});
}

// Chained over all entries: two replicas with the same hash have been fed the same entries and made the same rows.
std::uint64_t rolling_hash(std::uint64_t before, const Overlay::Changes& rows, std::string_view numbers) {
  std::uint64_t hash = before;
  for (const Overlay::Changed& row : rows) {
    hash = wire::hash_pair(hash, xxh3_64(row.key));
    hash = wire::hash_pair(hash, row.bytes != nullptr ? 1 : 0);
    if (row.bytes != nullptr) hash = wire::hash_pair(hash, row.hash);
  }
  return wire::hash_pair(hash, xxh3_64(numbers));
}

// False: the bytes are no entry.
bool decode(std::string_view bytes, log::Entry& entry) {
  if (bytes.size() > entry_bytes_max) return false;
  if (!entry.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return false;
  return entry.commands_size() <= entry_commands_max;
}

}  // namespace

Machine::Machine(ShardId shard, ShardCount shards, const Store& store, std::uint32_t level_max)
    : shard_(shard), shards_(shards), level_max_(level_max), store_(store), overlay_(std::make_unique<Overlay>(store)) {
  reload();
}

Machine::~Machine() = default;
Machine::Machine(Machine&&) noexcept = default;

void Machine::reload() {
  hashes_.clear();
  feed_rows_ = {};
  *overlay_ = Overlay(store_);
  if (const auto bytes = store_.get(keys::numbers(shard_))) {
    CHASQUI_ASSERT(numbers_.ParseFromString(*bytes), "a row of the store is one that this machine wrote");
    hashes_.push_back(numbers_.rolling_hash());
    return;
  }
  numbers_.Clear();
  numbers_.set_history_epoch(1);
  numbers_.set_feature_level(levels::first);
}

Applied Machine::apply(RaftIndex index, RaftTerm term, bool is_command, std::string_view bytes) {
  CHASQUI_ASSERT(index == applied_index().next(), "the log is applied without a gap");
  CHASQUI_ASSERT(term.value() >= numbers_.applied_term(), "terms never go back along the log");
  Applied applied;
  Overlay& overlay = *overlay_;
  ArenaMessage<log::Entry> decoded;
  log::Entry& entry = *decoded;
  if (is_command && !decode(bytes, entry)) {
    applied.malformed = true;
    entry.Clear();
  }

  check_hashes(entry, applied);
  numbers_.set_applied_index(index.value());
  numbers_.set_applied_term(term.value());
  const bool is_first_command = numbers_.log_time_ms() == 0 && entry.log_time_ms() > 0;
  if (is_command && !applied.malformed) {
    const std::int64_t time_ms = time_of(entry).ms;
    if (time_ms < numbers_.log_time_ms() && level() >= levels::direct_blobs)
      numbers_.set_time_corrected_ms(
          add_time_correction(numbers_.time_corrected_ms(), numbers_.log_time_ms() - time_ms));
    numbers_.set_log_time_ms(time_ms);
  }
  const Place place{shard_, shards_, index, log_time(), level(), level_max_, &feed_rows_};
  const ShardView view(overlay, place, numbers_);
  OwedMarks owed;
  applied.consequences.reserve(2 * static_cast<std::size_t>(entry.commands_size()));
  applied.replies.reserve(static_cast<std::size_t>(entry.commands_size()));
  for (const log::Command& command : entry.commands()) {
    Effects effects = effects_of(view, command);
    if (writes_records(effects)) numbers_.set_has_records(true);
    for (const Effects::Change& change : effects.changes) {
      CHASQUI_ASSERT(keys::shard_of(change.key) == shard_, "a command writes rows of its own shard only");
    }
    CHASQUI_ASSERT(!effects.level || *effects.level <= level_max_,
                   "a shard rises only to a level that this program applies");
    write(effects, overlay, numbers_, owed, applied);
  }
  write_feed(index, owed, overlay, shard_, numbers_, applied);
  feed_rows_.add(index, !owed.empty());
  CHASQUI_ASSERT(applied.replies.size() == static_cast<std::size_t>(entry.commands_size()), "each command is answered");
  CHASQUI_ASSERT(numbers_.feed_cursor() < index.value(), "what this entry owes is not settled yet");

  const bool has_checksums = level() >= levels::checksums;
  if (has_checksums && is_first_command) {  // there are no earlier rows for a scrub to add
    numbers_.set_checksums_generation(1);
    numbers_.set_scrubbed_ms(numbers_.log_time_ms());
  }
  const auto changes = overlay.entry_changes(has_checksums ? numbers_.mutable_checksums() : nullptr);
  numbers_.set_rolling_hash(rolling_hash(numbers_.rolling_hash(), changes, serialize(numbers_)));
  overlay.entry_ends();
  is_ahead_ = true;
  hashes_.push_back(numbers_.rolling_hash());
  if (hashes_.size() > hashes_kept) hashes_.pop_front();
  return applied;
}

LogTime Machine::time_of(const log::Entry& entry) const {
  const bool may_decrease = entry.corrects_time() && level() >= levels::time_corrections;
  return {std::max(may_decrease ? 1 : numbers_.log_time_ms(), entry.log_time_ms())};
}

void Machine::write_out(WriteBatch& batch, std::uint64_t kept_bytes_max) {
  CHASQUI_ASSERT(is_ahead_ || !overlay_->has_changes(), "rows change only together with the applied index (R6)");
  if (!std::exchange(is_ahead_, false)) return;
  overlay_->take_changes(batch, kept_bytes_max);
  batch.put(keys::numbers(shard_), serialize(numbers_));
}

const state::Header* Machine::header(const ConversationId& conversation) {
  return overlay_->find<state::Header>(keys::header(shard_, conversation));
}

const state::Account* Machine::account(UserId user) {
  return overlay_->find<state::Account>(keys::account(shard_, user));
}

const state::Device* Machine::device(UserId user, DeviceId device) {
  return overlay_->find<state::Device>(keys::device(shard_, user, device));
}

const state::ClusterMap* Machine::cluster_map() {
  return overlay_->find<state::ClusterMap>(keys::cluster_map(shard_));
}

const state::Group* Machine::group(const ConversationId& conversation) {
  return overlay_->find<state::Group>(keys::group(shard_, conversation));
}

const state::Blob* Machine::blob(const ConversationId& conversation, std::string_view hash) {
  return overlay_->find<state::Blob>(keys::blob(shard_, hash, conversation));
}

const state::SenderRow* Machine::sender(const ConversationId& conversation, UserId user, DeviceId device) {
  return overlay_->find<state::SenderRow>(keys::sender(shard_, conversation, user, device));
}

void Machine::find_uncached(const log::Command& command, std::vector<std::string>& missing) {
  load_read_set(shard_, shards_, command, *overlay_, missing);
}

bool Machine::find_uncached_in_entry(std::string_view entry, std::vector<std::string>& missing) {
  ArenaMessage<log::Entry> decoded;
  if (!decode(entry, *decoded)) return false;
  const std::uint64_t bytes_before = overlay_->bytes();
  const Place place{shard_, shards_, applied_index().next(), time_of(*decoded), level(), level_max_, &feed_rows_};
  const ShardView view(*overlay_, place, numbers_);
  for (const log::Command& command : decoded->commands()) {
    if (needs_dry_run(command) && passes_dry_run(view, command, *overlay_, missing)) continue;
    find_uncached(command, missing);  // a dry run finds one row at a time, and a prediction finds many
  }
  return overlay_->bytes() != bytes_before;
}

std::optional<CachedRow> Machine::peek(const std::string& key) const {
  return overlay_->peek(key);
}

bool Machine::is_ahead_in(std::string_view begin, std::string_view end) const {
  return overlay_->has_changes(begin, end);
}

std::uint64_t Machine::unwritten_bytes() const {
  return overlay_->changed_bytes();
}

std::uint64_t Machine::memory_bytes() const {
  return overlay_->bytes();
}

// Against what was there before this entry.
void Machine::check_hashes(const log::Entry& entry, Applied& applied) const {
  for (const log::Command& command : entry.commands()) {
    if (!command.has_check_hash()) {
      applied.changes = true;
      continue;
    }
    const RaftIndex index(command.check_hash().index());
    const auto ours = hash_at(index);
    if (ours && *ours != command.check_hash().hash()) applied.differs = HashDiffers{index, *ours};
  }
}

std::optional<std::uint64_t> Machine::hash_at(RaftIndex index) const {
  const std::uint64_t last = numbers_.applied_index();
  if (index.value() > last || last - index.value() >= hashes_.size()) return std::nullopt;
  return hashes_[hashes_.size() - 1 - (last - index.value())];
}

}  // namespace chasqui::shard
