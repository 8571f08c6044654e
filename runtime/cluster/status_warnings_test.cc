#include "runtime/cluster/status_warnings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <prometheus/metric_family.h>

#include <map>
#include <string>
#include <vector>

#include "runtime/cluster/own_report.h"
#include "runtime/telemetry/metrics.h"

namespace chasqui::status_warnings_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr std::int64_t day_s = 86'400;

// Returns the warnings of node 1 in a cluster whose nodes have these configurations.
StatusWarnings compare(const std::vector<std::string>& configurations) {
  std::map<ProcessId, peer::NodeReport> owned;
  NodeReports reports;
  for (const std::string& toml : configurations) {
    const ProcessId process(owned.size() + 1);
    reports[process] = &(owned[process] = make_own_report(parse_config(toml, "test").value(), nullptr, nullptr));
  }
  StatusWarnings warnings;
  add_setting_warnings(reports, ProcessId(1), warnings);
  return warnings;
}

std::vector<std::string> subjects(const StatusWarnings& warnings) {
  std::vector<std::string> all;
  for (const StatusWarning& warning : warnings) all.push_back(warning.subject);
  return all;
}

TEST(StatusWarnings, a_differing_setting_is_named_with_each_value_and_node) {
  const StatusWarnings warnings =
      compare({"", "accounts.registration = 'closed'", "", "accounts.registration = 'invite'"});
  ASSERT_THAT(subjects(warnings), ElementsAre("accounts.registration"));
  EXPECT_THAT(warnings[0].nodes, ElementsAre(2, 4));
  EXPECT_THAT(warnings[0].message,
              HasSubstr(R"(is "open" on nodes 1 and 3, but "closed" on node 2, and "invite" on node 4.)"));
}

TEST(StatusWarnings, paths_and_capacities_may_differ_between_machines) {
  EXPECT_THAT(compare({"data_dir = 'a'\nbackup = {destination = '/a', key_file = '/b'}\nlimits.calls_max = 5",
                       "backup = {destination = '/c', key_file = '/d', bytes_per_s = 5000}"}),
              IsEmpty());
  EXPECT_THAT(subjects(compare({"limits.devices_max = 5", ""})), ElementsAre("limits.devices_max"));
}

TEST(StatusWarnings, the_details_of_a_feature_are_compared_only_where_it_is_enabled) {
  const std::string encrypted = "backup = {destination = '/a', key_file = '/b'}";
  EXPECT_THAT(subjects(compare({encrypted, ""})), ElementsAre("backup.destination"));
  EXPECT_THAT(subjects(compare({encrypted, "backup.destination = '/a'"})), ElementsAre("backup.key_file"));
  EXPECT_THAT(compare({"backup.keep_days = 1", ""}), IsEmpty());
}

TEST(StatusWarnings, direct_transfers_must_agree_but_each_region_may_have_its_own_address) {
  const std::string store = "[media]\nobject_store = 'http://localhost/chat'\nobject_store_keys = '/keys'\n";
  const std::string direct = store + "direct_transfers = true\n";
  EXPECT_THAT(subjects(compare({direct, store})), ElementsAre("media.direct_transfers"));
  EXPECT_THAT(compare({direct, direct + "direct_url = 'http://west.localhost/chat'"}), IsEmpty());
}

TEST(StatusWarnings, a_report_has_no_path_and_only_the_hash_of_a_long_value) {
  Config config;
  config.backup_destination = config.backup_key_file = config.oidc_client_secret_file = "/private";
  config.oidc_issuer = "https://private.example.org/" + std::string(200, 'x');
  config.oidc_client_id = "private\x1b";
  EXPECT_THAT(make_own_report(config, nullptr, nullptr).SerializeAsString(), Not(HasSubstr("private")));

  const auto issuer = [](char c) { return "oidc.issuer = '" + std::string(200, 'x') + c + "'"; };
  EXPECT_THAT(compare({issuer('a'), issuer('a')}), IsEmpty());
  EXPECT_THAT(subjects(compare({issuer('a'), issuer('b')})), ElementsAre("oidc.issuer"));
}

