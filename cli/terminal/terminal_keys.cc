#include "cli/terminal/terminal_keys.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_replace.h"

namespace chasqui::cli {
namespace {

constexpr std::string_view paste_begin = "\x1b[200~";
constexpr std::string_view paste_end = "\x1b[201~";

struct Named {
  std::string_view sequence;  // behind Esc
  std::string_view meaning;
};
constexpr Named named_keys[] = {{"[A", "\x10"},
                                {"OA", "\x10"},
                                {"[B", "\x0e"},
                                {"OB", "\x0e"},
                                {"[C", "\x06"},
                                {"OC", "\x06"},
                                {"[D", "\x02"},
                                {"OD", "\x02"},
                                {"[H", "\x01"},
                                {"OH", "\x01"},
                                {"[1~", "\x01"},
                                {"[7~", "\x01"},
                                {"[F", "\x05"},
                                {"OF", "\x05"},
                                {"[4~", "\x05"},
                                {"[8~", "\x05"},
                                {"OM", "\r"},
                                {"[1;5C",
                                 "\x1b"
                                 "f"},
                                {"[1;5D",
                                 "\x1b"
                                 "b"},
                                {"[1;3C",
                                 "\x1b"
                                 "f"},
                                {"[1;3D",
                                 "\x1b"
                                 "b"}};

std::size_t utf8_size(char lead) {
  const auto byte = static_cast<unsigned char>(lead);
  return byte < 0xC0 ? 1 : byte < 0xE0 ? 2 : byte < 0xF0 ? 3 : 4;
}

// Controls have no place in a text; a terminal sends line ends as if Enter was pressed.
std::string pasted_text(std::string_view bytes) {
  std::string text = absl::StrReplaceAll({bytes.data(), bytes.size()}, {{"\r\n", "\n"}, {"\r", "\n"}});
  std::erase_if(text, [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return (byte < 0x20 && c != '\n' && c != '\t') || byte == 0x7F;
  });
  return text;
}

}  // namespace

std::size_t TerminalKeys::first_size() const {
  const auto whole = [this](std::size_t size) { return bytes_.size() < size ? 0 : size; };
  if (bytes_[0] != '\x1b') return whole(utf8_size(bytes_[0]));
  if (bytes_.size() < 2) return 0;
  if (bytes_[1] == '\x1b') return 1;
  if (bytes_[1] == 'O') return whole(3);
  if (bytes_[1] != '[') return whole(1 + utf8_size(bytes_[1]));
  if (bytes_.size() > 2 && bytes_[2] == '[') return whole(4);  // a function key of the Linux console
  const auto end = std::find_if(bytes_.begin() + 2, bytes_.end(), [](char c) { return c < 0x20 || c >= 0x40; });
  return end == bytes_.end() ? 0 : static_cast<std::size_t>(end - bytes_.begin()) + 1;
}

std::optional<TerminalKey> TerminalKeys::next() {
  while (!bytes_.empty()) {
    if (is_pasting_) return next_paste();
    const std::size_t size = first_size();
    if (size == 0) return std::nullopt;
    const std::string first = bytes_.substr(0, size);
    bytes_.erase(0, size);
    if (first == paste_begin) {
      is_pasting_ = true;
      continue;
    }
    const bool is_sequence = first[0] == '\x1b' && (size != 2 || first[1] == '[');
    if (!is_sequence) return TerminalKey{first};
    if (first == "\x1b[3~") return TerminalKey{"\x04", false, true};
    const auto* named = std::find_if(std::begin(named_keys), std::end(named_keys),
                                     [&first](const Named& key) { return first.substr(1) == key.sequence; });
    if (named != std::end(named_keys)) return TerminalKey{std::string(named->meaning)};
  }
  return std::nullopt;
}

std::optional<TerminalKey> TerminalKeys::next_paste() {
  const std::size_t end = bytes_.find(paste_end);
  if (end == std::string::npos) {
    if (dropped_bytes_ + bytes_.size() > paste_bytes_max && bytes_.size() > paste_end.size()) {
      const std::size_t dropped = bytes_.size() - paste_end.size();  // the end may have begun
      dropped_bytes_ += dropped;
      bytes_.erase(0, dropped);
    }
    return std::nullopt;
  }
  TerminalKey key;
  key.is_paste = true;
  key.pasted_bytes = std::exchange(dropped_bytes_, 0) + end;
  if (key.pasted_bytes <= paste_bytes_max) key.bytes = pasted_text(std::string_view(bytes_).substr(0, end));
  is_pasting_ = false;
  bytes_.erase(0, end + paste_end.size());
  return key;
}

}  // namespace chasqui::cli
