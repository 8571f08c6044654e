#include "runtime/formats/json_syntax.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace chasqui::outbound {
namespace {

constexpr int kJsonDepthMax = 32;  // the default of Boost.JSON
constexpr std::string_view kReplacementEscape = "\\ufffd";

bool is_continuation_byte(char c) {
  return (static_cast<unsigned char>(c) & 0xc0U) == 0x80;
}

struct Utf8Start {
  std::size_t bytes = 1;  // the first byte, and those that continue it correctly
  bool is_complete = false;
};

// `rest` starts with a byte that is not ASCII. The ranges are those of table 3-7 in the Unicode standard.
Utf8Start utf8_start(std::string_view rest) {
  const auto first = static_cast<unsigned char>(rest[0]);
  if (first < 0xc2 || first > 0xf4 || rest.size() < 2) return {};
  const auto second = static_cast<unsigned char>(rest[1]);
  const bool is_overlong = (first == 0xe0 && second < 0xa0) || (first == 0xf0 && second < 0x90);
  const bool is_no_character = (first == 0xed && second > 0x9f) || (first == 0xf4 && second > 0x8f);
  if (is_overlong || is_no_character) return {};
  const std::size_t wanted = 2U + (first >= 0xe0 ? 1U : 0U) + (first >= 0xf0 ? 1U : 0U);
  std::size_t bytes = 1;
  while (bytes < std::min(wanted, rest.size()) && is_continuation_byte(rest[bytes])) ++bytes;
  return {bytes, bytes == wanted};
}

// The value of the \uXXXX at the start of `rest`, or -1.
int escaped_code_unit(std::string_view rest) {
  if (rest.size() < 6 || !rest.starts_with("\\u")) return -1;
  unsigned unit = 0;
  const char* const end = rest.data() + 6;
  return std::from_chars(end - 4, end, unit, 16).ptr == end ? static_cast<int>(unit) : -1;
}

std::string escaped_byte(char c) {
  return absl::StrCat("\\u00", absl::Hex(static_cast<unsigned char>(c), absl::kZeroPad2));
}

// A recursive descent. Each step returns false after it has recorded a mistake.
class JsonScanner {
 public:
  JsonScanner(std::string_view input, bool repairs) : input_(input), rest_(input), repairs_(repairs) {}

  absl::StatusOr<std::string> run() && {
    if (value(0)) {
      skip_space();
      if (rest_.empty()) return std::move(output_);
      cause_ = "unexpected text after the end of the value";
    }
    const std::string_view before = input_.substr(0, input_.size() - rest_.size());
    const std::string_view line = before.substr(before.rfind('\n') + 1);
    const auto column = std::ssize(line) - std::ranges::count_if(line, is_continuation_byte) + 1;
    return absl::InvalidArgumentError(
        absl::StrCat("line ", std::ranges::count(before, '\n') + 1, ", column ", column, ": ", text(cause_)));
  }

 private:
  bool fail(std::string_view cause) {
    cause_ = rest_.empty() ? "the text ends too early: close every string, array and object" : cause;
    return false;
  }
  // Without repairs there is no output, so that no copy of a password is left in memory.
  void put(std::string_view piece) {
    if (repairs_) output_ += piece;
  }
  bool copy(std::size_t bytes) {
    put(rest_.substr(0, bytes));
    rest_.remove_prefix(bytes);
    return true;
  }
  bool copy_if(std::string_view token) { return rest_.starts_with(token) && copy(token.size()); }
  bool repair(std::size_t bytes, std::string_view replacement, std::string_view cause) {
    if (!repairs_) return fail(cause);
    put(replacement);
    rest_.remove_prefix(bytes);
    return true;
  }
  [[nodiscard]] std::size_t run_of(std::string_view characters) const {
    return std::min(rest_.size(), rest_.find_first_not_of(characters));
  }
  void skip_space() { rest_.remove_prefix(run_of(" \t\r\n")); }
  [[nodiscard]] bool is_at_quote() const { return rest_.starts_with('"') || rest_.starts_with('\''); }

