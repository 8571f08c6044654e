// client.proto, DeleteGroup: "A day later the group's messages and files are erased, like disappearing messages."

#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/shard/records.h"
#include "sim/model/model.h"

namespace chasqui::sim {

std::int64_t Model::day_after(const LoggedEntry& entry) const {
  return entry.time.ms + static_cast<std::int64_t>(at_most(86'400)) * 1'000;
}

void Model::schedule_erasure(const LoggedEntry& entry, const ConversationId& id) {
  const Event* last = event(id, head(id));
  if (level_ < 8 || last == nullptr || !last->change || !last->change->has_delete_group()) return;
  Conversation& group = conversation_at(id);
  if (group.erase_ms == 0 || group.erase_ms > day_after(entry)) group.erase_ms = day_after(entry);
}

// The audit log records who has deleted a group, and the group's last title.
void Model::audit_deletion(const LoggedEntry& entry, const LoggedSend& send) {
  records::Record record;
  records::Audit& audit = *record.mutable_audit();
  for (const Event& event : conversation_at(send.conversation).events) {
    if (event.change && (event.change->has_create() || event.change->edit().has_title()))
      audit.set_detail(event.change->create().title() + event.change->edit().title());
  }
  audit.set_action("group.delete");
  audit.set_actor_id(send.sender.value());
  audit.set_target(send.conversation.hex());
  audit.set_time_ms(entry.time.ms);
  const std::string suffix = shard::big_endian_64(xxh3_64(send.conversation.bytes()));
  records_[keys::record(entry.shard.shard, 'a', shard::time_ordered_prefix(entry.time.ms, 0) + suffix)] =
      record.SerializeAsString();
}

void Model::apply(const LoggedEntry& entry, const LoggedScrub& scrub) {
  for (const ConversationId& id : scrub.deleted_groups) schedule_erasure(entry, id);
  for (const LoggedDueBlob& listed : scrub.postdated_blobs) {
    if (level_ < 8 || names(listed.conversation, listed.hash).ends_ms <= day_after(entry)) continue;
    auto& blob = blobs_.at({listed.conversation, listed.hash});
    blob.stored = entry.time;
    blob.erased_before = erased_;
  }
}

// log.proto, EraseGroup: "the next 64 events of a deleted group, if its erasure is due".
void Model::apply(const LoggedEntry& entry, const LoggedGroupErasure& erasure) {
  Conversation** found = by_id_.find(erasure.conversation);
  if (found == nullptr || (*found)->erase_ms == 0 || (*found)->erase_ms > entry.time.ms) return;
  Conversation& group = **found;
  group.erased_to = std::max(group.erased_to, group.floor);
  for (int i = 0; i < 64 && group.erased_to < group.events.size(); ++i) {
    erase_content(group, Seq(++group.erased_to), entry.time);
  }
}

// log.proto, ApplyRetention: "the next 64 events of a conversation that are older than the retention period".
void Model::apply(const LoggedEntry& entry, const LoggedRetention& retention) {
  Conversation** found = by_id_.find(retention.conversation);
  if (found == nullptr || level_ < 9) return;
  Conversation& conversation = **found;
  for (int i = 0; i < 64 && level_ >= 18 && can_raise_floor(retention.conversation); ++i) ++conversation.floor;
  for (int i = 0; i < 64 && conversation.retention_seq < conversation.events.size(); ++i) {
    if (conversation.events[conversation.retention_seq].time.ms >= retention.before_ms) break;
    erase_content(conversation, Seq(++conversation.retention_seq), entry.time);
  }
}

void Model::erase_content(Conversation& conversation, Seq seq, LogTime now) {
  using client::About;
  const Event& next = conversation.events[seq.value() - 1];
  const std::uint32_t kind = next.about_kind;
  const bool is_content =
      kind == About::NOTHING || kind == About::REPLY || kind == About::REACTION || kind >= About::VOTE;
  if (is_content && !next.is_change) erase(conversation, seq, now);
}

}  // namespace chasqui::sim
