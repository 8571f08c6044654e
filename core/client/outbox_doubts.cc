// Refused uploads of messages that an earlier copy of this device may already have sent.
#include <utility>

#include "core/client/outbox.h"

namespace chasqui::client {

bool Outbox::doubt(const ConversationId& conversation, RefusedUpload refusal) {
  const auto upload = files_under_way_.find(conversation);
  if (upload == files_under_way_.end() || upload->second.first != refusal.ticket) return false;
  const Entry* entry = find(conversation, refusal.ticket);
  if (entry == nullptr || !entry->is_replayed) return false;
  doubted_.insert_or_assign(conversation, std::move(refusal));
  return true;
}

// The search after a renewal covers the others.
std::optional<ConversationId> Outbox::next_doubted() const {
  for (const auto& [conversation, refusal] : doubted_) {
    if (!is_unnumbered(conversation)) return conversation;
  }
  return std::nullopt;
}

std::optional<Outbox::RefusedUpload> Outbox::take_doubted(const ConversationId& conversation) {
  auto node = doubted_.extract(conversation);
  if (node.empty()) return std::nullopt;
  return std::move(node.mapped());
}

}  // namespace chasqui::client
