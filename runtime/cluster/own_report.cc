#include "runtime/cluster/own_report.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/text.h"
#include "net/build_version.h"
#include "runtime/config/config_keys.h"
#include "runtime/config/limits_text.h"

namespace chasqui {
namespace {

void report_setting(const std::string& key, const std::string& toml, bool is_default, Sharing sharing,
                    peer::NodeReport& report) {
  constexpr std::size_t literal_bytes_max = 128;
  constexpr std::size_t hash_bytes = 8;
  peer::NodeReport::Setting& setting = *report.add_settings();
  setting.set_key(key);
  setting.set_is_default(is_default);
  const auto is_printable = [](char c) { return absl::ascii_isprint(static_cast<unsigned char>(c)); };
  if (sharing == Sharing::Presence) {
    setting.set_value(is_default ? "not set" : "set");
  } else if (toml.size() <= literal_bytes_max && std::ranges::all_of(toml, is_printable)) {
    setting.set_value(toml);
    setting.set_is_literal(true);
  } else {
    const std::string hash(view(blake2b_256(toml)).substr(0, hash_bytes));
    setting.set_value(absl::StrCat("a value with the hash ", absl::BytesToHexString(hash)));
  }
}

void report_settings(const Config& config, peer::NodeReport& report) {
  Config defaults;
  if (config.limits_profile == "bench") defaults.limits = Limits::bench();
  const auto is_default = [&](const KeyRow& row) { return row.show(config) == row.show(defaults); };
  const auto add = [&](const KeyRow& row) {
    if (row.sharing == Sharing::None) return;
    if (!row.shared_if.empty()) {
      const auto feature = std::ranges::find(config_key_rows(), row.shared_if, &KeyRow::path);
      CHASQUI_ASSERT(feature != config_key_rows().end(), "shared_if names a configuration key");
      if (is_default(*feature)) return;
    }
    report_setting(std::string(row.path), row.show(config), is_default(row), row.sharing, report);
  };

  for (const KeyRow& row : config_key_rows()) add(row);
  add(limits_profile_row());
  for (const LimitRow& row : limit_rows()) {
    if (!is_shared_limit(row)) continue;
    const std::uint64_t value = config.limits.*row.member;
    report_setting(absl::StrCat("limits.", text(row.name)), absl::StrCat(value), value == defaults.limits.*row.member,
                   Sharing::Value, report);
  }
}

void report_certificate(const char* kind, std::optional<Expiry> expiry, peer::NodeReport& report) {
  if (!expiry) return;
  peer::NodeReport::Certificate& certificate = *report.add_certificates();
  certificate.set_kind(kind);
  certificate.set_expires_s(expiry->at_s);
  certificate.set_lifetime_s(expiry->lifetime_s);
}

}  // namespace

peer::NodeReport make_own_report(const Config& config, const TlsContext* tls, const PeerTls* peer_tls) {
  peer::NodeReport report;
  report.set_version(build_version());
  report.set_commit(build_commit());
  report_settings(config, report);
  if (tls != nullptr) report_certificate("client", tls->expiry(), report);
  if (peer_tls != nullptr) {
    report_certificate("peer", peer_tls->expiry(), report);
    report_certificate("peer_ca", peer_tls->authority_expiry(), report);
  }
  return report;
}

}  // namespace chasqui
