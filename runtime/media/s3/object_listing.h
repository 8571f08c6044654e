// Lists all pages of a prefix in an object store.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "runtime/media/s3/object_store.h"

namespace chasqui {

// It gets the name without the prefix, and the size if the store lists it. It returns false to end the listing.
using ObjectVisitor = std::function<bool(const std::string& name, std::optional<std::uint64_t> size_bytes)>;

// A store may return short or empty pages, for example while it skips deleted objects. Only the last page ends the
// listing. Returns Unimplemented if the store gives no usable continuation token, and otherwise the store's error.
[[nodiscard]] absl::Status list_objects(ObjectStore& store, const std::string& prefix, const ObjectVisitor& visit);

}  // namespace chasqui
