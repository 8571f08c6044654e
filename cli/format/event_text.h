// An event as this program shows it: the one JSON object of history, inbox and chat, and its line for people.
//
// {"conversation": 32 hex digits, "from": handle, "seq", "time_ms", "text"}. `text` is null, and a "kind" is added, for
// content that is no text: "location", "contact", "poll" or "timer", with what content_json.h says and "words";
// "sealed" (end-to-end encrypted by another client), "deleted", "expired", or "unknown" (of a newer program). What is
// about an earlier message has "about": "reply", "edit", "deletion", "reaction", "pin", "unpin" or "vote", and
// "about_seq"; where such a thing has no text, that is "".
// A message has "edited_by" if there is an edit, with the last one's seq, and its text, but for `log`; "expires_ms" if
// it is to disappear, and in a history "pinned" if it is. A change of a group has kind "group" and "change"
// (group_text.h). In a history and in the inbox there is also where it was said: "with", a handle, or "title", of a
// group; and "from_name", the display name of a bot or of the sender of a message request.
// A deletion by a server administrator has "by_moderator", and its "from" is the author of the deleted message.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <string_view>

#include "cli/format/group_text.h"
#include "core/base/ids.h"
#include "proto/client.pb.h"

namespace chasqui::cli {

inline constexpr char suspended_recipient_notice[] =
    "the recipient's account is suspended: your message is stored, but cannot be read until the account is restored";

[[nodiscard]] boost::json::object event_object(const ConversationId& conversation, const client::Event& event,
                                               const std::string& from, const NamesOfUsers& names = {});

// What a message says since its last edit, as the member `now` of its object: `text` and the rest stay as they were
// sent, since programs read them. corrected(): the object with that in their place, for people.
void add_now(const client::Event& now, const NamesOfUsers& names, boost::json::object& object);
[[nodiscard]] boost::json::object corrected(boost::json::object event);
// "reply", ..., as above, and back; "" and nothing for a message by itself.
[[nodiscard]] std::string_view about_name(client::About::Kind kind);
[[nodiscard]] client::About about_of(std::string_view name, std::uint64_t seq);
// "(to 3) hola": what is said, and about which message.
[[nodiscard]] std::string with_about(const client::About& about, const std::string& text);
// "hola", or what stands for it. Printable; a newline becomes `newline`.
[[nodiscard]] std::string shown_text(const client::Event& event, std::string_view newline = "\n    ",
                                     const NamesOfUsers& names = {});
[[nodiscard]] std::string shown_text(const boost::json::object& event, std::string_view newline = "\n    ");

}  // namespace chasqui::cli
