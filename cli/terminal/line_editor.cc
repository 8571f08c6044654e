#include "cli/terminal/line_editor.h"

#include <histedit.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cwchar>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/format/printable.h"
#include "cli/terminal/stdin_watch.h"
#include "cli/terminal/terminal_keys.h"
#include "core/base/bounds.h"

#ifdef __SANITIZE_ADDRESS__
// libedit keeps two strings of its own beyond el_end().
extern "C" const char* __lsan_default_suppressions();
extern "C" const char* __lsan_default_suppressions() {
  return "leak:wcsdup\n";
}
#endif

namespace chasqui::cli {
namespace {

constexpr int history_lines = 200;
constexpr std::uint64_t message_bytes_max = Limits().message_bytes_max;
constexpr auto key_patience = std::chrono::milliseconds(100);  // the bytes of one key come together

class Editor final : public LineEditor {
 public:
  Editor(boost::asio::io_context& io, std::string prompt, Hears hears)
      : prompt_(std::move(prompt)), hears_(std::move(hears)), unfinished_(io), stdin_(io, [this] { read(); }) {
    edit_ = ::el_init("chasqui", stdin, stdout, stderr);
    history_ = ::history_init();
    HistEvent event{};
    ::history(history_, &event, H_SETSIZE, history_lines);
    ::el_set(edit_, EL_CLIENTDATA, this);
    ::el_set(edit_, EL_PROMPT, &Editor::give_prompt);
    ::el_set(edit_, EL_EDITOR, "emacs");
    ::el_set(edit_, EL_HIST, ::history, history_);
    ::el_set(edit_, EL_SIGNAL, 0);
    ::el_set(edit_, EL_GETCFN, &Editor::give_character);
    ask_for_marks_around_pastes(true);
    // Raw mode and a drawn prompt from here on, one key for each press().
    ::el_set(edit_, EL_UNBUFFERED, 1);
    stdin_.arm();
  }

  ~Editor() override {
    ask_for_marks_around_pastes(false);
    ::el_set(edit_, EL_UNBUFFERED, 0);
    ::el_end(edit_);
    ::history_end(history_);
  }

  void hide() override {
    if (!shown_) return;
    shown_ = false;
    const TerminalSize size = terminal_size();
    const LineInfo* line = ::el_line(edit_);
    const std::string before =
        prompt_ + std::string(line->buffer, static_cast<std::size_t>(line->cursor - line->buffer));
    const std::size_t rows_up = std::min(last_row(before, size.columns), size.rows - 1);
    if (rows_up > 0) std::printf("\x1b[%zuA", rows_up);
    std::printf("\r\x1b[J");
    std::fflush(stdout);
  }

  void show() override {
    if (shown_ || between_lines_) return;
    shown_ = true;
    std::fflush(stdout);
    ::el_set(edit_, EL_REFRESH, nullptr);
  }

 private:
  static Editor& of(EditLine* edit) {
    void* self = nullptr;
    ::el_get(edit, EL_CLIENTDATA, &self);
    return *static_cast<Editor*>(self);
  }
  static char* give_prompt(EditLine* edit) { return of(edit).prompt_.data(); }

  // libedit asks for characters until a key is whole. There is never more than one key here, so that it cannot wait.
  static int give_character(EditLine* edit, wchar_t* character) {
    std::string& key = of(edit).key_;
    std::mbstate_t state{};
    const std::size_t size = std::mbrtowc(character, key.data(), key.size(), &state);
    if (key.empty() || size > key.size()) return 0;
    key.erase(0, std::max<std::size_t>(size, 1));
    return 1;
  }

  static void ask_for_marks_around_pastes(bool wanted) {
    std::fputs(wanted ? "\x1b[?2004h" : "\x1b[?2004l", stdout);
    std::fflush(stdout);
  }

  void read() {
    std::array<char, 65536> chunk;
    const ssize_t count = ::read(STDIN_FILENO, chunk.data(), chunk.size());
    if (count < 0 && errno == EINTR) return stdin_.arm();
    if (count <= 0) return hears_.end();
    keys_.add({chunk.data(), static_cast<std::size_t>(count)});
    unfinished_.cancel();
    take_keys();
    stdin_.arm();
  }

  void take_keys() {
    ::el_resize(edit_);
    while (const auto key = keys_.next()) {
      key->is_paste ? paste(*key) : press(*key);
    }
    if (!keys_.is_unfinished()) return;
    unfinished_.expires_after(key_patience);
    unfinished_.async_wait([this, alive = std::weak_ptr<int>(alive_)](boost::system::error_code error) {
      if (error || alive.expired()) return;
      keys_.give_up();
    });
  }

  [[nodiscard]] bool is_empty() const {
    const LineInfo* line = ::el_line(edit_);
    return line->lastchar == line->buffer;
  }

