// `chasqui starred` prints the starred messages that the user can still read, chat by chat.
#include <deque>
#include <utility>

#include "cli/commands/ask_once.h"
#include "cli/commands/chat_list.h"
#include "cli/commands/commands.h"
#include "cli/commands/message_printer.h"
#include "cli/ipc/channel.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

struct Star {
  std::string conversation;
  std::uint64_t seq = 0;
};

absl::StatusOr<std::deque<Star>> fetch_stars(const Options& options) {
  const absl::StatusOr<std::string> only = options.who.empty() ? std::string() : resolve_conversation(options);
  if (!only.ok()) return only.status();
  const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
  if (!api.ok()) return api.status();
  const absl::StatusOr<std::vector<ListedChat>> chats = fetch_chats(*api);
  if (!chats.ok()) return chats.status();
  std::deque<Star> stars;
  for (const ListedChat& chat : *chats) {
    if (!only->empty() && chat.id != *only) continue;
    for (const std::uint64_t seq : numbers_at(chat.settings, "starred")) stars.push_back({chat.id, seq});
  }
  return stars;
}

// Fetches the messages through the device, so that they have the same format as in `history`.
class StarredReader {
 public:
  StarredReader(Session& session, const Options& options, std::deque<Star> stars)
      : session_(session), printer_(options), stars_(std::move(stars)) {}

  absl::Status run() {
    session_.channel().listen([this](const json::object& reply) { on_reply(reply); },
                              [this](const absl::Status& why) { session_.finish(why); });
    request_next();
    return session_.run();
  }

  [[nodiscard]] bool has_printed() const { return has_printed_; }

 private:
  void request_next() {
    if (const absl::Status written = flush_stdout(); !written.ok() || stars_.empty()) return session_.finish(written);
    current_ = std::move(stars_.front());
    stars_.pop_front();
    const json::object range{{"conversation", current_.conversation}, {"after", current_.seq - 1}, {"limit", 1}};
    session_.channel().request({{"id", ++request_id_}, {"history", range}});
  }

  void on_reply(const json::object& reply) {
    const absl::Status status = error_of(reply);
    if (!status.ok() && !absl::IsPermissionDenied(status) && !absl::IsNotFound(status)) return session_.finish(status);
    session_.progress();
    const json::object* message = object_at(reply, "message");
    if (message == nullptr) return request_next();
    const std::string kind = string_at(*message, "kind");
    if (number_at(*message, "seq") != current_.seq || kind == "deleted" || kind == "expired") return;
    printer_.print(*message);
    has_printed_ = true;
  }

  Session& session_;
  MessagePrinter printer_;
  std::deque<Star> stars_;
  Star current_;
  std::uint64_t request_id_ = 0;
  bool has_printed_ = false;
};

}  // namespace

int run_starred(const Options& options) {
  absl::StatusOr<std::deque<Star>> stars = fetch_stars(options);
  if (!stars.ok()) return finish_command(stars.status());
  const auto session = Session::open(options, Session::Holding::Any);
  if (!session.ok()) return finish_command(session.status());
  StarredReader reader(**session, options, *std::move(stars));
  const absl::Status status = reader.run();
  if (status.ok() && !reader.has_printed() && !options.json) print_notice("No starred messages.");
  return finish_command(status);
}

}  // namespace chasqui::cli
