// The files that messages of this home wait for, on their way to the server: each in a thread of its own, since a file
// transfer blocks. The client core says which one is next, and keeps what comes of it (core/client/client.h,
// FileWanted).
//
// Where a file is found again is kept with its message, by its path: what is not there any more when its turn comes, or
// is another, is told then.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/client/client.h"
#include "net/client/server_list.h"
#include "proto/client.pb.h"

namespace chasqui::cli {

// A file that is to go with a message: what send_files() of the client core is given.
struct OfferedFile {
  std::string reference;          // what uploads.cc says in its head
  client::Attachment attachment;  // without its hash
  std::string warning;            // about location metadata, or empty
};
// Errors as of OutgoingFile::open().
// `previews_later`: when it is brought, of the one file of its message; else that is up to the caller.
[[nodiscard]] absl::StatusOr<OfferedFile> offer_file(const std::string& path, bool is_unchanged, bool previews_later);

struct UploadProgress {
  ConversationId conversation;
  OutboxSeq outbox_seq;
  std::string name;
  std::uint64_t done_bytes = 0;
  std::uint64_t of_bytes = 0;
  std::string trouble = {};  // not empty: it did not get there this time, and is tried again
  bool is_waiting = false;   // no bytes move, but work on the file continues
};

class Uploads {
 public:
  // Both are called on the io_context; the second one a few times a second while a file moves, or is read first.
  struct Owner {
    std::function<void(const client::FileWanted&, const absl::StatusOr<client::Attachment>&)> done;
    std::function<void(const UploadProgress&)> moved;
  };
  // `memory`: a file that remembers what was begun.
  Uploads(boost::asio::io_context& io, std::string memory, Owner owner);
  ~Uploads();
  Uploads(const Uploads&) = delete;
  Uploads& operator=(const Uploads&) = delete;

  void begin(const client::FileWanted& file, const net::ServerList& servers, const client::Credentials& me);
  // Nobody waits for it any more.
  void give_up(const ConversationId& conversation, OutboxSeq outbox_seq);
  // What was brought is on record: its upload need not be remembered any more.
  void forget(const client::FileWanted& file, const client::Attachment& brought);
  // Ends what is under way; it goes on where it stood in another life.
  void stop();

 private:
  struct Running;
  void tell_progress(const std::shared_ptr<Running>& running);
  void end(const std::shared_ptr<Running>& running, const absl::StatusOr<client::Attachment>& brought);

  boost::asio::io_context& io_;
  const std::string memory_;
  const Owner owner_;
  std::vector<std::shared_ptr<Running>> running_;
  std::string last_failed_;  // the reference of the last file, if its upload failed
};

}  // namespace chasqui::cli
