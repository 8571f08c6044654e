// Looks for faults that only this process can see, so that its node report makes them known to every node: a full disk,
// a wrong clock, stuck webhooks, flooding users and unfinished copies of shards.
//
// It looks every five seconds, and reads the disk on a thread of its own. Call it on the first node's thread.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <set>
#include <utility>

#include "proto/node_report.pb.h"
#include "runtime/base/worker.h"
#include "runtime/cluster/status_warnings.h"
#include "runtime/operations/local_nodes.h"

namespace chasqui {

class FaultMonitor {
 public:
  // `nodes` outlives it. `changed` is called after each change of faults().
  FaultMonitor(const LocalNodes& nodes, std::function<void()> changed) : nodes_(nodes), changed_(std::move(changed)) {}

  void look();                     // repeats itself
  void stop() { reader_.stop(); }  // before the stores close

  [[nodiscard]] const peer::NodeReport::Faults& faults() const { return faults_; }
  void add_stats(boost::json::object& stats) const;

 private:
  struct Findings;
  void read_stores(Findings& findings) const;  // on the thread of reader_
  void publish(const Findings& findings);

  const LocalNodes& nodes_;
  std::function<void()> changed_;
  peer::NodeReport::Faults faults_;
  bool was_clock_unconfirmed_ = false;
  std::uint64_t looks_ = 0;
  std::set<UserId> stuck_webhooks_;  // this and the next: including those that do not fit into faults_
  std::size_t flooding_users_ = 0;
  Worker reader_{1, 1};
};

// Appends warnings for the faults in `reports`. They contain the IDs of users, so they must not be logged. The clock of
// `self` gets no warning, because the status has a member for it.
void add_fault_warnings(const NodeReports& reports, ProcessId self, StatusWarnings& warnings);

}  // namespace chasqui
