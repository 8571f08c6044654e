// Files of messages: what `send --file` offers, and `save` fetches.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/args/options.h"
#include "cli/home/home.h"
#include "cli/media/file_transfer.h"

namespace chasqui::cli {

// The files of the options as "send_files" takes them (channel.h).
[[nodiscard]] absl::StatusOr<boost::json::array> offer_files(const Options& options);

// Brings the picture that the options name to their group; its hash.
[[nodiscard]] absl::StatusOr<std::string> bring_picture(const Options& options);
// Saves the one that the group has.
[[nodiscard]] absl::Status save_picture(const Options& options);

// Where a file of that name can be saved: nobody's name for one leads out of the folder, hides it, or takes another's
// place.
[[nodiscard]] std::string free_path(const std::string& folder, const std::string& wanted);

// Has the files of the message that the options forward known where it goes.
[[nodiscard]] absl::Status copy_files(const Options& options);

struct MessageFiles {
  ConversationId conversation;
  Seq seq;  // of the event that references the files: the message or its last edit
  std::vector<client::Attachment> files;
};
// `message` is a line of `history --json`.
[[nodiscard]] MessageFiles files_of_message(const boost::json::object& message);

[[nodiscard]] absl::StatusOr<FileTransfer> open_transfer(const Options& options, const Home& home);

}  // namespace chasqui::cli
