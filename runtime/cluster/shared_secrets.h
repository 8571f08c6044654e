// Compares the secrets that must be the same on all nodes, without sending them.
//
// A process reports a keyed digest of each secret, and the key, which is random for each start. The receiver digests
// its own secret with that key. A digest therefore identifies no secret across runs or clusters. A member of the
// cluster could still test guesses against it, so it must never leave the peer links.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "proto/node_report.pb.h"
#include "runtime/cluster/status_warnings.h"

namespace chasqui {

class SharedSecrets {
 public:
  SharedSecrets();

  // `key` is the configuration key that names the secret's file. An empty secret is not compared.
  void add(const std::string& key, std::string_view secret);

  void add_to(peer::NodeReport& report) const;
  // Appends a warning for each secret that another node reports with a different content.
  void add_warnings(const NodeReports& reports, ProcessId self, StatusWarnings& warnings) const;

 private:
  std::string digest_key_;
  std::map<std::string, std::string> secrets_;  // by configuration key
};

}  // namespace chasqui
