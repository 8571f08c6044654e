// Lists of numbered things in messages.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace chasqui {

// "shard 3", or "shards 3, 5 and 7", or "shards 3, 5 and 20 more".
[[nodiscard]] inline std::string number_list(const char* noun, const std::vector<std::uint64_t>& numbers,
                                             std::size_t named_max = SIZE_MAX) {
  std::string text = absl::StrCat(noun, numbers.size() == 1 ? " " : "s ");
  for (std::size_t i = 0; i < std::min(numbers.size(), named_max); ++i)
    absl::StrAppend(&text, i == 0 ? "" : i + 1 == numbers.size() ? " and " : ", ", numbers[i]);
  if (numbers.size() > named_max) absl::StrAppend(&text, " and ", numbers.size() - named_max, " more");
  return text;
}

}  // namespace chasqui
