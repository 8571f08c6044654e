#include "runtime/media/stored_object.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/running_digest.h"
#include "runtime/base/status_macros.h"
#include "runtime/media/s3/object_listing.h"
#include "storage/partial_blob.h"

namespace chasqui {
namespace {

absl::Status read_stored_object(ObjectStore& store, const StoredObject& object, const PayForBytes& pay) {
  constexpr std::uint64_t chunk_bytes = 4 << 20;
  absl::Status damaged = absl::DataLossError(absl::StrCat("the object ", object.name, " is damaged"));
  for (const auto& [name, size_bytes] : object.sizes_by_name()) {
    CHASQUI_ASSIGN(seen, store.look(name));
    if (seen.size_bytes != size_bytes) return damaged;
  }
  const std::uint64_t file_bytes = object.row.size_bytes;
  const std::uint64_t sums_bytes = storage::BlobSums::text_bytes(file_bytes);
  CHASQUI_ASSIGN(sums_text, object.is_direct() ? store.get(object.name + ".sums", 0, sums_bytes)
                                               : store.get(object.name, file_bytes, sums_bytes));
  const absl::StatusOr<storage::BlobSums> sums = storage::BlobSums::parse(sums_text);
  if (!sums.ok() || sums->size_bytes != file_bytes) return damaged;
  storage::BlobDigest digest;
  while (digest.size_bytes < file_bytes) {
    CHASQUI_ASSIGN(chunk,
                   store.get(object.name, digest.size_bytes, std::min(chunk_bytes, file_bytes - digest.size_bytes)));
    if (!sums->fit(digest.size_bytes, chunk)) return damaged;
    digest.add(chunk);
    if (!pay(chunk.size())) return absl::CancelledError("the server is shutting down");
  }
  return digest.hash() == object.row.hash ? absl::OkStatus() : damaged;
}

}  // namespace

std::map<std::string, std::uint64_t> StoredObject::sizes_by_name() const {
  const std::uint64_t sums_bytes = storage::BlobSums::text_bytes(row.size_bytes);
  if (is_direct()) return {{name, row.size_bytes}, {name + ".sums", sums_bytes}};
  return {{name, row.size_bytes + sums_bytes}};
}

absl::Status subtract_listing(ObjectStore& store, const std::string& prefix,
                              std::map<std::string, std::uint64_t>& expected) {
  const absl::Status status =
      list_objects(store, prefix, [&](const std::string& name, std::optional<std::uint64_t> size_bytes) {
        const auto found = expected.find(prefix + name);
        if (found != expected.end() && size_bytes.value_or(found->second) == found->second) expected.erase(found);
        return true;
      });
  return absl::IsDataLoss(status) ? absl::UnavailableError(status.message()) : status;
}

// A proxy in front of a store that is down can respond with 404 or a page of its own, but not with a listing.
absl::Status inspect_object(ObjectStore& store, const StoredObject& object, const PayForBytes& pay) {
  absl::Status status;
  for (int reads = 0; reads < 2; ++reads) {
    status = read_stored_object(store, object, pay);
    if (!absl::IsNotFound(status) && !absl::IsDataLoss(status)) return status;
    std::map<std::string, std::uint64_t> unlisted = object.sizes_by_name();
    CHASQUI_TRY(subtract_listing(store, object.name, unlisted));
    if (absl::IsNotFound(status) && unlisted.empty())
      return absl::UnavailableError(absl::StrCat("the object store lists ", object.name, ", but does not return it"));
  }
  return absl::DataLossError(
      absl::StrCat("the object ", object.name, absl::IsNotFound(status) ? " is missing" : " is damaged"));
}

absl::Status rewrite_object(const FileStore& files, const StoredObject& object,
                            const std::function<absl::Status(const FileSink&)>& read) {
  const std::string path = files.pulled + "/rewritten";
  ::unlink(path.c_str());
  CHASQUI_ASSIGN(copy, storage::PartialBlob::open(path));
  storage::Fd descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  ::unlink(path.c_str());  // Both descriptors keep the file, so even a crash leaves nothing behind.

  RunningDigest sha256(EVP_sha256());
  RunningDigest md5(EVP_md5());
  const FileSink append = [&](std::string_view bytes) {
    CHASQUI_TRY(files.blobs->room_for(bytes.size()));
    sha256.add(bytes);
    md5.add(bytes);
    return copy->append(bytes);
  };
  CHASQUI_TRY(read(append));
  if (copy->hash() != object.row.hash) return absl::DataLossError("the backup's copy does not match the file's hash");
  const std::string sums = copy->sums().text();
  if (!object.is_direct()) CHASQUI_TRY(append(sums));

  const storage::BlobReader reader(std::move(descriptor), path, copy->sums());
  const auto read_copy = [&reader](std::uint64_t offset, std::uint64_t bytes) { return reader.read(offset, bytes); };
  ObjectStore& store = files.objects->store();
  CHASQUI_TRY(store.put(object.name, {copy->size_bytes(), sha256.end(), md5.end(), read_copy}));
  return object.is_direct() ? store.put(object.name + ".sums", object_of(sums)) : absl::OkStatus();
}

}  // namespace chasqui
