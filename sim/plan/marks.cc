#include "sim/plan/marks.h"

#include <array>
#include <utility>

namespace chasqui::sim {

namespace {
constexpr std::string_view all_marks[] = {
    "ack_clamped",
    "answer_forgotten",
    "ask_expired",
    "ask_waits",
    "asked_again",
    "asked_in_doubt",
    "asked_elsewhere",
    "batch_resent",
    "catch_up_put_off",
    "clock_disagrees",
    "command_waited_long",
    "behind_logout",
    "content_turned_down",
    "cluster_map_in_force",
    "deposed_by_announcement",
    "destination_silent",
    "election_outlasts_own_sync",
    "late_vote_counted",
    "tunnel_established",
    "tunnel_expired",
    "isolation_lasted",
    "events_kept",
    "parked_found",
    "parked_sent",
    "ephemeral_unwanted",
    "event_withheld",
    "feed_full",
    "gate_asked",
    "gate_not_yet_in_force",
    "gate_unanswered",
    "kept_marks_told",
    "marks_kept",
    "stranger_rate_refused",
    "withheld_as_digest",
    "withheld_passed",
    "feed_read",
    "group_changes",
    "half_open_closed",
    "hello_before_list",
    "told_when_to_come",
    "head_told",
    "hello_storm",
    "lacking_head_told",
    "late_frame",
    "leadership_handed_over",
    "leads_after_replay",
    "leads_from_the_middle",
    "level_rises",
    "log_compacted",
    "notify_given_back",
    "notify_refused",
    "number_of_another",
    "number_too_high",
    "older_session",
    "outcome_unknown",
    "pending_mark_told",
    "push_missed",
    "rate_refused",
    "read_by_barrier",
    "read_unfresh",
    "read_waits_its_turn",
    "reads_full",
    "sums_differ",
    "renewal_relayed",
    "registered_amid_hello",
    "registered_but_revoked",
    "replaced_elsewhere",
    "replica_of_new_store",
    "retry_answered",
    "revoked_amid_hello",
    "session_lags",
    "session_replaced",
    "sessions_in_doubt",
    "sessions_registered",
    "tells_lost",
    "transfer_given_up",
    "unanswered_full",
    "chunk_unsound",
    "stream_refused",
    "stream_given_up",
    "part_asked_again",
    "state_staged",
    "stream_goes_on",
    "state_ingested",
    "stream_left_for_another",
    "stream_idle",
    "install_ends_at_start",
    "install_given_up",
    "log_retained",
    "backlog_sent",
    "backlog_batch_lost",
    "backlog_unreadable",
    "install_put_off",
    "hash_check_put_off",
    "hash_check_proposed",
    "state_doubted",
    "state_differs",
    "slow_disk_gives_way",
    "stream_left_for_vote",
    "about_nothing_there",
    "about_erased",
    "payload_erased",
    "payload_expired",
    "blob_move_recorded",
    "event_row_deleted",
    "about_below_floor",
    "placeholder_served",
    "anchor_served",
    "message_untraceable",
    "retention_sweep_resumed",
    "message_pinned",
    "expiry_read",
    "typing_told",
    "group_typing_told",
    "presence_told",
    "unread_told",
    "counts_sent_with_response",
    "acked_deferred",
    "unknown_blob_named",
    "blob_forgotten",
    // Of groups: a plan without any aims at none of these.
    "asked_to_join",
    "feed_members_read",
    "group_created",
    "group_deleted",
    "joined_by_link",
    "invited_to_group",
    "member_came_back",
    "member_may_not_send",
    "member_removed",
    "owner_succeeded",
    "member_named",
    "group_receipts_told",
    // Only plans with push notifications and chat settings aim at these.
    "push_sent",
    "chat_change_conflict",
    "push_item_changed",
    "push_queue_found",
    "push_result_outdated",
    // Only plans with idle periods or a cold cache aim at these.
    "leader_quiesces",
    "follower_quiesces",
    "leader_wakes",
    "follower_wakes",
    "read_wakes_shard",
    "suspicion_wakes",
    "reconnection_wakes",
    "suspicion_amid_quiescing",
    "newer_term_while_quiesced",
    "command_waits_for_rows",
    "entry_waits_for_rows",
    "snapshot_arrives_amid_prefetch",
    "role_changes_amid_prefetch",
    "backlog_overtakes_prefetch",
    "leadership_ends_amid_prefetch",
    // Of shards that move: only plans with changing nodes aim at these.
    "replica_comes_here",
    "map_change_proposed",
    "move_is_over",
    "state_erased",
    "log_erased",
};
// Only plans with a continuous backup aim at these.
constexpr std::string_view archive_marks[] = {
    "snapshot_waits_for_archive",
    "snapshot_passes_archive",
};
// Only plans with cells aim at these.
constexpr std::string_view cell_marks[] = {
    "handle_reserved",
    "reservation_cancelled",
    "founding_shard_moved",
};
constexpr std::size_t of_moves = 5;
constexpr std::size_t of_idle = 15;
constexpr std::size_t of_push = 5;
constexpr std::size_t of_groups = 12;
}  // namespace

std::string_view why_unreached(std::string_view mark) {
  // A row is a debt: it says what the world cannot do yet.
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 1> reasons{{
      {"stranger_rate_refused", "nobody here writes to so many strangers that it would take minutes to settle"},
  }};
  for (const auto& [name, reason] : reasons) {
    if (name == mark) return reason;
  }
  return {};
}

std::span<const std::string_view> marks_of_archive() {
  return archive_marks;
}

std::span<const std::string_view> marks_of_cells() {
  return cell_marks;
}

std::span<const std::string_view> marks_of_moves() {
  return std::span(all_marks).last(of_moves);
}

std::span<const std::string_view> marks_without_moves() {
  return std::span(all_marks).first(std::size(all_marks) - of_moves);
}

std::span<const std::string_view> marks_of_idle() {
  return marks_without_moves().last(of_idle);
}

std::span<const std::string_view> marks_of_push() {
  return marks_without_moves().last(of_push + of_idle).first(of_push);
}

std::span<const std::string_view> marks_without_push() {
  return std::span(all_marks).first(std::size(all_marks) - of_moves - of_idle - of_push);
}

std::span<const std::string_view> marks_without_groups() {
  return std::span(all_marks).first(std::size(all_marks) - of_moves - of_idle - of_push - of_groups);
}

}  // namespace chasqui::sim
