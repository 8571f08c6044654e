// Suggestions for mistyped words.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace chasqui {

[[nodiscard]] inline std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); j++) row[j] = j;
  for (std::size_t i = 1; i <= a.size(); i++) {
    std::size_t diagonal = std::exchange(row[0], i);
    for (std::size_t j = 1; j <= b.size(); j++) {
      const std::size_t changed = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({changed, row[j] + 1, row[j - 1] + 1});
    }
  }
  return row[b.size()];
}

// Returns the first of the most similar words, or an empty string if none is known.
[[nodiscard]] inline std::string nearest_word(std::string_view typed, const std::vector<std::string>& known) {
  constexpr std::size_t compared_bytes_max = 100;
  const auto distance = [typed](const std::string& word) {
    return edit_distance(typed.substr(0, compared_bytes_max), std::string_view(word).substr(0, compared_bytes_max));
  };
  return known.empty() ? "" : *std::ranges::min_element(known, {}, distance);
}

}  // namespace chasqui
