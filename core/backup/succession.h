// Decides whether a recovery or a restore may replace the cluster that has written a history.
//
// The replacement must be the only cluster that serves those users afterwards. The backup is the one place that all
// parties share, so it shows which nodes still run, and who else has already replaced the cluster.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/backup/names.h"
#include "core/identity/copies.h"
#include "proto/backup.pb.h"

namespace chasqui::backup {

using NewestHeads = std::map<std::uint64_t, format::StreamHead>;  // by node

// The folder of the destination, outside the history, that has a format::Successor for each replacement.
[[nodiscard]] std::string successors_folder(const std::string& history);

// The streams whose heads are among the catalog's `names`. Each node's newest stream precedes its older ones.
[[nodiscard]] std::vector<StreamName> streams_newest_first(const std::vector<std::string>& names);

// A running process replaces its head in every round.
[[nodiscard]] identity::Lease lease_of(const format::StreamHead& head);

// Tells the nodes that still write to the backup from those that have died, by reading their heads repeatedly.
class WriterWatch {
 public:
  struct Verdict {
    std::vector<std::uint64_t> running;
    std::vector<std::uint64_t> unknown;  // until their leases have expired
  };
  [[nodiscard]] Verdict observe(Now now, const NewestHeads& heads);

 private:
  std::map<std::uint64_t, identity::LeaseWatch> watches_;
};

// Whether `other` may serve beside `own`. `unfinished` has the IDs of the interrupted attempts that `own` repeats.
[[nodiscard]] bool is_rival(const format::Successor& own, const std::set<std::string>& unfinished,
                            const format::Successor& other);

// The heads of the nodes that were members when the history ended, and that have recorded their settings.
[[nodiscard]] NewestHeads last_members(NewestHeads heads);

}  // namespace chasqui::backup
