// What a message says, as this program's JSON and as words: places, cards, polls, votes, timers, mentions, forwards.
//
// {"location": {"latitude": "-12.0464", "longitude": "-77.0428", "name"?}}   {"contact": {"name"?, "phone"?, "user"?}}
// {"poll": {"question", "options": [...], "choices": 1}}   {"votes": [1, 3]}: options, from 1   {"timer_s": 0: off}
// {"files": [{"hash", "size", "type", "name", "width"?, "height"?, "duration_ms"?, "preview"?}, ...], "caption"}
// {"mentions": ["USER", ...]}   {"forwards": 2}. Ids of users are decimal strings; degrees are, too: they stay exact. A
// preview is a small picture (JPEG, PNG or WebP) in base64.
// {"link_preview": {"url", "title", "description"?, "image"?}} appears only if the text contains the URL.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/bounds.h"
#include "proto/client.pb.h"

namespace chasqui::cli {

// The message that such an object describes, with "text", "about" and "about_seq" (event_text.h). InvalidArgument: what
// it says cannot be.
[[nodiscard]] absl::StatusOr<client::Payload> payload_of(const boost::json::object& object);
// "reference" of each of its files.
[[nodiscard]] std::vector<std::string> references_of(const boost::json::object& object);
[[nodiscard]] boost::json::object file_object(const client::Attachment& file);
// The other way round, without text and about.
void add_content(const client::Payload& payload, boost::json::object& object);
[[nodiscard]] bool describes_link_in(const client::LinkPreview& preview, std::string_view message);
// "place", "contact", ...: what stands where a text would; "" if it is one, or nothing.
[[nodiscard]] std::string_view content_kind(const client::Payload& payload);
// "[place -12.0464, -77.0428]": likewise, in words. Of a vote: what was chosen.
[[nodiscard]] std::string content_words(const client::Payload& payload);

// "30s", "10m", "24h", "7d" or "off"; nullopt: none of these, or over `seconds_max`.
[[nodiscard]] std::optional<std::uint32_t> parse_seconds(std::string_view typed,
                                                         std::uint32_t seconds_max = bounds::timer_s_max);
[[nodiscard]] std::string seconds_words(std::uint32_t seconds);
[[nodiscard]] std::string size_words(std::uint64_t bytes);  // "1.2 MB"

}  // namespace chasqui::cli
