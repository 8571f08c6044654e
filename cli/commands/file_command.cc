// save WHO SEQ: the home is asked where, and let go while bytes travel; so for what a forwarded message names. And what
// send --file gives the home's holder, who brings it.
#include "cli/commands/file_command.h"

#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/ask_once.h"
#include "cli/commands/attachment_input.h"
#include "cli/commands/commands.h"
#include "cli/format/content_json.h"
#include "cli/format/event_text.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/home/credentials.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/session.h"
#include "cli/media/file_transfer.h"
#include "cli/media/outgoing_file.h"
#include "cli/media/preview.h"
#include "cli/media/uploads.h"
#include "cli/terminal/progress_line.h"
#include "core/base/bounds.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

absl::StatusOr<ConversationId> ask_place(const Options& options, const std::string& who) {
  const absl::StatusOr<json::object> place = ask_for(options, {{"place", json::object{{"who", who}}}}, "place");
  if (!place.ok()) return place.status();
  const auto conversation = ConversationId::from_hex(string_at(*place, "conversation"));
  if (!conversation)
    return absl::InternalError(
        "the chasqui process using this client data directory returned no conversation: close it and try again");
  return *conversation;
}

absl::StatusOr<MessageFiles> find_files(const Options& options) {
  const json::object request{{"who", options.who}, {"after", options.seq - 1}, {"limit", 1}};
  absl::StatusOr<json::object> message = ask_for(options, {{"history", request}}, "message");
  if (!message.ok()) return message.status();
  return number_at(*message, "seq") == options.seq ? files_of_message(*message) : MessageFiles();
}

absl::Status save(const Options& options) {
  const absl::StatusOr<Home> home = Home::open(options.home);
  if (!home.ok()) return home.status();
  const absl::StatusOr<MessageFiles> found = find_files(options);
  if (!found.ok()) return found.status();
  if (found->files.empty()) return absl::NotFoundError(absl::StrCat("message ", options.seq, " has no file attached"));
  absl::StatusOr<FileTransfer> transfer = open_transfer(options, *home);
  if (!transfer.ok()) return transfer.status();
  const std::string folder = options.out.empty() ? "." : options.out;
  for (const client::Attachment& file : found->files) {
    const std::string path = free_path(folder, file.name());
    ProgressLine line(options);
    const auto progress = [&line, &file](std::uint64_t done, std::uint64_t of) { line.show(file.name(), done, of); };
    if (absl::Status status = transfer->download(found->conversation, found->seq, file, path, progress); !status.ok())
      return status;
    if (options.json) {
      std::printf("%s\n", json::serialize(json::object{{"path", path}, {"size", file.size_bytes()}}).c_str());
    } else {
      std::printf("%s\n", printable(path, " ").c_str());
    }
  }
  return std::fflush(stdout) == 0 ? absl::OkStatus() : absl::DataLossError("stdout cannot be written");
}

}  // namespace

absl::StatusOr<FileTransfer> open_transfer(const Options& options, const Home& home) {
  const absl::StatusOr<Login> login = read_login(home);
  if (!login.ok()) return login.status();
  auto servers = choose_server(options, login->server, authority_of(home, *login));
  if (!servers.ok()) return servers.status();
  return FileTransfer(*std::move(servers), login->credentials, seconds(options.timeout_s));
}

MessageFiles files_of_message(const json::object& message) {
  // What it says since an edit is named by that.
  const bool is_edited = message.contains("now");
  const Seq seq(number_at(message, is_edited ? "edited_by" : "seq"));
  const json::object said = corrected(message);
  const auto conversation = ConversationId::from_hex(string_at(said, "conversation"));
  const absl::StatusOr<client::Payload> payload = payload_of(said);
  if (!conversation || !payload.ok()) return MessageFiles();
  const auto& files = payload->files().attachments();
  return MessageFiles{*conversation, seq, {files.begin(), files.end()}};
}

std::string free_path(const std::string& folder, const std::string& wanted) {
  std::string name = printable(wanted, " ");
  for (char& letter : name) {
    if (letter == '/') letter = '_';
  }
  if (name.empty()) name = "file";
  if (name.front() == '.') name.front() = '_';
  const std::size_t dot = name.find_last_of('.');
  std::string stem = name.substr(0, dot);
  const std::string end = dot == std::string::npos ? "" : name.substr(dot);
  // Leave room for a counter within the file system's limit of 255 bytes.
  while (!stem.empty() && (stem.size() + end.size() > 245 || !is_utf8(stem))) stem.pop_back();
  std::string path = folder + "/" + name;
  std::error_code ignored;
  for (int i = 2; std::filesystem::exists(std::filesystem::symlink_status(path, ignored)); ++i)
    path = absl::StrCat(folder, "/", stem, " (", i, ")", end);
  return path;
}

