// send WHO [TEXT | -]: one message, or one for each line of stdin, pipelined. Prints in the order of sending. A line
// that is refused does not hold up the others; which ones they were, and how many were sent, is told at the end. reply,
// edit, delete, react, pin, vote, ... WHO SEQ: one about an earlier message. poll, location, contact, timer: one that
// is no text. forward WHO SEQ TO: one that is sent on.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/steady_timer.hpp>
#include <boost/json.hpp>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/attachment_input.h"
#include "cli/commands/commands.h"
#include "cli/commands/file_command.h"
#include "cli/commands/send_pace.h"
#include "cli/format/content_json.h"
#include "cli/format/event_text.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/text_lines.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/session.h"
#include "cli/media/stall_detector.h"
#include "cli/terminal/progress_line.h"
#include "cli/terminal/stdin_watch.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
constexpr std::size_t unanswered_max = 512;
constexpr std::size_t ahead_bytes_max = 8 * 1024 * 1024;  // read before it can be sent: so it is known how much is left
constexpr std::size_t told_max = 20;                      // lines whose refusal is told one by one

// As requests.cc reads it; nullptr: a message by itself.
const char* about_of(Command command) {
  if (command == Command::Reply) return "reply";
  if (command == Command::Edit) return "edit";
  if (command == Command::Delete) return "deletion";
  if (command == Command::Pin) return "pin";
  if (command == Command::Unpin) return "unpin";
  if (command == Command::Vote) return "vote";
  return command == Command::React ? "reaction" : nullptr;
}

// What is asked for it, as requests.cc reads it.
json::object body_of(const Options& options, std::string text) {
  json::object body{{"who", options.who}, {"text", std::move(text)}};
  if (const char* about = about_of(options.command)) {
    body["about"] = about;
    body["seq"] = options.seq;
  }
  const std::vector<std::string>& words = options.words;
  if (options.command == Command::Vote) {
    json::array votes;
    for (const std::string& word : words) votes.emplace_back(std::stoull(word));  // the grammar has looked at them
    body["votes"] = std::move(votes);
  } else if (options.command == Command::Poll) {
    json::array answers(words.begin() + 1, words.end());
    body["poll"] = json::object{{"question", words[0]}, {"options", std::move(answers)}, {"choices", options.choices}};
  } else if (options.command == Command::Location) {
    body["location"] =
        json::object{{"latitude", words[0]}, {"longitude", words[1]}, {"name", words.size() > 2 ? words[2] : ""}};
  } else if (options.command == Command::Contact) {
    body["contact"] = json::object{{"name", absl::StrJoin(words, " ")}, {"phone", options.phone}};
  } else if (options.command == Command::Timer) {
    body["timer_s"] = parse_seconds(words[0]).value_or(0);
  } else if (options.command == Command::Forward) {
    body["seq"] = options.seq;
    body["to"] = options.to;
  }
  return body;
}

bool takes_lines(const Options& options) {
  return options.command == Command::Send && !options.text;
}

class Sender {
 public:
  // `files`: that go with it.
  Sender(Session& session, const Options& options, json::array files)
      : session_(session),
        options_(options),
        files_(std::move(files)),
        progress_(options),
        pace_timer_(session.io()),
        takes_lines_(takes_lines(options)) {}

  int run() {
    session_.channel().listen([this](const json::object& reply) { on_reply(reply); },
                              [this](const absl::Status& why) { session_.finish(why); });
    if (!takes_lines_) {
      send(options_.text.value_or(""), 0);
      at_end_ = true;
    } else {
      if (::isatty(STDIN_FILENO) == 1)
        std::fputs("chasqui: type one message per line, and press Ctrl-D to finish\n", stderr);
      stdin_ = std::make_unique<StdinWatch>(session_.io(), [this] { read(); });
      stdin_->arm();
      session_.no_timeout();  // people may type slowly: time runs while something is unanswered
      watch_pace();
    }
    if (!unanswered_.empty()) session_.progress();
    if (!files_.empty()) session_.on_interrupt([this] { session_.finish(absl::CancelledError("interrupted")); });
    finish_if_done();
    const absl::Status status = session_.run();
    progress_.clear();
    stdin_.reset();
    pace_timer_.cancel();
    if (status.ok()) {
      tell_refused();
      return worst_;
    }
    report(absl::Status(status.code(), absl::StrCat(status.message(), "; ", fate())));
    return exit_code(status);
  }

