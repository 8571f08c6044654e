// The part of ProcessNodes that reloads certificates, exchanges node reports and turns them into warnings.
// Everything here runs on the first node's thread, or before the reactors start.
#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "net/tls/certificate_files.h"
#include "runtime/backup/binding.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/bucket_warnings.h"
#include "runtime/cluster/copy_report.h"
#include "runtime/cluster/own_report.h"
#include "runtime/media/folder_probe.h"
#include "runtime/process/process_nodes.h"

namespace chasqui {

void ProcessNodes::on_reload() {
  const auto is_usable = [](const absl::Status& status, const char* what) {
    if (status.ok()) {
      logging::log(logging::Level::Info, absl::StrCat(what, " was reloaded"));
    } else {
      logging::log(logging::Level::Error, absl::StrCat(what, " was not reloaded"),
                   {{"reason", std_view(status.message())}});
    }
    return status.ok();
  };
  if (!config_.tls_certificate.empty()) {
    auto tls = TlsContext::server(config_.tls_certificate, config_.tls_key);
    if (is_usable(tls.ok() ? check_dates(config_.tls_certificate) : tls.status(), "the certificate")) {
      tls_ = *std::move(tls);
      for (const auto& reactor : reactors_) {
        boost::asio::post(reactor->io(), [&reactor = *reactor, made = tls_] { reactor.set_tls(made); });
      }
    }
  }
  if (!member_ && !config_.peer_certificate.empty()) {
    auto tls = load_peer_tls(config_);
    if (is_usable(tls.ok() ? (*tls)->verify_own() : tls.status(), "the certificate for peers")) {
      peer_tls_ = *std::move(tls);  // Join tokens and welcomes must name the new key and CA too.
      if (exchange_) exchange_->links().set_tls(peer_tls_);
    }
  }
  update_report();
}

// S3 credentials and TLS keys are absent, because each node may have its own.
absl::Status ProcessNodes::collect_secrets() {
  secrets_.add("calls.turn_secret_file", config_.calls_turn_secret);
  if (!config_.oidc_issuer.empty()) secrets_.add("oidc.client_secret_file", integrations_->oidc_client_secret());
  if (config_.backup_destination.empty()) return absl::OkStatus();
  CHASQUI_ASSIGN(root, backup::Repository::open(backup::location_of(config_)));
  if (const backup::Key& key = root.encryption_key()) secrets_.add("backup.key_file", view(*key));
  return absl::OkStatus();
}

void ProcessNodes::update_report() {
  // A node that has joined needs the CA only while a founder with a certificate remains in the cluster.
  const auto has_certificate = [](const PeerProcess& other) { return !other.is_removed && other.key.empty(); };
  const bool uses_certificates = !member_ || std::ranges::any_of(plan_.others, has_certificate);
  report_ = make_own_report(config_, tls_.get(), uses_certificates ? peer_tls_.get() : nullptr);
  if (bucket_monitor_) *report_.mutable_object_store() = bucket_monitor_->report();
  secrets_.add_to(report_);
  backup_.add_to(report_);
  report_.set_is_disk_hung(hung_disks_ > 0);
  *report_.mutable_faults() = fault_monitor_.faults();
  dependency_monitor_.add_to(report_);
  report_.set_identity(identity_->get().SerializeAsString());
  update_measurements();
}

void ProcessNodes::update_measurements() {
  report_.clear_cells();
  cell_load_.add_to(report_);
  *report_.mutable_performance() = performance_.report();
  *report_.mutable_links() = link_meter_.report();
  if (exchange_) exchange_->links().set_report(report_);
}

NodeReports ProcessNodes::current_reports() const {
  NodeReports reports{{plan_.process, &report_}};
  for (const PeerProcess& other : plan_.others) {
    const peer::NodeReport* report = exchange_ ? exchange_->links().report_of(other.process) : nullptr;
    // A neighbour reconnects after a restart. Any other node may have changed since its connection closed.
    if (report != nullptr && (plan_.is_neighbour(other.process) || exchange_->links().is_linked(other.process))) {
      reports[other.process] = report;
    }
  }
  return reports;
}

// A node that is down cannot report the end of a fault.
NodeReports ProcessNodes::linked_reports() const {
  NodeReports reports = current_reports();
  std::erase_if(reports, [this](const auto& one) {
    return one.first != plan_.process && !exchange_->links().is_linked(one.first);
  });
  return reports;
}

StatusWarnings ProcessNodes::warnings() const {
  const NodeReports reports = current_reports();
  StatusWarnings all;
  const NodeReports of_linked = linked_reports();
  for (const auto& [process, report] : of_linked) {
    if (!report->is_disk_hung()) continue;
    all.push_back({"disk_hung",
                   "",
                   {process.value()},
                   absl::StrCat("The disk of node ", process.value(),
                                " has not completed a write for over 20 s. Check its storage. Its data is intact, and "
                                "it serves again when the disk responds.")});
  }
  add_dependency_warnings(of_linked, all);
  add_performance_warnings(of_linked, all);
  add_link_warnings(of_linked, all);
  add_copy_warnings(of_linked, all);
  add_certificate_warnings(reports, now().wall, all);
  add_bucket_warnings(reports, all);
  add_setting_warnings(reports, plan_.process, all);
  secrets_.add_warnings(reports, plan_.process, all);
  backup_.add_warnings(all);
  return all;
}

DependencyMonitor::Hooks ProcessNodes::dependency_hooks() {
  return {.probe_attachments = [this](bool is_thorough) { return probe_folders(files_, is_thorough); },
          .probe_sign_on = [this] { integrations_->probe_sign_on(); },
          // The founders of a new cluster may be started at any pace.
          .expects_leaders = [this] { return is_announced_ || !is_first_start_; },
          .changed =
              [this] {
                update_report();
                warning_log_.update(warnings(), mono_now());
              }};
}

void ProcessNodes::log_warnings() {
  warning_log_.update(warnings(), mono_now());
  nodes_.after(seconds(5), [this] { log_warnings(); });
}

void ProcessNodes::take_measurements() {
  const auto sum = std::make_shared<std::map<CellId, CellWork>>();
  const auto threads = std::make_shared<std::vector<NodePerformance>>();
  const auto add = [sum, threads](Reactor& reactor) {
    threads->push_back(reactor.performance());
    for (const auto& [cell, work] : reactor.cell_work()) {
      (*sum)[cell].messages += work.messages;
      (*sum)[cell].sessions += work.sessions;
    }
  };
  nodes_.at_each(add, [this, sum, threads] {
    std::map<ProcessId, bool> is_linked;
    for (const PeerProcess& other : plan_.others) {
      if (!other.is_removed && plan_.is_neighbour(other.process))
        is_linked[other.process] = exchange_->links().is_linked(other.process);
    }
    const bool have_links_changed = link_meter_.sample(is_linked);
    const bool has_load_changed = cell_load_.sample(mono_now(), *sum);
    if (performance_.sample(mono_now(), *threads) || has_load_changed || have_links_changed) update_measurements();
    nodes_.after(seconds(5), [this] { take_measurements(); });
  });
}

void ProcessNodes::add_warning_stats(boost::json::object& stats) const {
  stats["build"].emplace_object()[report_.version()].emplace_object()[report_.commit()] = 1;

  boost::json::object expiries;
  boost::json::object notices;
  for (const peer::NodeReport::Certificate& certificate : report_.certificates()) {
    expiries[certificate.kind()] = certificate.expires_s();
    notices[certificate.kind()] = certificate_notice_s(certificate);
  }
  stats["certificate_notice_s"] = std::move(notices);
  stats["certificate_expiry_s"] = std::move(expiries);

  boost::json::object differences;
  for (const StatusWarning& warning : warnings()) {
    if (warning.code != setting_differs_code) continue;
    // A secret has two warnings if one node lacks it and another has a different one.
    boost::json::object& others =
        differences.emplace(warning.subject, boost::json::object()).first->value().as_object();
    for (const std::uint64_t node : warning.nodes) others[absl::StrCat(node)] = 1;
  }
  stats["setting_differs"] = std::move(differences);
}

}  // namespace chasqui
