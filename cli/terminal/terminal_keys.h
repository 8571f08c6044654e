// Splits what a terminal sends into keys and pastes, so that no key waits for another one: Esc alone is a key, not the
// begin of one, and the line ends in a paste are text (bracketed paste, as xterm and all after it).
//
// Usage: add() what was read, next() until it is empty. If something is_unfinished() then, a moment without more bytes
// says that nothing follows: give_up(), and next() again.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace chasqui::cli {

struct TerminalKey {
  // A character, a control character, or Esc and a letter (Alt). Keys with names come as the control characters that
  // mean the same to a line editor: an arrow up is Ctrl-P. Of a paste: its text, lines ended by "\n".
  std::string bytes;
  bool is_paste = false;
  bool is_delete = false;        // the key that deletes to the right
  std::size_t pasted_bytes = 0;  // more than bytes has: the paste was over paste_bytes_max, and is not here
};

class TerminalKeys {
 public:
  static constexpr std::size_t paste_bytes_max = 1024 * 1024;

  void add(std::string_view bytes) { bytes_ += bytes; }
  [[nodiscard]] std::optional<TerminalKey> next();
  [[nodiscard]] bool is_unfinished() const { return !bytes_.empty() && !is_pasting_; }
  void give_up() { bytes_.clear(); }

 private:
  [[nodiscard]] std::optional<TerminalKey> next_paste();
  [[nodiscard]] std::size_t first_size() const;  // of what stands first; 0: it is not whole yet

  std::string bytes_;
  bool is_pasting_ = false;
  std::size_t dropped_bytes_ = 0;  // of the paste
};

}  // namespace chasqui::cli
