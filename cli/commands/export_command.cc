// export: all that the account holds, as JSON lines: what its owner shows and has set, the devices, and each
// conversation with all its messages. What one command prints elsewhere with --json is a line here.
#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands/api_client.h"
#include "cli/commands/chat_list.h"
#include "cli/commands/commands.h"
#include "cli/commands/file_command.h"
#include "cli/format/outcome.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/session.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

// Content that the user can no longer read becomes an error line. Any other error fails the export, as in the SDK.
bool is_inaccessible(const absl::Status& status) {
  return absl::IsPermissionDenied(status) || absl::IsNotFound(status);
}

struct ExportedFiles {
  std::uint64_t seq = 0;  // of the message
  MessageFiles source;
};

absl::Status download_files(const Options& options, const std::vector<ExportedFiles>& messages) {
  const absl::StatusOr<Home> home = Home::open(options.home);
  if (!home.ok()) return home.status();
  absl::StatusOr<FileTransfer> transfer = open_transfer(options, *home);
  if (!transfer.ok()) return transfer.status();
  for (const auto& [seq, source] : messages) {
    const std::string directory = absl::StrCat(options.out, "/", source.conversation.hex(), "/", seq);
    std::error_code error;
    std::filesystem::create_directories(directory, error);
    if (error || ::access(directory.c_str(), W_OK) != 0)
      return usage_error(absl::StrCat("cannot write to ", directory, ": pass another --files"));
    for (const client::Attachment& file : source.files) {
      const std::string path = free_path(directory, file.name());
      const absl::Status status = transfer->download(source.conversation, source.seq, file, path, nullptr);
      if (!status.ok() && !is_inaccessible(status)) return status;
      json::object line = status.ok() ? json::object{{"path", path}} : error_reply(0, status).at("error").as_object();
      line["conversation"] = source.conversation.hex();
      line["seq"] = seq;
      line["name"] = file.name();
      std::printf("%s\n", json::serialize(json::object{{status.ok() ? "file" : "error", line}}).c_str());
    }
  }
  return absl::OkStatus();
}

// A server without do-not-disturb has nothing to export.
absl::Status export_quiet_settings(const ApiClient& api) {
  const absl::StatusOr<json::object> quiet = api.call("GET", do_not_disturb_path);
  const absl::Status& status = quiet.status();
  if (absl::IsNotFound(status) || absl::IsUnimplemented(status) || absl::IsFailedPrecondition(status))
    return absl::OkStatus();
  if (quiet.ok() && (flag_at(*quiet, "is_quiet") || !objects_at(*quiet, "periods").empty()))
    print_json_line({{"quiet", *quiet}});
  return status;
}

absl::Status export_settings(const Options& options) {
  const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
  if (!api.ok()) return api.status();
  const absl::StatusOr<std::vector<ListedChat>> chats = fetch_chats(*api);
  if (!chats.ok()) return chats.status();
  for (const ListedChat& chat : *chats) {
    const bool has_flag = std::ranges::any_of(chat.settings, [](const auto& member) { return member.value() == true; });
    if (!has_flag && numbers_at(chat.settings, "starred").empty()) continue;
    print_json_line({{"chat", json::object{{"conversation", chat.id}, {"settings", chat.settings}}}});
  }
  return export_quiet_settings(*api);
}

class Exporter {
 public:
  // Attachments are listed in `files` unless it is null.
  Exporter(Session& session, std::vector<ExportedFiles>* files) : session_(session), files_(files) {}

  absl::Status run() {
    for (const char* kind : {"profile", "privacy", "devices"}) asks_.push_back({{kind, json::object()}});
    asks_.push_back({{"conversations", json::object()}});
    session_.channel().listen([this](const json::object& reply) { on_reply(reply); },
                              [this](const absl::Status& why) { session_.finish(why); });
    ask_next();
    return session_.run();
  }
  [[nodiscard]] std::uint64_t messages() const { return messages_; }
  // Always false with an older server, which has no HTTP API to ask.
  [[nodiscard]] bool has_chat_settings() const { return has_chat_settings_; }

