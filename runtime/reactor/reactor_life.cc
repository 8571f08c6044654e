// How a reactor's life goes: ready, signals, the end; and what it tells of itself meanwhile.
#include <unistd.h>

#include <atomic>
#include <boost/json.hpp>
#include <csignal>

#include "absl/strings/str_cat.h"
#include "core/base/address.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "runtime/base/logging.h"
#include "runtime/cluster/performance_report.h"
#include "runtime/cluster/store_generations.h"
#include "runtime/reactor/reactor.h"

namespace chasqui {

using logging::Level;

namespace {

constexpr auto stop_after = std::chrono::milliseconds(4'000);  // of the 5 s; the rest is for the log and the store
constexpr auto log_look_interval = std::chrono::seconds(5);

}  // namespace

std::vector<std::string> Reactor::why_not_ready() {
  std::vector<std::string> reasons = why_node_not_ready();
  if (node_.readiness().lacks_leaders || !owner_.are_all_ready()) {
    reasons.insert(reasons.begin() + (is_stopping_ ? 1 : 0), "shards have no leader yet");
  }
  return reasons;
}

std::vector<std::string> Reactor::why_node_not_ready() {
  std::vector<std::string> reasons;
  if (is_stopping_) {
    reasons.emplace_back("it is shutting down");
  }
  if (std::string why = why_elsewhere(); !why.empty()) {
    reasons.push_back(std::move(why));
  } else if (node_.readiness().is_forming) {
    reasons.emplace_back(withdrawal_reason(Withdrawal::Forming));
  }
  return reasons;
}

// Each kind is logged once per process, because any client can cause it.
void Reactor::on_proxy_mismatch(ProxyMismatch mismatch, const Address& peer) {
  static std::atomic<unsigned> logged = 0;
  const unsigned kind = 1U << static_cast<unsigned>(mismatch);
  if ((logged.fetch_or(kind) & kind) != 0) return;
  const auto warn = [&](std::string_view message) { logging::log(Level::Warn, message, {{"from", network_of(peer)}}); };
  switch (mismatch) {
    case ProxyMismatch::IgnoredForwardedFor:
      return warn(
          "ignoring X-Forwarded-For from an untrusted peer: if it is your proxy, add it to http.trusted_proxies");
    case ProxyMismatch::UnexpectedProxyHeader:
      return warn(
          "rejecting a PROXY header: if it is from your proxy, add that to http.trusted_proxies and set "
          "http.proxy_protocol");
    case ProxyMismatch::MissingProxyHeader:
      return warn(
          "a trusted proxy sent no valid PROXY header: enable the PROXY protocol in the proxy, or unset "
          "http.proxy_protocol");
  }
}

std::string Reactor::why_elsewhere() {
  if (node_.readiness().lacks_majority) return std::string(no_majority_reason);
  return withdrawal_reason(owner_.withdrawal());
}

void Reactor::close_unserved_sessions(MonoTime time) {
  if (server_.sessions() > 0 && next_closing_ <= time && is_lasting(owner_.withdrawal())) {
    next_closing_ = time + seconds(5);
    server_.close_sessions(why_elsewhere() + ": try another server");
  }
}

void Reactor::take(const Note& note, Now now) {
  notes_.take(note, now.mono);
  if (note.kind == NoteKind::StoreIsOld) {
    store_.fail(old_copy_status());
  } else if (note.kind == NoteKind::ScanIncomplete) {
    store_.fail(absl::DataLossError(
        absl::StrCat("the store is damaged: a scan of shard ", note.shard.value(), " skipped a row")));
  } else if (note.kind == NoteKind::StoreRetired) {
    store_.fail(absl::DataLossError("the store is damaged, and the other replicas are a verified majority"));
  } else if (note.kind == NoteKind::RepairFinished) {
    maintenance_.end_quarantine(note.a == 0);
  } else if (note.kind == NoteKind::ClockUnconfirmed || note.kind == NoteKind::ClockConfirmed) {
    maintenance_.save();
  } else if (note.kind == NoteKind::LimitReached) {
    flood_meter_.count(UserId(note.b), static_cast<LimitId>(note.a), now.mono);
  }
}

void Reactor::wait_for_signal() {
  signals_.async_wait([this](ErrorCode error, int number) {
    if (!error) {
      on_signal(number);
      wait_for_signal();
    }
  });
}

void Reactor::on_signal(int number) {
  if (number == SIGHUP) {
    return owner_.on_reload();
  }
  if (is_stopping_) {
    logging::log(Level::Warn, "stopping immediately");
    _exit(0);  // crash-only: nothing accepted is lost by that
  }
  owner_.on_signal_stop();
}

void Reactor::stop() {
  if (std::exchange(is_stopping_, true)) {
    return;
  }
  logging::log(Level::Info, "stopping", {{"sessions", server_.sessions()}});
  server_.stop_accepting();
  inputs_.emplace_back(Drain{});
  stop_timer_.expires_after(stop_after);
  stop_timer_.async_wait([this](ErrorCode cancelled) {
    if (!cancelled) {
      is_done_ = true;
    }
  });
}

void Reactor::add_watch(boost::json::object& stats) {
  const NodeWatch watch = node_.watch(now());
  stats["shards_without_leader"] = watch.shards_without_leader;
  stats["replicas_behind"] = watch.replicas_behind;
  stats["peer_tunnels"] = watch.tunnels;
  stats["log_retained_bytes"] = watch.retained_log_bytes;
  stats["scrubbed_bytes"] = watch.scrubbed_bytes;
  stats["shards_unverified"] = watch.shards_unverified;
  stats["shards_with_gaps"] = watch.shards_with_gaps;
  stats["store_damaged"] = watch.is_store_damaged;
  stats["store_rebuilding"] = watch.is_rebuilding;
  stats["clock_unconfirmed"] = !watch.permit.is_clock_confirmed;
  stats["purge_age_ms"] = std::max<std::int64_t>(now().wall.ms - maintenance_.record().purged_ms(), 0);
  stats["accepted_ms"] = histogram_stats(watch.accepted);
  stats["delivered_ms"] = histogram_stats(watch.delivered);
  add_performance_stats(node_.performance(), stats);
  const NodeSizes sizes = node_.sizes();
  const Limits& limits = config_.limits;
  boost::json::object queues;
  boost::json::object bounds;
  const auto queue = [&](const char* name, std::uint64_t size, std::uint64_t limit) {
    queues[name] = size;
    bounds[name] = limit;
  };
  queue("sockets_before_hello", sizes.sockets_before_hello, limits.sockets_before_hello_max);
  queue("calls", sizes.calls, limits.calls_max);
  queue("api_requests", sizes.api_requests, limits.calls_max);
  queue("shard_workers", sizes.shard_workers_most, shard_workers_max);
  queue("push_jobs", sizes.push_jobs, push_jobs_max);
  queue("prefetch_reads", sizes.prefetch_reads, prefetch_reads_max(limits.reads_outstanding_max));
  queue("prefetch_bytes", sizes.prefetch_bytes, limits.shard_waiting_bytes_max);
  queue("reads", sizes.reads, limits.reads_outstanding_max);
  queue("shard_commands", sizes.shard_waiting_commands_most, limits.shard_waiting_commands_max);
  queue("shard_bytes", sizes.shard_waiting_bytes_most, limits.shard_waiting_bytes_max);
  queue("feed_items", sizes.feed_outstanding_most, limits.feed_outstanding_items_max);
  queue("uncommitted_bytes", sizes.bytes_in_flight, limits.uncommitted_node_bytes_max);
  stats["queue_sizes"] = std::move(queues);
  stats["queue_limits"] = std::move(bounds);
}

boost::json::object Reactor::stats() {
  boost::json::object stats;
  stats["ready"] = node_.ready() && !node_.is_forming() && owner_.withdrawal() == Withdrawal::None;
  stats["serving"] = why_node_not_ready().empty();
  stats["uptime_ms"] = (mono_now() - started_).ns / 1'000'000;
  stats["sessions"] = server_.sessions();
  stats["shards_led"] = node_.shards_led();
  stats["sockets_without_session"] = server_.sockets_without_session();
  stats["steps"] = steps_;
  stats["log_entries"] = log_entries_;
  stats["log_payload_bytes"] = log_payload_bytes_;
  stats["peer_received_bytes"] = peer_received_bytes_;
  stats["rows_written"] = store_.store().rows_written();
  stats["row_lookups"] = store_.store().row_lookups();
  stats["memory_bytes"] = node_.memory_bytes();
  stats["log_bytes_in_flight"] = log_thread_.bytes_in_flight();
  stats["disk"] = static_cast<int>(pressure_.disk);
  stats["store_behind"] = pressure_.store_behind;
  stats["store_behind_ms"] = pressure_watch_.behind_ms();
  stats["store_stalled_ms"] = pressure_watch_.stalled_ms();
  stats["compaction_pending_bytes"] = store_.store().compaction_pending_bytes();
  stats["limits"] = config_.limits_profile;
  stats["disk_inodes"] = store_.disk().inodes();
  stats["disk_free_inodes"] = store_.disk().free_inodes();
  stats["disk_free_bytes"] = store_.disk().free_bytes();
  stats["disk_bytes"] = store_.disk().disk_bytes();
  add_watch(stats);
  boost::json::object counts;
  for (std::size_t i = 0; i < NoteLog::kinds; i++) {
    const auto kind = static_cast<NoteKind>(i);
    const std::string_view name = NoteLog::name(kind);
    counts[boost::json::string_view(name.data(), name.size())] = notes_.count(kind);
  }
  stats["notes"] = std::move(counts);
  boost::json::object rejections;
  for (const auto& [limit, rejected] : notes_.rejections()) rejections[std::string(limit)] = rejected.count;
  stats["limit_rejections"] = std::move(rejections);

  return stats;
}

// A hang is not damage, so the node waits. An exit could not even complete while a thread is stuck in the kernel.
void Reactor::set_disk_hung(bool is_hung) {
  if (std::exchange(is_disk_hung_, is_hung) == is_hung) return;
  if (is_hung) {
    logging::log(Level::Error, "a write to the log has not completed in 20 s: check whether the disk hangs");
  } else {
    logging::log(Level::Info, "the disk responds again");
  }
  owner_.on_disk_hung(is_hung);
}

// Counts its own looks, not the clock's seconds: those run on while the process or its machine stands still.
void Reactor::watch_log() {
  if (log_watched_) {
    return;
  }
  log_watched_ = true;
  log_timer_.expires_after(log_look_interval);
  log_timer_.async_wait([this](ErrorCode cancelled) {
    log_watched_ = false;
    if (cancelled || log_thread_.bytes_in_flight() == 0) {
      return;
    }
    if (stuck_write_.look(log_thread_.busy_since())) set_disk_hung(true);
    watch_log();
  });
}

}  // namespace chasqui
