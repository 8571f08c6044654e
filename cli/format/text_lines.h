// Lines of a text as people and their programs save it: UTF-8 with or without a byte order mark, or UTF-16; each ended
// by LF or CRLF, the last one by nothing if need be. The lines come out as UTF-8.
//
// Usage: add() what was read, next() until it is empty, and so on; at the end end(), and next() for what is left.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace chasqui::cli {

constexpr std::size_t typed_line_bytes_max = 128 * 1024;  // of a message; longer: refused, as the server would

class TextLines {
 public:
  struct Line {
    std::uint64_t number = 0;  // from 1
    std::string text;          // what is no text in its encoding is no UTF-8 here, too
  };

  TextLines() = default;
  ~TextLines();  // one of them may be a password: nothing is left in memory
  TextLines(const TextLines&) = delete;
  TextLines& operator=(const TextLines&) = delete;

  void add(std::string_view bytes) { bytes_ += bytes; }
  void end() { ended_ = true; }
  [[nodiscard]] std::optional<Line> next();
  [[nodiscard]] bool had_utf8_mark() const { return had_utf8_mark_; }
  [[nodiscard]] std::size_t waiting_bytes() const { return bytes_.size() - begin_; }
  [[nodiscard]] std::size_t waiting_lines() const;  // about
  // Cuts a line that has not ended yet to so many bytes: whoever takes lines refuses a longer one.
  void cut_last(std::size_t bytes_max);

 private:
  enum class Encoding : std::uint8_t { Unknown, Utf8, Utf16Little, Utf16Big };

  bool find_encoding();
  [[nodiscard]] std::size_t find_end() const;  // of the first line, from its begin; npos: it has none yet
  [[nodiscard]] std::string decode(std::string_view line) const;

  Encoding encoding_ = Encoding::Unknown;
  std::string bytes_;
  std::size_t begin_ = 0;     // of the first line that was not taken
  std::size_t searched_ = 0;  // bytes behind begin_ that hold no end of a line
  std::uint64_t number_ = 0;
  bool ended_ = false;
  bool had_utf8_mark_ = false;
};

}  // namespace chasqui::cli