absl::Status copy_files(const Options& options) {
  const absl::StatusOr<MessageFiles> found = find_files(options);
  if (!found.ok()) return found.status();
  if (found->files.empty()) return absl::OkStatus();
  const absl::StatusOr<Home> home = Home::open(options.home);
  if (!home.ok()) return home.status();
  const absl::StatusOr<ConversationId> to = ask_place(options, options.to);
  if (!to.ok()) return to.status();
  absl::StatusOr<FileTransfer> transfer = open_transfer(options, *home);
  if (!transfer.ok()) return transfer.status();
  for (const client::Attachment& file : found->files) {
    if (absl::Status status = transfer->copy(found->conversation, found->seq, file, *to); !status.ok()) return status;
    client::Attachment small;
    small.set_hash(file.rendition().hash());
    // Without it, readers show the original.
    if (file.has_rendition()) transfer->copy(found->conversation, found->seq, small, *to).IgnoreError();
  }
  return absl::OkStatus();
}

absl::StatusOr<json::array> offer_files(const Options& options) {
  json::array files;
  Previews previews(options.files.size());
  const bool is_unchanged = options.is_unchanged;
  const bool is_watched = !options.json && ::isatty(STDERR_FILENO) == 1;
  for (const std::string& path : options.files) {
    absl::StatusOr<OfferedFile> offered = offer_file(path, is_unchanged, false);
    if (!offered.ok()) return offered.status();
    const absl::StatusOr<OutgoingFile> outgoing = OutgoingFile::open(path, is_unchanged);
    if (!outgoing.ok()) return outgoing.status();
    if (absl::Status status = confirm_location_risk(options, *outgoing); !status.ok()) return status;
    if (const absl::Status status = previews.add(*outgoing, offered->attachment); !status.ok() && is_watched) {
      std::fprintf(stderr, "chasqui: %s is sent without a preview: %s\n", printable(path, " ").c_str(),
                   std::string(status.message()).c_str());
    }
    json::object file = file_object(offered->attachment);
    file["reference"] = offered->reference;
    files.push_back(std::move(file));
  }
  return files;
}

absl::StatusOr<std::string> bring_picture(const Options& options) {
  const absl::StatusOr<Home> home = Home::open(options.home);
  if (!home.ok()) return home.status();
  const absl::StatusOr<OutgoingFile> outgoing = OutgoingFile::open(options.group.text, options.is_unchanged);
  if (!outgoing.ok()) return outgoing.status();
  if (absl::Status status = confirm_location_risk(options, *outgoing); !status.ok()) return status;
  const absl::StatusOr<ConversationId> group = ask_place(options, options.group.group);
  if (!group.ok()) return group.status();
  absl::StatusOr<FileTransfer> transfer = open_transfer(options, *home);
  if (!transfer.ok()) return transfer.status();
  ProgressLine line(options);
  const auto progress = [&](std::uint64_t done, std::uint64_t of) { line.show(options.group.text, done, of); };
  const std::string memory = home->path("uploads.json");
  const absl::StatusOr<client::Attachment> picture = transfer->upload(*group, *outgoing, memory, progress);
  if (!picture.ok()) return picture.status();
  forget_upload(memory, *group, picture->hash());
  return to_hex(picture->hash());
}

absl::Status save_picture(const Options& options) {
  const absl::StatusOr<Home> home = Home::open(options.home);
  if (!home.ok()) return home.status();
  const json::object request{{"action", "show"}, {"group", options.group.group}};
  const absl::StatusOr<json::object> group = ask_for(options, {{"group", request}}, "group");
  if (!group.ok()) return group.status();
  const auto conversation = ConversationId::from_hex(string_at(*group, "conversation"));
  const std::string hash = absl::HexStringToBytes(string_at(*group, "picture"));
  if (!conversation || hash.size() != bounds::digest_bytes) return absl::NotFoundError("this group has no picture");
  absl::StatusOr<FileTransfer> transfer = open_transfer(options, *home);
  if (!transfer.ok()) return transfer.status();
  client::Attachment picture;
  picture.set_hash(hash);
  picture.set_size_bytes(~std::uint64_t{0});  // not said
  picture.set_name(string_at(*group, "title"));
  const std::string path = free_path(options.out, picture.name());
  if (absl::Status status = transfer->download(*conversation, Seq(), picture, path, nullptr); !status.ok())
    return status;
  const json::object saved{{"path", path}};
  std::printf("%s\n", options.json ? json::serialize(saved).c_str() : printable(path, " ").c_str());
  return absl::OkStatus();
}

int run_save(const Options& options) {
  const absl::Status status = save(options);
  report(status);
  return exit_code(status);
}

}  // namespace chasqui::cli
