#include "storage/uploads.h"

#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"

namespace chasqui::storage {
namespace {

constexpr std::size_t upload_id_bytes = 16;
constexpr std::size_t recent_max = 64;
constexpr char begin[] = "chasqui upload 1";

bool is_id(const std::string& id) {
  const auto is_digit = [](char c) {
    return absl::ascii_isdigit(static_cast<unsigned char>(c)) || (c >= 'a' && c <= 'f');
  };
  return id.size() == 2 * upload_id_bytes && std::ranges::all_of(id, is_digit);
}

absl::Status no_such_upload() {
  return absl::NotFoundError("the upload does not exist or has expired: start a new upload");
}

}  // namespace

absl::StatusOr<std::unique_ptr<Uploads>> Uploads::open(std::string directory, const BlobFiles& blobs) {
  if (absl::Status status = make_directory(directory); !status.ok()) return status;
  return std::unique_ptr<Uploads>(new Uploads(std::move(directory), blobs));
}

NodeId Uploads::holder_of(const std::string& id) {
  std::uint32_t holder = 0;
  return is_id(id) && absl::SimpleHexAtoi(id.substr(0, 2 * sizeof holder), &holder) ? NodeId(holder) : NodeId();
}

absl::StatusOr<std::string> Uploads::begin(const UploadAbout& about, NodeId holder) {
  if (absl::Status status = blobs_.room_for(about.size_bytes); !status.ok()) return status;
  std::string random(upload_id_bytes - sizeof(std::uint32_t), '\0');
  randombytes_buf(random.data(), random.size());
  std::string id = absl::StrCat(absl::Hex(static_cast<std::uint32_t>(holder.value()), absl::kZeroPad8),
                                absl::BytesToHexString(random));
  if (absl::Status status = set_about(id, about); !status.ok()) return status;
  return id;
}

absl::Status Uploads::set_about(const std::string& id, const UploadAbout& about) const {
  return write_file(directory_, id + ".about",
                    absl::StrCat(storage::begin, "\n", about.user.value(), "\n", about.conversation.hex(), "\n",
                                 about.size_bytes, "\n", absl::BytesToHexString(about.hash), "\n"));
}

absl::StatusOr<UploadAbout> Uploads::about(const std::string& id) const {
  if (!is_id(id)) return no_such_upload();
  const absl::StatusOr<std::string> bytes = read_file(path_of(id) + ".about", 4'096);
  if (!bytes.ok()) return no_such_upload();
  const std::vector<std::string> lines = absl::StrSplit(*bytes, '\n');
  UploadAbout about;
  std::uint64_t user = 0;
  const bool is_whole = lines.size() == 6 && lines[0] == storage::begin && absl::SimpleAtoi(lines[1], &user) &&
                        absl::SimpleAtoi(lines[3], &about.size_bytes);
  const auto conversation = is_whole ? ConversationId::from_hex(lines[2]) : std::nullopt;
  if (!conversation) return no_such_upload();
  about.user = UserId(user);
  about.conversation = *conversation;
  about.hash = absl::HexStringToBytes(lines[4]);
  return about;
}

void Uploads::remove(const std::string& id) {
  if (!is_id(id)) return;
  {
    const std::lock_guard lock(mutex_);
    if (const auto open = open_.find(id); open != open_.end()) std::erase(recent_, open->second.lock());
  }
  ::unlink((path_of(id) + ".about").c_str());
  ::unlink((path_of(id) + ".part").c_str());
}

std::uint64_t Uploads::sweep(std::time_t now) {
  {
    const std::lock_guard lock(mutex_);
    recent_.clear();
  }
  std::uint64_t removed = 0;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory_, ignored)) {
    struct stat info{};
    if (entry.is_directory(ignored)) continue;
    if (::lstat(entry.path().c_str(), &info) != 0 || info.st_mtime + kept_s > now) continue;
    struct stat part{};  // of an upload that is slow its bytes are younger than its beginning
    const std::string stem = path_of(entry.path().stem().string());
    if (::lstat((stem + ".part").c_str(), &part) == 0 && part.st_mtime + kept_s > now) continue;
    if (::unlink(entry.path().c_str()) == 0) ++removed;
  }
  return removed;
}

absl::StatusOr<std::shared_ptr<Uploads::Writing>> Uploads::write(const std::string& id) {
  if (!is_id(id)) return no_such_upload();
  std::shared_ptr<Writing::Part> part;
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(open_, [](const auto& entry) { return entry.second.expired(); });
    part = open_[id].lock();
    if (!part) open_[id] = part = std::make_shared<Writing::Part>();
    std::erase(recent_, part);
    recent_.push_back(part);
    if (recent_.size() > recent_max) recent_.pop_front();
  }
  const std::lock_guard lock(part->mutex);
  if (!part->blob) {
    auto blob = PartialBlob::open(path_of(id) + ".part");
    if (!blob.ok()) return blob.status();
    part->blob = *std::move(blob);
  }
  return std::shared_ptr<Writing>(new Writing(*this, id, part));
}

Uploads::Writing::Writing(Uploads& uploads, std::string id, std::shared_ptr<Part> part)
    : uploads_(uploads),
      id_(std::move(id)),
      part_(std::move(part)),
      turn_(++part_->turn),
      begun_(part_->blob->place()) {}

std::uint64_t Uploads::Writing::offset() const {
  const std::lock_guard lock(part_->mutex);
  return part_->blob->size_bytes();
}

absl::Status Uploads::Writing::append(std::string_view bytes) {
  const std::lock_guard lock(part_->mutex);
  if (part_->turn != turn_) return absl::AbortedError("another request has taken over this upload");
  if (absl::Status status = uploads_.blobs_.room_for(bytes.size()); !status.ok()) return status;
  return part_->blob->append(bytes);
}

absl::Status Uploads::Writing::take_back() {
  const std::lock_guard lock(part_->mutex);
  if (part_->turn != turn_) return absl::AbortedError("another request has taken over this upload");
  return part_->blob->back_to(begun_);
}

absl::StatusOr<std::string> Uploads::Writing::finish() {
  const std::lock_guard lock(part_->mutex);
  absl::StatusOr<UploadAbout> about = uploads_.about(id_);
  if (!about.ok()) return about.status();
  if (!about->hash.empty()) return about->hash;  // by a request before this one
  about->hash = part_->blob->hash();
  if (absl::Status status = uploads_.blobs_.keep(*part_->blob); !status.ok()) return status;
  if (absl::Status status = uploads_.set_about(id_, *about); !status.ok()) return status;
  const std::lock_guard all(uploads_.mutex_);
  std::erase(uploads_.recent_, part_);
  return about->hash;
}

}  // namespace chasqui::storage
