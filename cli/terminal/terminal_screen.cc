// A chat on a terminal: lines scroll above the one being typed; the mark of one's own message (… ✓ ✓✓ read) changes in
// place while the message is still on the screen.
//
// Each line printed is counted in rows, so that a message's row is known for as long as the window keeps its size;
// after a resize older messages are left as they are.
#include <algorithm>
#include <cstdio>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/format/event_text.h"
#include "cli/format/last_rows.h"
#include "cli/format/printable.h"
#include "cli/terminal/line_editor.h"
#include "cli/terminal/screen.h"

namespace chasqui::cli {
namespace {

constexpr std::size_t mark_columns = 7;  // of "✓✓ read": reserved, so that no change of state needs another row
constexpr std::size_t placed_max = 200;

class TerminalScreen final : public Screen {
 public:
  TerminalScreen(boost::asio::io_context& io, Style style, TerminalPictures pictures)
      : io_(io), style_(style), pictures_(pictures), size_(terminal_size()) {}

  void listen(Input input) override {
    input_ = std::move(input);
    editor_ = LineEditor::open(io_, "> ",
                               {[this](std::string line, std::size_t rows) {
                                  // The typed line gives way to the message that it becomes.
                                  std::printf("\x1b[%zuA\r\x1b[J", rows);
                                  input_.line(std::move(line));
                                  std::fflush(stdout);
                                },
                                [this] { input_.end(); }, [this] { input_.key(); },
                                [this](const std::string& trouble) { show_status(trouble); }});
  }

  void show_message(const ConversationId&, const client::Event& event, const std::string& from,
                    const NamesOfUsers& names) override {
    const std::string nickname = nickname_of(UserId(event.sender()));
    const std::string time = clock_time(event.time_ms());
    const std::string name = with_nickname(from, nickname) + ":";
    const boost::json::object object = event_object({}, event, "", names);
    const std::string text = shown_text(object, "\n    ");
    print(absl::StrCat(style_.dim(time), " ", style_.other(name), " ", text), absl::StrCat(time, " ", name, " ", text),
          pictures_.show(object));
  }

  void show_own(const OwnMessage& message, const std::string& me) override {
    look_at_size();
    const std::uint64_t row = rows_printed_;
    print(own_line(message, me, true), own_line(message, me, false));
    placed_.push_back({message.key, row});
    if (placed_.size() > placed_max) placed_.pop_front();
  }

  void update_own(const OwnMessage& message, const std::string& me) override {
    look_at_size();
    for (const Placed& placed : placed_) {
      if (placed.key != message.key) continue;
      const std::uint64_t rows_up = rows_printed_ - placed.row;
      if (rows_up + partial_rows_.size() + 1 >= size_.rows) return;  // scrolled away
      hide();
      std::printf("\x1b[%lluA\r%s\x1b[%lluB\r", static_cast<unsigned long long>(rows_up),
                  own_line(message, me, true).c_str(),
                  static_cast<unsigned long long>(rows_up - (rows_of_text(own_line(message, me, false)) - 1)));
      show();
      return;
    }
  }

  void show_day(const std::string& day) override { show_status(day); }

  void show_status(const std::string& status) override {
    const std::string line = absl::StrCat("-- ", printable(status));
    print(style_.dim(line), line);
  }

  // They fill at most half of the window, because rows that have scrolled away cannot be erased.
  void show_partials(const std::vector<Partial>& partials) override {
    look_at_size();
    hide();
    partial_rows_.clear();
    const std::size_t width = std::max<std::size_t>(size_.columns, 8) - 5;
    for (const Partial& partial : partials) {
      const std::size_t share = size_.rows / 2 / partials.size();
      if (share == 0) break;
      for (const std::string& row : last_rows(absl::StrCat("-- @", partial.from, " is writing"), width, 1))
        partial_rows_.push_back(style_.dim(row));
      for (const std::string& row : last_rows(partial.text, width, share - 1)) partial_rows_.push_back("    " + row);
    }
    show();
  }

  bool flush() override { return std::fflush(stdout) == 0 && std::ferror(stdout) == 0; }

 private:
  struct Placed {
    std::uint64_t key;
    std::uint64_t row;  // of its first row, in rows printed so far
  };

  std::string own_line(const OwnMessage& message, const std::string& me, bool styled) const {
    const std::string time = clock_time(message.time_ms);
    const std::string name = printable(me) + ":";
    const std::string text = printable(with_about(message.about, message.text), "\n    ");
    std::string mark = mark_of(message);
    const std::string padding(mark_columns - std::min(mark_columns, columns(mark)), ' ');
    if (!styled) return absl::StrCat(time, " ", name, " ", text, "  ", mark, padding);
    return absl::StrCat(style_.dim(time), " ", style_.own(name), " ", text, "  ", style_.dim(mark), padding);
  }

  [[nodiscard]] std::uint64_t rows_of_text(const std::string& plain) const {
    std::uint64_t rows = 0;
    std::size_t begin = 0;
    for (;;) {
      const std::size_t end = plain.find('\n', begin);
      rows += rows_of(columns(plain.substr(begin, end - begin)), size_.columns);
      if (end == std::string::npos) return rows;
      begin = end + 1;
    }
  }

  // `plain` is what `line` says without colours: it is what counts for rows. `below` stands under it.
  void print(const std::string& line, const std::string& plain, const TerminalPictures::Shown& below = {}) {
    look_at_size();
    hide();
    std::printf("%s\n%s", line.c_str(), below.bytes.c_str());
    rows_printed_ += rows_of_text(plain) + below.rows;
    show();
  }

  void look_at_size() {
    const TerminalSize now = terminal_size();
    if (now.columns != size_.columns) placed_.clear();
    size_ = now;
  }

  void hide() {
    if (editor_) editor_->hide();
    if (!partial_rows_.empty()) std::printf("\x1b[%zuA\r\x1b[J", partial_rows_.size());
  }
  void show() {
    for (const std::string& row : partial_rows_) std::printf("%s\n", row.c_str());
    if (editor_) editor_->show();
    std::fflush(stdout);
  }

  boost::asio::io_context& io_;
  Style style_;
  TerminalPictures pictures_;
  TerminalSize size_;
  Input input_;
  std::uint64_t rows_printed_ = 0;
  std::deque<Placed> placed_;
  std::vector<std::string> partial_rows_;  // between the printed rows and the line being typed
  std::unique_ptr<LineEditor> editor_;
};

}  // namespace

std::unique_ptr<Screen> open_terminal_screen(boost::asio::io_context& io, Style style, TerminalPictures pictures) {
  return std::make_unique<TerminalScreen>(io, style, pictures);
}

}  // namespace chasqui::cli
