#include "cli/home/edits.h"

#include <cstddef>
#include <map>

#include "cli/format/content_json.h"
#include "core/base/bounds.h"

namespace chasqui::cli {

client::Event edited(const client::Event& message, const client::Event& edit) {
  client::Payload before;
  client::Payload now;
  const bool is_its_edit = edit.about().kind() == client::About::EDIT && edit.about().seq() == message.seq() &&
                           !message.payload().empty() && !edit.payload().empty() &&
                           before.ParseFromString(message.payload()) && now.ParseFromString(edit.payload()) &&
                           now.content_case() != client::Payload::CONTENT_NOT_SET;
  if (!is_its_edit) return message;
  now.clear_about();
  if (before.has_about()) *now.mutable_about() = before.about();  // an answer stays one
  if (now.forwards() == 0) now.set_forwards(before.forwards());
  client::Event event = message;
  event.set_payload(now.SerializeAsString());
  event.set_edited_by(edit.seq());
  return event;
}

void take_edits(std::vector<client::Event>& events) {
  std::map<std::uint64_t, std::size_t> last;  // by message, where its last edit is
  for (std::size_t i = 0; i < events.size(); ++i) {
    if (events[i].about().kind() == client::About::EDIT) last[events[i].about().seq()] = i;
  }
  for (client::Event& event : events) {
    const auto it = last.find(event.seq());
    if (it != last.end()) event = edited(event, events[it->second]);
  }
}

void keep_attachments(const client::Event& target, client::Payload& edit) {
  client::Payload original;
  if (!edit.has_text() || !original.ParseFromString(target.payload())) return;
  if (describes_link_in(original.link_preview(), edit.text())) *edit.mutable_link_preview() = original.link_preview();
  if (edit.ByteSizeLong() > Limits().message_bytes_max) edit.clear_link_preview();  // the text has priority
  if (!original.has_files()) return;
  original.mutable_files()->set_caption(edit.text());
  *edit.mutable_files() = std::move(*original.mutable_files());
}

}  // namespace chasqui::cli