  void press(const TerminalKey& key) {
    const bool is_enter = key.bytes == "\r" || key.bytes == "\n";
    if (key.bytes == "\x04") {  // Ctrl-D
      if (is_empty()) return key.is_delete ? void() : hears_.end();
    } else if (!is_enter && !is_for_editing(key.bytes)) {
      return;
    }
    key_ = key.bytes;
    int count = 0;
    const char* text = ::el_gets(edit_, &count);
    key_.clear();
    if (is_enter && text != nullptr && count > 0) return finish_line({text, static_cast<std::size_t>(count - 1)});
    if (is_empty()) {
      begins_pasted_ = false;
    } else {
      hears_.key();
    }
  }

  // Not those after which libedit wants another key.
  static bool is_for_editing(const std::string& key) {
    constexpr std::string_view controls = "\x01\x02\x05\x06\b\t\x0b\f\x0e\x10\x14\x15\x17\x19\x7f";
    constexpr std::string_view with_alt = "bBfFdDuUlLcC\b\x7f";
    if (key[0] == '\x1b') return key.size() == 2 && with_alt.find(key[1]) != std::string_view::npos;
    const bool is_control = static_cast<unsigned char>(key[0]) < 0x20 || key[0] == '\x7f';
    return !is_control || controls.find(key[0]) != std::string_view::npos;
  }

  void paste(const TerminalKey& pasted) {
    const LineInfo* line = ::el_line(edit_);
    const std::size_t size = static_cast<std::size_t>(line->lastchar - line->buffer) + pasted.pasted_bytes;
    if (size > message_bytes_max) {
      return hears_.trouble(absl::StrCat("not pasted: a message is limited to ", message_bytes_max,
                                         " bytes, and this one would have ", size));
    }
    if (!is_utf8(pasted.bytes)) return hears_.trouble("not pasted: the text is not UTF-8");
    if (pasted.bytes.empty()) return;
    if (line->cursor == line->buffer) begins_pasted_ = true;
    hide();
    ::el_insertstr(edit_, pasted.bytes.c_str());
    show();
    hears_.key();
  }

  void finish_line(std::string line) {
    const TerminalSize size = terminal_size();
    // A line that just fills its row has put the cursor on the next one already.
    const std::size_t rows = std::min(last_row(prompt_ + line, size.columns) + 1, size.rows - 1);
    while (line.ends_with('\n')) line.pop_back();
    if (std::exchange(begins_pasted_, false) && line.starts_with('/')) line.insert(0, "/");
    if (!line.empty()) {
      HistEvent event{};
      ::history(history_, &event, H_ENTER, line.c_str());
    }
    // Off and on again: the next line begins, empty, with its prompt drawn.
    ::el_set(edit_, EL_UNBUFFERED, 0);
    shown_ = false;
    between_lines_ = true;
    hears_.line(std::move(line), rows);
    between_lines_ = false;
    ::el_set(edit_, EL_UNBUFFERED, 1);
    shown_ = true;
  }

  std::string prompt_;
  Hears hears_;
  EditLine* edit_ = nullptr;
  History* history_ = nullptr;
  TerminalKeys keys_;
  std::string key_;  // for libedit to read now
  bool begins_pasted_ = false;
  bool shown_ = true;
  bool between_lines_ = false;
  boost::asio::steady_timer unfinished_;
  std::shared_ptr<int> alive_ = std::make_shared<int>();  // The event loop outlives this object.
  StdinWatch stdin_;
};

}  // namespace

std::unique_ptr<LineEditor> LineEditor::open(boost::asio::io_context& io, std::string prompt, Hears hears) {
  return std::make_unique<Editor>(io, std::move(prompt), std::move(hears));
}

TerminalSize terminal_size() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0) return {};
  return {size.ws_col, size.ws_row};
}

std::size_t last_row(std::string_view text, std::size_t terminal_columns) {
  constexpr std::size_t tab_columns = 8;
  std::size_t row = 0;
  std::size_t column = 0;
  while (!text.empty()) {
    std::size_t size = 1;  // of the character
    while (size < text.size() && (static_cast<unsigned char>(text[size]) & 0xC0U) == 0x80U) ++size;
    const std::size_t width = text[0] == '\t' ? tab_columns - column % tab_columns : columns(text.substr(0, size));
    if (text[0] == '\n' || column + width > terminal_columns) {
      ++row;
      column = 0;
    }
    if (text[0] != '\n') column += width;
    if (column >= terminal_columns) {
      ++row;
      column = 0;
    }
    text.remove_prefix(size);
  }
  return row;
}

std::size_t rows_of(std::size_t text_columns, std::size_t terminal_columns) {
  return std::max<std::size_t>(1, (text_columns + terminal_columns - 1) / terminal_columns);
}

}  // namespace chasqui::cli
