// What a command asks of whoever holds the home, be it this process or another one: requests and replies as JSON
// objects, one a line when they go through the home's socket.
//
//   {"id", "send": {"who", "text"}}      -> {"id", "kept": true} once it is on disk, then {"id", "sent": {...}}
//   and so for what content_json.h says, and with "about" and "seq" for what is about an earlier message
//   {"id", "send_files": {..., "files": [{"reference", ...}]}}  -> the same, of files that are still to be brought
//   (uploads.h) with "uploads": true beside either   -> also {"id", "upload": {"name", "done", "of"}} in bytes, again
//   and again, while
//                                           it waits for files
//   {"id", "forward": {"who", "seq", "to"}}        -> the same
//   {"id", "place": {"who"}}             -> {"id", "place": {"conversation"}}
//   {"id", "hide": {"who", "seq"}}       -> {"id", "hidden": {"conversation", "seq"}} once the server has it
//   {"id", "hide": {"shown_in", "seq"}}  -> the same at once, offline too: of a conversation, by its id, that is open
//   {"id", "presence": {"who"}}          -> {"id", "presence": {"user", "online"?: true, "last_seen_ms"?}} at once and
//                                           at each change, {"id", "typing": {"user", "typing": true}} when they write
//   {"id", "privacy": {"presence"?, "adds"?, "profile"?, "read_receipts"?}}  -> {"id", "privacy": {all of them, as they
//                                           are now}}
//   {"id", "profile": {"who"?, "name"?, "picture"?, "with_picture"?: true}}
//                                        -> {"id", "profile": {"user", "name"?, "picture"?, "picture_bytes"?}}: of
//                                           oneself, if `who` is left out, after name and picture (base64; empty: none)
//                                           were set. Told is the picture's hash, and in base64 what was asked for
//   {"id", "devices": {"add": hash of a secret, in hex}}  -> {"id", "devices": {"added": its number}}; only older
//                                           commands send this, and the link is not marked
//   {"id", "devices": {"device"?, "name"?, "end"?: true}}
//                                        -> {"id", "devices": {"devices": [{"device", "name", "created_ms",
//                                           "last_seen_ms", "network"?, "link_expires_ms"?, "from_link"?,
//                                           "online"?: true, "this"?: true}, ...]}}, after that one (this one, if it is
//                                           left out) was renamed or logged out
//   {"id", "nickname": {"who"?, "nickname"?}}  -> {"id", "nickname": {"user", "id", "nickname"}} each, then "done"
//   {"id", "gate": {"who", "gate": "open" | "blocked" | "request"}}
//                                        -> {"id", "gate": {"user", "gate", "in_force"?: true}}
//   {"id", "requests": {}}               -> {"id", "requests": {"requests": [{"conversation", "user"?, "name"?, "seq"},
//                                           ...]}}
//   {"id", "receipts": {"who", "seq"}}   -> {"id", "receipts": {"conversation", "seq", "members": [...]}}
//   {"id", "conversations": {}}          -> {"id", "conversations": [{"conversation", "with"?, "title"?, "unread",
//                                           "mentions", "request"?: true}, ...], "has_settings": of any chat,
//                                           "settings": [{"name", "key", "value"}, ...] of the account}
//   {"id", "watermarks": {"who"}}        -> {"id", "watermarks": {"conversation", "members": [...]}}; a group: "group"
//   {"id", "group": {"action", ...}}     -> the same, or {"id", "group": {...}} (group_change.h, group_text.h)
//   {"id", "history": {"who", "limit", "after"?, "raw"?}}  -> {"id", "message": {...}} each, then {"id", "done": true};
//                                           raw: what was edited says what it said first; "conversation", its id, may
//                                           stand in place of "who"
//   {"id", "inbox": {"follow", "read"?}} -> the same; with follow it goes on and never says done. {"id", "skip":
//                                           {"conversation", "seq"}} stands for an event of this home's own. With read,
//                                           what was shown before counts as read from now on. With "again": true
//                                           it followed the home's last holder, and does not wait for the server
//   {"id", "shown": {"conversation", "seq", "read"}} -> nothing; it counts as shown from now on, with read as read, too
//   {"id", "frame": {"base64": a ClientFrame}}  -> {"id", "frame": {"base64": its ServerFrame}} (Client::request)
//   {"id", "finish": true}               -> {"id", "done": true} once the server has heard all marks so far
//   any of them                          -> {"id", "error": {"code", "message"}}; for that id it is the last reply
#pragma once

#include <boost/json.hpp>
#include <functional>

#include "absl/status/status.h"
#include "cli/format/json_members.h"

namespace chasqui::cli {

constexpr std::size_t channel_line_bytes_max = 1024 * 1024;

class Channel {
 public:
  // A line from the other side. Never called inside request().
  using OnReply = std::function<void(const boost::json::object&)>;
  // The other side is gone: nothing more is heard.
  using OnLost = std::function<void(const absl::Status&)>;

  virtual ~Channel() = default;
  virtual void listen(OnReply on_reply, OnLost on_lost) = 0;
  virtual void request(boost::json::object request) = 0;
};

[[nodiscard]] boost::json::object error_reply(std::uint64_t id, const absl::Status& status);
// The status in reply["error"]; Ok if there is none.
[[nodiscard]] absl::Status error_of(const boost::json::object& reply);
[[nodiscard]] std::uint64_t id_of(const boost::json::object& object);

}  // namespace chasqui::cli
