#include "cli/terminal/password.h"

#include <fcntl.h>
#include <sodium.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/text_lines.h"
#include "cli/home/file.h"
#include "core/base/text.h"

namespace chasqui::cli {
namespace {

constexpr std::size_t password_file_bytes_max = 4096;

// Up to the first end of a line or the end: what follows in stdin is for somebody else.
absl::StatusOr<Password> read_line(int fd, const std::string& path) {
  TextLines lines;
  std::optional<TextLines::Line> line;
  while (!line) {
    char c = 0;
    const ssize_t count = ::read(fd, &c, 1);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return errno_status("read", path);
    count == 0 ? lines.end() : lines.add({&c, 1});
    if (lines.waiting_bytes() > password_file_bytes_max) {
      return usage_error(
          absl::StrCat(path, " is too long for a password file: put only the password on its first line"));
    }
    line = lines.next();
    if (count == 0) break;
  }
  if (!line || line->text.empty()) return usage_error(absl::StrCat("the password in ", path, " is empty"));
  Password password(std::move(line->text), lines.had_utf8_mark());
  if (!is_utf8(password.bytes()) || password.bytes().find('\0') != std::string::npos) {
    return usage_error(absl::StrCat("the password in ", path,
                                    " is not UTF-8 text: save the file as UTF-8, or type the password at the prompt"));
  }
  return password;
}

// What a signal that ends the program has to put back: Ctrl-C at the question would leave a terminal without echo.
int silenced_fd = -1;
termios silenced_before{};
constexpr int ending_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};

void give_echo_back(int signal_number) {
  ::tcsetattr(silenced_fd, TCSAFLUSH, &silenced_before);
  ::signal(signal_number, SIG_DFL);
  ::raise(signal_number);
}

// Switches the echo off while it lives, even if reading fails.
class Silence {
 public:
  explicit Silence(int fd) : fd_(fd), works_(::tcgetattr(fd, &before_) == 0) {
    if (!works_) return;
    silenced_fd = fd;
    silenced_before = before_;
    for (const int ending : ending_signals) handlers_.push_back(::signal(ending, give_echo_back));
    termios silent = before_;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    silent.c_lflag |= ICANON | ECHONL | ISIG;
    ::tcsetattr(fd_, TCSAFLUSH, &silent);
  }
  ~Silence() {
    if (!works_) return;
    ::tcsetattr(fd_, TCSAFLUSH, &before_);
    for (std::size_t i = 0; i < handlers_.size(); ++i) ::signal(ending_signals[i], handlers_[i]);
  }
  Silence(const Silence&) = delete;
  Silence& operator=(const Silence&) = delete;

 private:
  int fd_;
  termios before_{};
  bool works_;
  std::vector<void (*)(int)> handlers_;
};

absl::StatusOr<Password> prompt(int terminal, const std::string& question) {
  const Silence silence(terminal);  // first, because it discards pending input
  if (absl::Status asked = write_all(terminal, question, "/dev/tty"); !asked.ok()) return asked;
  return read_line(terminal, "/dev/tty");
}

}  // namespace

Password::~Password() {
  ::sodium_memzero(bytes_.data(), bytes_.size());
}

absl::StatusOr<Password> ask_password(const std::string& file, std::string_view handle, bool is_new,
                                      std::string_view called) {
  if (file == "-") return read_line(STDIN_FILENO, "stdin");
  if (!file.empty()) {
    const Descriptor descriptor(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!descriptor.is_open()) return usage_error(std_view(errno_status("open", file).message()));
    return read_line(descriptor.get(), file);
  }
  const Descriptor terminal(::open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY));
  if (!terminal.is_open())
    return usage_error("cannot prompt for the password without a terminal: pass --password-file FILE");
  auto first = prompt(terminal.get(), absl::StrCat(text(called), handle.empty() ? "" : " for @", text(handle), ": "));
  if (!first.ok() || !is_new) return first;
  auto second = prompt(terminal.get(), "Repeat the password: ");
  if (!second.ok()) return second;
  if (first->bytes() != second->bytes())
    return usage_error("the passwords do not match, so nothing was changed: try again");
  return first;
}

}  // namespace chasqui::cli