  [[nodiscard]] bool has_pending_messages() const { return !unanswered_.empty(); }

 private:
  struct Answer {
    std::uint64_t line = 0;  // of stdin; 0: an argument
    bool kept = false;
    bool final = false;
    json::object reply;
  };

  void read() {
    std::array<char, 65536> chunk;
    const ssize_t count = ::read(STDIN_FILENO, chunk.data(), chunk.size());
    if (count < 0 && (errno == EINTR || errno == EAGAIN)) return stdin_->arm();
    if (count < 0) refuse(0, usage_error(absl::StrCat("cannot read stdin: ", std::strerror(errno))));
    reads_ = false;
    if (count > 0) {
      lines_.add({chunk.data(), static_cast<std::size_t>(count)});
    } else {
      at_end_ = true;
      lines_.end();
    }
    take_lines();
    finish_if_done();
  }

  // As many as may be unanswered at once; the others wait here, and beyond ahead_bytes_max in stdin.
  void take_lines() {
    while (unanswered_.size() < unanswered_max) {
      auto line = lines_.next();
      if (!line) break;
      last_line_ = line->number;
      if (!line->text.empty()) send(std::move(line->text), line->number);
    }
    lines_.cut_last(typed_line_bytes_max);
    if (at_end_ || reads_ || lines_.waiting_bytes() >= ahead_bytes_max) return;
    reads_ = true;
    stdin_->arm();
  }

  void send(std::string text, std::uint64_t line) {
    const std::uint64_t id = ++last_id_;
    if (unanswered_.empty()) session_.progress();
    Answer& answer = unanswered_[id];
    answer.line = line;
    if (!is_utf8(text) || !is_utf8(options_.phone) ||
        !std::all_of(options_.words.begin(), options_.words.end(), is_utf8)) {
      answer.final = true;
      answer.reply = error_reply(id, absl::InvalidArgumentError(absl::StrCat(
                                         "the message is not UTF-8 and was not sent",
                                         line == 0 ? "" : " (iconv -f WINDOWS-1252 -t UTF-8 may convert it)")));
      return print_ready();
    }
    const char* what = options_.command == Command::Forward ? "forward" : files_.empty() ? "send" : "send_files";
    json::object body = body_of(options_, std::move(text));
    if (!files_.empty()) body["files"] = files_;
    session_.channel().request({{"id", id}, {what, std::move(body)}, {"uploads", true}});
  }

  void on_reply(const json::object& reply) {
    const std::uint64_t id = id_of(reply);
    if (id == 0) return session_.finish(error_of(reply));
    const auto it = unanswered_.find(id);
    if (it == unanswered_.end()) return;
    if (const json::object* upload = object_at(reply, "upload")) {
      const std::uint64_t done = number_at(*upload, "done");  // 0 while the file is being hashed
      StallDetector& file = uploads_[{string_at(*upload, "name"), number_at(*upload, "of")}];
      if (done == 0 || file.advances_to(done) || flag_at(*upload, "waiting")) session_.progress();
      return progress_.show(string_at(*upload, "name"), number_at(*upload, "done"), number_at(*upload, "of"));
    }
    session_.progress();

    progress_.clear();
    if (reply.contains("kept")) {
      it->second.kept = true;
      return;
    }
    it->second.final = true;
    it->second.reply = reply;
    print_ready();
    if (takes_lines_ && unanswered_.size() <= unanswered_max / 2) take_lines();
    finish_if_done();
  }

  void print_ready() {
    while (!unanswered_.empty() && unanswered_.begin()->second.final) {
      const Answer answer = std::move(unanswered_.begin()->second);
      unanswered_.erase(unanswered_.begin());
      if (const absl::Status status = error_of(answer.reply); !status.ok()) {
        refuse(answer.line, status);
      } else if (const json::object* sent = object_at(answer.reply, "sent")) {
        ++sent_;
        if (flag_at(*sent, "recipient_is_suspended") && !std::exchange(has_warned_of_suspension_, true))
          std::fprintf(stderr, "chasqui: %s\n", suspended_recipient_notice);
        if (options_.json) {
          std::printf("%s\n", json::serialize(*sent).c_str());
        } else {
          std::printf("✓ %llu\n", static_cast<unsigned long long>(number_at(*sent, "seq")));
        }
      }
    }
    std::fflush(stdout);
    if (unanswered_.empty() && !at_end_) session_.no_timeout();
  }

