// history and inbox: both print messages, as lines or as JSON objects. The inbox marks as shown only what has reached
// stdout.
#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/commands/commands.h"
#include "cli/commands/message_printer.h"
#include "cli/format/outcome.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/session.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
constexpr std::uint64_t list_id = 1;
constexpr std::uint64_t finish_id = 2;

class Reader {
 public:
  Reader(Session& session, const Options& options) : session_(session), options_(options), printer_(options) {}

  int run(json::object request) {
    session_.channel().listen([this](const json::object& reply) { on_reply(reply); },
                              [this](const absl::Status& why) { session_.finish(why); });
    request["id"] = list_id;
    session_.channel().request(std::move(request));
    const absl::Status status = session_.run();
    report(status);
    return exit_code(status);
  }

  // Ctrl-C ends an inbox that follows: what was printed is told, then it is done.
  void stop() {
    follows_ = false;
    session_.progress();
    finish();
  }
  void follow() {
    follows_ = true;
    session_.no_timeout();
  }

 private:
  void on_reply(const json::object& reply) {
    if (const absl::Status status = error_of(reply); !status.ok()) return session_.finish(status);
    if (!follows_) session_.progress();
    if (const json::object* message = object_at(reply, "message")) {
      printer_.print(*message);
      note(*message);
    } else if (const json::object* skip = object_at(reply, "skip")) {
      note(*skip);
    } else if (id_of(reply) == list_id) {
      finish();
    } else if (id_of(reply) == finish_id) {
      session_.finish(absl::OkStatus());
    }
    if (follows_) tell_shown();
  }

  void note(const json::object& place) {
    std::uint64_t& seq = printed_[string_at(place, "conversation")];
    seq = std::max(seq, number_at(place, "seq"));
  }

  void finish() {
    tell_shown();
    if (!session_.is_finished()) session_.channel().request({{"id", finish_id}, {"finish", true}});
  }

  void tell_shown() {
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) {
      return session_.finish(
          absl::DataLossError("stdout cannot be written: messages that were not printed will be shown next time"));
    }
    const bool is_inbox = options_.command == Command::Inbox;
    for (const auto& [conversation, seq] : std::exchange(printed_, {})) {
      if (!is_inbox) continue;
      session_.channel().request(
          {{"shown", json::object{{"conversation", conversation}, {"seq", seq}, {"read", options_.read}}}});
    }
  }

  Session& session_;
  const Options& options_;
  MessagePrinter printer_;
  bool follows_ = false;
  std::map<std::string, std::uint64_t> printed_;  // by conversation, up to which seq, and not yet told
};

int fail(const absl::Status& status) {
  report(status);
  return exit_code(status);
}

}  // namespace

int run_history(const Options& options) {
  auto session = Session::open(options, Session::Holding::Any);
  if (!session.ok()) return fail(session.status());
  json::object body{{"who", options.who}, {"limit", options.limit}};
  if (options.after_seq) body["after"] = *options.after_seq;
  return Reader(**session, options).run({{"history", body}});
}

int run_inbox(const Options& options) {
  auto session = Session::open(options, Session::Holding::Any);
  if (!session.ok()) return fail(session.status());
  Reader reader(**session, options);
  if (options.follow) {
    if ((*session)->device() != nullptr) {
      if (const absl::Status served = (*session)->serve(); !served.ok()) return fail(served);
    }
    reader.follow();
    (*session)->on_interrupt([&reader] { reader.stop(); });
  }
  return reader.run({{"inbox", json::object{{"follow", options.follow}, {"read", options.read}}}});
}

}  // namespace chasqui::cli
