// The words by which the user directory finds an account.
//
// The words are stored in keys, so all replicas must compute the same ones. For that reason this file uses no Unicode
// library, and changing it requires a new feature level.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "proto/state.pb.h"

namespace chasqui::shard {

// Splits UTF-8 text at spaces and punctuation, and returns at most 8 words. It folds the case of Latin, Greek and
// Cyrillic letters, and removes the accents of the Latin letters up to U+017F.
[[nodiscard]] std::set<std::string> search_words(std::string_view text);

// Folds the non-ASCII characters in the same way, and keeps the ASCII ones.
[[nodiscard]] std::string without_accents(std::string_view text);

// The words of the handle, and of the display name if everyone may see it. An embedded account has none.
[[nodiscard]] std::set<std::string> indexed_words(const state::Account& account);

}  // namespace chasqui::shard
