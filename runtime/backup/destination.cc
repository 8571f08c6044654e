#include "runtime/backup/destination.h"

#include <unistd.h>
#include <algorithm>
#include <array>
#include <functional>
#include <mutex>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "runtime/backup/directory_destination.h"
#include "runtime/backup/envelope.h"
#include "runtime/base/status_macros.h"
#include "runtime/config/object_config.h"
#include "runtime/media/s3/object_listing.h"
#include "runtime/media/s3/open_object_store.h"
#include "storage/durable_file.h"

namespace chasqui::backup {
namespace {

constexpr std::uint64_t sealed_bytes_max = 2 * object_bytes_max;

// The S3 client's messages name the settings for attachments.
absl::Status about_backup(const absl::Status& status) {
  return {status.code(),
          absl::StrReplaceAll(status.message(), {{"media.object_store_keys", "backup.s3_keys (--s3-keys)"},
                                                 {"media.object_store_ca", "backup.s3_ca (--s3-ca)"},
                                                 {"media.object_store_proxy", "backup.s3_proxy (--s3-proxy)"},
                                                 {"media.object_store_region", "backup.s3_region (--s3-region)"},
                                                 {"media.object_store_prefix", "the backup folder"},
                                                 {"media.object_store", "the backup destination"}})};
}

class S3Destination final : public Destination {
 public:
  S3Destination(std::unique_ptr<ObjectStore> store, std::string prefix)
      : store_(std::move(store)), prefix_(std::move(prefix)) {}

  absl::Status put(const std::string& name, const std::string& bytes, const std::string& /*required*/) override {
    return about_bucket(store_->put(prefix_ + name, object_of(bytes)));
  }

  absl::StatusOr<std::string> get(const std::string& name, const std::string& required) override {
    return read(required, [&] { return store_->get_all(prefix_ + name, sealed_bytes_max); });
  }

  absl::StatusOr<std::string> get_range(const std::string& name, std::uint64_t offset, std::uint64_t bytes,
                                        const std::string& required) override {
    CHASQUI_TRY(check_range(name, offset, bytes));
    return read(required, [&] { return store_->get(prefix_ + name, offset, bytes); });
  }

  // A valid listing can only come from the bucket, so it needs no further proof.
  absl::StatusOr<std::vector<std::string>> list(const std::string& folder, const std::string& /*required*/) override {
    const std::string prefix = prefix_ + folder;
    std::vector<std::string> names;
    const absl::Status status = list_objects(*store_, prefix, [&](const std::string& name, auto) {
      if (!name.empty() && !name.ends_with('/')) names.push_back(name);
      return true;
    });
    if (absl::IsUnimplemented(status)) return absl::FailedPreconditionError(status.message());
    CHASQUI_TRY(about_bucket(status));
    std::ranges::sort(names);
    return names;
  }

  absl::Status remove(const std::string& name, const std::string& /*required*/) override {
    return about_backup(store_->remove(prefix_ + name));
  }
  void cancel() override { store_->stop(); }

 private:
  // A gateway whose store is away may respond to every request with 404.
  [[nodiscard]] static absl::Status about_bucket(const absl::Status& status) {
    if (!absl::IsNotFound(status)) return about_backup(status);
    return absl::UnavailableError(
        "the backup destination returned HTTP 404 for the backup as a whole: check its URL, and that the store is "
        "running");
  }
  [[nodiscard]] absl::StatusOr<std::string> read(const std::string& required,
                                                 const std::function<absl::StatusOr<std::string>()>& request) {
    absl::StatusOr<std::string> bytes = request();
    if (absl::IsNotFound(bytes.status()) && !required.empty()) {
      CHASQUI_TRY(about_bucket(store_->get_all(prefix_ + required, sealed_bytes_max).status()));
      bytes = request();
    }
    CHASQUI_TRY(about_backup(bytes.status()));
    return bytes;
  }

