// The job that erases a shard's old messages, and then deletes their rows (core/shard/floor.h).
//
// A sweep visits each conversation once. It erases nothing while it cannot read the period from shard 0. A long sweep
// stores its position, so that the next leader continues there. If clients erase too, each sweep also sets the cutoff
// that the node tells its clients.
#include "core/api/moderation/retention_sweep.h"

#include <algorithm>
#include <utility>

#include "core/api/entry_points.h"
#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/base/few.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/shard/floor.h"

namespace chasqui::api {
namespace {

constexpr std::int64_t step_pause_ms = 10;  // This leaves the disk and the log to live traffic.
constexpr std::uint64_t visits_per_pause = 16;
constexpr std::uint64_t steps_per_save = 1'024;  // A step is a visit or a command.

class RetentionSweep {
 public:
  RetentionSweep(Call& call, ShardId shard) : call_(call), shard_(shard) {}

  [[nodiscard]] std::int64_t period_ms() const { return period_ms_; }

  // Returns false if it has ended early, because the period has changed.
  Task<bool> run() {
    co_await read_period();
    const std::string numbers = co_await get_row(call_, keys::numbers(shard_));
    deletes_rows_ = decode<state::Shard>(numbers).feature_level() >= levels::floors;
    const std::string row = co_await get_row(call_, progress_key());
    stored_ = decode<records::Record>(row).retention_progress();
    if (stored_.period_ms() != period_ms_) co_await store({});
    // Without a period, one sweep still deletes the rows that were erased before.
    if (period_ms_ == 0 && (!deletes_rows_ || stored_.is_complete())) co_return true;

    Scan scan(conversations_prefix(shard_), 1);
    if (!stored_.position().empty()) CHASQUI_MARK("retention_sweep_resumed");
    scan.skip_to(stored_.position());
    for (std::uint64_t visits = 1; !scan.is_done(); ++visits) {
      const peer::ApiRows page = co_await scan.next(call_);
      const auto key = page.rows().empty() ? std::nullopt : keys::parse(page.rows(0).key());
      if (!key) continue;
      scan.skip_to(after_conversation(*key));
      const bool is_current = co_await visit(key->conversation);
      if (!is_current) co_return false;
      if (visits % visits_per_pause == 0) co_await call_.sleep(step_pause_ms);
    }
    records::RetentionProgress end;
    end.set_is_complete(period_ms_ == 0);
    co_await store(end);
    co_return true;
  }

 private:
  [[nodiscard]] std::string progress_key() const {
    return shard::record_key(shard_, Table::Settings, shard::retention_progress_setting);
  }

  // Clients get a moment instead of the period, so that their clocks do not matter.
  Task<> read_period() {
    period_read_at_ = call_.now().mono;
    const records::Record setting = co_await retention_setting(call_);
    period_ms_ = std::int64_t{setting.retention_s()} * 1'000;
    call_.context.client_cutoffs_ms[shard_] = setting.erases_on_clients() ? cutoff_ms() : 0;
  }

  // A period of 0 turns retention off, and must not erase everything.
  [[nodiscard]] std::int64_t cutoff_ms() const {
    return period_ms_ == 0 ? 0 : std::max<std::int64_t>(call_.context.erasure_time.ms - period_ms_, 0);
  }

  Task<bool> is_period_current() {
    if (call_.now().mono - period_read_at_ < milliseconds(retention_cached_ms)) co_return true;
    const std::int64_t used_ms = period_ms_;
    co_await read_period();
    co_return period_ms_ == used_ms;
  }

  Task<client::Event> read_event(const ConversationId& conversation, std::uint64_t seq) {
    const std::string row = co_await get_row(call_, keys::event(shard_, conversation, Seq(seq)));
    co_return decode<client::Event>(row);
  }

