// The object store that the configuration names ([media]): its values. open_object_store.h goes there.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "runtime/config/config.h"

namespace chasqui {

// What the values themselves say. Looks at no file and no system.
[[nodiscard]] absl::Status check_object_store(const Config& config);

// How all names of objects begin: "[PREFIX/]CLUSTER/". `cluster`: its 16 bytes.
[[nodiscard]] std::string object_names_begin(const Config& config, const std::string& cluster);

}  // namespace chasqui
