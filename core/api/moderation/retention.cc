// The retention period, and the jobs that erase old messages and expired records.
//
// Shard 0 holds the period. A leader reads it again before each erasure, and erases nothing while it cannot. If
// clients erase too, each sweep also sets the cutoff that the node tells its clients.
#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/entry_points.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/levels.h"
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

Task<records::Record> retention_setting(Call& call) {
  const std::string row = co_await get_row(call, retention_key());
  co_return decode<records::Record>(row);
}

Task<std::int64_t> retention_ms(Call& call) {
  const records::Record setting = co_await retention_setting(call);
  co_return std::int64_t{setting.retention_s()} * 1'000;
}

// Returns the period. Clients get a moment instead, so that their clocks do not matter.
Task<std::int64_t> publish_client_cutoff(Call& call, ShardId shard) {
  const records::Record setting = co_await retention_setting(call);
  const std::int64_t period_ms = std::int64_t{setting.retention_s()} * 1'000;
  const bool erases = setting.erases_on_clients() && period_ms != 0;
  call.context.client_cutoffs_ms[shard] =
      erases ? std::max<std::int64_t>(call.context.erasure_time.ms - period_ms, 0) : 0;
  co_return period_ms;
}

Task<> check_erasure_on_clients(Call& call, const Retention& request) {
  if (!request.erase_on_clients()) co_return;
  if (request.period_s() == 0)
    co_await call.invalid("erase_on_clients requires a retention period, but period_s is 0: set a period, or omit it");
  if (!request.confirm_erase_on_clients()) {
    co_await call.invalid(
        "erase_on_clients permanently erases old messages and files on the users' devices: to confirm this, also set "
        "confirm_erase_on_clients to true");
  }
  if (call.context.level < levels::organizations) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
}

std::vector<Query> wake_sweeps(const wire::Cells& cells, const records::Record& value) {
  std::vector<Query> queries;
  queries.reserve(cells.shard_count());
  for (const ShardId shard : cells.shards())
    queries.push_back(
        write_record(shard::record_key(shard, Table::Settings, shard::sweep_setting), value.SerializeAsString()));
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
  const records::Record setting = co_await retention_setting(call);
  response.set_period_s(setting.retention_s());
  if (setting.erases_on_clients()) response.set_erase_on_clients(true);
}

Task<> set_retention(Call& call, const Retention& request, Retention& response) {
  co_await check_erasure_on_clients(call, request);
  const records::Record previous = co_await retention_setting(call);
  records::Record record;
  record.set_marker(true);
  // From now on, every shard polls the period. Those outside cell 0 always do.
  if (request.period_s() != 0) co_await call.ask_all(wake_sweeps(wire::Cells(call.shards()), record));
  record.set_retention_s(request.period_s());
  record.set_erases_on_clients(request.erase_on_clients());
  Query query = write_record(retention_key(), record.SerializeAsString());
  add_audit(call, query, "retention.set", "",
            request.period_s() == 0
                ? "off"
                : absl::StrCat(request.period_s(), " seconds", request.erase_on_clients() ? ", also on clients" : ""));
  co_await call.ask(std::move(query));
  // This only makes the shards notice the change sooner.
  if (request.period_s() != 0 || previous.erases_on_clients())
    co_await call.try_ask_all(wake_sweeps(call.cells().founded(), record));
  response.set_period_s(request.period_s());
  if (request.erase_on_clients()) response.set_erase_on_clients(true);
}

// The cursor is the key at which the scan continues.
Task<> preview_retention(Call& call, const RetentionPreviewRequest& request, RetentionPreview& response) {
  const std::string position = co_await decode_cursor(call, request.cursor());
  if (request.period_s() == 0) co_return;
  const std::int64_t before_ms = call.context.erasure_time.ms - std::int64_t{request.period_s()} * 1'000;
  const MonoTime deadline = call.now().mono + seconds(1);
  const std::vector<ShardId> shards = shards_from(call, position);
  for (const ShardId shard : shards) {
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
    const std::int64_t period_ms = co_await publish_client_cutoff(call, shard);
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
