// The object store that the configuration names ([media]): its values. open_object_store.h goes there.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "runtime/config/config.h"
#include "runtime/config/s3_address.h"

namespace chasqui {

// What the values themselves say. Looks at no file and no system.
[[nodiscard]] absl::Status check_object_store(const Config& config);

// How all names of objects begin: "[PREFIX/]CLUSTER/". `cluster`: its 16 bytes.
[[nodiscard]] std::string object_names_begin(const Config& config, const std::string& cluster);

// Where --check-config writes its test objects: "[PREFIX/]checks/".
[[nodiscard]] std::string object_check_folder(const Config& config);

// Where clients reach the bucket; nullopt unless direct transfers are on.
[[nodiscard]] std::optional<S3Address> direct_address(const Config& config);

}  // namespace chasqui
