// A file's reference: "as it is " or "cleaned " (outgoing_file.h), with "previewed " before it if that is still to be
// done, and its path, escaped as in C where it is not UTF-8.
#include "cli/media/uploads.h"

#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/escaping.h"
#include "cli/format/printable.h"
#include "cli/media/file_transfer.h"
#include "cli/media/outgoing_file.h"
#include "cli/media/preview.h"
#include "core/base/text.h"

namespace chasqui::cli {
namespace {

constexpr std::string_view previewed = "previewed ";
constexpr std::string_view as_it_is = "as it is ";
constexpr std::string_view cleaned = "cleaned ";
constexpr Duration upload_patience =
    seconds(20);  // with a server at which nothing moves; then the client core asks again
constexpr auto told_again = std::chrono::milliseconds(250);

// In a thread of its own.
absl::StatusOr<client::Attachment> bring(FileTransfer& transfer, const client::FileWanted& file,
                                         const std::string& memory, const FileTransfer::Progress& progress) {
  std::string_view reference = file.reference;
  const bool previews = reference.starts_with(previewed);
  if (previews) reference.remove_prefix(previewed.size());
  const bool is_unchanged = reference.starts_with(as_it_is);
  std::string path;
  const std::size_t words = (is_unchanged ? as_it_is : cleaned).size();
  if (reference.size() < words || !absl::CUnescape(text(reference.substr(words)), &path)) {
    return absl::DataLossError("the path of the queued file was lost: send the file again");
  }
  const absl::StatusOr<OutgoingFile> outgoing = OutgoingFile::open(path, is_unchanged);
  if (!outgoing.ok()) return outgoing.status();
  const auto brought = transfer.upload(file.conversation, *outgoing, memory, progress);
  if (!brought.ok()) return brought.status();
  client::Attachment sent = file.attachment;  // with its preview, if it has one
  sent.set_hash(brought->hash());
  sent.set_size_bytes(brought->size_bytes());
  if (previews) (void)Previews(1).add(*outgoing, sent);
  return sent;
}

}  // namespace

absl::StatusOr<OfferedFile> offer_file(const std::string& path, bool is_unchanged, bool previews_later) {
  const absl::StatusOr<OutgoingFile> file = OutgoingFile::open(path, is_unchanged);
  if (!file.ok()) return file.status();
  std::error_code ignored;
  const std::string whole = std::filesystem::absolute(path, ignored).string();
  const std::string escaped = is_utf8(whole) ? absl::Utf8SafeCEscape(whole) : absl::CEscape(whole);
  std::string reference(previews_later ? previewed : "");
  reference += is_unchanged ? as_it_is : cleaned;
  return OfferedFile{reference + escaped, describe_file(*file), file->location_warning()};
}

struct Uploads::Running {
  Running(boost::asio::io_context& io, client::FileWanted wanted) : file(std::move(wanted)), timer(io) {}

  const client::FileWanted file;
  boost::asio::steady_timer timer;
  std::atomic<bool> is_stopped = false;
  std::atomic<bool> is_moving = false;   // else it is still being read
  std::atomic<bool> has_waited = false;  // since progress was last reported
  std::atomic<std::uint64_t> done_bytes = 0;
  bool is_retry = false;  // hashing the file again is no progress

  std::uint64_t told_bytes = 0;
  std::thread thread;
};

Uploads::Uploads(boost::asio::io_context& io, std::string memory, Owner owner)
    : io_(io), memory_(std::move(memory)), owner_(std::move(owner)) {}

Uploads::~Uploads() {
  stop();
}

void Uploads::stop() {
  for (const auto& running : running_) {
    running->is_stopped = true;
    running->timer.cancel();
  }
  for (const auto& running : std::exchange(running_, {})) running->thread.join();
}

void Uploads::begin(const client::FileWanted& file, const net::ServerList& servers, const client::Credentials& me) {
  const auto running = std::make_shared<Running>(io_, file);
  running->is_retry = file.reference == last_failed_;

  running_.push_back(running);
  // It all outlives the thread, which stop() waits for.
  const auto transfer = std::make_shared<FileTransfer>(servers, me, upload_patience, &running->is_stopped);
  transfer->on_waiting([&own = *running] { own.has_waited = true; });
  running->thread = std::thread([this, transfer, &own = *running, weak = std::weak_ptr<Running>(running)] {
    const auto progress = [&own](std::uint64_t done, std::uint64_t) {
      own.done_bytes = done;
      own.is_moving = true;
    };
    boost::asio::post(io_, [this, weak, brought = bring(*transfer, own.file, memory_, progress)] {
      if (const auto still = weak.lock()) end(still, brought);
    });
  });
  tell_progress(running);
}

void Uploads::end(const std::shared_ptr<Running>& running, const absl::StatusOr<client::Attachment>& brought) {
  running->timer.cancel();
  running->thread.join();
  std::erase(running_, running);
  last_failed_ = brought.ok() ? "" : running->file.reference;

  owner_.done(running->file, brought);
}

void Uploads::tell_progress(const std::shared_ptr<Running>& running) {
  running->timer.expires_after(told_again);
  running->timer.async_wait([this, weak = std::weak_ptr<Running>(running)](boost::system::error_code error) {
    const std::shared_ptr<Running> still = weak.lock();
    if (error || still == nullptr || still->is_stopped) return;
    const std::uint64_t done = still->done_bytes;
    const bool has_changed = done != std::exchange(still->told_bytes, done);
    // A retry that has sent nothing only waits for the same work again, which must not postpone a timeout forever.
    const bool is_waiting = still->has_waited.exchange(false) && (done > 0 || !still->is_retry);
    if (is_waiting || (still->is_moving ? has_changed && done > 0 : !still->is_retry)) {
      const client::FileWanted& file = still->file;
      owner_.moved({file.conversation, file.outbox_seq, file.attachment.name(), done, file.attachment.size_bytes(), "",
                    is_waiting});
    }
    tell_progress(still);
  });
}

void Uploads::give_up(const ConversationId& conversation, OutboxSeq outbox_seq) {
  for (const auto& running : running_) {
    const client::FileWanted& file = running->file;
    if (file.conversation == conversation && file.outbox_seq == outbox_seq) running->is_stopped = true;
  }
}

void Uploads::forget(const client::FileWanted& file, const client::Attachment& brought) {
  forget_upload(memory_, file.conversation, brought.hash());
}

}  // namespace chasqui::cli
