// Letter case in every script, for the server's searches. The table is built in, so that results do not depend on the
// Unicode library of a machine. Nothing stored depends on it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace chasqui::api {

// Returns text that is equal for all spellings that differ only in case, or in the accents that the directory ignores.
[[nodiscard]] std::string search_key(std::string_view text);

// For each character of a result of shard::search_words(), the sorted forms that it can have in the directory's index.
// A run of the letter s counts as one character. No form is a prefix of another form of the same character.
[[nodiscard]] std::vector<std::vector<std::string>> indexed_forms(std::string_view word);

}  // namespace chasqui::api
