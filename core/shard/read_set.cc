#include "core/shard/read_set.h"
#include "core/base/bounds.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/shard/direct.h"
#include "core/shard/everyone.h"
#include "core/shard/group.h"
#include "core/shard/overlay.h"
#include "core/shard/push_queue.h"
#include "core/shard/records.h"
#include "core/shard/sender_row.h"

namespace chasqui::shard {

namespace {

class ReadSet {
 public:
  ReadSet(ShardId shard, Overlay& overlay, std::vector<std::string>& missing)
      : shard_(shard), overlay_(overlay), missing_(missing) {}

  void add(const log::Send& send) {
    const auto conversation = ConversationId::parse(send.conversation());
    const UserId user(send.sender());
    const DeviceId device(send.device());
    if (!conversation || !conversation->may_have_member(user)) return;
    const auto* header = find<state::Header>(keys::header(shard_, *conversation));
    const bool has_target = send.about_seq() != 0 && load(keys::event(shard_, *conversation, Seq(send.about_seq())));
    const state::MemberCounts* counts = nullptr;
    if (conversation->is_group()) {
      counts = add_group(*conversation, user);
      if (send.mentions_everyone()) add_all_counts(*conversation, send);
      if (has_target && send.about_kind() == client::About::REPLY)
        add_author_counts(*conversation, Seq(send.about_seq()));
      load(keys::sender(shard_, *conversation, user, device));
    } else if (const state::DirectMember* own = member(header, *conversation, user)) {
      counts = &own->counts();
      if (is_full(find_sender(*own, device))) load(keys::sender(shard_, *conversation, user, device));
    }
    if (counts != nullptr && static_cast<std::uint64_t>(counts->own_size()) >= bounds::own_unread_kept) {
      add_counted_event(*conversation, header, counts->own(0));
    }
  }

  void add(const log::Mark& mark) {
    const auto conversation = ConversationId::parse(mark.conversation());
    if (!conversation) return;
    add_counted_event(*conversation, find<state::Header>(keys::header(shard_, *conversation)), mark.read());
    if (conversation->is_group()) add_group(*conversation, UserId(mark.user()));
  }

  void add(const log::IndexMark& mark) {
    const auto conversation = ConversationId::parse(mark.conversation());
    const UserId user(mark.user());
    if (!conversation || !conversation->may_have_member(user)) return;
    const auto* account = find<state::Account>(keys::account(shard_, user));
    if (account != nullptr) {
      for (const std::uint32_t device : account->push_devices()) load(push_queue_key(shard_, user, DeviceId(device)));
      if (account->security().is_bot()) load(pending_key(shard_, user, conversation->bytes()));
    }
    const std::string key = keys::index(shard_, user, *conversation);
    if (!load(key)) return;
    const auto* entry = overlay_.find<state::Index>(key);
    if (entry == nullptr) {
      if (!conversation->is_group()) load(keys::gate(shard_, user, conversation->other_than(user)));
      return;
    }
    load(keys::version(shard_, user, Version(entry->version())));
    if (entry->hides() != 0) load(keys::hidden(shard_, user, *conversation));
  }

 private:
  bool load(const std::string& key) {
    if (!CHASQUI_MAYBE("row_not_cached") && overlay_.load_cached(key)) return true;
    missing_.push_back(key);
    return false;
  }

  // Returns null if the row does not exist or is not cached.
  template <class Row>
  const Row* find(const std::string& key) {
    return load(key) ? overlay_.find<Row>(key) : nullptr;
  }

  const state::MemberCounts* add_group(const ConversationId& group, UserId user) {
    load(keys::group(shard_, group));
    load(keys::group_marks(shard_, group));
    return find<state::MemberCounts>(keys::member_counts(shard_, group, user));
  }

  void add_all_counts(const ConversationId& id, const log::Send& send) {
    const auto* group = find<state::Group>(keys::group(shard_, id));
    if (group == nullptr || !mentions_everyone(levels::newest, *group, send)) return;
    for (const UserId user : member_users(*group)) load(keys::member_counts(shard_, id, user));
  }

  void add_author_counts(const ConversationId& group, Seq seq) {
    const std::string* bytes = overlay_.find_bytes(keys::event(shard_, group, seq));
    client::Event event;
    if (bytes != nullptr && event.ParseFromString(*bytes))
      load(keys::member_counts(shard_, group, UserId(event.sender())));
  }

  // The unread count after `seq` comes from that event, unless the header determines it (counts.cc).
  void add_counted_event(const ConversationId& conversation, const state::Header* header, std::uint64_t seq) {
    if (header == nullptr || seq == 0 || seq >= header->head() || header->messages() == header->head()) return;
    load(keys::event(shard_, conversation, Seq(seq)));
  }

  ShardId shard_;
  Overlay& overlay_;
  std::vector<std::string>& missing_;
};

}  // namespace

void load_read_set(ShardId shard, const log::Command& command, Overlay& overlay, std::vector<std::string>& missing) {
  ReadSet rows(shard, overlay, missing);
  if (command.has_send()) rows.add(command.send());
  if (command.has_mark()) rows.add(command.mark());
  for (const log::IndexMark& mark : command.notify().marks()) rows.add(mark);
}

}  // namespace chasqui::shard
