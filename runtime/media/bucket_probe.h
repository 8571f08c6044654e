// Tests what the server and its clients need from the attachments' bucket. Each function waits for the network.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "runtime/config/config.h"
#include "runtime/media/s3/object_store.h"

namespace chasqui {

struct BucketProbe {
  absl::Status store;       // of writing, reading and deleting an object
  absl::Status direct_url;  // Unavailable: it does not respond to this machine, although it might to clients.
  bool needs_md5 = false;   // The bucket refuses an upload without Content-MD5.
};

// Uses one small object, whose name begins with `prefix`.
[[nodiscard]] BucketProbe probe_bucket(const Config& config, ObjectStore& store, const std::string& prefix);

// For --check-config. It writes only outside the folders of clusters, and succeeds if no bucket is configured.
[[nodiscard]] absl::Status check_bucket(const Config& config);

}  // namespace chasqui
