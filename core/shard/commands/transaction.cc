// A compare-and-swap of records, together with a change to one account. An action and its audit entry commit as one.
#include <algorithm>

#include "core/shard/access_entry.h"
#include "core/shard/account_change.h"
#include "core/shard/commands/commands.h"
#include "core/shard/jobs.h"
#include "core/shard/records.h"

namespace chasqui::shard {

Effects transaction(const ShardView& view, const log::Transaction& command) {
  if (view.level() < levels::administration) return Effects::refused(client::UNAVAILABLE, no_administration_yet);
  const auto is_well_formed = [&](const log::RecordWrite& write) {
    const auto key = keys::parse(write.key());
    return key && key->kind == keys::Kind::Record && key->shard == view.shard() &&
           records::Record().ParseFromString(write.value());
  };
  if (command.writes_size() > transaction_writes_max || !std::ranges::all_of(command.writes(), is_well_formed)) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            "a transaction can write at most 256 valid records of its own shard");
  }
  const auto stored = [&](const log::RecordWrite& write) {
    const std::string* bytes = view.record(write.key());
    return bytes == nullptr ? std::string_view() : std::string_view(*bytes);
  };
  const auto is_written = [&](const log::RecordWrite& write) { return stored(write) == write.value(); };
  if (!command.writes().empty() && std::ranges::all_of(command.writes(), is_written)) return {};
  for (const log::RecordWrite& write : command.writes()) {
    if (write.key().starts_with(record_key(view.shard(), Table::Audit, {})) && !stored(write).empty()) {
      // Only a late retry names an existing entry. Its other records may have changed again since.
      return is_written(write) ? Effects()
                               : Effects::refused(client::PERMISSION_DENIED, "the audit log is append-only");
    }
    if (rewrites_access_entry(view, write))
      return Effects::refused(client::PERMISSION_DENIED, "the audit log is append-only");
  }
  const auto conflicts = [&](const log::RecordWrite& write) {
    return write.has_expected() && stored(write) != write.expected();
  };
  if (std::ranges::any_of(command.writes(), conflicts))
    return Effects::refused(client::ABORTED, "another request changed the same data: try again");

  Effects effects = command.has_account() ? change_account(view, command.account()) : Effects();
  if (std::holds_alternative<Refused>(effects.reply)) return effects;
  for (const log::RecordWrite& write : command.writes()) {
    write.value().empty() ? effects.remove(write.key()) : effects.put(write.key(), write.value());
    const std::optional<JobKey> key = job_of_record(view.shard(), write.key());
    if (key && (!write.value().empty() || spec_of(key->job).wakes_on_removal))
      effects.consequences.emplace_back(WorkQueued{*key});
  }
  return effects;
}

}  // namespace chasqui::shard
