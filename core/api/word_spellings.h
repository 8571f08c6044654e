// The spellings that a word of a query can have in the directory's index.
//
// The stored index folds the case of only some letters (core/shard/search_words.h). A word with other letters has
// exponentially many spellings, so a search does not try each. It skips from a row to the next possible spelling.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace chasqui::api {

class WordSpellings {
 public:
  // `word` is a result of shard::search_words().
  explicit WordSpellings(std::string_view word);

  // The beginning that all spellings share. The rest of a spelling is its ending.
  [[nodiscard]] const std::string& stem() const { return stem_; }
  [[nodiscard]] bool has_several() const { return !forms_.empty(); }

  // The least string from `position` on that starts with an ending, if there is one.
  [[nodiscard]] std::optional<std::string> seek(std::string_view position) const;

  // The first of `words` that starts with a spelling, or else an empty string.
  [[nodiscard]] std::string first_match(const std::set<std::string>& words) const;

 private:
  std::string stem_;
  std::vector<std::vector<std::string>> forms_;  // of each character after the stem
};

}  // namespace chasqui::api
