// What a message says now: that of its last edit, not what its author has taken back by it.
#pragma once

#include <vector>

#include "proto/client.pb.h"

namespace chasqui::cli {

// `message` with the content of `edit`, which is its last one. One that was erased, or is another's edit, changes
// nothing.
[[nodiscard]] client::Event edited(const client::Event& message, const client::Event& edit);

// The same for events of one conversation, in their order: those whose last edit is among them say what that says. All
// edits stay where they are.
void take_edits(std::vector<client::Event>& events);

// An edit replaces the whole content. If `target` has attachments, this turns the text of `edit` into their caption.
// It also keeps the preview of a link that is still in the text.
void keep_attachments(const client::Event& target, client::Payload& edit);

}  // namespace chasqui::cli
