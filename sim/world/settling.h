// After the workload all heals; then what has still to arrive, when all has settled, and the end of the run.
#pragma once

#include <deque>
#include <string>
#include <utility>

#include "sim/world/findings.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Settling : public Part {
 public:
  using Part::Part;

  void heal();  // nodes, disks, networks and phones
  void look();  // each second from then on
  [[nodiscard]] bool has_settled() const { return settled_at_ >= 0; }

 private:
  [[nodiscard]] Time backlog() const;
  [[nodiscard]] std::string unsettled() const;  // empty: all has
  void rest();                                  // after all has arrived
  void check_convergence();
  void end();

  std::deque<std::pair<Time, Findings::Progress>> progress_;  // of the last convergence_time
  Time bound_ = 0;                                            // from healing
  std::size_t replicas_out_ = 0;                              // at the last look
  Time settled_at_ = -1;
  Time rested_at_ = -1;
  bool told_late_ = false;
  bool end_audited_ = false;
  bool idle_ = false;
};

}  // namespace chasqui::sim
