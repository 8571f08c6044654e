#include "core/shard/message_query.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/shard/folded_text.h"
#include "core/wire/calls.h"
#include "core/wire/message_kinds.h"

namespace chasqui::shard {
namespace {

bool is_searchable(const client::Payload& payload) {
  return payload.has_text() || payload.has_files() || payload.has_poll() || payload.has_location() ||
         payload.has_contact();
}

// Older clients send only the text when they edit a caption, which keeps the attachments.
client::Payload with_edit(client::Payload original, client::Payload edit) {
  if (!original.has_files() || !edit.has_text()) return edit;
  original.mutable_files()->set_caption(edit.text());
  *edit.mutable_files() = std::move(*original.mutable_files());
  return edit;
}

// The same text as searchTextOf() in web/sdk/src/search/search_text.ts.
std::string folded_display_text(const client::Payload& payload) {
  std::string text;
  const auto add = [&text](const std::string& line) {
    if (line.empty()) return;
    append_folded(line, text);
    text.push_back('\n');
  };
  add(payload.text());
  add(payload.files().caption());
  for (const client::Attachment& file : payload.files().attachments()) add(file.name());
  add(payload.poll().question());
  for (const std::string& option : payload.poll().options()) add(option);
  add(payload.location().name());
  add(payload.contact().name());
  add(payload.contact().phone());
  // Clients display a preview only if the text contains its URL.
  if (payload.has_link_preview() && payload.text().find(payload.link_preview().url()) != std::string::npos) {
    add(payload.link_preview().title());
    add(payload.link_preview().description());
  }
  return text;
}

bool is_photo_or_video(const client::Attachment& file) {
  return file.type().starts_with("image/") || file.type().starts_with("video/");
}

absl::Status too_many(const char* what, std::uint64_t count, std::uint64_t most) {
  if (count <= most) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the search has ", count, " ", what, ", but at most ", most, " are allowed: shorten it"));
}

}  // namespace

absl::Status check_search(const client::Search& search) {
  if (!client::Search::Has_IsValid(search.has())) {
    return absl::InvalidArgumentError(
        absl::StrCat("this server does not know the filter ", static_cast<int>(search.has()), ": upgrade it"));
  }
  std::uint64_t bytes = 0;
  std::uint64_t users = 0;
  for (const client::SearchTerm& term : search.terms()) {
    bytes += term.text().size();
    users += static_cast<std::uint64_t>(term.users_size());
  }
  absl::Status status = too_many("words", static_cast<std::uint64_t>(search.terms_size()), bounds::search_terms_max);
  status.Update(too_many("bytes", bytes, bounds::search_bytes_max));
  status.Update(too_many("mentioned users", users, bounds::search_users_max));
  return status;
}

MessageQuery::MessageQuery(client::Search search, UserId reader) : search_(std::move(search)), reader_(reader) {
  for (client::SearchTerm& term : *search_.mutable_terms()) term.set_text(folded(term.text()));
}

void MessageQuery::apply(std::vector<Row>& rows) const {
  client::Event event;
  bool has_ended = false;
  for (Row& row : rows) {
    if (!has_ended && event.ParseFromString(row.value) && (!event.withheld() || UserId(event.sender()) == reader_)) {
      has_ended = ends_at(event);
      if (has_ended || (admits(event) && (event.edited_by() != 0 || matches(event, nullptr)))) continue;
    }
    std::string().swap(row.value);  // The worker frees the memory, so that the node's thread need not.
  }
}

bool MessageQuery::ends_at(const client::Event& event) const {
  return event.time_ms() < search_.since_ms();
}

bool MessageQuery::admits(const client::Event& event) const {
  const client::About& about = event.about();
  const bool is_step = search_.has() == client::Search::CALLS && wire::is_call_step(about.kind());
  const bool is_wanted = search_.has_about() ? !wire::is_message(about) && search_.about().from() <= about.seq() &&
                                                   about.seq() <= search_.about().to()
                                             : !event.payload().empty() && (wire::is_message(about) || is_step);
  return is_wanted && (search_.sender() == 0 || event.sender() == search_.sender()) &&
         (search_.until_ms() == 0 || event.time_ms() < search_.until_ms());
}

bool MessageQuery::matches(const client::Event& message, const client::Event* edit) const {
  if (!wire::is_message(message.about())) return true;
  client::Payload payload;
  if (!payload.ParseFromString(message.payload())) return false;
  if (search_.has() == client::Search::CALLS) return payload.has_call();
  if (!is_searchable(payload)) return false;
  if (search_.has() == client::Search::MENTIONS) {  // An edit does not change whom a message has mentioned.
    const bool is_mentioned = message.mentions_everyone() || UserId(message.replied_user()) == reader_ ||
                              std::ranges::count(payload.mentions(), reader_.value()) > 0;
    if (!is_mentioned || UserId(message.sender()) == reader_) return false;
  }
  if (edit != nullptr) {
    client::Payload edited;
    if (edit->payload().empty() || !edited.ParseFromString(edit->payload())) return false;
    payload = with_edit(std::move(payload), std::move(edited));
  }
  return has_wanted_kind(payload) && has_terms(payload);
}

bool MessageQuery::has_wanted_kind(const client::Payload& current) const {
  const auto& files = current.files().attachments();
  if (search_.has() == client::Search::MEDIA) return std::ranges::any_of(files, is_photo_or_video);
  if (search_.has() == client::Search::FILES) return !std::ranges::all_of(files, is_photo_or_video);
  if (search_.has() != client::Search::LINKS) return true;
  return has_web_address(current.has_files() ? current.files().caption() : current.text());
}

bool MessageQuery::has_terms(const client::Payload& current) const {
  if (search_.terms().empty()) return true;
  const std::string text = folded_display_text(current);
  return std::ranges::all_of(search_.terms(), [&](const client::SearchTerm& term) {
    return text.find(term.text()) != std::string::npos ||
           std::ranges::find_first_of(current.mentions(), term.users()) != current.mentions().end();
  });
}

}  // namespace chasqui::shard
