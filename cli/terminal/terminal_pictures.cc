#include "cli/terminal/terminal_pictures.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <map>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/media/camera_data_kinds.h"
#include "cli/media/confined.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
using Clock = std::chrono::steady_clock;
using Way = TerminalPictures::Way;

constexpr std::uint64_t rows_max = 10;
constexpr std::uint64_t width_max = 400;  // in pixels
constexpr std::uint64_t row_pixels = 20;  // if the terminal does not say
// A person waits meanwhile: what strangers send may cost so much in a minute, and no more.
constexpr auto time_in_minute = std::chrono::milliseconds(2'000);
constexpr std::size_t shown_bytes_max = 1 << 20;

std::uint64_t height_of_row() {
  winsize size{};
  const bool is_said = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 && size.ws_ypixel > 0;
  return is_said ? std::clamp<std::uint64_t>(size.ws_ypixel / size.ws_row, 8, 64) : row_pixels;
}

// In pieces, as kitty wants it. q=2: it answers nothing, C=1: the cursor stays.
std::string for_kitty(const std::string& png, std::uint64_t rows) {
  constexpr std::size_t piece_bytes = 4'096;
  const std::string encoded = absl::Base64Escape(png);
  std::string all;
  for (std::size_t at = 0; at < encoded.size(); at += piece_bytes) {
    const bool is_last = at + piece_bytes >= encoded.size();
    absl::StrAppend(&all, "\x1b_G", at == 0 ? absl::StrCat("a=T,f=100,q=2,C=1,r=", rows, ",") : "",
                    "m=", is_last ? 0 : 1, ";", encoded.substr(at, piece_bytes), "\x1b\\");
  }
  return all;
}

std::string for_iterm(const std::string& png, std::uint64_t rows) {
  return absl::StrCat("\x1b]1337;File=inline=1;size=", png.size(), ";height=", rows, ":", absl::Base64Escape(png),
                      "\a");
}

struct Pixels {
  std::uint64_t width = 0;
  std::uint64_t height = 0;
  std::string_view colours;  // three bytes each
};

Pixels pixels_of(std::string_view ppm) {
  constexpr std::size_t head_max = 64;
  unsigned width = 0;
  unsigned height = 0;
  int head = 0;
  const std::string begin(ppm.substr(0, head_max));
  if (std::sscanf(begin.c_str(), "P6 %5u %5u 255%n", &width, &height, &head) != 2 || head == 0) return {};
  const std::string_view colours = ppm.substr(std::min<std::size_t>(ppm.size(), static_cast<std::size_t>(head) + 1));
  if (colours.size() != std::size_t{3} * width * height) return {};
  return {width, height, colours};
}

}  // namespace

Way way_of_terminal(const std::function<std::string(const char*)>& variable) {
  const std::string terminal = variable("TERM");
  const std::string program = variable("TERM_PROGRAM");
  // tmux and screen keep what they do not know from the terminal around them.
  const bool is_within = !variable("TMUX").empty() || !variable("STY").empty();
  if (terminal.empty() || terminal == "dumb" || is_within) return Way::None;
  if (terminal == "xterm-kitty" || terminal == "xterm-ghostty" || !variable("KITTY_WINDOW_ID").empty())
    return Way::Kitty;
  if (program == "iTerm.app" || program == "WezTerm" || variable("LC_TERMINAL") == "iTerm2") return Way::Iterm;
  const bool has_sixels = terminal.starts_with("foot") || terminal.starts_with("mlterm") || terminal == "contour";
  return has_sixels ? Way::Sixel : Way::None;
}

TerminalPictures TerminalPictures::choose(std::string_view color) {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
  const bool is_plain = color == "never" || (color == "auto" && !variable("NO_COLOR").empty());
  if (is_plain || ::isatty(STDOUT_FILENO) != 1) return TerminalPictures(Way::None);
  return TerminalPictures(way_of_terminal(variable));
}

TerminalPictures::Shown TerminalPictures::show(const json::object& event) {
  Shown shown;
  const json::value* files = event.if_contains("files");
  if (way_ == Way::None || files == nullptr || !files->is_array()) return shown;
  for (const json::value& file : files->get_array()) {
    std::string preview;
    if (file.is_object() && absl::Base64Unescape(string_at(file.get_object(), "preview"), &preview) &&
        !preview.empty()) {
      add(preview, shown);
    }
  }
  return shown;
}

