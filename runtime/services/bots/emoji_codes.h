// Replaces Slack's emoji codes, such as ":tada:", in linear time. runtime/data/emoji_codes/README.md describes the
// data.
#pragma once

#include <string>
#include <string_view>

namespace chasqui::outbound {

// Keeps unknown codes, and codes in web addresses and between backticks. A code must begin a word or follow another
// code, because addresses such as 00:ab:cd:01 contain the names of emoji.
[[nodiscard]] std::string replace_emoji_codes(std::string_view input);

}  // namespace chasqui::outbound
