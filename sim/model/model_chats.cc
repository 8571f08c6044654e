// The model of chat settings (client.proto, ChatSettings and ChangeChat).
#include <set>

#include "sim/model/model.h"

namespace chasqui::sim {

client::ChatSettings changed_settings(client::ChatSettings settings, const client::ChangeChat& change,
                                      const std::function<bool(Seq)>& is_hidden) {
  if (change.has_muted_until_ms()) settings.set_muted_until_ms(change.muted_until_ms());
  if (change.has_allows_mentions()) settings.set_allows_mentions(change.allows_mentions());
  if (change.has_is_archived()) settings.set_is_archived(change.is_archived());
  if (change.has_is_pinned()) settings.set_is_pinned(change.is_pinned());
  if (change.is_archived()) settings.set_is_pinned(false);
  if (change.is_pinned()) settings.set_is_archived(false);
  if (change.has_is_marked_unread()) settings.set_is_marked_unread(change.is_marked_unread());
  if (change.has_deleted_seq()) settings.set_deleted_seq(change.deleted_seq());
  std::set<std::uint64_t> stars(settings.starred().begin(), settings.starred().end());
  for (const std::uint64_t seq : change.star()) {
    if (!is_hidden(Seq(seq))) stars.insert(seq);
  }
  for (const std::uint64_t seq : change.unstar()) stars.erase(seq);
  settings.mutable_starred()->Assign(stars.begin(), stars.end());
  return settings;
}

client::Code Model::change_chat(const LoggedEntry& entry, const LoggedChat& chat) {
  constexpr std::int64_t year_9999_ms = 253'402'300'799'000;
  constexpr int stars_max = 1'000;
  const client::ChangeChat& change = chat.change;
  if (level_ < 9) return client::FAILED_PRECONDITION;
  if (chat.conversation == ConversationId() || change.muted_until_ms() < 0 || change.muted_until_ms() > year_9999_ms ||
      (change.is_archived() && change.is_pinned()) || std::max(change.star_size(), change.unstar_size()) > stars_max ||
      std::ranges::count(change.star(), 0U) > 0)
    return client::INVALID_ARGUMENT;
  const IndexEntry listed = index_entry(chat.user, chat.conversation);
  if (!listed.changed) return client::NOT_FOUND;
  if (change.has_if_hides() && change.if_hides() != listed.hides) return client::ABORTED;

  client::ChatSettings settings = changed_settings(chat_settings(chat.user, chat.conversation), change, [&](Seq seq) {
    return is_hidden(chat.user, chat.conversation, seq);
  });
  if (settings.starred_size() > stars_max) return client::FAILED_PRECONDITION;
  store_chat(entry, chat.user, chat.conversation, std::move(settings));
  return client::OK;
}

// Counts a change to the settings or to the hidden events. A hidden message loses its star.
void Model::store_chat(const LoggedEntry& entry, UserId user, const ConversationId& id, client::ChatSettings settings) {
  auto& stars = *settings.mutable_starred();
  const auto is_gone = [&](std::uint64_t seq) { return is_hidden(user, id, Seq(seq)); };
  stars.erase(std::remove_if(stars.begin(), stars.end(), is_gone), stars.end());
  chats_[{user, id}].push_back(std::move(settings));
  IndexEntry& listed = indexes_[user][id];
  ++listed.hides;
  listed.changed = entry.index;
}

const client::ChatSettings& Model::chat_settings(UserId user, const ConversationId& id, std::uint64_t hides) const {
  const auto versions = chats_.find({user, id});
  if (versions == chats_.end() || hides == 0) return client::ChatSettings::default_instance();
  return hides < versions->second.size() ? versions->second[hides - 1] : versions->second.back();
}

}  // namespace chasqui::sim
