#include "runtime/cluster/status_warnings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/base/number_list.h"
#include "runtime/base/logging.h"

namespace chasqui {
namespace {

constexpr std::int64_t warning_day_s = 86'400;

struct CertificateKind {
  const char* kind;
  const char* name;
  std::int64_t notice_days_max;
  const char* advice;
};

// The client certificate has a shorter notice, so that a routine ACME renewal comes before the warning.
constexpr auto certificate_kinds = std::to_array<CertificateKind>({
    {"client", "The TLS certificate (tls.certificate)", 14, "Clients reject an expired certificate. Renew it"},
    {"peer", "The peer certificate (cluster.certificate)", 30,
     "A node with an expired certificate cannot reconnect to the cluster. Renew it"},
    {"peer_ca", "The cluster's CA certificate", 30,
     "Nodes cannot reconnect to each other under an expired CA. Replace it"},
});

}  // namespace

// ACME clients and cert-manager renew when a third of the lifetime remains, or earlier.
std::int64_t certificate_notice_s(const peer::NodeReport::Certificate& certificate) {
  const auto* kind = std::ranges::find_if(certificate_kinds,
                                          [&](const CertificateKind& one) { return certificate.kind() == one.kind; });
  const std::int64_t longest_s = kind == certificate_kinds.end() ? 0 : kind->notice_days_max * warning_day_s;
  return certificate.lifetime_s() > 0 ? std::min(longest_s, certificate.lifetime_s() / 4) : longest_s;
}

void add_certificate_warnings(const NodeReports& reports, WallTime now, StatusWarnings& warnings) {
  const std::int64_t now_s = now.ms / 1'000;
  for (const CertificateKind& kind : certificate_kinds) {
    std::map<std::pair<std::string, bool>, std::vector<std::uint64_t>> nodes_by_expiry;
    for (const auto& [process, report] : reports) {
      const auto& certificates = report->certificates();
      const auto found = std::ranges::find(certificates, std::string(kind.kind), &peer::NodeReport::Certificate::kind);
      if (found == certificates.end() || found->expires_s() >= now_s + certificate_notice_s(*found)) continue;
      const std::string date =
          absl::FormatTime("%Y-%m-%d %H:%M UTC", absl::FromUnixSeconds(found->expires_s()), absl::UTCTimeZone());
      nodes_by_expiry[{date, found->expires_s() <= now_s}].push_back(process.value());
    }
    for (const auto& [expiry, nodes] : nodes_by_expiry) {
      const auto& [date, has_expired] = expiry;
      warnings.push_back(
          {has_expired ? "certificate_expired" : "certificate_expiring", kind.kind, nodes,
           absl::StrCat(kind.name, " on ", number_list("node", nodes), has_expired ? " expired" : " expires", " on ",
                        date, ". ", kind.advice, " as described in docs/operating/tls.md.")});
    }
  }
}

void add_setting_warnings(const NodeReports& reports, ProcessId self, StatusWarnings& warnings) {
  for (const peer::NodeReport::Setting& own : reports.at(self)->settings()) {
    std::map<std::string, std::vector<std::uint64_t>> nodes_by_value;
    std::vector<std::uint64_t> differing;
    for (const auto& [process, report] : reports) {
      const auto found = std::ranges::find(report->settings(), own.key(), &peer::NodeReport::Setting::key);
      if (found == report->settings().end()) continue;
      nodes_by_value[found->value()].push_back(process.value());
      if (found->value() != own.value()) differing.push_back(process.value());
    }
    if (differing.empty()) continue;

    std::vector<std::string> others;
    for (const auto& [value, nodes] : nodes_by_value) {
      if (value != own.value()) others.push_back(absl::StrCat(value, " on ", number_list("node", nodes)));
    }
    warnings.push_back(
        {setting_differs_code, own.key(), std::move(differing),
         absl::StrCat("The setting ", own.key(), " is ", own.value(), " on ",
                      number_list("node", nodes_by_value.at(own.value())), ", but ", absl::StrJoin(others, ", and "),
                      ". It must agree on all nodes: correct it, and restart each changed node.")});
  }
}

void add_refusal_warnings(const std::map<ProcessId, std::string>& reasons, StatusWarnings& warnings) {
  std::map<std::string, std::vector<std::uint64_t>> nodes_by_reason;
  for (const auto& [process, reason] : reasons) nodes_by_reason[reason].push_back(process.value());
  for (const auto& [reason, nodes] : nodes_by_reason) {
    warnings.push_back({"refused_by_peer", "", nodes,
                        absl::StrCat("This node is refused by ", number_list("node", nodes), ": ", reason)});
  }
}

void add_backup_warnings(const boost::json::object& backup_status, StatusWarnings& warnings) {
  const boost::json::array& problems = backup_status.at("problems").as_array();
  for (const boost::json::value& problem : problems) {
    warnings.push_back({"backup_problem", "", {}, std::string(problem.as_string())});
  }
  if (problems.empty() && backup_status.at("is_late").as_bool()) {
    warnings.push_back({"backup_problem",
                        "",
                        {},
                        "The backup's recovery point is late. Check backup.destination and the nodes' logs."});
  }
}

std::size_t WarningLog::update(const StatusWarnings& current, MonoTime now) {
  const std::map<std::string, MonoTime> before = std::exchange(logged_at_, {});
  std::size_t logged = 0;
  for (const StatusWarning& warning : current) {
    const auto last = before.find(warning.message);
    const bool is_due = last == before.end() || now - last->second >= seconds(warning_day_s);
    logged_at_[warning.message] = is_due ? now : last->second;
    if (!is_due) continue;
    logging::log(logging::Level::Warn, warning.message, {{"code", warning.code}, {"subject", warning.subject}});
    ++logged;
  }
  return logged;
}

}  // namespace chasqui