  void refuse(std::uint64_t line, const absl::Status& status) {
    worst_ = exit_code(status);
    if (line == 0) return report(status);
    refused_.push_back(line);
    if (refused_.size() > told_max) return;
    report(absl::Status(status.code(), absl::StrCat("line ", line, ": ", status.message())));
  }

  void tell_refused() const {
    if (refused_.empty()) return;
    const std::size_t named = std::min(refused_.size(), told_max);
    const auto end = refused_.begin() + static_cast<std::ptrdiff_t>(named);
    std::string lines = absl::StrJoin(refused_.begin(), end, ", ");
    if (named < refused_.size()) absl::StrAppend(&lines, " and ", refused_.size() - named, " more");
    std::fprintf(stderr, "chasqui: %llu of %llu messages were sent; not sent: line %s\n",
                 static_cast<unsigned long long>(sent_), static_cast<unsigned long long>(sent_ + refused_.size()),
                 lines.c_str());
  }

  void finish_if_done() {
    if (at_end_ && unanswered_.empty() && lines_.waiting_bytes() == 0) session_.finish(absl::OkStatus());
  }

  // The server lets a device send so many messages a second: a long pipe is slow then, which looks like a fault.
  void watch_pace() {
    pace_timer_.expires_after(std::chrono::seconds(1));
    pace_timer_.async_wait([this, alive = std::weak_ptr<int>(alive_)](boost::system::error_code error) {
      if (error || alive.expired()) return;
      const std::string said =
          pace_.look(sent_ + refused_.size(), unanswered_.size() + lines_.waiting_lines(), at_end_);
      if (!said.empty()) std::fprintf(stderr, "chasqui: %s\n", said.c_str());
      watch_pace();
    });
  }

  // What became of the messages that were not answered.
  std::string fate() const {
    std::size_t kept = 0;
    std::uint64_t not_taken = last_line_ + 1;  // the first line of which nothing is known
    for (const auto& [id, answer] : unanswered_) {
      kept += answer.kept ? 1U : 0U;
      if (!answer.kept) not_taken = std::min(not_taken, answer.line);
    }
    std::string said = "nothing was queued";
    if (kept != 0) {
      said = absl::StrCat(kept, kept == 1 ? " message is" : " messages are",
                          " queued and will be sent by the next chasqui command on this device: do not send again");
    }
    if (!takes_lines_) return said;
    return absl::StrCat(sent_, sent_ == 1 ? " message was sent; " : " messages were sent; ", said,
                        at_end_ && lines_.waiting_bytes() == 0 && not_taken > last_line_
                            ? ""
                            : absl::StrCat("; the input from line ", not_taken, " onward was not processed"));
  }

  Session& session_;
  const Options& options_;
  const json::array files_;
  ProgressLine progress_;
  std::map<std::pair<std::string, std::uint64_t>, StallDetector> uploads_;  // by name and size

  boost::asio::steady_timer pace_timer_;
  bool takes_lines_;
  std::unique_ptr<StdinWatch> stdin_;
  TextLines lines_;  // read, and not yet sent
  bool reads_ = true;
  bool at_end_ = false;
  bool has_warned_of_suspension_ = false;
  std::uint64_t last_id_ = 0;
  std::uint64_t last_line_ = 0;
  std::map<std::uint64_t, Answer> unanswered_;
  std::uint64_t sent_ = 0;
  std::vector<std::uint64_t> refused_;  // lines
  SendPace pace_;
  int worst_ = exit_done;
  std::shared_ptr<int> alive_ = std::make_shared<int>();  // The event loop outlives this object.
};

}  // namespace

int run_send(const Options& arguments) {
  Options options = arguments;
  Spool spool;
  absl::StatusOr<json::array> files = json::array();
  if (!options.files.empty()) {
    const absl::Status status = read_attachment_input(options, spool);
    files = status.ok() ? offer_files(options) : status;
  }
  if (options.command == Command::Forward) {
    if (const absl::Status status = copy_files(options); !status.ok()) files = status;
  }
  if (!files.ok()) {
    report(files.status());
    return exit_code(files.status());
  }
  auto session = Session::open(options, Session::Holding::Any);
  if (!session.ok()) {
    report(session.status());
    return exit_code(session.status());
  }
  Sender sender(**session, options, *std::move(files));
  const int code = sender.run();
  if (sender.has_pending_messages()) spool.keep();
  return code;
}

}  // namespace chasqui::cli
