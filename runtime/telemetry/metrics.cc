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
  std::string_view label;   // beside `node`
  std::string_view meaning;
};

constexpr double ms = 1e-3;

constexpr Figure all_figures[] = {
    {"chasqui_ready", MetricType::Gauge, "ready", 1, "", "1: all that this node has of shards is served"},
    {"chasqui_uptime_seconds", MetricType::Gauge, "uptime_ms", ms, "", "since the process began"},
    {"chasqui_sessions", MetricType::Gauge, "sessions", 1, "", "devices that are connected"},
    {"chasqui_accepted_seconds", MetricType::Histogram, "accepted_ms", ms, "",
     "from a message's arrival to the word that it is safe; its count is the rate of messages"},
    {"chasqui_delivered_seconds", MetricType::Histogram, "delivered_ms", ms, "",
     "from there to the push to a device; one push in 16 is measured, and clocks of nodes may differ"},
    {"chasqui_shards_led", MetricType::Gauge, "shards_led", 1, "", "shards whose leader is this node"},
    {"chasqui_shards_without_leader", MetricType::Gauge, "shards_without_leader", 1, "",
     "shards of which this node knows no leader: nothing is accepted there"},
    {"chasqui_replicas_behind", MetricType::Gauge, "replicas_behind", 1, "",
     "replicas of this node that hear no leader, or are being made anew"},
    {"chasqui_store_damaged", MetricType::Gauge, "store_damaged", 1, "",
     "1 if this node has found damage in its store"},
    {"chasqui_store_rebuilding", MetricType::Gauge, "store_rebuilding", 1, "",
     "1 from the quarantine of a damaged store until its replacement is verified"},
    {"chasqui_shards_with_gaps", MetricType::Gauge, "shards_with_gaps", 1, "",
     "shards in which a scrub found rows missing on all verified replicas"},
    {"chasqui_shards_unverified", MetricType::Gauge, "shards_unverified", 1, "",
     "shards led by this node whose last scrub missed a voter, or is older than twice `scrub_interval_ms`"},
    {"chasqui_scrubbed_bytes_total", MetricType::Counter, "scrubbed_bytes", 1, "",
     "bytes of rows that scrubs have read"},
    {"chasqui_files_missing", MetricType::Gauge, "files_missing", 1, "",
     "attachments that were missing or damaged in this process at the last sweep"},
    {"chasqui_purge_age_seconds", MetricType::Gauge, "purge_age_ms", ms, "",
     "time since the start of the last complete purge of deleted content"},
    {"chasqui_clock_unconfirmed", MetricType::Gauge, "clock_unconfirmed", 1, "",
     "1 while erasure is delayed because this node's clock has jumped or disagrees with its peers"},
    {"chasqui_queue_size", MetricType::Gauge, "queue_sizes", 1, "queue", "what waits, of the fullest of its kind"},
    {"chasqui_queue_limit", MetricType::Gauge, "queue_limits", 1, "queue", "at which more is refused"},
    {"chasqui_disk_free_bytes", MetricType::Gauge, "disk_free_bytes", 1, "", "for new messages, of this node's share"},
    {"chasqui_disk_bytes", MetricType::Gauge, "disk_bytes", 1, "", "all of that share"},
    {"chasqui_disk_pressure", MetricType::Gauge, "disk", 1, "",
     "0: none, 1: no uploads are taken, 2: no messages, as far as that needs disk"},
    {"chasqui_memory_bytes", MetricType::Gauge, "memory_bytes", 1, "", "of sessions, queues and logs, roughly"},
    {"chasqui_events_total", MetricType::Counter, "notes", 1, "event",
     "what happened: logins, refusals, slow sessions, snapshots; each is also a line of the log"},
    {"chasqui_object_store_total", MetricType::Counter, "object_store", 1, "event",
     "with `media.object_store`: files that have moved there and returned, pieces fetched, objects removed, and what "
     "failed"},
    {"chasqui_peer_links", MetricType::Gauge, "peer_links", 1, "", "links to other processes that stand"},
    {"chasqui_peers", MetricType::Gauge, "peers", 1, "", "links that there should be"},
    {"chasqui_peer_queued_bytes", MetricType::Gauge, "peer_queued_bytes", 1, "", "written to them and not yet taken"},
    {"chasqui_peer_dropped_frames_total", MetricType::Counter, "peer_dropped_frames", 1, "",
     "for want of room; all of them are sent again"},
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

void add(const Figure& figure, const std::string& node, const json::value& value, MetricFamily& family) {
  const auto metric = [&](std::vector<ClientMetric::Label> labels, const json::value& of) {
    ClientMetric& one = family.metric.emplace_back();
    one.label = std::move(labels);
    if (figure.type == MetricType::Histogram) {
      one.histogram = histogram(of.as_object(), figure.unit);
    } else {
      (figure.type == MetricType::Counter ? one.counter.value : one.gauge.value) = number(of) * figure.unit;
    }
  };
  if (figure.label.empty()) {
    return metric({{"node", node}}, value);
  }
  for (const auto& [key, of] : value.as_object()) {
    metric({{"node", node}, {std::string(figure.label), std::string(key)}}, of);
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
        add(figure, absl::StrCat(node.at("node").to_number<std::uint64_t>()), *value, family);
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
  // A node that does not answer is as good as down: Prometheus hears of nothing, and says so.
  return stats.wait_for(std::chrono::seconds(1)) == std::future_status::ready ? families(stats.get())
                                                                              : std::vector<MetricFamily>();
}

absl::StatusOr<std::shared_ptr<Metrics>> Metrics::listen(const Endpoint& endpoint, Ask ask) {
  std::shared_ptr<Metrics> metrics(new Metrics(std::move(ask)));
  try {
    metrics->exposer_ = std::make_unique<prometheus::Exposer>(endpoint_text(endpoint), 1);
  } catch (const std::exception&) {
    return absl::UnavailableError(
        absl::StrCat("cannot listen on ", endpoint_text(endpoint),
                     " for metrics: choose another address as metrics.listen, or stop what has it"));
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
      "Printed by `chasquid --print-metrics`; do not edit. With `listen = \"127.0.0.1:9464\"` in the table `[metrics]` "
      "of\n"
      "chasquid.toml a server answers Prometheus at `/metrics`; without it nothing listens. Whoever reaches that "
      "address reads\n"
      "them, so leave it on loopback or in a network of your own. Alerts and a dashboard for Grafana:\n"
      "[packaging/prometheus/](../packaging/prometheus/). Each has the label `node`.\n\n"
      "| name | type | labels | meaning |\n|---|---|---|---|\n";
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
