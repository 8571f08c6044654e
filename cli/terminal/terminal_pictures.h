// Small pictures of messages, in terminals that can show some: by the protocols of kitty and iTerm2, or as sixels.
//
// A preview comes from strangers. Nothing of it reaches the terminal: it is decoded by a program in confines
// (confined.h), and only what that made of it is shown, in base64 or as sixels of our own.
#pragma once

#include <boost/json.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace chasqui::cli {

class TerminalPictures {
 public:
  enum class Way : std::uint8_t { None, Kitty, Iterm, Sixel };

  // By what the environment says of the terminal on stdout. None: there is no terminal, it cannot or is not known to,
  // or colours are not wanted (`color`: as Style takes it).
  static TerminalPictures choose(std::string_view color);
  explicit TerminalPictures(Way way) : way_(way) {}

  // What is to be written at the beginning of a row, and how many rows it fills; the cursor stands below them then.
  struct Shown {
    std::string bytes;
    std::uint64_t rows = 0;
  };
  // The previews of an event's files, as event_text.h says it. As many as can be decoded in a moment.
  [[nodiscard]] Shown show(const boost::json::object& event);
  [[nodiscard]] Shown show_picture(const std::string& picture);
  [[nodiscard]] bool can_show() const { return way_ != Way::None; }

 private:
  void add(const std::string& preview, Shown& shown);

  Way way_;
  std::chrono::steady_clock::time_point since_;  // of the time that is counted
  std::chrono::milliseconds time_used_{};
};

// The way of a terminal, by its environment.
[[nodiscard]] TerminalPictures::Way way_of_terminal(const std::function<std::string(const char*)>& variable);
// A picture as libvips writes it (PPM, 8 bits), as sixels; "": it is none.
[[nodiscard]] std::string sixels_of(std::string_view ppm);

}  // namespace chasqui::cli