TEST(StatusWarnings, a_peer_certificate_is_announced_30_days_before_it_expires) {
  peer::NodeReport report;
  peer::NodeReport::Certificate& certificate = *report.add_certificates();
  certificate.set_kind("peer");
  certificate.set_expires_s(40 * day_s);
  const auto at = [&](std::int64_t time_s) {
    StatusWarnings warnings;
    add_certificate_warnings({{ProcessId(1), &report}, {ProcessId(2), &report}}, {time_s * 1'000}, warnings);
    return warnings;
  };
  EXPECT_THAT(at(10 * day_s), IsEmpty());
  EXPECT_THAT(at(10 * day_s + 1).at(0).message, HasSubstr("on nodes 1 and 2 expires on 1970-02-10 00:00 UTC."));
  EXPECT_EQ(at(40 * day_s - 1).at(0).code, "certificate_expiring");
  EXPECT_EQ(at(40 * day_s).at(0).code, "certificate_expired");
}

TEST(StatusWarnings, a_short_lived_certificate_causes_no_warning_before_its_routine_renewal) {
  for (const std::int64_t lifetime_s : {day_s, std::int64_t{160} * 3'600, 45 * day_s, 90 * day_s}) {
    for (const char* kind : {"client", "peer"}) {
      peer::NodeReport::Certificate certificate;
      certificate.set_kind(kind);
      certificate.set_lifetime_s(lifetime_s);
      EXPECT_LT(certificate_notice_s(certificate), lifetime_s / 3) << kind;
      EXPECT_GT(certificate_notice_s(certificate), lifetime_s / 7) << kind;
    }
  }
}

TEST(StatusWarnings, each_backup_problem_becomes_a_warning) {
  const auto messages = [](const char* status) {
    StatusWarnings warnings;
    add_backup_warnings(boost::json::parse(status).as_object(), warnings);
    std::vector<std::string> all;
    for (const StatusWarning& warning : warnings) all.push_back(warning.message);
    return all;
  };
  EXPECT_THAT(messages(R"({"is_late": false, "problems": []})"), IsEmpty());
  EXPECT_THAT(messages(R"({"is_late": true, "problems": ["A.", "B."]})"), ElementsAre("A.", "B."));
  EXPECT_THAT(messages(R"({"is_late": true, "problems": []})"), ElementsAre(HasSubstr("is late")));
}

TEST(StatusWarnings, the_metrics_have_the_recovery_point_and_its_holdbacks) {
  const auto families = Metrics::families(
      {boost::json::parse(R"({"node": 1, "backup_recovery_point_ms": 21000, "backup_holdbacks": {"gap": 2}})")
           .as_object()});
  ASSERT_EQ(families.size(), 2U);
  EXPECT_EQ(families[0].name, "chasqui_backup_recovery_point_timestamp_seconds");
  EXPECT_DOUBLE_EQ(families[0].metric.at(0).gauge.value, 21);
  EXPECT_EQ(families[1].metric.at(0).label.at(1).name, "reason");
  EXPECT_EQ(families[1].metric.at(0).label.at(1).value, "gap");
  EXPECT_DOUBLE_EQ(families[1].metric.at(0).gauge.value, 2);
}

TEST(StatusWarnings, a_warning_is_logged_when_it_appears_and_then_daily) {
  const StatusWarnings warnings{{"test", "", {}, "A test warning."}};
  WarningLog warning_log;
  EXPECT_EQ(warning_log.update(warnings, MonoTime()), 1U);
  EXPECT_EQ(warning_log.update(warnings, MonoTime() + seconds(day_s - 1)), 0U);
  EXPECT_EQ(warning_log.update(warnings, MonoTime() + seconds(day_s)), 1U);
  EXPECT_EQ(warning_log.update({}, MonoTime() + seconds(day_s + 1)), 0U);
  EXPECT_EQ(warning_log.update(warnings, MonoTime() + seconds(day_s + 2)), 1U);
}

}  // namespace
}  // namespace chasqui::status_warnings_test
