// Whom a text names by "@handle", as people type it: at the end of a sentence, in quotes, in capitals, with the "@" of
// a Chinese or Japanese keyboard.
//
// A handle has 3 to 32 of a-z, 0-9, "_" and ".", and neither begins nor ends with "." (docs/reference/protocol.md). A
// sentence may go on behind it with the same signs: "@ana.b" may be ana.b, or ana and a new sentence. Only who knows
// the handles can tell, so each place has all that it may mean, the longest first. What stands in an address of mail or
// of the web names nobody, and neither does code between backticks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "proto/client.pb.h"

namespace chasqui::client {

using PossibleHandles = std::vector<std::string>;  // of one place: 1 to 4

// At most 200 places, in their order, each of them once.
[[nodiscard]] std::vector<PossibleHandles> named_in(std::string_view text);
// Of a message: what its sender wrote in it, be it a text, an edit or a poll. Whoever is meant already is not looked
// for.
[[nodiscard]] std::vector<PossibleHandles> named_in(const Payload& payload);

// In a group, such a place mentions all members, unless one of its handles belongs to a member.
[[nodiscard]] bool may_mean_everyone(const PossibleHandles& place);

// "@Ana" -> "ana", as the server folds it; "＠ａｎａ", too, which it does not know.
[[nodiscard]] std::string fold_handle(std::string_view typed);
// Whether somebody may be called so: of a folded one.
[[nodiscard]] bool may_be_handle(std::string_view folded);

}  // namespace chasqui::client
