// Predicts which rows a command will read, so that they can be fetched from the disk before the command is applied.
//
// The commands that every message causes (Send, Mark and Notify) rely on the prediction alone, because it is cheap. The
// rows of rarer commands are found by a dry run (Machine::find_uncached_in_entry), which is exact but stops at the
// first uncached row. Such a command needs a prediction only if it reads many rows, or if its leader waits for them
// before it proposes the command. A wrong prediction only costs time, because apply reads any other row synchronously.
#pragma once

#include <string>
#include <vector>
#include "core/base/ids.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

class Overlay;

// Appends the keys of the command's uncached rows to `missing`, and may load the others into `overlay`. Some keys
// depend on the contents of other rows, so a second call may find more once these are cached. `command` may be
// malformed.
void load_read_set(ShardId shard, ShardCount shards, const log::Command& command, Overlay& overlay,
                   std::vector<std::string>& missing);

// Returns true unless the command is an ordinary part of a message's path. A new kind of command gets a dry run.
[[nodiscard]] bool needs_dry_run(const log::Command& command);

// The device that a session's request about its account's devices refers to.
struct NamedDevice {
  UserId user;  // 0 for any other command
  DeviceId device;
};
[[nodiscard]] NamedDevice named_device(const log::Command& command);

}  // namespace chasqui::shard
