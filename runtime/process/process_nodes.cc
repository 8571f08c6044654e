#include "runtime/process/process_nodes.h"

#include <systemd/sd-daemon.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "runtime/backup/binding.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/operations/message_trace.h"
#include "storage/durable_file.h"

namespace chasqui {

namespace json = boost::json;
using logging::Level;

ProcessNodes::ProcessNodes(const Config& config, std::shared_ptr<TlsContext> tls, std::shared_ptr<PeerTls> peer_tls,
                           std::unique_ptr<Integrations> integrations, std::function<void(const absl::Status&)> failed)
    : config_(config),
      tls_(std::move(tls)),
      peer_tls_(std::move(peer_tls)),
      failed_(std::move(failed)),
      started_(mono_now()),
      integrations_(std::move(integrations)) {
  integrations_->report_to(dependencies_);
  files_.health = &dependencies_;
}

// The links go before the reactors on whose loops they live.
ProcessNodes::~ProcessNodes() {
  backup_.cancel();
  integrations_.reset();  // its threads post to the reactors
  exchange_.reset();
  reactors_.clear();
}

absl::Status ProcessNodes::open() {
  if (absl::Status status = storage::make_directory(config_.data_dir); !status.ok()) {
    return status;
  }
  CHASQUI_ASSIGN(lock, storage::DirectoryLock::take(config_.data_dir));
  lock_ = std::move(lock);
  CHASQUI_TRY(check_not_incomplete(config_.data_dir));
  if (unlink((config_.data_dir + "/" + restored_file).c_str()) == 0)
    CHASQUI_TRY(storage::sync_directory(config_.data_dir));
  CHASQUI_ASSIGN(binding, backup::update_binding(config_));
  CHASQUI_TRY(collect_secrets());
  CHASQUI_TRY(open_stores());
  if (absl::Status status = take_welcome(); !status.ok()) {
    return status;
  }
  CHASQUI_TRY(open_identity());
  follow_map();
  update_identity(nullptr);
  unlink((config_.data_dir + "/listen").c_str());  // of an earlier run; the locks on the stores are ours by now
  const absl::Status status = open_files();
  return status.ok() ? backup_.open(files_, binding, *identity_, objects_folder()) : status;
}

std::string ProcessNodes::store_directory(std::size_t place) const {
  return store_directory_in(config_.data_dir, place);
}

// In a cluster that was founded from a static configuration, all limits apply to each core node. Elsewhere, a client
// must not get more attempts because the server has more threads.
void ProcessNodes::make_reactors() {
  const bool is_static = member_ ? member_->is_plain() || !member_->cluster_name().empty() : config_.peers.size() > 1;
  const std::uint64_t sharers = is_static ? 1 : plan_.nodes.size();
  Config config = config_;
  config.limits.connection_address_burst = (config.limits.connection_address_burst + sharers - 1) / sharers;
  config.limits.connection_address_refill_ms *= sharers;

  ReactorOwner& owner = *this;
  std::vector<Reactor*> all;
  for (std::size_t place = 0; place < plan_.nodes.size(); place++) {
    reactors_.push_back(std::make_unique<Reactor>(config,
                                                  NodeSeat{place, plan_.nodes[place], plan_.members, memory_->map(),
                                                           is_first_start_, descriptors_, plan_.region_names, maps_},
                                                  *stores_[place], files_, tls_, owner, failed_));
    all.push_back(reactors_.back().get());
  }
  for (Reactor* reactor : all) reactor->set_siblings(all, !is_static);
}

absl::Status ProcessNodes::listen() {
  make_reactors();
  if (!plan_.members.empty() || member_) {
    make_exchange();
    exchange_->on_connected([this](ProcessId process) {
      const auto reason = absl::UnavailableError(absl::StrCat("the link to node ", process.value(), " keeps breaking"));
      dependencies_.record(Dependency::Link, reason, mono_now(), process.value());
    });
    if (absl::Status status = exchange_->listen(); !status.ok()) {
      return status;
    }
  }
  absl::StatusOr<Endpoint> endpoint = parse_endpoint(config_.listen);
  if (!endpoint.ok()) {
    return endpoint.status();
  }
  if (reactors_.size() > 1) {
    if (absl::Status status = check_free(reactors_[0]->io(), *endpoint); !status.ok()) {
      return status;
    }
  }
  for (const auto& reactor : reactors_) {
    if (absl::Status status = reactor->listen(*endpoint, reactors_.size() > 1); !status.ok()) {
      return status;
    }
    endpoint = reactor->endpoint();  // the real port, if any free one was asked for
  }
  if (absl::Status status = reactors_[0]->listen_admin(); !status.ok()) {
    return status;
  }
  return listen_for_metrics();
}

void ProcessNodes::run() {
  begin_to_keep_files();
  start_bucket_monitor();
  for (std::size_t place = 1; place < reactors_.size(); place++) {
    threads_.emplace_back([this, place] { reactors_[place]->run(); });
  }
  watchdog_ = std::make_unique<Watchdog>(nodes_.loops());
  files_timer_ = std::make_unique<boost::asio::steady_timer>(reactors_[0]->io());
  keep_files();
  if (file_mover_) {
    file_mover_->start();
  }
  // Without waiting for leaders: during an outage, systemd would otherwise kill the node after its start timeout.
  boost::asio::post(reactors_[0]->io(), [] { sd_notify(0, "READY=1"); });
  update_report();
  backup_.watch_data();
  nodes_.after(seconds(1), [this] {
    report_status();
    log_warnings();
    take_measurements();
    publish_address();
    gather_identity();
    backup_.start(is_first_start_);
    fault_monitor_.look();
    dependency_monitor_.look();
  });

  reactors_[0]->run();
  watchdog_.reset();
  fault_monitor_.stop();
  dependency_monitor_.stop();
  if (files_.objects) {
    files_.objects->stop();
    files_.direct->stop();
    file_mover_->stop();
    stop_bucket_monitor();
  }
  file_keeper_->stop();
  files_timer_.reset();
  if (metrics_) {
    metrics_->stop();
  }
  for (std::thread& thread : threads_) {
    thread.join();
  }
  backup_.finish(processes() == 1);
  // Without the file, the next start may only have to wait for the leases.
  if (hung_disks_ == 0 && (files_.objects || !config_.backup_destination.empty()))
    release_seat(config_.data_dir, identity_->seat()).IgnoreError();
  if (exchange_) {
    exchange_->stop();
  }
  unlink((config_.data_dir + "/listen").c_str());
}

void ProcessNodes::close() {
  exchange_.reset();
  reactors_.clear();
  stores_.clear();
}

void ProcessNodes::on_node_ready(std::size_t /*place*/) {
  if (++ready_ == reactors_.size()) {
    boost::asio::post(reactors_[0]->io(), [this] { announce(); });
  }
}

// The format's version is the feature level below which no program may open the store: one file that every Chasqui
// reads before anything else. On a thread that may wait for the disk, once in a store's life for each level.
bool ProcessNodes::refuse_older(std::size_t place, const RefuseOlder& refuse) {
  if (refuse.at == RefuseOlder::At::Links) {
    if (exchange_) {
      boost::asio::post(reactors_[0]->io(), [this, level = refuse.level] { exchange_->links().refuse_older(level); });
    }
    return false;
  }
  if (stores_[place]->format().version >= refuse.level) {
    return true;
  }
  if (const absl::Status status = stores_[place]->raise_format_version(refuse.level); !status.ok()) {
    logging::log(Level::Error, "the feature level cannot be raised until this node is restarted",
                 {{"reason", std_view(status.message())}});
    return false;
  }
  logging::log(Level::Info, "older versions of chasquid cannot open this store any more",
               {{"store", store_directory(place)}, {"feature_level", refuse.level}});
  return true;
}

void ProcessNodes::on_node_done(std::size_t /*place*/) {
  if (++done_ == reactors_.size()) {
    for (const auto& reactor : reactors_) reactor->wake();
  }
}

Withdrawal ProcessNodes::withdrawal() const {
  if (hung_disks_ > 0) return Withdrawal::DiskHung;
  if (backup_.data_state() == DataState::Held) return Withdrawal::WrongData;
  if (backup_.must_await_all_nodes()) return Withdrawal::Forming;
  return backup_.data_state() == DataState::Checking ? Withdrawal::CheckingData : Withdrawal::None;
}

void ProcessNodes::on_disk_hung(bool is_hung) {
  hung_disks_ += is_hung ? 1 : -1;
  boost::asio::post(reactors_[0]->io(), [this] { update_report(); });
}

void ProcessNodes::on_data_state() {
  update_report();
  if (backup_.data_state() == DataState::Held) warning_log_.update(warnings(), mono_now());
  announce();
}

void ProcessNodes::announce() {
  if (is_announced_ || !are_all_ready() || backup_.data_state() == DataState::Checking) return;
  const std::string address = endpoint_text(reactors_[0]->endpoint());
  // For scripts and tests: a port 0 is only known here.
  const absl::Status written = storage::write_file(config_.data_dir, "listen", address + "\n");
  if (!written.ok()) {
    logging::log(Level::Warn, "cannot write the file `listen` in the data directory",
                 {{"reason", std_view(written.message())}});
  }
  if (backup_.data_state() == DataState::Held) return;
  is_announced_ = true;
  logging::log(Level::Info, absl::StrCat("ready on ", address),
               {{"address", address},
                {"tls", config_.tls_certificate.empty() ? std::string_view("no") : std::string_view("yes")},
                {"limits", config_.limits_profile},
                {"shards", stores_[0]->format().shards.value},
                {"nodes", plan_.nodes.size()},
                {"peers", nodes_.peers()},
                {"ms", static_cast<std::uint64_t>((mono_now() - started_).ns / 1'000'000)}});
}

void ProcessNodes::report_status() {
  const std::uint64_t leaderless = reactors_[0]->watch().shards_without_leader;
  const std::uint64_t shards = std::max<std::uint64_t>(placement_.get()->cells().founded().shard_count(), leaderless);
  std::string status = absl::StrCat("STATUS=", shards - leaderless, " of ", shards, " shards have a leader");
  if (const Withdrawal why = withdrawal(); is_lasting(why)) absl::StrAppend(&status, ", but ", withdrawal_reason(why));
  if (sd_notify(0, status.c_str()) != 0) nodes_.after(seconds(5), [this] { report_status(); });
}

void ProcessNodes::on_signal_stop() {
  sd_notify(0, "STOPPING=1");
  for (const auto& reactor : reactors_) {
    boost::asio::post(reactor->io(), [&reactor = *reactor] { reactor.stop(); });
  }
}

// ------------------------------------------------------------------------------------------------------------- stats

void add_stats(json::object& total, const json::object& node) {
  for (const auto& [key, value] : node) {
    json::value& sum = total[key];
    if (sum.is_null()) {
      sum = value;
    } else if (value.is_object() && sum.is_object()) {
      add_stats(sum.as_object(), value.as_object());
    } else if (value.is_bool() && sum.is_bool()) {
      sum = key == "ready" || key == "serving" ? sum.as_bool() && value.as_bool() : sum.as_bool() || value.as_bool();
    } else if (value.is_number() && sum.is_number()) {
      const auto a = sum.to_number<std::int64_t>();
      const auto b = value.to_number<std::int64_t>();
      const bool is_shared =
          key == "uptime_ms" || key == "purge_age_ms" || key == "disk" || key == "shards_without_leader";
      sum = is_shared ? std::max(a, b) : a + b;
    }
  }
}

namespace {

void append_reactor_stats(Reactor& reactor, Metrics::Stats& all) {
  all.push_back(reactor.stats());
  add_stats(all.front(), reactor.request_stats());  // The number of series must not grow with the threads.
}

}  // namespace

void ProcessNodes::gather(std::function<void(Metrics::Stats)> done) {
  const auto all = std::make_shared<Metrics::Stats>();
  nodes_.at_each([all](Reactor& reactor) { append_reactor_stats(reactor, *all); },
                 [this, all, done = std::move(done)] {
                   for (std::size_t place = 0; place < all->size(); place++) {
                     (*all)[place]["node"] = plan_.nodes[place].value();
                   }
                   (*all)[0]["files_missing"] = file_keeper_->missing();
                   (*all)[0]["push_attempts"] = integrations_->push_attempts();
                   add_warning_stats((*all)[0]);
                   backup_.add_stats((*all)[0]);
                   fault_monitor_.add_stats((*all)[0]);
                   dependency_monitor_.add_stats((*all)[0]);
                   if (files_.objects) {
                     ObjectCounts& counts = files_.objects->counts();
                     (*all)[0]["object_store"] = {{"moved", counts.moved.load()},
                                                  {"fetched", counts.fetched.load()},
                                                  {"returned", counts.returned.load()},
                                                  {"removed", counts.removed.load()},
                                                  {"failed", counts.failures.load()},
                                                  {"upload_urls", counts.upload_urls.load()},
                                                  {"download_urls", counts.download_urls.load()},
                                                  {"verified", counts.verified.load()},
                                                  {"repaired", counts.repaired.load()}};
                     add_bucket_stats((*all)[0]);
                   }
                   if (has_peer_stats()) {
                     const PeerLinks::Stats links = exchange_->links().stats();
                     // A large cluster keeps only the links between neighbours open.
                     const auto missing = std::ranges::count_if(plan_.others, [this](const PeerProcess& other) {
                       return !other.is_removed && plan_.is_neighbour(other.process) &&
                              !exchange_->links().is_linked(other.process);
                     });
                     all->push_back({{"node", plan_.nodes[0].value()},
                                     {"peer_links", links.links},
                                     {"peers", nodes_.peers()},
                                     {"peer_links_expected", links.links + static_cast<std::uint64_t>(missing)},
                                     {"peer_lanes", links.lanes},
                                     {"peer_queued_bytes", links.queued_bytes},
                                     {"peer_dropped_frames", links.dropped_frames + exchange_->dropped_frames()},
                                     {"peers_refused", links.refused},
                                     {"peer_dials", links.dials}});
                   }
                   done(std::move(*all));
                 });
}

void ProcessNodes::sum_stats(std::function<void(std::string)> done) {
  gather([this, done = std::move(done)](Metrics::Stats all) {
    json::object total;
    total["nodes"] = plan_.nodes.size();
    if (has_peer_stats()) {
      const json::object links = std::move(all.back());
      all.pop_back();
      total["peers"] = json::object{{"links", links.at("peer_links")},
                                    {"of", links.at("peers")},
                                    {"lanes", links.at("peer_lanes")},
                                    {"queued_bytes", links.at("peer_queued_bytes")},
                                    {"dropped_frames", links.at("peer_dropped_frames")},
                                    {"refused", links.at("peers_refused")},
                                    {"dials", links.at("peer_dials")}};
    }
    for (json::object& node : all) {
      node.erase("node");
      add_stats(total, node);
    }
    done(json::serialize(total));
  });
}

void ProcessNodes::on_why(Why why, std::function<void(std::string)> done) {
  trace_message(nodes_, std::move(why), std::move(done));
}

absl::Status ProcessNodes::listen_for_metrics() {
  if (config_.metrics_listen.empty()) {
    return absl::OkStatus();
  }
  auto metrics = Metrics::listen(*parse_endpoint(config_.metrics_listen),
                                 [this](std::function<void(Metrics::Stats)> done) { gather(std::move(done)); });
  if (!metrics.ok()) {
    return metrics.status();
  }
  metrics_ = *std::move(metrics);
  logging::log(Level::Info, "metrics", {{"port", metrics_->port()}});
  return storage::write_file(config_.data_dir, "metrics", absl::StrCat(metrics_->port(), "\n"));
}

}  // namespace chasqui