TerminalPictures::Shown TerminalPictures::show_picture(const std::string& picture) {
  Shown shown;
  if (can_show() && !picture.empty()) add(picture, shown);
  return shown;
}

void TerminalPictures::add(const std::string& preview, Shown& shown) {
  const Clock::time_point begun = Clock::now();
  if (begun - since_ > std::chrono::minutes(1)) {
    since_ = begun;
    time_used_ = {};
  }
  if (time_used_ >= time_in_minute) return;
  const std::uint64_t row = height_of_row();
  const std::string size = absl::StrCat(width_max, "x", rows_max * row, ">");
  const Descriptor file = file_of(preview);
  const auto made = run_confined({"vipsthumbnail", "stdin", "--size", size, "--export-profile", "srgb", "--output",
                                  way_ == Way::Sixel ? ".ppm[strip]" : ".png[strip,profile=none]"},
                                 file.get(), {time_in_minute - time_used_, 1ULL << 30, shown_bytes_max});
  time_used_ += std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - begun);
  if (!made.ok()) return;
  const std::uint64_t height = way_ == Way::Sixel ? pixels_of(*made).height : number_in(*made, 20, 4);  // of IHDR
  const std::uint64_t rows = std::clamp<std::uint64_t>((height + row - 1) / row, 1, rows_max);
  const std::string picture = way_ == Way::Kitty   ? for_kitty(*made, rows)
                              : way_ == Way::Iterm ? for_iterm(*made, rows)
                                                   : sixels_of(*made);
  if (picture.empty()) return;
  // Room first, so that nothing scrolls while it is drawn: then the cursor is where it was.
  absl::StrAppend(&shown.bytes, std::string(rows, '\n'), "\x1b[", rows,
                  "A\x1b"
                  "7",
                  picture,
                  "\x1b"
                  "8\x1b[",
                  rows, "B\r");
  shown.rows += rows;
}

// Bands of six rows: for each colour in it one line of signs, whose six lower bits say which of the rows have it.
std::string sixels_of(std::string_view ppm) {
  const Pixels pixels = pixels_of(ppm);
  if (pixels.width == 0 || pixels.height == 0) return {};
  constexpr unsigned levels = 6;                           // of red, green and blue
  const std::array<unsigned, 4> raster{32, 160, 224, 96};  // so that more shades seem to be there
  const auto colour_at = [&pixels, &raster](std::uint64_t x, std::uint64_t y) {
    unsigned colour = 0;
    for (std::uint64_t part = 0; part < 3; ++part) {
      const auto value = static_cast<unsigned char>(pixels.colours[(y * pixels.width + x) * 3 + part]);
      colour = colour * levels + (value * (levels - 1) + raster[(y & 1) * 2 + (x & 1)]) / 255;
    }
    return colour;
  };
  std::string all = absl::StrCat("\x1bP0;1q\"1;1;", pixels.width, ";", pixels.height);
  for (unsigned colour = 0; colour < levels * levels * levels; ++colour) {
    absl::StrAppend(&all, "#", colour, ";2;", colour / 36 * 20, ";", colour / 6 % 6 * 20, ";", colour % 6 * 20);
  }
  for (std::uint64_t top = 0; top < pixels.height; top += 6) {
    if (top > 0) all += '-';
    std::map<unsigned, std::string> lines;
    for (std::uint64_t y = top; y < std::min(top + 6, pixels.height); ++y) {
      for (std::uint64_t x = 0; x < pixels.width; ++x) {
        std::string& line = lines[colour_at(x, y)];
        if (line.empty()) line.assign(pixels.width, '?');
        line[x] = static_cast<char>('?' + ((line[x] - '?') | 1 << (y - top)));
      }
    }
    for (const auto& [colour, line] : lines) {
      absl::StrAppend(&all, "#", colour);
      for (std::size_t at = 0; at < line.size();) {
        const std::size_t end = std::min(line.find_first_not_of(line[at], at), line.size());
        const bool is_run = end - at > 3;
        absl::StrAppend(&all, is_run ? absl::StrCat("!", end - at) : "", line.substr(at, is_run ? 1 : end - at));
        at = end;
      }
      all += '$';
    }
  }
  return all + "\x1b\\";
}

}  // namespace chasqui::cli
