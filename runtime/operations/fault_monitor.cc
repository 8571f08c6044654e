#include "runtime/operations/fault_monitor.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/keys.h"
#include "core/base/number_list.h"
#include "core/shard/access.h"
#include "core/shard/jobs.h"
#include "core/shard/records.h"
#include "net/clock.h"
#include "runtime/cluster/cell_load.h"
#include "runtime/cluster/copy_report.h"
#include "runtime/config/limits_text.h"

namespace chasqui {
namespace {

using ReportedFaults = peer::NodeReport::Faults;

constexpr int reported_accounts_max = 10;  // of each kind
constexpr std::uint32_t stuck_webhook_failures_min = 3;
// These bound the work of one look. A failure beyond them is not noticed.
constexpr int scanned_bots_shard_max = 1'000;
constexpr std::uint64_t scanned_conversations_bot_max = 1'000;

ReportedFaults::Disk disk_fault(storage::DiskSpace& disk) {
  // An idle node does not look at its disk otherwise, although another program can fill it.
  const Pressure::Disk level = disk.observe().value_or(disk.level());
  if (level == Pressure::Disk::NoWrites) return ReportedFaults::REJECTS_MESSAGES;
  if (level == Pressure::Disk::NoUploads) return ReportedFaults::REJECTS_UPLOADS;
  // This is also the threshold of ChasquiDiskFilling (packaging/prometheus/alerts.yml).
  const bool is_low = disk.free_bytes() < disk.disk_bytes() / 10 || disk.free_inodes() < disk.inodes() / 10;
  return is_low ? ReportedFaults::NEARLY_FULL : ReportedFaults::HAS_SPACE;
}

// Reads the stored backlog, so the result survives restarts and leader changes, however rare the retries are.
void find_stuck_webhooks(const storage::RocksStore& store, ShardId home, std::set<UserId>& bots) {
  const auto snapshot = store.snapshot();
  const auto read = [&](const RangeRead& range) {  // Scrubs report damage, so an error counts as an empty range here.
    return store.read_in_bulk(*snapshot, range).value_or(RangeResult()).rows;
  };
  const auto keeps_failing = [](const Row& row) {
    records::Record record;
    return record.ParseFromString(row.value) && record.pending().failures() >= stuck_webhook_failures_min;
  };
  const std::string table = shard::record_key(home, shard::Table::Pending, "");
  std::string next = table;
  for (int i = 0; i < scanned_bots_shard_max; ++i) {
    const std::vector<Row> first = read({next, keys::prefix_end(table)});
    const auto job = first.empty() ? std::nullopt : shard::job_of_record(home, first.front().key);
    if (!job) return;
    const UserId bot = job->user;
    next = keys::prefix_end(shard::pending_key(home, bot, ""));
    const std::vector<Row> stored = read(RangeRead::row(keys::account(home, bot)));
    state::Account account;
    if (stored.empty() || !account.ParseFromString(stored.front().value) || !shard::has_active_webhook(account))
      continue;
    if (account.security().webhook().is_disabled() ||
        std::ranges::any_of(read({first.front().key, next, scanned_conversations_bot_max}), keeps_failing)) {
      bots.insert(bot);
    }
  }
}

StatusWarning disk_warning(std::uint64_t node, ReportedFaults::Disk disk) {
  const char* extent = "less than 10 % of its space or of its inodes is free";
  if (disk == ReportedFaults::REJECTS_UPLOADS) extent = "the node rejects uploads";
  if (disk == ReportedFaults::REJECTS_MESSAGES) extent = "the node rejects uploads and new messages";
  return {
      "disk_filling",
      "",
      {node},
      absl::StrCat("The disk of node ", node, " is nearly full: ", extent, ". Free some space, or enlarge the disk.")};
}

StatusWarning clock_warning(std::uint64_t node) {
  return {"clock_unconfirmed",
          "",
          {node},
          absl::StrCat("The clock of node ", node,
                       " has jumped or disagrees with the other nodes. Check the time on that machine, and correct it "
                       "as described in docs/operating/durability.md.")};
}

StatusWarning damage_warning(std::uint64_t node) {
  return {"store_damaged",
          "",
          {node},
          absl::StrCat("The store of node ", node,
                       " is damaged. Start all nodes, so that it can be rebuilt from the others, and check its disk.")};
}

}  // namespace

struct FaultMonitor::Findings {
  std::vector<std::vector<ShardId>> shards_led;  // by core node
  bool is_clock_unconfirmed = false;
  bool is_store_damaged = false;
  std::map<UserId, LimitId> floods;
  ReportedFaults::Disk disk = ReportedFaults::HAS_SPACE;
  std::set<UserId> stuck_webhooks;
  std::vector<ShardCopy> copies;
  std::map<CellId, std::uint64_t> shard_gigabytes;  // of the largest shard that is led here
};

void FaultMonitor::look() {
  const auto findings = std::make_shared<Findings>();
  // A scan seeks in every shard, so it is less frequent.
  const bool scans_webhooks = looks_++ % 3 == 0;
  if (!scans_webhooks) {
    findings->stuck_webhooks = stuck_webhooks_;
    for (const auto& large : faults_.large_shards())
      findings->shard_gigabytes[CellId(large.cell())] = large.gigabytes();
  }
  const auto visit = [findings, scans_webhooks, placement = nodes_.placement()](Reactor& reactor) {
    std::vector<ShardId>& led = findings->shards_led.emplace_back();
    for (const ShardId id : placement->shards_at(reactor.node_id())) {
      if (scans_webhooks && reactor.standing(id).leader == reactor.node_id()) led.push_back(id);
    }
    const NodeWatch watch = reactor.watch();
    findings->is_clock_unconfirmed |= !watch.permit.is_clock_confirmed;
    findings->is_store_damaged |= watch.is_store_damaged;
    findings->copies.insert(findings->copies.end(), watch.copies.begin(), watch.copies.end());
    for (const FloodMeter::Flood& flood : reactor.flood_meter().floods(mono_now())) findings->floods.insert(flood);
  };
  nodes_.at_each(visit, [this, findings] {
    // One look runs at a time, so the job is refused only after stop().
    (void)reader_.submit([this, findings] {
      read_stores(*findings);
      boost::asio::post(nodes_.first().io(), [this, findings] {
        publish(*findings);
        nodes_.after(seconds(5), [this] { look(); });
      });
    });
  });
}

void FaultMonitor::read_stores(Findings& findings) const {
  for (std::size_t place = 0; place < nodes_.stores().size(); ++place) {
    storage::NodeStore& store = *nodes_.stores()[place];
    findings.disk = std::max(findings.disk, disk_fault(store.disk()));
    for (const ShardId id : findings.shards_led[place]) {
      find_stuck_webhooks(store.store(), id, findings.stuck_webhooks);
      const std::uint64_t bytes = store.store().approximate_bytes(keys::shard_begin(id), keys::shard_end(id));
      std::uint64_t& largest = findings.shard_gigabytes[cell_of(id, store.format().shards)];
      largest = std::max(largest, bytes / 1'000'000'000);
    }
  }
}

void FaultMonitor::publish(const Findings& findings) {
  ReportedFaults current;
  current.set_disk(findings.disk);
  current.set_is_store_damaged(findings.is_store_damaged);
  // It takes two looks, because after any downtime the clock is unconfirmed until the peers have connected.
  current.set_is_clock_unconfirmed(was_clock_unconfirmed_ && findings.is_clock_unconfirmed);
  was_clock_unconfirmed_ = findings.is_clock_unconfirmed;
  for (const UserId bot : findings.stuck_webhooks) {
    if (current.stuck_webhooks_size() == reported_accounts_max) break;
    current.add_stuck_webhooks(bot.value());
  }
  for (const auto& [user, limit] : findings.floods) {
    if (current.floods_size() == reported_accounts_max) break;
    ReportedFaults::Flood& flood = *current.add_floods();
    flood.set_user(user.value());
    flood.set_limit(std::string(limit_rows()[static_cast<std::size_t>(limit)].name));
  }
  for (const ShardCopy& copy : findings.copies) *current.add_copies() = report_copy(copy);
  for (const auto& [cell, gigabytes] : findings.shard_gigabytes) {
    if (!is_large_shard(gigabytes)) continue;
    ReportedFaults::LargeShard& large = *current.add_large_shards();
    large.set_cell(static_cast<std::uint32_t>(cell.value()));
    large.set_gigabytes(gigabytes);
  }
  stuck_webhooks_ = findings.stuck_webhooks;
  flooding_users_ = findings.floods.size();
  if (current.SerializeAsString() == faults_.SerializeAsString()) return;
  faults_ = std::move(current);
  changed_();
}

void FaultMonitor::add_stats(boost::json::object& stats) const {
  stats["webhooks_stuck"] = stuck_webhooks_.size();
  stats["users_flooding"] = flooding_users_;
}

void add_fault_warnings(const NodeReports& reports, ProcessId self, StatusWarnings& warnings) {
  std::map<std::uint64_t, std::vector<std::uint64_t>> nodes_by_bot;
  std::map<std::uint64_t, std::vector<std::uint64_t>> nodes_by_user;
  std::map<std::uint64_t, std::set<std::string>> limits_by_user;
  for (const auto& [process, report] : reports) {
    const ReportedFaults& faults = report->faults();
    const std::uint64_t node = process.value();
    if (faults.disk() != ReportedFaults::HAS_SPACE) warnings.push_back(disk_warning(node, faults.disk()));
    if (faults.is_clock_unconfirmed() && process != self) warnings.push_back(clock_warning(node));
    if (faults.is_store_damaged() && process != self) warnings.push_back(damage_warning(node));
    for (const std::uint64_t bot : faults.stuck_webhooks()) nodes_by_bot[bot].push_back(node);
    for (const ReportedFaults::Flood& flood : faults.floods()) {
      nodes_by_user[flood.user()].push_back(node);
      limits_by_user[flood.user()].insert(flood.limit());
    }
  }
  for (const auto& [bot, nodes] : nodes_by_bot) {
    const std::string id = absl::StrCat("id:", bot);
    warnings.push_back(
        {"webhook_stuck", id, nodes,
         absl::StrCat("A bot's webhook keeps failing, so its events are waiting. Run `chasqui admin bot show ", id,
                      "` for the bot's name and the error.")});
  }
  for (const auto& [user, nodes] : nodes_by_user) {
    const std::string id = absl::StrCat("id:", user);
    warnings.push_back(
        {"user_flooding", id, nodes,
         absl::StrCat("A user or bot keeps exceeding ", absl::StrJoin(limits_by_user.at(user), " and "), " on ",
                      number_list("node", nodes), ". Run `chasqui admin user show ", id, "` to see who it is.")});
  }
}

}  // namespace chasqui
