#include "runtime/backup/repository.h"

#include <algorithm>

#include "absl/strings/cord.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace chasqui::backup {
namespace {

constexpr const char* path_payload = "chasqui/backup-path";
constexpr const char* missing_payload = "chasqui/backup-missing";
constexpr const char* bundles_marker = "2";  // the marker of Layout::Segments is empty

}  // namespace

Fault fault_of(const absl::Status& damage) {
  return {std::string(damage.GetPayload(path_payload).value_or(absl::Cord())),
          damage.GetPayload(missing_payload).has_value()};
}

Repository Repository::folder(const std::string& name) const {
  Repository folder = *this;
  folder.prefix_ = name + "/";
  return folder;
}

Repository Repository::requiring(const std::string& path) const {
  Repository guarded = *this;
  guarded.marker_ = prefix_ + path;
  return guarded;
}

Repository Repository::with_read_ahead() const {
  Repository reading = *this;
  reading.reads_ahead_ = true;
  return reading;
}

Repository Repository::unchecked_history(const std::string& name) const {
  Repository history = folder(name);
  history.marker_ = "histories/" + name;
  return history;
}

absl::StatusOr<Repository> Repository::open_history(const std::string& name) const {
  CHASQUI_ASSIGN(marker, get("histories/" + name));
  if (!marker.empty() && marker != bundles_marker)
    return absl::FailedPreconditionError(absl::StrCat("the history ", name, " has a newer format: upgrade chasquid"));
  Repository history = unchecked_history(name);
  history.layout_ = marker.empty() ? Layout::Segments : Layout::Bundles;
  return history;
}

Repository Repository::unmarked_history(const std::string& name) const {
  Repository history = folder(name);
  history.layout_ = Layout::Bundles;
  return history;
}

absl::StatusOr<Repository> Repository::open_or_create_history(const std::string& name) const {
  CHASQUI_ASSIGN(names, histories());
  if (!std::ranges::binary_search(names, name)) CHASQUI_TRY(put_history_marker(name, Layout::Segments));
  return open_history(name);
}

absl::Status Repository::put_history_marker(const std::string& name, Layout layout) const {
  const std::string path = "histories/" + name;
  return layout == Layout::Segments ? put(path, "") : put_raw(path, seal(path, bundles_marker, key_, 2));
}

absl::Status Repository::put(const std::string& path, std::string_view content) const {
  return put_raw(path, seal_part(path, "", content));
}

absl::StatusOr<std::string> Repository::get(const std::string& path) const {
  CHASQUI_ASSIGN(object, get_raw(path));
  return unseal_part(path, "", std::move(object));
}

absl::Status Repository::check_marker() const {
  return marker_.empty() ? absl::OkStatus() : destination_->get(marker_, marker_).status();
}

std::string Repository::seal_part(const std::string& path, const std::string& suffix, std::string_view content) const {
  return seal(absl::StrCat(prefix_, path, suffix), content, key_);
}

absl::StatusOr<std::string> Repository::unseal_part(const std::string& path, const std::string& suffix,
                                                    std::string sealed) const {
  absl::StatusOr<std::string> content = unseal(absl::StrCat(prefix_, path, suffix), std::move(sealed), key_);
  if (absl::IsDataLoss(content.status())) return damaged({path, false});
  return content;
}

absl::Status Repository::put_raw(const std::string& path, const std::string& bytes) const {
  return destination_->put(prefix_ + path, bytes, marker_);
}

absl::StatusOr<std::string> Repository::get_raw(const std::string& path, std::uint64_t offset,
                                                std::uint64_t bytes) const {
  absl::StatusOr<std::string> object = bytes == 0 ? destination_->get(prefix_ + path, marker_)
                                                  : destination_->get_range(prefix_ + path, offset, bytes, marker_);
  if (absl::IsNotFound(object.status())) return damaged({path, true});
  if (absl::IsDataLoss(object.status())) return damaged({path, false});
  return object;
}

std::string Repository::file_name(const FileRef& file) const {
  // The plain hash would reveal whether an encrypted backup contains a known file.
  const std::string id = key_ ? std::string(view(blake2b_256(view(*key_), file.hash))) : file.hash;
  return absl::StrCat(file.stored_index, "-", absl::BytesToHexString(id.substr(0, 16)));
}

absl::Status Repository::damaged(const std::string& path, std::string_view how) const {
  const bool is_path = path.find(' ') == std::string::npos;  // or a description, if the object's name is unknown
  absl::Status status =
      absl::DataLossError(absl::StrCat("the backup file ", is_path ? prefix_ : "", path, " ", text(how)));
  status.SetPayload(path_payload, absl::Cord(path));
  return status;
}

absl::Status Repository::damaged(const Fault& fault) const {
  absl::Status status = damaged(fault.path, fault.is_missing ? "is missing" : "is truncated or altered");
  if (fault.is_missing) status.SetPayload(missing_payload, absl::Cord());
  return status;
}

}  // namespace chasqui::backup