  const std::unique_ptr<ObjectStore> store_;
  const std::string prefix_;
};

class CopyingDestination final : public Destination {
 public:
  CopyingDestination(std::shared_ptr<Destination> remote, std::string directory)
      : remote_(std::move(remote)), directory_(std::move(directory)) {}

  absl::StatusOr<std::string> get(const std::string& name, const std::string& required) override {
    const std::string path = name.substr(name.find('/') + 1);  // within its history
    // Only these never change.
    if (!path.starts_with("rows/") && !path.starts_with("archive/") && !path.starts_with("log/"))
      return remote_->get(name, required);
    const std::lock_guard lock(locks_.at(xxh3_64(name) % locks_.size()));
    absl::StatusOr<std::string> copy = storage::read_file(directory_ + "/" + copy_name(name), sealed_bytes_max);
    if (!absl::IsNotFound(copy.status())) return copy;
    CHASQUI_ASSIGN(bytes, remote_->get(name, required));
    CHASQUI_TRY(storage::write_file(directory_, copy_name(name), bytes));
    return std::move(bytes);
  }

  absl::StatusOr<std::string> get_range(const std::string& name, std::uint64_t offset, std::uint64_t bytes,
                                        const std::string& required) override {
    const std::string path = directory_ + "/" + copy_name(name);
    if (::access(path.c_str(), F_OK) != 0) CHASQUI_TRY(get(name, required).status());
    return open_directory(directory_, false)->get_range(copy_name(name), offset, bytes, "");
  }

  absl::Status put(const std::string& name, const std::string& bytes, const std::string& required) override {
    return remote_->put(name, bytes, required);
  }
  absl::StatusOr<std::vector<std::string>> list(const std::string& folder, const std::string& required) override {
    return remote_->list(folder, required);
  }
  absl::Status remove(const std::string& name, const std::string& required) override {
    return remote_->remove(name, required);
  }

 private:
  [[nodiscard]] static std::string copy_name(const std::string& name) {
    return absl::BytesToHexString(text(view(blake2b_256(name))));
  }

  const std::shared_ptr<Destination> remote_;
  const std::string directory_;
  std::array<std::mutex, 256> locks_;
};

}  // namespace

absl::Status Destination::check_range(const std::string& name, std::uint64_t offset, std::uint64_t bytes) {
  if (offset <= sealed_bytes_max && bytes <= sealed_bytes_max) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the backup file ", name, " is altered: it is too large"));
}

std::shared_ptr<Destination> with_local_copies(std::shared_ptr<Destination> remote, const std::string& directory) {
  return std::make_shared<CopyingDestination>(std::move(remote), directory);
}

absl::StatusOr<std::shared_ptr<Destination>> Destination::open(const Location& location) {
  if (location.url.empty())
    return absl::InvalidArgumentError("the backup destination is empty: name a directory or an S3 URL");
  if (!location.is_s3()) return open_directory(location.url, location.patience.retry_budget.count() > 0);
  const std::vector<std::string> parts =
      absl::StrSplit(absl::StripAsciiWhitespace(location.url), '/', absl::SkipEmpty());
  if (parts.size() < 3) {
    return absl::InvalidArgumentError(
        "the backup destination names no bucket: use https://HOST/BUCKET or https://HOST/BUCKET/FOLDER");
  }
  Config config;
  config.object_store = absl::StrCat(parts[0], "//", parts[1], "/", parts[2]);
  for (std::size_t i = 3; i < parts.size(); ++i) absl::StrAppend(&config.object_store_prefix, parts[i], "/");
  config.object_store_keys = location.s3_keys;
  config.object_store_ca = location.s3_ca;
  config.object_store_proxy = location.s3_proxy;
  config.object_store_region = location.s3_region;
  CHASQUI_TRY(about_backup(check_object_store(config)));
  auto store = open_object_store(config, location.patience);
  CHASQUI_TRY(about_backup(store.status()));
  return std::make_shared<S3Destination>(*std::move(store), config.object_store_prefix);
}

}  // namespace chasqui::backup
