// A chat as plain lines: what comes is printed, one line each; a message of one's own is printed at each change of its
// state. With --json, one object a line.
#include <unistd.h>

#include <array>
#include <boost/json.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "cli/format/event_text.h"
#include "cli/format/printable.h"
#include "cli/format/text_lines.h"
#include "cli/terminal/screen.h"
#include "cli/terminal/stdin_watch.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

class PlainScreen final : public Screen {
 public:
  PlainScreen(boost::asio::io_context& io, bool as_json) : json_(as_json), stdin_(io, [this] { read(); }) {}

  void listen(Input input) override {
    input_ = std::move(input);
    stdin_.arm();
  }

  void show_message(const ConversationId& conversation, const client::Event& event, const std::string& from,
                    const NamesOfUsers& names) override {
    const std::string nickname = nickname_of(UserId(event.sender()));
    if (json_) {
      json::object object = event_object(conversation, event, from, names);
      if (!nickname.empty()) object["from_nickname"] = nickname;
      return print(object);
    }
    std::printf("%s %s: %s\n", clock_time(event.time_ms()).c_str(), with_nickname(from, nickname).c_str(),
                shown_text(event, "\n    ", names).c_str());
  }

  void show_own(const OwnMessage& message, const std::string& me) override { update_own(message, me); }

  void update_own(const OwnMessage& message, const std::string& me) override {
    if (json_) {
      json::object object{{"conversation", message.conversation.hex()},
                          {"from", me},
                          {"seq", message.seq},
                          {"time_ms", message.time_ms},
                          {"text", message.text},
                          {"state", name_of(message.state)}};
      if (message.about.seq() != 0) {
        object["about"] = std::string(about_name(message.about.kind()));
        object["about_seq"] = message.about.seq();
      }
      if (!message.receipts.empty()) object["receipts"] = message.receipts;
      return print(object);
    }
    std::printf("%s %s: %s  %s\n", clock_time(message.time_ms).c_str(), printable(me).c_str(),
                printable(with_about(message.about, message.text), "\n    ").c_str(), mark_of(message).c_str());
    std::fflush(stdout);
  }

  void show_day(const std::string& day) override {
    if (!json_) show_status(day);  // an object has its time
  }

  void show_status(const std::string& status) override {
    if (json_) return print({{"status", status}});
    std::printf("-- %s\n", printable(status).c_str());
    std::fflush(stdout);
  }

  bool flush() override { return std::fflush(stdout) == 0 && std::ferror(stdout) == 0; }

 private:
  void print(const json::object& object) {
    std::printf("%s\n", json::serialize(object).c_str());
    std::fflush(stdout);
  }

  void read() {
    std::array<char, 65536> chunk;
    const ssize_t count = ::read(STDIN_FILENO, chunk.data(), chunk.size());
    if (count < 0 && (errno == EINTR || errno == EAGAIN)) return stdin_.arm();
    if (count < 0 && input_.error) input_.error(std::string("cannot read stdin: ") + std::strerror(errno));
    if (count <= 0) {
      lines_.end();
      take_lines();
      return input_.end();
    }
    lines_.add({chunk.data(), static_cast<std::size_t>(count)});
    take_lines();
    lines_.cut_last(typed_line_bytes_max);
    stdin_.arm();
  }

  void take_lines() {
    while (auto line = lines_.next()) input_.line(std::move(line->text));
  }

  bool json_;
  Input input_;
  TextLines lines_;
  StdinWatch stdin_;
};

}  // namespace

const char* mark_of(State state) {
  switch (state) {
    case State::Waiting: return "…";
    case State::Accepted: return "✓";
    case State::Delivered: return "✓✓";
    case State::Read: return "✓✓ read";
  }
  return "";
}

std::string mark_of(const OwnMessage& message) {
  const std::string mark = mark_of(message.state);
  if (message.state == State::Waiting && !message.upload.empty()) return mark + " " + message.upload;
  return message.receipts.empty() ? mark : mark + " " + message.receipts;
}

const char* name_of(State state) {
  switch (state) {
    case State::Waiting: return "waiting";
    case State::Accepted: return "accepted";
    case State::Delivered: return "delivered";
    case State::Read: return "read";
  }
  return "";
}

std::unique_ptr<Screen> open_plain_screen(boost::asio::io_context& io, bool json) {
  return std::make_unique<PlainScreen>(io, json);
}

}  // namespace chasqui::cli
