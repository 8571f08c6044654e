#include "runtime/auth/common_passwords.h"

#include <common_password_list.h>
#include <sodium.h>
#include <string>

#include "absl/strings/ascii.h"
#include "runtime/auth/password_forms.h"

namespace chasqui {
namespace {

// A binary search of the sorted lines, which needs no index in memory.
bool is_listed_password(std::string_view candidate) {
  std::string_view lines(common_password_list, sizeof common_password_list - 1);
  while (!lines.empty()) {
    const std::size_t end = lines.find('\n', lines.size() / 2);
    const std::size_t before = lines.substr(0, end).rfind('\n');
    const std::size_t begin = before == std::string_view::npos ? 0 : before + 1;
    const std::string_view line = lines.substr(begin, end - begin);
    if (line == candidate) return true;
    lines = candidate < line ? lines.substr(0, begin) : lines.substr(end + 1);
  }
  return false;
}

bool repeats_a_guess(std::string_view password, std::string_view handle) {
  constexpr std::size_t short_unit_bytes_max = 4;  // one character of any script
  constexpr std::string_view alphabet = "abcdefghijklmnopqrstuvwxyz";
  constexpr std::string_view keyboard = "qwertyuiopasdfghjklzxcvbnm";
  for (std::size_t period = 1; period <= password.size(); ++period) {
    if (!password.starts_with(password.substr(period))) continue;
    const std::string_view unit = password.substr(0, period);
    const bool is_pattern = period <= short_unit_bytes_max || alphabet.starts_with(unit) || keyboard.starts_with(unit);
    if (is_pattern || unit == handle || is_listed_password(unit)) return true;
  }
  return password.empty();  // it had only spaces
}

}  // namespace

bool is_common_password(const Secret& password, std::string_view handle) {
  const Secret canonical = canonical_password(password);
  std::string folded;
  folded.reserve(canonical.reveal().size());  // so that no reallocation leaves a copy behind
  for (const char c : canonical.reveal()) {
    if (c != ' ') folded.push_back(absl::ascii_tolower(static_cast<unsigned char>(c)));
  }
  const bool is_common = repeats_a_guess(folded, handle);
  sodium_memzero(folded.data(), folded.size());
  return is_common;
}

}  // namespace chasqui
