// What happens in a run, by whose matter it is. Each part owns its state and says in its header what it is about; what
// passes between them is a call.
//
// A new fault, or a new thing that people do: its row in sim/plan/plan.h, its line in items.cc, and its function in the
// part that it befalls, or in a part of its own, which has a row here.
#pragma once

#include "sim/world/account_calls.h"
#include "sim/world/amendments.h"
#include "sim/world/archives.h"
#include "sim/world/asks.h"
#include "sim/world/auditors.h"
#include "sim/world/backups.h"
#include "sim/world/blobs.h"
#include "sim/world/calls.h"
#include "sim/world/cluster_tap.h"
#include "sim/world/connections.h"
#include "sim/world/continuation.h"
#include "sim/world/course.h"
#include "sim/world/devices.h"
#include "sim/world/findings.h"
#include "sim/world/gates.h"
#include "sim/world/groups.h"
#include "sim/world/hardware.h"
#include "sim/world/hostiles.h"
#include "sim/world/http_api.h"
#include "sim/world/identities.h"
#include "sim/world/items.h"
#include "sim/world/late_scans.h"
#include "sim/world/logins.h"
#include "sim/world/moves.h"
#include "sim/world/nodes.h"
#include "sim/world/operators.h"
#include "sim/world/outcomes.h"
#include "sim/world/partings.h"
#include "sim/world/peers.h"
#include "sim/world/people.h"
#include "sim/world/phones.h"
#include "sim/world/processes.h"
#include "sim/world/rare_branches.h"
#include "sim/world/recoveries.h"
#include "sim/world/recovery_points.h"
#include "sim/world/repairs.h"
#include "sim/world/retention.h"
#include "sim/world/settings.h"
#include "sim/world/settling.h"
#include "sim/world/silences.h"
#include "sim/world/stale_disks.h"
#include "sim/world/stores.h"
#include "sim/world/streams.h"
#include "sim/world/survey.h"
#include "sim/world/talk.h"
#include "sim/world/traffic.h"
#include "sim/world/transfers.h"
#include "sim/world/verifications.h"

namespace chasqui::sim {

struct Parts {
  explicit Parts(Course& of_run) : course(of_run) {}
  void happens(const Event& event);  // happens.cc: which event is whose

  Course& course;

  // Nodes, what they run on, and what passes between them.
  Nodes nodes{course, *this};
  ClusterTap cluster_tap{course, *this};
  Hardware hardware{course, *this};
  Processes processes{course, *this};
  Stores stores{course, *this};
  Operators operators{course, *this};
  Peers peers{course, *this};
  Silences silences{course, *this};
  Streams streams{course, *this};
  LateScans late_scans{course, *this};
  Blobs blobs{course, *this};
  Repairs repairs{course, *this};
  Identities identities{course, *this};
  StaleDisks stale_disks{course, *this};
  Retention retention{course, *this};
  Moves moves{course, *this};
  Backups backups{course, *this};
  Recoveries recoveries{course, *this};
  Continuation continuation{course, *this};
  Archives archives{course, *this};
  Verifications verifications{course, *this};
  RecoveryPoints recovery_points{course, *this};

  // People, their devices, and what passes between these and nodes.
  People people{course, *this};
  Devices devices{course, *this};
  Phones phones{course, *this};
  Connections connections{course, *this};
  Logins logins{course, *this};
  AccountCalls account_calls{course, *this};
  Talk talk{course, *this};
  Amendments amendments{course, *this};
  Groups groups{course, *this};
  Gates gates{course, *this};
  Calls calls{course, *this};
  Asks asks{course, *this};
  SettingsWorkload settings{course, *this};
  Transfers transfers{course, *this};
  Partings partings{course, *this};
  Hostiles hostiles{course, *this};
  HttpApi http_api{course, *this};

  // What the plan says, and who looks at what comes of it.
  Items items{course, *this};
  Outcomes outcomes{course, *this};
  Auditors auditors{course, *this};
  Survey survey{course, *this};
  Traffic traffic{course, *this};
  Settling settling{course, *this};
  Findings findings{course, *this};
  RareBranches rare_branches{course, *this};  // gone before any node is
};

}  // namespace chasqui::sim
