// The names under which notes appear in logs and traces.

#include "core/describe.h"

namespace chasqui {

std::string_view name(NoteKind kind) {
  switch (kind) {
    case NoteKind::ShardLeads: return "shard_leads";
    case NoteKind::ShardFollows: return "shard_follows";
    case NoteKind::ReplicaStopped: return "replica_stopped";
    case NoteKind::EntryApplied: return "entry_applied";
    case NoteKind::MalformedEntry: return "malformed_entry";
    case NoteKind::SessionLoggedIn: return "session_logged_in";
    case NoteKind::SessionRefused: return "session_refused";
    case NoteKind::SessionEnded: return "session_ended";
    case NoteKind::SessionBehind: return "session_behind";
    case NoteKind::SessionCaughtUp: return "session_caught_up";
    case NoteKind::BadFrame: return "bad_frame";
    case NoteKind::CommandRefused: return "command_refused";
    case NoteKind::CommandExpired: return "command_expired";
    case NoteKind::FeedResent: return "feed_resent";
    case NoteKind::FeedParked: return "feed_parked";
    case NoteKind::FeedUnparked: return "feed_unparked";
    case NoteKind::CursorMoved: return "cursor_moved";
    case NoteKind::AccountCreated: return "account_created";
    case NoteKind::DeviceAdded: return "device_added";
    case NoteKind::PasswordChanged: return "password_changed";
    case NoteKind::AccountDeleted: return "account_deleted";
    case NoteKind::ReplicaMade: return "replica_made";
    case NoteKind::ReplicaErased: return "replica_erased";
    case NoteKind::HealingHeldBack: return "healing_held_back";
    case NoteKind::StoreIsOld: return "store_is_old";
    case NoteKind::ScrubFinished: return "scrub_finished";
    case NoteKind::ReplicaDamaged: return "replica_damaged";
    case NoteKind::SharedGap: return "shared_gap";
    case NoteKind::CopyRejected: return "copy_rejected";
    case NoteKind::ScanIncomplete: return "scan_incomplete";
    case NoteKind::RepairBlocked: return "repair_blocked";
    case NoteKind::StoreRetired: return "store_retired";
    case NoteKind::RepairStarted: return "repair_started";
    case NoteKind::RepairFinished: return "repair_finished";
    case NoteKind::ClockUnconfirmed: return "clock_unconfirmed";
    case NoteKind::ClockConfirmed: return "clock_confirmed";
    case NoteKind::LimitReached: return "limit_reached";
    case NoteKind::LogOverBudget: return "log_over_budget";
    case NoteKind::TunnelOpened: return "tunnel_opened";
    case NoteKind::TunnelClosed: return "tunnel_closed";
    case NoteKind::IsolatedSessionsClosed: return "isolated_sessions_closed";

    case NoteKind::LoginRefused: return "login_refused";
    case NoteKind::PeerFrameDropped: return "peer_frame_dropped";
    case NoteKind::PressureChanged: return "pressure_changed";
    case NoteKind::NodeDegraded: return "node_degraded";
    case NoteKind::NodeRecovered: return "node_recovered";
    case NoteKind::DiskSlow: return "disk_slow";
    case NoteKind::AppendsWaiting: return "appends_waiting";
    case NoteKind::Draining: return "draining";
    case NoteKind::SnapshotServed: return "snapshot_served";
    case NoteKind::SnapshotLost: return "snapshot_lost";
    case NoteKind::SnapshotWanted: return "snapshot_wanted";
    case NoteKind::SnapshotTaken: return "snapshot_taken";
    case NoteKind::SnapshotGivenUp: return "snapshot_given_up";
    case NoteKind::ReplicaDiffers: return "replica_differs";
  }
  return "unknown";
}

}  // namespace chasqui
