// Extends an exhaustive Survey to the attachments: a faulty one is a fault of each snapshot and extent that needs it.
#pragma once

#include "core/backup/survey.h"

namespace chasqui::backup {

// How a history is read.
struct HistoryAccess {
  Layout layout = Layout::Segments;
  FileNamer file_name;
  std::size_t batch_size = 1;  // how many shards or objects one operation covers
};

// `counted` has the shards whose attachments are left out, with their number of objects. A shard that the record of
// damage names is never left out.
Job survey_with_files(Lane& lane, const HistoryAccess& access, const Survey::Options& options, Inventory& inventory,
                      std::map<ShardId, std::uint64_t> counted = {});

// The inventory from which the commands compute the recovery point. It reaches back as far as that takes.
Job survey_restorable(Lane& lane, const HistoryAccess& access, Inventory& inventory);

}  // namespace chasqui::backup
