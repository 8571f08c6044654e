// Text as the message search compares it. These functions agree with web/sdk/src/base/folded.ts, so that the server
// finds the same messages as a browser finds in its own copy. Nothing that is stored depends on them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace chasqui::shard {

// Appends `text` without case, accents, invisible characters and optional marks. Invalid UTF-8 becomes U+FFFD.
void append_folded(std::string_view text, std::string& out);
[[nodiscard]] std::string folded(std::string_view text);

// Returns the distinct folded words of a typed query, without the quotes around a word or a phrase.
[[nodiscard]] std::vector<std::string> search_terms(std::string_view query);

// Whether the text has a URL scheme, or a dot that may precede a top-level domain.
[[nodiscard]] bool has_web_address(std::string_view text);

}  // namespace chasqui::shard
