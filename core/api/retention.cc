// The retention period, and the jobs that erase old messages and expired records.
//
// Shard 0 holds the period. A leader reads it again before each erasure, and erases nothing while it cannot.
#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/entry_points.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/shard/about.h"

namespace chasqui::api {
namespace {

constexpr std::array<Table, 5> expiring_tables{Table::Requests, Table::FileGrants, Table::Invitations, Table::Issued,
                                               Table::ResolvedReports};

std::string retention_key() {
  return shard::record_key(ShardId(0), Table::Settings, shard::retention_setting);
}

std::string conversations_prefix(ShardId shard) {
  return keys::shard_begin(shard) + 'C';
}

std::string after_conversation(const keys::Parsed& key) {
  return keys::prefix_end(conversations_prefix(key.shard) + key.conversation.str());
}

Task<std::int64_t> retention_ms(Call& call) {
  const std::string row = co_await get_row(call, retention_key());
  co_return std::int64_t{decode<records::Record>(row).retention_s()} * 1'000;
}

std::vector<Query> wake_sweeps(const Call& call, const records::Record& value) {
  std::vector<Query> queries;
  queries.reserve(call.shards().value);
  for (std::uint32_t shard = 0; shard < call.shards().value; ++shard) {
    queries.push_back(write_record(shard::record_key(ShardId(shard), Table::Settings, shard::sweep_setting),
                                   value.SerializeAsString()));
  }
  return queries;
}

// Returns false if the period has changed.
Task<bool> sweep_conversation(Call& call, const keys::Parsed& key, std::int64_t period_ms) {
  CHASQUI_ASSERT(period_ms > 0, "a period of 0 turns retention off, and must not erase everything");
  const std::int64_t before_ms = call.context.erasure_time.ms - period_ms;
  for (;;) {
    co_await call.sleep(10);  // leaves the disk and the log to live traffic
    const std::string header_row = co_await get_row(call, keys::header(key.shard, key.conversation));
    const auto header = decode<state::Header>(header_row);
    if (header.retention_seq() >= header.head()) co_return true;
    const std::string oldest =
        co_await get_row(call, keys::event(key.shard, key.conversation, Seq(header.retention_seq() + 1)));
    if (decode<client::Event>(oldest).time_ms() >= before_ms) co_return true;
    const std::int64_t current_ms = co_await retention_ms(call);
    if (current_ms != period_ms) co_return false;
    Query query(key.shard);
    query.body.mutable_command()->mutable_apply_retention()->set_conversation(key.conversation.str());
    query.body.mutable_command()->mutable_apply_retention()->set_before_ms(before_ms);
    co_await call.ask(std::move(query));
  }
}

// Refuses a period that is probably a number of days, unless it is confirmed or erases no more than the current one.
Task<> check_short_period(Call& call, const Retention& request) {
  const std::uint32_t period_s = request.period_s();
  const bool is_suspect = period_s < 3'600 || (period_s < 86'400 && period_s % 60 != 0);
  if (period_s == 0 || !is_suspect || request.confirm_short_period()) co_return;
  const std::int64_t current_ms = co_await retention_ms(call);
  if (current_ms != 0 && current_ms <= std::int64_t{period_s} * 1'000) co_return;
  co_await call.fail(
      client::FAILED_PRECONDITION,
      absl::StrCat("period_s is ", period_s, " seconds, which would erase almost all messages: pass ",
                   std::uint64_t{period_s} * 86'400, " for as many days, or set confirm_short_period to true"));
}

void count_erasable(const peer::ApiRows& page, std::int64_t before_ms, Scan& scan, RetentionPreview& counts) {
  for (const peer::StateRow& row : page.rows()) {
    const auto key = keys::parse(row.key());
    if (!key) continue;
    const auto event = key->kind == keys::Kind::Event ? decode<client::Event>(row.value()) : client::Event();
    if (event.seq() == 0 || event.time_ms() >= before_ms) {
      scan.skip_to(after_conversation(*key));
    } else if (shard::has_erasable_payload(event) && event.about().kind() <= client::About::REPLY) {
      counts.set_messages(counts.messages() + 1);
      counts.set_files(counts.files() + static_cast<std::uint64_t>(event.blobs_size()));
      const auto payload = decode<client::Payload>(event.payload());
      for (const client::Attachment& file : payload.files().attachments())
        counts.set_file_bytes(counts.file_bytes() + file.size_bytes());
    }
  }
}

}  // namespace

Task<> get_retention(Call& call, const Empty&, Retention& response) {
  const std::int64_t period_ms = co_await retention_ms(call);
  response.set_period_s(static_cast<std::uint32_t>(period_ms / 1'000));
}

Task<> set_retention(Call& call, const Retention& request, Retention& response) {
  co_await check_short_period(call, request);
  records::Record record;
  record.set_marker(true);
  if (request.period_s() != 0)
    co_await call.ask_all(wake_sweeps(call, record));  // from now on, every shard polls the period
  record.set_retention_s(request.period_s());
  Query query = write_record(retention_key(), record.SerializeAsString());
  add_audit(call, query, "retention.set", "",
            request.period_s() == 0 ? "off" : absl::StrCat(request.period_s(), " seconds"));
  co_await call.ask(std::move(query));
  if (request.period_s() != 0) co_await call.try_ask_all(wake_sweeps(call, record));  // only so that they start sooner
  response.set_period_s(request.period_s());
}

// The cursor is the key at which the scan continues.
Task<> preview_retention(Call& call, const RetentionPreviewRequest& request, RetentionPreview& response) {
  const std::string position = co_await decode_cursor(call, request.cursor());
  if (request.period_s() == 0) co_return;
  const std::int64_t before_ms = call.context.erasure_time.ms - std::int64_t{request.period_s()} * 1'000;
  const MonoTime deadline = call.now().mono + seconds(1);
  for (ShardId shard = keys::shard_of(position).value_or(ShardId()); shard.value() < call.shards().value;
       shard = shard.next()) {
    Scan scan(conversations_prefix(shard), 256);
    scan.skip_to(position);
    while (!scan.is_done()) {
      if (call.now().mono >= deadline) {
        response.set_next_cursor(encode_cursor(scan.position()));
        co_return;
      }
      const peer::ApiRows page = co_await scan.next(call);
      count_erasable(page, before_ms, scan, response);
    }
  }
}

Task<> enforce_retention(Call& call, ShardId shard) {
  constexpr std::int64_t day_ms = std::int64_t{24} * 3'600'000;
  const std::string marker = co_await get_row(call, shard::record_key(shard, Table::Settings, shard::sweep_setting));
  if (marker.empty()) co_return;
  // A shard is woken before the period is stored, and the second wake-up may be lost. It therefore polls soon after.
  constexpr std::int64_t pause_ms_min = 2'000;
  std::int64_t poll_ms = pause_ms_min;
  for (;;) {
    const std::int64_t period_ms = co_await retention_ms(call);
    Scan scan(conversations_prefix(shard), 1);
    while (period_ms != 0 && !scan.is_done()) {
      const peer::ApiRows page = co_await scan.next(call);
      const auto key = page.rows().empty() ? std::nullopt : keys::parse(page.rows(0).key());
      if (!key) continue;
      scan.skip_to(after_conversation(*key));
      const bool is_current = co_await sweep_conversation(call, *key, period_ms);
      if (!is_current) break;
    }
    const std::int64_t pause_ms = period_ms == 0 ? poll_ms : std::clamp(period_ms / 24, pause_ms_min, day_ms);
    CHASQUI_ASSERT(pause_ms >= pause_ms_min && pause_ms <= day_ms, "sweeps pause, but for at most a day");
    const MonoTime next = call.now().mono + milliseconds(pause_ms);
    co_await call.sleep_until_woken(next);
    poll_ms = call.now().mono < next ? pause_ms_min : std::min(2 * poll_ms, day_ms / 24);
  }
}

Task<> remove_expired_records(Call& call, ShardId shard) {
  constexpr std::int64_t minute_ms = 60'000;
  co_await call.sleep(10 * minute_ms + static_cast<std::int64_t>(shard.value() % 600) * 1'000);
  for (;;) {
    for (const Table table : expiring_tables) {
      for (Scan scan(shard::record_key(shard, table, ""), shard::transaction_writes_max); !scan.is_done();) {
        const peer::ApiRows page = co_await scan.next(call);
        Query removal(shard);
        for (const peer::StateRow& row : page.rows()) {
          const std::int64_t expires_ms = decode<records::Record>(row.value()).expires_ms();
          if (expires_ms != 0 && expires_ms <= call.context.erasure_time.ms)
            add_write(removal, row.key(), "", &row.value());
        }
        if (removal.body.has_command()) co_await call.ask(std::move(removal));
        co_await call.sleep(20);
      }
    }
    co_await remove_old_access_entries(call, shard);
    co_await call.sleep(360 * minute_ms);
  }
}

}  // namespace chasqui::api
