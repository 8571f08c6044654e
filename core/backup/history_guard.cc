#include "core/backup/history_guard.h"

#include <algorithm>

namespace chasqui::backup {

format::Binding bind_destination(const std::optional<format::Binding>& stored, const std::string& destination,
                                 bool may_have_archived_before) {
  if (stored && stored->destination() == destination) return *stored;
  format::Binding binding;
  binding.set_destination(destination);
  binding.set_is_changed(stored.has_value());
  if (!stored && may_have_archived_before && !destination.empty()) binding.set_history(any_history);
  return binding;
}

bool must_await_all_nodes(const identity::Identity& own, OtherBackups found) {
  return identity::is_unfounded(own) && (found == OtherBackups::Unknown || found == OtherBackups::OfThisName);
}

void HistoryGuard::note_other_histories(const std::string& own, const std::vector<std::string>& all) {
  for (const std::string& name : all) {
    if (name == own) continue;
    const bool has_this_name = name == history_name(HistoryEpoch(leading_number(name)), settings_.cluster);
    other_backups_ = std::max(other_backups_, has_this_name ? OtherBackups::OfThisName : OtherBackups::OfAnotherName);
  }
}

bool HistoryGuard::must_find(const std::string& history, bool has_epoch, const RoundRequest& request) const {
  if (expected_ == any_history) return !has_epoch;
  if (!expected_.empty()) return expected_ == history;
  // A newcomer leaves the start to a founder. If none may be left, one newcomer follows a changed configuration.
  const bool is_first_member = request.members.empty() || *request.members.begin() == settings_.node;
  return request.is_newcomer && !(is_first_member && settings_.is_destination_changed);
}

Job HistoryGuard::open(Lane& lane, std::string history, Layout wanted, const RoundRequest& request) {
  OpenHistory open{history};
  Result opened = co_await lane.perform(open);
  const bool has_marker = opened.status.ok();
  if (!has_marker && !absl::IsNotFound(opened.status) && !absl::IsDataLoss(opened.status)) co_return opened.status;
  if (has_marker) wanted = std::max(wanted, opened.layout);

  if (!has_marker) {
    has_doubt_ = true;
    if (expected_.empty()) note_other_histories(history, opened.names);
    // If only the marker is lost, the catalog still identifies the history.
    CHASQUI_AWAIT(catalog, lane.list(catalog_folder));
    if (must_find(history, opened.has_epoch, request) && catalog.names.empty() && absl::IsNotFound(opened.status)) {
      co_return absl::FailedPreconditionError(
          "it does not contain this cluster's history " + history +
          ", so nothing is written there. If it is a mount point, mount it. To start a new archive in it, run "
          "`chasqui backup create --new-archive`");
    }
    const auto is_head = [](const std::string& name) { return StreamName::of_head(name).has_value(); };
    if (std::ranges::any_of(catalog.names, is_head)) wanted = Layout::Bundles;
  }
  absl::Status owned = co_await ownership_.check(lane, *request.identity, expected_ == history, !has_marker);
  if (absl::IsFailedPrecondition(owned)) other_backups_ = OtherBackups::OfThisName;
  if (!owned.ok()) co_return owned;
  // Older versions refuse the marker of the new layout, so it is written before any object that they cannot read.
  if (!has_marker || opened.layout < wanted) {
    PutHistoryMarker put{wanted};
    CHASQUI_AWAIT(stored, lane.perform(put));
  }
  layout_ = wanted;
  if (expected_ != history) {
    RememberHistory remember;
    CHASQUI_AWAIT(remembered, lane.perform(remember));
    expected_ = history;
  }
  co_return absl::OkStatus();
}

}  // namespace chasqui::backup
