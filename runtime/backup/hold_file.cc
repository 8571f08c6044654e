#include "runtime/backup/hold_file.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/backup/data_check.h"
#include "net/peer/checked_message.h"
#include "runtime/base/status_macros.h"
#include "storage/durable_file.h"

namespace chasqui::backup {

// A damaged file counts as absent, because the backup still has the evidence.
HoldFile::HoldFile(std::string data_dir, const std::string& destination, const std::string& store)
    : data_dir_(std::move(data_dir)) {
  const bool is_intact = parse_with_checksum(storage::read_file(data_dir_ + "/HOLD", 1 << 16).value_or(""), record_);
  if (!is_intact || record_.destination() != destination || record_.store() != store) record_.Clear();
  record_.set_destination(destination);
  record_.set_store(store);
}

std::optional<format::Hold> HoldFile::hold() const {
  if (!record_.has_hold() || accepted().contains(record_.hold().token())) return std::nullopt;
  return record_.hold();
}

std::set<std::uint64_t> HoldFile::accepted() const {
  return {record_.accepted().begin(), record_.accepted().end()};
}

absl::Status HoldFile::set_hold(const std::optional<format::Hold>& hold) {
  format::HoldRecord record = record_;
  record.clear_hold();
  if (hold) *record.mutable_hold() = *hold;
  return store(record);
}

absl::Status HoldFile::accept(const std::set<std::uint64_t>& tokens) {
  constexpr std::size_t accepted_max = 1'000;
  std::set<std::uint64_t> all = accepted();
  all.insert(tokens.begin(), tokens.end());
  if (all.size() > accepted_max)
    return absl::ResourceExhaustedError("too many losses have been accepted: set a new backup.destination instead");
  format::HoldRecord record = record_;
  record.mutable_accepted()->Assign(all.begin(), all.end());
  return store(record);
}

absl::Status HoldFile::store(const format::HoldRecord& record) {
  if (record.SerializeAsString() == record_.SerializeAsString()) return absl::OkStatus();
  CHASQUI_TRY(storage::write_file(data_dir_, "HOLD", with_checksum(record)));
  record_ = record;
  return absl::OkStatus();
}

HoldText describe_hold(std::uint64_t token) {
  const auto text = [](const char* subject, const char* choices) {
    return HoldText{subject,
                    absl::StrCat(choices, ", run `chasqui cluster accept-data-loss` (docs/operating/recovery.md).")};
  };
  switch (cause_of_hold(token)) {
    case HoldCause::Emptied:
      return text("emptied",
                  "Stop it, and mount its disk. If that is lost, empty the data directory, and then join the cluster "
                  "again, or restore the backup if no node has data. To start over without the old accounts and "
                  "messages");
    case HoldCause::OldCopy:
      return text("old_copy",
                  "Its data directory is an old copy. Start the nodes that have newer data, or restore the backup. To "
                  "continue without the newer messages");
    case HoldCause::Replaced: break;
  }
  return text("replaced",
              "Stop it. If a recovery from this node was interrupted, run that again. Otherwise, empty its data "
              "directory, and let it join the new cluster. If the new cluster will never run "
              "again, and you want to continue without what it has accepted");
}

}  // namespace chasqui::backup