  Task<bool> has_work(const ConversationId& conversation, std::int64_t before_ms) {
    const std::string row = co_await get_row(call_, keys::header(shard_, conversation));
    const auto header = decode<state::Header>(row);
    if (deletes_rows_ && header.floor_seq() < header.retention_seq()) {
      const client::Event next = co_await read_event(conversation, header.floor_seq() + 1);
      if (shard::can_raise_floor(header, next)) co_return true;
    }
    if (before_ms == 0 || header.retention_seq() >= header.head()) co_return false;
    const client::Event oldest = co_await read_event(conversation, header.retention_seq() + 1);
    co_return oldest.time_ms() < before_ms;
  }

  Task<bool> visit(const ConversationId& conversation) {
    const std::int64_t before_ms = cutoff_ms();
    for (;;) {
      if (++steps_ % CHASQUI_FEW(steps_per_save) == 0) co_await save_position(conversation);
      const bool is_due = co_await has_work(conversation, before_ms);
      if (!is_due) co_return true;
      const bool is_current = co_await is_period_current();
      if (!is_current) co_return false;
      Query query(shard_);
      query.body.mutable_command()->mutable_apply_retention()->set_conversation(conversation.str());
      query.body.mutable_command()->mutable_apply_retention()->set_before_ms(before_ms);
      co_await call_.ask(std::move(query));
      co_await call_.sleep(step_pause_ms);
    }
  }

  Task<> save_position(const ConversationId& conversation) {
    records::RetentionProgress progress;
    progress.set_position(conversations_prefix(shard_) + conversation.str());
    progress.set_period_ms(period_ms_);
    co_await store(progress);
  }

  // Writes nothing if that would change nothing, so that an idle shard stays idle.
  Task<> store(records::RetentionProgress progress) {
    if (progress.SerializeAsString() == stored_.SerializeAsString()) co_return;
    records::Record record;
    if (progress.ByteSizeLong() > 0) *record.mutable_retention_progress() = progress;
    co_await call_.ask(write_record(progress_key(), record.SerializeAsString()));
    stored_ = std::move(progress);
  }

  Call& call_;
  const ShardId shard_;
  std::int64_t period_ms_ = 0;
  MonoTime period_read_at_;
  bool deletes_rows_ = false;
  records::RetentionProgress stored_;
  std::uint64_t steps_ = 0;
};

}  // namespace

std::string retention_key() {
  return shard::record_key(ShardId(0), Table::Settings, shard::retention_setting);
}

Task<records::Record> retention_setting(Call& call) {
  const std::string row = co_await get_row(call, retention_key());
  co_return decode<records::Record>(row);
}

std::string conversations_prefix(ShardId shard) {
  return keys::shard_begin(shard) + 'C';
}

std::string after_conversation(const keys::Parsed& key) {
  return keys::prefix_end(conversations_prefix(key.shard) + key.conversation.str());
}

Task<> enforce_retention(Call& call, ShardId shard) {
  constexpr std::int64_t day_ms = std::int64_t{24} * 3'600'000;
  const std::string marker = co_await get_row(call, shard::record_key(shard, Table::Settings, shard::sweep_setting));
  if (marker.empty()) co_return;
  // A shard is woken before the period is stored, and the second wake-up may be lost. It therefore polls soon after.
  constexpr std::int64_t pause_ms_min = 2'000;
  std::int64_t poll_ms = pause_ms_min;
  for (;;) {
    RetentionSweep sweep(call, shard);
    const bool is_complete = co_await sweep.run();
    if (!is_complete) continue;
    const std::int64_t period_ms = sweep.period_ms();
    const std::int64_t pause_ms = period_ms == 0 ? poll_ms : std::clamp(period_ms / 24, pause_ms_min, day_ms);
    CHASQUI_ASSERT(pause_ms >= pause_ms_min && pause_ms <= day_ms, "sweeps pause, but for at most a day");
    const MonoTime next = call.now().mono + milliseconds(pause_ms);
    co_await call.sleep_until_woken(next);
    poll_ms = call.now().mono < next ? pause_ms_min : std::min(2 * poll_ms, day_ms / 24);
  }
}

}  // namespace chasqui::api
