#include "runtime/telemetry/note_log.h"

#include "core/base/performance.h"
#include "core/base/process_numbers.h"
#include "core/describe.h"
#include "net/http/problem.h"
#include "runtime/base/logging.h"
#include "runtime/config/limits_text.h"

namespace chasqui {

namespace {

using logging::Level;
using logging::short_id;

// Per message or per entry: counted, and a line only for who debugs.
Level level_of(NoteKind kind) {
  switch (kind) {
    case NoteKind::EntryApplied:
    case NoteKind::FeedResent:
    case NoteKind::CursorMoved:
    case NoteKind::AppendsWaiting:
    case NoteKind::ShardLeads:
    case NoteKind::ShardFollows:
    case NoteKind::SessionLoggedIn:
    case NoteKind::SessionEnded:
    case NoteKind::SessionCaughtUp:
    case NoteKind::ScrubFinished:
    case NoteKind::CommandRefused: return Level::Debug;
    case NoteKind::SessionRefused:
    case NoteKind::SessionBehind:
    case NoteKind::BadFrame:
    case NoteKind::CommandExpired:
    case NoteKind::FeedParked:
    case NoteKind::FeedUnparked:
    case NoteKind::AccountCreated:
    case NoteKind::DeviceAdded:
    case NoteKind::PasswordChanged:
    case NoteKind::AccountDeleted:
    case NoteKind::LoginRefused:
    case NoteKind::PeerFrameDropped:
    case NoteKind::SnapshotServed:
    case NoteKind::SnapshotWanted:
    case NoteKind::SnapshotTaken:
    case NoteKind::ReplicaMade:
    case NoteKind::ReplicaErased:
    case NoteKind::NodeDegraded:  // WarningLog explains it.
    case NoteKind::NodeRecovered:
    case NoteKind::ClockConfirmed:
    case NoteKind::TunnelOpened:
    case NoteKind::TunnelClosed:
    case NoteKind::Draining: return Level::Info;
    case NoteKind::SnapshotLost:
    case NoteKind::SnapshotGivenUp:
    case NoteKind::DiskSlow:
    case NoteKind::HealingHeldBack:
    case NoteKind::StoreRetired:
    case NoteKind::RepairStarted:
    case NoteKind::RepairFinished:
    case NoteKind::ClockUnconfirmed:
    case NoteKind::LimitReached:
    case NoteKind::LogOverBudget:
    case NoteKind::IsolatedSessionsClosed:
    case NoteKind::PressureChanged: return Level::Warn;
    case NoteKind::ReplicaDiffers:
    case NoteKind::MalformedEntry:
    case NoteKind::StoreIsOld:
    case NoteKind::ReplicaDamaged:
    case NoteKind::SharedGap:
    case NoteKind::CopyRejected:
    case NoteKind::ScanIncomplete:
    case NoteKind::RepairBlocked:
    case NoteKind::ReplicaStopped: return Level::Error;
  }
  return Level::Info;
}

// What `a` and `b` mean, as io.h says.
void write_line(const Note& note, Level level) {
  const std::string_view sentence = NoteLog::name(note.kind);
  switch (note.kind) {
    case NoteKind::ShardLeads:
    case NoteKind::ShardFollows:
      return logging::log(level, sentence, {{"shard", note.shard.value()}, {"term", note.a}});
    case NoteKind::ReplicaStopped:
      return logging::log(level, sentence,
                          {{"shard", note.shard.value()}, {"code", code_name(static_cast<std::uint32_t>(note.a))}});
    case NoteKind::EntryApplied:
      return logging::log(level, sentence, {{"shard", note.shard.value()}, {"index", note.a}, {"commands", note.b}});
    case NoteKind::MalformedEntry:
    case NoteKind::CursorMoved:
      return logging::log(level, sentence, {{"shard", note.shard.value()}, {"index", note.a}});
    case NoteKind::SessionLoggedIn:
      return logging::log(level, sentence,
                          {{"session", note.session.value()}, {"user", short_id(note.a)}, {"device", note.b}});
    case NoteKind::SessionRefused:
      return logging::log(level, sentence,
                          {{"session", note.session.value()}, {"code", code_name(static_cast<std::uint32_t>(note.a))}});
    case NoteKind::SessionEnded:
      return logging::log(level, sentence, {{"session", note.session.value()}, {"reason", note.a}});
    case NoteKind::SessionBehind:
    case NoteKind::SessionCaughtUp:
    case NoteKind::BadFrame: return logging::log(level, sentence, {{"session", note.session.value()}});
    case NoteKind::CommandRefused:
      return logging::log(level, sentence,
                          {{"shard", note.shard.value()}, {"code", code_name(static_cast<std::uint32_t>(note.a))}});
    case NoteKind::HealingHeldBack: return logging::log(level, sentence, {{"nodes_away", note.a}});
    case NoteKind::ReplicaMade:
    case NoteKind::ReplicaErased:
    case NoteKind::StoreIsOld:
    case NoteKind::CommandExpired: return logging::log(level, sentence, {{"shard", note.shard.value()}});
    case NoteKind::FeedParked:
    case NoteKind::FeedUnparked:
      return logging::log(level, sentence, {{"shard", note.shard.value()}, {"marks", note.a}});
    case NoteKind::FeedResent: return logging::log(level, sentence, {{"shard", note.shard.value()}, {"rows", note.a}});
    case NoteKind::PasswordChanged:
    case NoteKind::AccountDeleted:
    case NoteKind::AccountCreated: return logging::log(level, sentence, {{"user", short_id(note.a)}});
    case NoteKind::DeviceAdded: return logging::log(level, sentence, {{"user", short_id(note.a)}, {"device", note.b}});
    case NoteKind::LoginRefused:
      return logging::log(level, sentence, {{"code", code_name(static_cast<std::uint32_t>(note.a))}});
    case NoteKind::PeerFrameDropped: return logging::log(level, sentence, {{"node", note.a}, {"reason", note.b}});
    case NoteKind::PressureChanged: return logging::log(level, sentence, {{"disk", note.a}, {"store_behind", note.b}});
    case NoteKind::NodeDegraded:
      return logging::log(level, sentence,
                          {{"resource", std::string_view(node_resource_names[note.a])}, {"delay_ms", note.b}});
    case NoteKind::NodeRecovered: return logging::log(level, sentence);
    case NoteKind::DiskSlow: return logging::log(level, sentence, {{"waits_ms", note.a}, {"shards_led", note.b}});
    case NoteKind::AppendsWaiting: return logging::log(level, sentence, {{"bytes", note.a}});
    case NoteKind::Draining: return logging::log(level, sentence, {{"sessions", note.a}});
    case NoteKind::SnapshotServed:
    case NoteKind::SnapshotLost:
      return logging::log(level, sentence, {{"shard", note.shard.value()}, {"node", note.a}, {"parts", note.b}});
    case NoteKind::SnapshotWanted:
      return logging::log(level, sentence, {{"shard", note.shard.value()}, {"node", note.a}, {"index", note.b}});
    case NoteKind::SnapshotTaken:
      return logging::log(level, sentence, {{"shard", note.shard.value()}, {"index", note.a}, {"parts", note.b}});
    case NoteKind::SnapshotGivenUp:
      return logging::log(level, sentence, {{"shard", note.shard.value()}, {"node", note.a}});
    case NoteKind::ReplicaDiffers:
      return logging::log(level, sentence, {{"shard", note.shard.value()}, {"index", note.a}});
    case NoteKind::ScrubFinished:
      return logging::log(level, sentence,
                          {{"shard", note.shard.value()}, {"verified", note.a}, {"unverified", note.b}});
    case NoteKind::ScanIncomplete:
    case NoteKind::ReplicaDamaged:
      return logging::log(level, sentence,
                          {{"shard", note.shard.value()},
                           {"action",
                            "A cluster with a verified majority rebuilds this store if storage.auto_repair is on. "
                            "Otherwise restore a backup: see "
                            "docs/operating/durability.md."}});
    case NoteKind::SharedGap:
      return logging::log(
          level, sentence,
          {{"shard", note.shard.value()},
           {"rows", note.a},
           {"action", "These rows are damaged or missing on all verified replicas. Only a backup has them."}});
    case NoteKind::CopyRejected:
      return logging::log(
          level, sentence,
          {{"shard", note.shard.value()},
           {"node", note.a},
           {"action", "The copy from that node is damaged and was not installed. Run chasqui cluster verify."}});
    case NoteKind::RepairBlocked:
      return logging::log(
          level, sentence,
          {{"shard", note.shard.value()},
           {"node", note.a},
           {"action",
            "The shard has no verified majority without that damaged node, so nothing was erased. Start all "
            "other nodes and run chasqui cluster verify: see docs/operating/durability.md."}});
    case NoteKind::LimitReached:
      return logging::log(
          level, sentence,
          {{"limit", limit_rows()[note.a].name},
           {"action",
            "A request was rejected. If the traffic is legitimate, raise this limit in the [limits] section."}});
    case NoteKind::LogOverBudget:
      return logging::log(level, sentence,
                          {{"shard", note.shard.value()},
                           {"dropped_bytes", note.a},
                           {"budget_bytes", note.b},
                           {"action",
                            "A replica that lacks these entries must copy the shard. To keep more of them, free some "
                            "disk space or raise limits.log_retention_disk_percent."}});
    case NoteKind::TunnelOpened:
      return logging::log(level, sentence,
                          {{"node", process_of(NodeId(note.a)).value()},
                           {"thread", place_of(NodeId(note.a))},
                           {"via", process_of(NodeId(note.b)).value()}});
    case NoteKind::IsolatedSessionsClosed:
      return logging::log(level, "closing all sessions, because this node cannot reach a majority of the cluster",
                          {{"sessions", note.a}});
    case NoteKind::TunnelClosed:
      return logging::log(level, sentence,
                          {{"node", process_of(NodeId(note.a)).value()}, {"thread", place_of(NodeId(note.a))}});
    case NoteKind::RepairStarted: return logging::log(level, sentence, {{"node", note.a}});
    case NoteKind::RepairFinished:
      return logging::log(level, sentence,
                          {{"damaged_store", note.a == 0 ? "erased" : "kept, because the other replicas have gaps"}});
    case NoteKind::ClockUnconfirmed:
      return logging::log(
          level, sentence,
          {{"ahead_s", note.a},
           {"behind_s", note.b},
           {"action",
            "The clock has jumped or the server was down, so erasure of expired content is delayed. Correct the "
            "clock if it is wrong. If it is right, wait or run chasqui cluster confirm-clock."}});
    case NoteKind::StoreRetired:
    case NoteKind::ClockConfirmed: return logging::log(level, sentence);
  }
}

}  // namespace

std::string_view NoteLog::name(NoteKind kind) {
  return chasqui::name(kind);
}

void NoteLog::take(const Note& note, MonoTime now) {
  counts_[static_cast<std::size_t>(note.kind)]++;
  const Level level = level_of(note.kind);
  if (note.kind == NoteKind::LimitReached) {  // one line a minute for each limit, however busy the log is
    Rejections& rejected = rejections_[limit_rows()[note.a].name];
    if (rejected.count++ > 0 && now < rejected.next_line_at) return;
    rejected.next_line_at = now + seconds(60);
    return write_line(note, level);
  }

  if (!logging::is_on(level)) {
    return;
  }
  if (level != Level::Error && !lines_.try_take(1, now)) {
    silenced_++;
    has_silenced_warning_ = has_silenced_warning_ || level == Level::Warn;
    return;
  }
  if (silenced_ != 0) {
    logging::log(std::exchange(has_silenced_warning_, false) ? Level::Warn : Level::Info,
                 "log lines were dropped by the rate limit", {{"lines", std::exchange(silenced_, 0)}});
  }
  write_line(note, level);
}

}  // namespace chasqui
