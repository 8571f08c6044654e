// The routes of the retention period, which shard 0 holds, and the job that removes expired records.
#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/entry_points.h"
#include "core/api/handlers.h"
#include "core/api/moderation/retention_sweep.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/levels.h"
#include "core/shard/about.h"

namespace chasqui::api {
namespace {

constexpr std::array<Table, 6> expiring_tables{Table::Requests, Table::FileGrants,      Table::Invitations,
                                               Table::Issued,   Table::ResolvedReports, Table::PushTokens};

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

void count_erasable(const peer::ApiRows& page, std::int64_t before_ms, Scan& scan, RetentionPreview& counts) {
  for (const peer::StateRow& row : page.rows()) {
    const auto key = keys::parse(row.key());
    if (!key || key->kind == keys::Kind::Floor) continue;
    const auto event = key->kind == keys::Kind::Event ? decode<client::Event>(row.value()) : client::Event();
    if (event.seq() == 0 || event.time_ms() >= before_ms) {
      scan.skip_to(after_conversation(*key));
    } else if (shard::has_erasable_payload(event) && event.about().kind() <= client::About::REPLY) {
      counts.set_messages(counts.messages() + 1);
      const auto payload = decode<client::Payload>(event.payload());
      const int files = payload.files().attachments_size() + payload.sealed_blobs_size();
      counts.set_files(counts.files() + static_cast<std::uint64_t>(files));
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
  if (previous.retention_s() != 0 && (request.period_s() == 0 || request.period_s() > previous.retention_s()))
    co_await call.sleep(retention_cached_ms);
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
