// Asks for a password: on the terminal without echo, or from a file as editors save it (text_lines.h).
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::cli {

// A string that wipes itself.
class Password {
 public:
  explicit Password(std::string bytes, bool had_mark = false) : bytes_(std::move(bytes)), had_mark_(had_mark) {}
  ~Password();
  Password(Password&&) = default;
  Password& operator=(Password&&) = default;
  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  // The file began with a byte order mark, which is no part of it. An account may have been made with it, though.
  [[nodiscard]] bool had_mark() const { return had_mark_; }
  [[nodiscard]] Password with_mark() const { return Password("\ufeff" + bytes_); }

 private:
  std::string bytes_;
  bool had_mark_ = false;
};

// `file`: a path, "-" for stdin, or empty: asked on the terminal, twice if it is a new one. From a file it is the first
// line. A usage error: there is no terminal, no file, or the two differ.
[[nodiscard]] absl::StatusOr<Password> ask_password(const std::string& file, std::string_view handle, bool is_new,
                                                    std::string_view called = "Password");

}  // namespace chasqui::cli
