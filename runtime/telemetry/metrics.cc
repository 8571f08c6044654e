#include "runtime/telemetry/metrics.h"

#include <chrono>
#include <exception>
#include <future>
#include <limits>

#include <prometheus/client_metric.h>
#include <prometheus/metric_family.h>
#include <prometheus/metric_type.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "runtime/telemetry/process_metrics.h"

namespace chasqui {

namespace json = boost::json;
using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

namespace {

struct Figure {
  std::string_view name;
  MetricType type;
  std::string_view member;  // of the stats; with a label: an object whose keys are its values
  double unit = 1;          // what one of the member is
  std::string_view label;   // beside `node`; "a, b" stands for two labels, and an object of objects
  std::string_view meaning;
};

constexpr double ms = 1e-3;

constexpr Figure all_figures[] = {
    {"chasqui_ready", MetricType::Gauge, "ready", 1, "", "1 if all shards on this node are being served, otherwise 0."},
    {"chasqui_serving", MetricType::Gauge, "serving", 1, "",
     "1 while this node passes `/readyz/node`, even if some shards have no leader."},
    {"chasqui_dependency_failing", MetricType::Gauge, "dependency_failing", 1, "dependency",
     "1 while a [dependency keeps failing](../operating/troubleshooting.md#a-dependency-keeps-failing): log, "
     "attachments, sign_on, link, majority or app_push."},
    {"chasqui_uptime_seconds", MetricType::Gauge, "uptime_ms", ms, "", "Time since the process started."},
    {"chasqui_sessions", MetricType::Gauge, "sessions", 1, "", "Number of connected client sessions."},
    {"chasqui_accepted_seconds", MetricType::Histogram, "accepted_ms", ms, "",
     "Latency from the arrival of a message to its acknowledgement as durable. The rate of the count is the message "
     "throughput."},
    {"chasqui_delivered_seconds", MetricType::Histogram, "delivered_ms", ms, "",
     "Latency from the acceptance of a message to its push to a device. One push in 16 is sampled, and clock skew "
     "between nodes affects the value."},
    {"chasqui_stage_seconds", MetricType::Histogram, "stage_ms", ms, "stage",
     "Time of a message in each stage. On its shard's leader: queue (until it is proposed), disk_sync, replication "
     "(the further wait for a majority) and apply (the wait for earlier entries and uncached rows). On the recipient's "
     "node: delivery (until its push), which includes clock skew."},
    {"chasqui_disk_sync_seconds", MetricType::Gauge, "disk_sync_us", 1e-6, "",
     "Time to write and sync the log, as the median of the last 20 s. Absent while nothing is written."},
    {"chasqui_event_loop_lag_seconds", MetricType::Gauge, "loop_lag_us", 1e-6, "",
     "Time by which timers run late, as the median of the last 20 s. It grows when the thread is overloaded or gets "
     "too little CPU time."},
    {"chasqui_peer_rtt_seconds", MetricType::Gauge, "peer_rtt_us", 1e-6, "peer",
     "Round-trip time to each neighbouring node, including queues and event-loop lag, as the median of the last 20 s."},
    {"chasqui_degraded", MetricType::Gauge, "degraded", 1, "resource",
     "1 while this node [leaves its shards to faster nodes](../operating/operations.md#slow-nodes) because of its "
     "disk, cpu or network."},
    {"chasqui_shards_led", MetricType::Gauge, "shards_led", 1, "", "Number of shards that this node leads."},
    {"chasqui_shards_without_leader", MetricType::Gauge, "shards_without_leader", 1, "",
     "Number of shards for which this node knows no leader. A shard without a leader accepts no writes."},
    {"chasqui_replicas_behind", MetricType::Gauge, "replicas_behind", 1, "",
     "Number of replicas on this node that have no contact with a leader or are catching up."},
    {"chasqui_log_retained_bytes", MetricType::Gauge, "log_retained_bytes", 1, "",
     "Bytes of Raft log that this node keeps on disk for replicas that are absent or catching up."},
    {"chasqui_peer_tunnels", MetricType::Gauge, "peer_tunnels", 1, "",
     "Number of tunnels, through which this node's threads reach threads of nodes that they have no link to."},
    {"chasqui_store_damaged", MetricType::Gauge, "store_damaged", 1, "",
     "1 if this node has found damage in its store."},
    {"chasqui_store_rebuilding", MetricType::Gauge, "store_rebuilding", 1, "",
     "1 from the quarantine of a damaged store until its replacement is verified."},
    {"chasqui_shards_with_gaps", MetricType::Gauge, "shards_with_gaps", 1, "",
     "Number of shards in which a scrub found rows missing on all verified replicas."},
    {"chasqui_shards_unverified", MetricType::Gauge, "shards_unverified", 1, "",
     "Number of shards led by this node whose last scrub missed a voter or is older than twice `scrub_interval_ms`."},
    {"chasqui_scrubbed_bytes_total", MetricType::Counter, "scrubbed_bytes", 1, "",
     "Bytes of rows that scrubs have read."},
    {"chasqui_files_missing", MetricType::Gauge, "files_missing", 1, "",
     "Number of attachments that were missing or damaged on this node at the last sweep."},
    {"chasqui_purge_age_seconds", MetricType::Gauge, "purge_age_ms", ms, "",
     "Time since the start of the last complete purge of deleted content."},
    {"chasqui_clock_unconfirmed", MetricType::Gauge, "clock_unconfirmed", 1, "",
     "1 while erasure is delayed because this node's clock has jumped or disagrees with its peers."},
    {"chasqui_build_info", MetricType::Gauge, "build", 1, "version, commit",
     "Always 1. The labels give the version and the commit of this node's program."},
    {"chasqui_certificate_expiry_timestamp_seconds", MetricType::Gauge, "certificate_expiry_s", 1, "certificate",
     "Unix time at which a certificate in use expires: client (`tls.certificate`), peer (`cluster.certificate`) or "
     "peer_ca (the cluster's CA). Present only for the certificates that this node depends on."},
    {"chasqui_certificate_notice_seconds", MetricType::Gauge, "certificate_notice_s", 1, "certificate",
     "Time before its expiry at which a certificate is overdue for renewal. It depends on the certificate's lifetime."},
    {"chasqui_setting_differs", MetricType::Gauge, "setting_differs", 1, "key, peer",
     "1 for each configuration key that must agree between nodes, and each peer whose value differs from this node's. "
     "Absent while all agree."},
    {"chasqui_queue_size", MetricType::Gauge, "queue_sizes", 1, "queue",
     "Current size of the fullest queue of each kind."},
    {"chasqui_queue_limit", MetricType::Gauge, "queue_limits", 1, "queue",
     "Capacity of each kind of queue. A full queue accepts no more work."},
    {"chasqui_disk_free_bytes", MetricType::Gauge, "disk_free_bytes", 1, "",
     "Disk space available for new messages, within this node's share of the disk."},
    {"chasqui_disk_bytes", MetricType::Gauge, "disk_bytes", 1, "", "Total size of this node's share of the disk."},
    {"chasqui_disk_free_inodes", MetricType::Gauge, "disk_free_inodes", 1, "",
     "Number of files that can still be created on the node's file system."},
    {"chasqui_disk_inodes", MetricType::Gauge, "disk_inodes", 1, "",
     "Number of files that the node's file system can hold, or 0 if it has no limit."},
    {"chasqui_disk_pressure", MetricType::Gauge, "disk", 1, "",
     "Disk pressure level. 0: normal. 1: uploads are rejected. 2: messages that need disk space are also rejected."},
    {"chasqui_memory_bytes", MetricType::Gauge, "memory_bytes", 1, "",
     "Approximate memory used by sessions, queues and Raft logs."},
    {"chasqui_events_total", MetricType::Counter, "notes", 1, "event",
     "Number of events by kind, such as logins, rejected requests, slow sessions and snapshots. The log uses the same "
     "event names."},
    {"chasqui_limit_rejections_total", MetricType::Counter, "limit_rejections", 1, "limit",
     "Requests and connections rejected by a rate or capacity [limit](limits.md). Most series appear with their first "
     "rejection."},
    {"chasqui_users_flooding", MetricType::Gauge, "users_flooding", 1, "",
     "Number of users and bots that keep exceeding a rate limit on this node. `chasqui cluster status` identifies "
     "them."},
    {"chasqui_webhooks_stuck", MetricType::Gauge, "webhooks_stuck", 1, "",
     "Number of bots, in the shards that this node leads, whose webhook has failed three times for one event or has "
     "responded with 410. `chasqui cluster status` identifies them."},
    {"chasqui_http_requests_total", MetricType::Counter, "http_requests", 1, "route, method, status",
     "HTTP requests of the whole process. The route is a pattern such as `/v1/admin/users/{user}`, `web` for the web "
     "client's files, or `other`. Status 499 means that the connection closed before the response."},
    {"chasqui_http_request_seconds_total", MetricType::Counter, "http_request_us", 1e-6, "route, method, status",
     "Time that HTTP requests have waited for the start of their responses. It includes the transfer of uploads and "
     "the wait of long polls."},
    {"chasqui_store_behind_seconds_total", MetricType::Counter, "store_behind_ms", ms, "",
     "Time during which this node held back new writes so that RocksDB could catch up with its flushes and "
     "compactions."},
    {"chasqui_store_stalled_seconds_total", MetricType::Counter, "store_stalled_ms", ms, "",
     "Time during which RocksDB itself delayed or stopped writes. It is sampled every 50 to 500 ms."},
    {"chasqui_store_compaction_pending_bytes", MetricType::Gauge, "compaction_pending_bytes", 1, "",
     "RocksDB's estimate of the bytes that compactions still have to rewrite."},

    {"chasqui_backup_age_seconds", MetricType::Gauge, "backup_age_ms", ms, "",
     "Time since the start of the newest complete backup; the Unix time if none is known. The backup metrics are "
     "present only if `backup.destination` is set."},
    {"chasqui_backup_interval_seconds", MetricType::Gauge, "backup_interval_ms", ms, "",
     "Configured time between two snapshots."},
    {"chasqui_backup_archive_age_seconds", MetricType::Gauge, "backup_archive_age_ms", ms, "",
     "Age of the recovery point of the whole cluster. Messages that are newer are at risk. Without a recovery point, "
     "it "
     "is the node's uptime, or the time since 1970 if the node has never been able to read the destination."},
    {"chasqui_backup_recovery_point_timestamp_seconds", MetricType::Gauge, "backup_recovery_point_ms", ms, "",
     "The recovery point: the latest Unix time to which every shard and its files can be restored. 0 if this node "
     "knows none."},
    {"chasqui_backup_holdbacks", MetricType::Gauge, "backup_holdbacks", 1, "reason",
     "Number of problems that hold back the recovery point, by reason: no_snapshot, gap, missing_object, "
     "damaged_object, not_archived, absent_node, destination or unreadable_attachment."},
    {"chasqui_backup_bytes_total", MetricType::Counter, "backup_bytes", 1, "",
     "Bytes backed up or verified, before compression."},
    {"chasqui_backup_problems_total", MetricType::Counter, "backup_problems", 1, "kind",
     "Failed backup jobs, gaps in the archive, and attachments that this node did not have."},
    {"chasqui_object_store_total", MetricType::Counter, "object_store", 1, "event",
     "Object store activity by kind: files moved and restored, chunks fetched, objects deleted and repaired, and "
     "failures; for "
     "direct transfers, URLs issued and copies verified. Present "
     "only if `media.object_store` is set."},
    {"chasqui_object_store_failing", MetricType::Gauge, "object_store_failing", 1, "",
     "1 while the node's test of the attachments' bucket or of `media.direct_url` fails. Present only if "
     "`media.object_store` is set."},
    {"chasqui_object_store_lost", MetricType::Gauge, "object_store_lost", 1, "",
     "Number of attachments that are missing or damaged in the bucket, and could not be put back from the backup. "
     "Present only if `media.object_store` is set."},
    {"chasqui_push_attempts_total", MetricType::Counter, "push_attempts", 1, "outcome",
     "Attempts to send a push notification by outcome: accepted, gone (the subscription has ended), retry or "
     "rejected."},
    {"chasqui_peer_links", MetricType::Gauge, "peer_links", 1, "", "Number of established connections to other nodes."},
    {"chasqui_peers", MetricType::Gauge, "peer_links_expected", 1, "",
     "Expected number of connections to other nodes."},
    {"chasqui_peer_lanes", MetricType::Gauge, "peer_lanes", 1, "",
     "Number of additional connections to other nodes, which spread their traffic over the threads."},
    {"chasqui_peer_queued_bytes", MetricType::Gauge, "peer_queued_bytes", 1, "",
     "Bytes queued for sending to other nodes."},
    {"chasqui_peer_dropped_frames_total", MetricType::Counter, "peer_dropped_frames", 1, "",
     "Frames to other nodes that were dropped because a send queue was full. All of them are sent again."},

    {"process_cpu_seconds_total", MetricType::Counter, "process_cpu_s", 1, "",
     "CPU time of all threads, in user and kernel mode."},
    {"process_resident_memory_bytes", MetricType::Gauge, "process_resident_bytes", 1, "",
     "Physical memory that the process occupies."},
    {"process_virtual_memory_bytes", MetricType::Gauge, "process_virtual_bytes", 1, "",
     "Size of the process's address space."},
    {"process_open_fds", MetricType::Gauge, "process_fds", 1, "", "Number of open files and sockets."},
    {"process_max_fds", MetricType::Gauge, "process_fds_max", 1, "", "Limit of open files and sockets."},
    {"process_threads", MetricType::Gauge, "process_threads", 1, "",
     "Number of threads, including background threads."},
    {"process_start_time_seconds", MetricType::Gauge, "process_start_s", 1, "",
     "Unix time at which the process started."},
};

double number(const json::value& value) {
  return value.is_bool() ? (value.as_bool() ? 1 : 0) : value.to_number<double>();
}

// {"1": n, "2": n, ..., "more": n, "sum": ms}: how many took up to so long, and longer than the bound before.
ClientMetric::Histogram histogram(const json::object& counts, double unit) {
  ClientMetric::Histogram all;
  for (const auto& [key, value] : counts) {
    double bound = std::numeric_limits<double>::infinity();
    if (key == "sum") {
      all.sample_sum = number(value) * unit;
      continue;
    }
    if (key != "more" && absl::SimpleAtod(std::string(key), &bound)) {
      bound *= unit;
    }
    all.sample_count += value.to_number<std::uint64_t>();
    all.bucket.push_back({all.sample_count, bound});
  }
  return all;
}

// Adds one series for each leaf of `value`, whose levels of nesting correspond to the names in `unbound`.
void add(const Figure& figure, std::vector<ClientMetric::Label> labels, std::string_view unbound,
         const json::value& value, MetricFamily& family) {
  if (!unbound.empty()) {
    const std::size_t comma = unbound.find(", ");
    labels.push_back({std::string(unbound.substr(0, comma)), ""});
    for (const auto& [key, inner] : value.as_object()) {
      labels.back().value = std::string(key);
      add(figure, labels, comma == std::string_view::npos ? "" : unbound.substr(comma + 2), inner, family);
    }
    return;
  }
  ClientMetric& one = family.metric.emplace_back();
  one.label = std::move(labels);
  if (figure.type == MetricType::Histogram) {
    one.histogram = histogram(value.as_object(), figure.unit);
  } else {
    (figure.type == MetricType::Counter ? one.counter.value : one.gauge.value) = number(value) * figure.unit;
  }
}

}  // namespace

std::vector<MetricFamily> Metrics::families(const Stats& stats) {
  std::vector<MetricFamily> all;
  for (const Figure& figure : all_figures) {
    MetricFamily family{std::string(figure.name), std::string(figure.meaning), figure.type, {}};
    for (const json::object& node : stats) {
      const json::value* value = node.if_contains(json::string_view(figure.member.data(), figure.member.size()));
      if (value != nullptr) {
        std::vector<ClientMetric::Label> labels;
        if (const json::value* id = node.if_contains("node"))
          labels.push_back({"node", absl::StrCat(id->to_number<std::uint64_t>())});
        add(figure, std::move(labels), figure.label, *value, family);
      }
    }
    if (!family.metric.empty()) {
      all.push_back(std::move(family));
    }
  }
  return all;
}

std::vector<MetricFamily> Metrics::Collect() const {
  const auto answer = std::make_shared<std::promise<Stats>>();
  std::future<Stats> stats = answer->get_future();
  ask_([answer](Stats told) { answer->set_value(std::move(told)); });
  // A hung node reports only the process's metrics. The alert rules detect that by the missing chasqui_ready.
  Stats all = stats.wait_for(std::chrono::seconds(1)) == std::future_status::ready ? stats.get() : Stats();
  all.push_back(read_process_stats());
  return families(all);
}

absl::StatusOr<std::shared_ptr<Metrics>> Metrics::listen(const Endpoint& endpoint, Ask ask) {
  std::shared_ptr<Metrics> metrics(new Metrics(std::move(ask)));
  try {
    metrics->exposer_ = std::make_unique<prometheus::Exposer>(endpoint_text(endpoint), 1);
  } catch (const std::exception&) {
    return absl::UnavailableError(
        absl::StrCat("cannot listen on ", endpoint_text(endpoint),
                     " for metrics: set metrics.listen to another address, or stop the program that uses this one"));
  }
  metrics->exposer_->RegisterCollectable(metrics);
  return metrics;
}

std::uint16_t Metrics::port() const {
  const std::vector<int> ports = exposer_->GetListeningPorts();
  return ports.empty() ? std::uint16_t{0} : static_cast<std::uint16_t>(ports.front());
}

std::string metrics_markdown() {
  std::string out =
      "# Metrics\n\n"
      "This page is generated by `chasquid --print-metrics`. Do not edit it.\n\n"
      "To serve Prometheus metrics at `/metrics`, set `listen = \"127.0.0.1:9464\"` in the `[metrics]` section of\n"
      "[chasquid.toml](configuration.md). The endpoint is disabled by default. It has no authentication, so keep it\n"
      "on loopback or a private network. Alert rules and a Grafana dashboard are in\n"
      "[packaging/prometheus/](../../packaging/prometheus/).\n\n"
      "Every `chasqui_` metric has the label `node`, which identifies the core node that reports it. Each\n"
      "[thread](../operating/threads.md) is a core node: those of node 1 are labelled 1, 4097, 8193 and so on.\n\n"
      "| Name | Type | Other labels | Description |\n"
      "|---|---|---|---|\n";
  for (const Figure& figure : all_figures) {
    const std::string_view type = figure.type == MetricType::Counter     ? "counter"
                                  : figure.type == MetricType::Histogram ? "histogram"
                                                                         : "gauge";
    absl::StrAppend(&out, "| `", text(figure.name), "` | ", text(type), " | ", text(figure.label), " | ",
                    text(figure.meaning), " |\n");
  }
  return out;
}

}  // namespace chasqui