 private:
  // Asks what is left to ask: first of the account, then one conversation after the other, each named
  // before its messages.
  void ask_next() {
    if (asks_.empty() && !conversations_.empty()) {
      const json::object conversation = std::move(conversations_.front());
      conversations_.pop_front();
      put({{"conversation", conversation}});
      asks_.push_back({{"history", json::object{{"conversation", string_at(conversation, "conversation")},
                                                {"after", 0},
                                                {"limit", std::uint64_t{1'000'000'000}}}}});
    }
    if (asks_.empty()) return session_.finish(absl::OkStatus());
    json::object request = std::move(asks_.front());
    asks_.pop_front();
    request["id"] = ++id_;
    session_.channel().request(std::move(request));
  }

  void on_reply(const json::object& reply) {
    if (id_of(reply) == 0) return session_.finish(error_of(reply));
    if (id_of(reply) != id_) return;
    session_.progress();
    // Of a conversation that the user may not read (any more) it says so, and the rest follows.
    if (const absl::Status why = error_of(reply); !why.ok()) {
      if (!is_inaccessible(why)) return session_.finish(why);
      put({{"error", *object_at(reply, "error")}});
      return ask_next();
    }
    for (const char* kind : {"profile", "privacy", "devices"}) {
      if (const json::object* answer = object_at(reply, kind)) return put({{kind, *answer}}), ask_next();
    }
    if (const json::object* message = object_at(reply, "message")) {
      ++messages_;
      if (files_ != nullptr) collect_files(*message);
      return put({{"message", *message}});
    }
    if (const json::value* all = reply.if_contains("conversations"); all != nullptr && all->is_array()) {
      has_chat_settings_ = flag_at(reply, "has_settings");
      if (!reply.contains("settings"))
        print_notice(
            "An older chasqui process is using this home, so the export omits any nicknames: close it, and export "
            "again.");
      for (const json::object& setting : objects_at(reply, "settings")) put({{"setting", setting}});
      for (const json::value& one : all->get_array()) {
        if (one.is_object()) conversations_.push_back(one.get_object());
      }
    }
    ask_next();
  }

  void collect_files(const json::object& message) {
    if (string_at(message, "about") == "edit") return;  // its message lists the same files
    MessageFiles source = files_of_message(message);
    for (client::Attachment& file : source.files) std::string().swap(*file.mutable_preview());
    if (!source.files.empty()) files_->push_back({number_at(message, "seq"), std::move(source)});
  }

  void put(const json::object& line) {
    std::printf("%s\n", json::serialize(line).c_str());
    if (std::ferror(stdout) != 0)
      session_.finish(absl::DataLossError("stdout cannot be written: the export is incomplete"));
  }

  Session& session_;
  std::vector<ExportedFiles>* files_;
  std::deque<json::object> asks_;
  std::deque<json::object> conversations_;
  std::uint64_t id_ = 0;
  std::uint64_t messages_ = 0;
  bool has_chat_settings_ = false;
};

}  // namespace

int run_export(const Options& options) {
  auto session = Session::open(options, Session::Holding::Any);
  absl::Status status = session.status();
  std::uint64_t messages = 0;
  if (status.ok()) {
    std::vector<ExportedFiles> files;
    Exporter exporter(**session, options.out.empty() ? nullptr : &files);
    status = exporter.run();
    messages = exporter.messages();
    session->reset();  // other commands can run during the downloads
    if (status.ok() && exporter.has_chat_settings()) status = export_settings(options);
    if (status.ok() && !files.empty()) status = download_files(options, files);
  }
  if (status.ok() && std::fflush(stdout) != 0)
    status = absl::DataLossError("stdout cannot be written: the export is incomplete");
  report(status);
  if (status.ok() && !options.json) {
    std::fprintf(stderr, "Exported %llu messages%s.\n", static_cast<unsigned long long>(messages),
                 options.out.empty() ? ". To include their attachments, pass --files DIR" : " with their attachments");
  }
  return exit_code(status);
}

}  // namespace chasqui::cli
