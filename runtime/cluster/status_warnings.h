// Conditions that need an operator's attention although the cluster still serves.
//
// `chasqui cluster status`, the console and the log show any StatusWarning without knowing its kind. To add a kind,
// write a function that appends to StatusWarnings, and list its code in docs/operating/troubleshooting.md.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/now.h"
#include "net/peer/peer_hello.h"
#include "proto/node_report.pb.h"

namespace chasqui {

struct StatusWarning {
  std::string_view code;             // a literal; scripts may rely on it
  std::string subject;               // the configuration key or the kind of certificate; may be empty
  std::vector<std::uint64_t> nodes;  // ascending; may be empty
  std::string message;               // full sentences that state the problem and the fix
};
using StatusWarnings = std::vector<StatusWarning>;

// The reports of this process and its peers. The pointers are not null.
using NodeReports = std::map<ProcessId, const peer::NodeReport*>;

inline constexpr std::string_view setting_differs_code = "setting_differs";

// Returns how long before its expiry a certificate causes a warning.
[[nodiscard]] std::int64_t certificate_notice_s(const peer::NodeReport::Certificate& certificate);

// Appends a warning for each certificate that has expired or soon will. Nodes with the same date share one warning.
void add_certificate_warnings(const NodeReports& reports, WallTime now, StatusWarnings& warnings);

// Appends a warning for each reason with which other nodes refuse this node's connections.
void add_refusal_warnings(const std::map<ProcessId, std::string>& reasons, StatusWarnings& warnings);

// Appends a warning for each setting of `self` for which another node reports a different value. `nodes` lists those
// other nodes. `reports` must contain `self`.
void add_setting_warnings(const NodeReports& reports, ProcessId self, StatusWarnings& warnings);

// Appends the problems in `backup_status`, which is the "backup" member of a cluster status.
void add_backup_warnings(const boost::json::object& backup_status, StatusWarnings& warnings);

// Logs each warning when it appears, and again every day while it lasts.
class WarningLog {
 public:
  // Returns the number of warnings that it has logged.
  std::size_t update(const StatusWarnings& current, MonoTime now);

 private:
  std::map<std::string, MonoTime> logged_at_;  // by message; only the warnings of the last update
};

}  // namespace chasqui
