// The model of join requests and declined invitations (client.proto, ChatSettings and DeclineInvitation).
#include <cstdint>
#include <utility>

#include "sim/model/model.h"

namespace chasqui::sim {

void Model::ask_to_join(const LoggedEntry& entry, const LoggedSend& send) {
  GroupModel& asked = groups_.at(send.conversation);
  if (!asked.ask(send.sender) || level_ < 13) return;
  for (const UserId user : asked.who_knew()) {
    if (asked.is_admin(user)) join_requests_.emplace(user, send.conversation, entry.index);
  }
}

void Model::announce_join_request(const LoggedEntry& entry, const LoggedNotice& notice) {
  if (!notice.join_request || accounts_.find(notice.user) == nullptr) return;
  client::ChatSettings settings = chat_settings(notice.user, notice.conversation);
  if (notice.join_request.value() <= settings.join_request()) return;
  settings.set_join_request(notice.join_request.value());
  store_chat(entry, notice.user, notice.conversation, std::move(settings));
}

client::Code Model::decline(const LoggedEntry& entry, const LoggedDecline& command) {
  constexpr std::int64_t thirty_days_ms = 2'592'000'000;
  if (level_ < 13) return client::FAILED_PRECONDITION;
  const IndexEntry listed = index_entry(command.user, command.conversation);
  if (accounts_.find(command.user) == nullptr || listed.invited <= listed.head) return client::NOT_FOUND;
  if (!listed.is_invitation()) return client::OK;
  if (listed.invited != command.seq) return client::ABORTED;
  IndexEntry& stored = indexes_[command.user][command.conversation];
  stored.invitation_ended = command.seq;
  stored.changed = entry.index;
  if (is_valid(command.sender) && command.sender != command.user)
    declines_[{command.user, command.sender}] = entry.time.ms + thirty_days_ms;
  return client::OK;
}

}  // namespace chasqui::sim
