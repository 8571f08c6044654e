// Predicts which rows a command will read, so that they can be fetched from the disk before the command is applied.
//
// It covers the commands that every message causes: Send, Mark and Notify. A wrong prediction only costs time, because
// apply reads any other row synchronously.
#pragma once

#include <string>
#include <vector>
#include "core/base/ids.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

class Overlay;

// Loads the command's cached rows into `overlay`, and appends the keys of the others to `missing`. Some keys depend on
// the contents of other rows, so a second call may find more once these are cached. `command` may be malformed.
void load_read_set(ShardId shard, const log::Command& command, Overlay& overlay, std::vector<std::string>& missing);

}  // namespace chasqui::shard