  bool value(int depth) {
    skip_space();
    if (is_at_quote()) return string();
    if (rest_.starts_with('{') || rest_.starts_with('[')) {
      return depth < kJsonDepthMax ? container(depth + 1)
                                   : fail("arrays and objects are nested more than 32 levels deep");
    }
    if (rest_.substr(0, 1).find_first_of("-0123456789") == 0) return number();
    return copy_if("true") || copy_if("false") || copy_if("null") ||
           fail("expected a value: a string in double quotes, a number, an object, an array, true, false or null");
  }

  bool container(int depth) {
    const bool is_object = rest_.starts_with('{');
    const std::string_view close = is_object ? "}" : "]";
    copy(1);
    skip_space();
    if (copy_if(close)) return true;
    while ((!is_object || member_name()) && value(depth)) {
      skip_space();
      if (copy_if(close)) return true;
      if (!rest_.starts_with(',')) {
        return fail(is_object ? R"(expected "," or "}": write a quote inside a string as \")"
                              : R"(expected "," or "]": write a quote inside a string as \")");
      }
      rest_.remove_prefix(1);
      skip_space();
      if (rest_.starts_with(close)) return repair(1, close, "a comma follows the last item: remove it");
      put(",");
    }
    return false;
  }

  bool member_name() {
    if (is_at_quote()) {
      if (!string()) return false;
    } else {
      const std::size_t bytes = run_of("abcdefghijklmnopqrstuvwxyz_");
      if (!repairs_ || bytes == 0) return fail("expected a member name in double quotes");
      put("\"");
      copy(bytes);
      put("\"");
    }
    skip_space();
    return copy_if(":") || fail(R"(expected ":" after the member name)");
  }

  bool digits() {
    const std::size_t bytes = run_of("0123456789");
    return bytes > 0 ? copy(bytes) : fail("expected a digit");
  }
  bool number() {
    copy_if("-");
    if (rest_.starts_with('0') && run_of("0123456789") > 1) return fail("a number must not have a leading zero");
    if (!digits() || (copy_if(".") && !digits())) return false;
    if (!copy_if("e") && !copy_if("E")) return true;
    if (!copy_if("+")) copy_if("-");
    return digits();
  }

  bool string() {
    const char quote = rest_.front();
    if (!copy_if("\"") && !repair(1, "\"", "a string has single quotes: use double quotes")) return false;
    while (!rest_.starts_with(quote)) {
      if (!character()) return false;
    }
    rest_.remove_prefix(1);
    put("\"");
    return true;
  }

  bool character() {
    if (rest_.empty()) return fail("");
    const char c = rest_.front();
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\\') return escape();
    if (c == '"') return repair(1, "\\\"", "");  // within single quotes
    if (c == '\n' || c == '\r') return repair(1, escaped_byte(c), "a string contains a line break: write it as \\n");
    if (byte < 0x20)
      return repair(1, escaped_byte(c), "a string contains a tab or another control character: escape it");
    if (byte < 0x80) return copy(1);
    const Utf8Start start = utf8_start(rest_);
    if (start.is_complete) return copy(start.bytes);
    const bool is_latin_1 = start.bytes == 1 && byte >= 0xa0;
    return repair(start.bytes, is_latin_1 ? escaped_byte(c) : std::string(kReplacementEscape),
                  "a string is not UTF-8: save the text as UTF-8");
  }

  bool escape() {
    if (rest_.substr(1, 1).find_first_of("\"\\/bfnrt") == 0) return copy(2);
    constexpr std::string_view unknown = R"(a string has an invalid escape sequence: write a backslash as \\)";
    if (rest_.starts_with("\\'")) return repair(2, "'", unknown);
    const int unit = escaped_code_unit(rest_);
    if (unit < 0) return repair(1, "\\\\", unknown);
    if (unit < 0xd800 || unit > 0xdfff) return copy(6);
    const int next = escaped_code_unit(rest_.substr(6));
    if (unit < 0xdc00 && next >= 0xdc00 && next <= 0xdfff) return copy(12);
    return repair(6, kReplacementEscape, "a string has half of a surrogate pair: do not cut a text inside a character");
  }

  std::string_view input_;
  std::string_view rest_;
  bool repairs_;
  std::string output_;
  std::string_view cause_;
};

}  // namespace

absl::Status check_json_syntax(std::string_view input) {
  return JsonScanner(input, false).run().status();
}

absl::StatusOr<std::string> repair_json(std::string_view input) {
  return JsonScanner(input, true).run();
}

}  // namespace chasqui::outbound
