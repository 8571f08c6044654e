// export: all that the account holds, as JSON lines: what its owner shows and has set, the devices, and each
// conversation with all its messages. What one command prints elsewhere with --json is a line here.
#include <boost/json.hpp>
#include <cstdio>
#include <deque>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/commands/commands.h"
#include "cli/format/outcome.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/session.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

class Exporter {
 public:
  explicit Exporter(Session& session) : session_(session) {}

  absl::Status run() {
    for (const char* kind : {"profile", "privacy", "devices"}) asks_.push_back({{kind, json::object()}});
    asks_.push_back({{"conversations", json::object()}});
    session_.channel().listen([this](const json::object& reply) { on_reply(reply); },
                              [this](const absl::Status& why) { session_.finish(why); });
    ask_next();
    return session_.run();
  }
  [[nodiscard]] std::uint64_t messages() const { return messages_; }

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
    if (id_of(reply) != id_) return;
    session_.progress();
    // Of a conversation that the user may not read (any more) it says so, and the rest follows.
    if (const absl::Status why = error_of(reply); !why.ok()) {
      if (exit_code(why) != exit_refused) return session_.finish(why);
      put({{"error", *object_at(reply, "error")}});
      return ask_next();
    }
    for (const char* kind : {"profile", "privacy", "devices"}) {
      if (const json::object* answer = object_at(reply, kind)) return put({{kind, *answer}}), ask_next();
    }
    if (const json::object* message = object_at(reply, "message")) {
      ++messages_;
      return put({{"message", *message}});
    }
    if (const json::value* all = reply.if_contains("conversations"); all != nullptr && all->is_array()) {
      for (const json::value& one : all->get_array()) {
        if (one.is_object()) conversations_.push_back(one.get_object());
      }
    }
    ask_next();
  }

  void put(const json::object& line) {
    std::printf("%s\n", json::serialize(line).c_str());
    if (std::ferror(stdout) != 0)
      session_.finish(absl::DataLossError("stdout cannot be written: the export is incomplete"));
  }

  Session& session_;
  std::deque<json::object> asks_;
  std::deque<json::object> conversations_;
  std::uint64_t id_ = 0;
  std::uint64_t messages_ = 0;
};

}  // namespace

int run_export(const Options& options) {
  auto session = Session::open(options, Session::Holding::Any);
  absl::Status status = session.status();
  std::uint64_t messages = 0;
  if (status.ok()) {
    Exporter exporter(**session);
    status = exporter.run();
    messages = exporter.messages();
  }
  if (status.ok() && std::fflush(stdout) != 0)
    status = absl::DataLossError("stdout cannot be written: the export is incomplete");
  report(status);
  if (status.ok() && !options.json) {
    std::fprintf(stderr, "Exported %llu messages. To download their attachments, run `chasqui save`.\n",
                 static_cast<unsigned long long>(messages));
  }
  return exit_code(status);
}

}  // namespace chasqui::cli
