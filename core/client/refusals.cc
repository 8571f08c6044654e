#include "core/client/refusals.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"

namespace chasqui::client {
namespace {

constexpr std::int64_t edit_window_min = bounds::edit_window_ms / 60'000;

struct Kind {
  About::Kind kind;
  const char* done;   // of a message: it can be ...
  const char* event;  // what such an event is
};
constexpr Kind kinds[] = {{About::REPLY, "replied to", "a reply"},
                          {About::EDIT, "edited", "an edit"},
                          {About::DELETION, "deleted", "a deletion"},
                          {About::REACTION, "reacted to", "a reaction"},
                          {About::PIN, "pinned", "a pin"},
                          {About::UNPIN, "unpinned", "an unpin event"},
                          {About::VOTE, "voted on", "a vote"},
                          {About::CALL_ANSWER, "answered", "the answer to a call"},
                          {About::CALL_END, "ended", "the end of a call"}};

const Kind& words_of(About::Kind kind) {
  const auto* known =
      std::find_if(std::begin(kinds), std::end(kinds), [&](const Kind& one) { return one.kind == kind; });
  return known == std::end(kinds) ? kinds[0] : *known;
}

std::string nothing_there(const About& about, const std::string& message, const Event* event) {
  if (event == nullptr) return absl::StrCat("there is no ", message, " in this conversation");
  const char* what = event->has_change() ? "a group change" : words_of(event->about().kind()).event;
  return absl::StrCat(message, " is ", what, ": only a message can be ", words_of(about.kind()).done);
}

std::string not_possible(const About& about, const std::string& message, const HistoryPage* page, const Event* event) {
  if (event != nullptr && event->erased_by() != 0) return message + " was deleted";
  if (event != nullptr && event->expired()) return message + " has expired";
  const bool is_pinned =
      page != nullptr && std::find(page->pins().begin(), page->pins().end(), about.seq()) != page->pins().end();
  if (about.kind() == About::EDIT) {
    if (event == nullptr) {
      return absl::StrCat(message, " can no longer be edited: it was deleted, is older than ", edit_window_min,
                          " minutes, or was edited ", bounds::edits_per_message_max, " times");
    }
    if (event->poll_options() != 0) return message + " is a poll, which cannot be edited: send a new one";
    if (event->edits() >= bounds::edits_per_message_max) {
      return absl::StrCat(message, " was edited ", event->edits(), " times, which is the limit: send a new message");
    }
    return absl::StrCat(message, " is older than ", edit_window_min,
                        " minutes and can no longer be edited: send a new message");
  }
  if (about.kind() == About::VOTE)
    return message + (event == nullptr ? " is not a poll, or was deleted" : " is not a poll");
  if (about.kind() == About::UNPIN) return message + " is not pinned";
  if (about.kind() == About::PIN && is_pinned) return message + " is already pinned";
  if (about.kind() == About::PIN) {
    return absl::StrCat(event == nullptr ? message + " is already pinned or was deleted, or " : "", bounds::pins_max,
                        " messages are pinned, which is the limit: unpin one first");
  }
  return message + " was deleted or has expired";
}

}  // namespace

bool is_for_programs(const std::string& message) {
  return message.empty() || absl::StrContains(message, "its number is taken");
}

std::string refusal_words(Code code, const About& about, const HistoryPage* page) {
  const std::string message = absl::StrCat("message ", about.seq());
  const bool is_there =
      page != nullptr && page->events_size() > 0 && page->events(0).seq() == about.seq() && !page->events(0).withheld();
  const Event* event = is_there ? &page->events(0) : nullptr;
  const std::string done = words_of(about.kind()).done;
  if (code == NOT_FOUND) return nothing_there(about, message, event);
  if (code == FAILED_PRECONDITION) return not_possible(about, message, page, event);
  if (code == PERMISSION_DENIED) {
    return absl::StrCat(message, " was sent by another user: only your own messages can be ", done);
  }
  if (code == INVALID_ARGUMENT && about.kind() == About::VOTE) {
    return message + " has no such poll option, or allows fewer choices";
  }
  if (code == UNIMPLEMENTED) return "the server is older than this client and does not support this action";
  return absl::StrCat(message, " cannot be ", done);
}

}  // namespace chasqui::client
