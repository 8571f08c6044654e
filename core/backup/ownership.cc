#include "core/backup/ownership.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/backup/succession.h"

namespace chasqui::backup {

absl::Status check_history_owner(const identity::Identity& own, const identity::Storage& history) {
  absl::Status status = identity::check_storage(own, history);
  if (status.ok()) return status;
  return absl::FailedPreconditionError(
      absl::StrCat(status.message(),
                   ", so nothing is written there. Give this cluster its own destination. If it has lost its data, "
                   "restore that backup instead"));
}

Job Ownership::check(Lane& lane, const identity::Identity& own, bool was_owned, bool has_doubt) {
  constexpr int rounds_between_checks = 20;
  if (!has_doubt && --rounds_until_check_ > 0) co_return absl::OkStatus();
  rounds_until_check_ = 0;
  due_.reset();
  identity::Storage history{.claim = std::nullopt, .was_owned = was_owned};
  // The claim is written before the catalog, so reading them in the other order never finds a catalog without it.
  CHASQUI_AWAIT(catalog, lane.list(catalog_folder));
  history.is_empty = catalog.names.empty();
  const std::vector<std::string> paths{claim_path};
  CHASQUI_AWAIT(read, lane.get(paths));
  const absl::StatusOr<std::string>& content = read.contents.front();
  if (!content.ok() && !absl::IsDataLoss(content.status())) co_return content.status();
  if (content.ok()) history.claim = identity::parse_claim(*content);
  if (!history.claim && !own.id().empty() && !identity::check_storage(own, history).ok()) {
    std::vector<std::string> heads;
    for (const std::string& name : catalog.names) {
      if (StreamName::of_head(name)) heads.push_back(catalog_folder + name);
    }
    CHASQUI_AWAIT(got, lane.get(heads));
    history.was_owned = std::ranges::any_of(got.contents, [&own](const absl::StatusOr<std::string>& bytes) {
      format::StreamHead head;
      return bytes.ok() && head.ParseFromString(*bytes) && head.identity() == own.id();
    });
  }
  claim_token_ = history.claim && identity::is_same_cluster(own, history.claim->owner()) ? history.claim->token() : 0;
  if (absl::Status status = check_history_owner(own, history); !status.ok()) co_return status;
  due_ = identity::next_claim(own, history, settings_.nonce);
  if (!due_ && !own.id().empty()) rounds_until_check_ = rounds_between_checks;
  co_return absl::OkStatus();
}

absl::Status Ownership::check_writer(Now now, const format::StreamHead* foreign) {
  const identity::Presence presence =
      watch_.observe(now, foreign != nullptr ? std::optional(lease_of(*foreign)) : std::nullopt);
  if (presence == identity::Presence::Alone) return absl::OkStatus();
  if (presence == identity::Presence::Unknown) {
    return absl::UnavailableError(
        "it waits for two archive intervals, in case it still runs on another machine or data directory");
  }
  return absl::FailedPreconditionError(
      "another server with a copy of this data directory archives there, so nothing is written. Give the copy its own "
      "destination, or stop it and restart this node");
}

Job Ownership::claim(Lane& lane) {
  if (!due_) co_return absl::OkStatus();
  CHASQUI_ASSERT(rounds_until_check_ == 0, "the next round reads the claim back");
  PutObject put{claim_path, std::exchange(due_, std::nullopt)->SerializeAsString()};
  CHASQUI_AWAIT(stored, lane.perform(put));
  co_return absl::OkStatus();
}

}  // namespace chasqui::backup
