#include "core/shard/read_set.h"
#include <algorithm>
#include <optional>
#include "core/base/bounds.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/base/owed.h"
#include "core/shard/about.h"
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
  ReadSet(ShardId shard, ShardCount shards, Overlay& overlay, std::vector<std::string>& missing)
      : shard_(shard), shards_(shards), overlay_(overlay), missing_(missing) {}

  void add(const log::Send& send) {
    const auto conversation = ConversationId::parse(send.conversation());
    const UserId user(send.sender());
    const DeviceId device(send.device());
    if (!conversation || !conversation->may_have_member(user)) return;
    const auto* header = find<state::Header>(keys::header(shard_, *conversation));
    const bool has_target = send.about_seq() != 0 && load(keys::event(shard_, *conversation, Seq(send.about_seq())));
    if (has_target && send.about_kind() == client::About::DELETION) add_erasure(*conversation, Seq(send.about_seq()));
    if (send.has_key()) load(record_key(shard_, Table::Requests, send.key().id()));
    for (const std::string& hash : send.blobs()) add_blob(*conversation, hash);
    for (const std::string& hash : send.optional_blobs()) add_blob(*conversation, hash);
    const state::MemberCounts* counts = nullptr;
    if (conversation->is_group()) {
      counts = add_group(*conversation, user);
      if (!send.change().empty()) add_change(*conversation, header, send);
      for (const std::uint64_t named : send.mentions()) load(keys::member_counts(shard_, *conversation, UserId(named)));
      if (send.mentions_everyone()) add_all_counts(*conversation, send);
      if (has_target && send.about_kind() == client::About::REPLY)
        add_author_counts(*conversation, Seq(send.about_seq()));
      load(keys::sender(shard_, *conversation, user, device));
    } else if (const state::DirectMember* own = member(header, *conversation, user)) {
      counts = &own->counts();
      const state::SenderRow* results = find_sender(*own, device);
      // A retry reads the older results, and so may a send behind others that are not applied yet.
      const bool is_next = send.has_key() || OutboxSeq(send.outbox_seq()) == next_outbox_seq(results);
      if (!is_next || is_full(results)) load(keys::sender(shard_, *conversation, user, device));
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
    if (mark.stance_version() != 0) load(keys::header(shard_, *conversation));
    if (mark.join_request() != 0) load(keys::hidden(shard_, user, *conversation));
    const std::size_t missing_before = missing_.size();
    const auto* account = find<state::Account>(keys::account(shard_, user));
    if (account == nullptr && missing_.size() == missing_before) load(deleted_key(shard_, user));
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

  void add(const log::DueEvent& due) {
    const auto conversation = ConversationId::parse(due.conversation());
    if (!conversation || due.expires_ms() <= 0) return;
    load(keys::header(shard_, *conversation));
    load(keys::expiry(shard_, due.expires_ms(), *conversation, Seq(due.seq())));
    add_erasure(*conversation, Seq(due.seq()));
  }

  void add(const log::ApplyRetention& retention) {
    const auto conversation = ConversationId::parse(retention.conversation());
    const auto* header = conversation ? find<state::Header>(keys::header(shard_, *conversation)) : nullptr;
    if (header == nullptr) return;
    add_erasures(*conversation, *header, header->retention_seq(), retention.before_ms());
    if (header->floor_seq() == header->retention_seq()) return;
    peek(keys::floor(shard_, *conversation));
    const std::uint64_t last =
        std::min(header->retention_seq() + 1, header->floor_seq() + bounds::expiries_per_command_max);
    for (std::uint64_t seq = header->floor_seq() + 1; seq <= last; ++seq)
      peek(keys::event(shard_, *conversation, Seq(seq)));
  }

  void add(const log::EraseGroup& erase) {
    const auto conversation = ConversationId::parse(erase.conversation());
    if (!conversation) return;
    const auto* group = find<state::Group>(keys::group(shard_, *conversation));
    const auto* header = find<state::Header>(keys::header(shard_, *conversation));
    if (group == nullptr || header == nullptr) return;
    add_erasures(*conversation, *header, std::max(group->erased_to(), header->floor_seq()), INT64_MAX);
  }

  // For log::DueBlob, log::MovedBlob and log::StoreBlob.
  template <class Named>
  void add_named_blob(const Named& named) {
    if (const auto conversation = ConversationId::parse(named.conversation())) add_blob(*conversation, named.hash());
  }

  void add(const log::RecordWrite& write) {
    if (keys::shard_of(write.key()) == shard_) peek(write.key());
  }

  void add(const NamedDevice& named) {
    load(keys::account(shard_, named.user));
    load(keys::device(shard_, named.user, named.device));
  }

  void add_parked(const log::IndexMark& mark) {
    const auto conversation = ConversationId::parse(mark.conversation());
    const UserId user(mark.user());
    if (!conversation || !is_valid(user)) return;
    peek(keys::parked(shard_, Owed::of(mark).destination(user, *conversation, shards_), user, *conversation));
  }

 private:
  // Unlike load(), this does not keep the row in the overlay, so a request that names many rows and is then refused
  // leaves nothing there. Returns nullopt if the row does not exist or is not cached.
  std::optional<std::string> peek(const std::string& key) {
    std::optional<CachedRow> row = overlay_.peek(key);
    if (row) return std::move(row->value);
    missing_.push_back(key);
    return std::nullopt;
  }

  template <class Row>
  bool peek(const std::string& key, Row& row) {
    const std::optional<std::string> bytes = peek(key);
    return bytes && row.ParseFromString(*bytes);
  }

  bool load(const std::string& key) {
    if (overlay_.load_cached(key)) return true;
    missing_.push_back(key);
    return false;
  }

  // Returns null if the row does not exist or is not cached.
  template <class Row>
  const Row* find(const std::string& key) {
    return load(key) ? overlay_.find<Row>(key) : nullptr;
  }

  const state::MemberCounts* add_group(const ConversationId& group, UserId user) {
    const auto* row = find<state::Group>(keys::group(shard_, group));
    if (row != nullptr && find_member(*row, user) == nullptr) load(keys::former(shard_, group, user));
    load(keys::group_marks(shard_, group));
    return find<state::MemberCounts>(keys::member_counts(shard_, group, user));
  }

  // The rows of the users who join or leave (group_change.cc).
  void add_change(const ConversationId& id, const state::Header* header, const log::Send& send) {
    client::GroupChange change;
    if (send.refused() != 0 || !change.ParseFromString(send.change())) return;
    const UserId sender(send.sender());
    const auto* group = find<state::Group>(keys::group(shard_, id));
    if (group == nullptr && change.has_create() && id.is_group_of(sender)) {
      peek(keys::former(shard_, id, sender));
      for (const std::uint64_t user : change.create().members()) peek(keys::former(shard_, id, UserId(user)));
    }
    if (group == nullptr || header == nullptr) return;
    if (change.has_join()) add_joining(id, *header, sender);
    if (sender != server_user && find_member(*group, sender) == nullptr) return;
    for (const std::uint64_t user : change.add().users()) add_joining(id, *header, UserId(user));
    if (change.answer().admit()) add_joining(id, *header, UserId(change.answer().user()));
    if (change.has_remove()) peek(keys::former(shard_, id, UserId(change.remove().user())));
    if (change.has_leave()) peek(keys::former(shard_, id, sender));
    if (!change.has_delete_group() || owner_of(*group) != sender) return;
    for (const UserId user : member_users(*group)) peek(keys::former(shard_, id, user));
  }

  // The unread count of a returning member comes from the events at the ends of the earlier memberships (counts.cc).
  void add_joining(const ConversationId& group, const state::Header& header, UserId user) {
    state::FormerMember former;
    peek(keys::former(shard_, group, user), former);
    if (header.messages() == 0) return;
    peek(keys::member_counts(shard_, group, user));
    if (header.floor_seq() != 0) peek(keys::floor(shard_, group));
    for (const state::Interval& interval : former.intervals()) {
      if (former.read() >= interval.left()) continue;
      peek(keys::event(shard_, group, Seq(std::max(former.read(), interval.joined()))));
      peek(keys::event(shard_, group, Seq(interval.left())));
    }
  }

  void add_blob(const ConversationId& conversation, const std::string& hash) {
    state::Blob blob;
    if (hash.size() == bounds::digest_bytes && peek(keys::blob(shard_, hash, conversation), blob) &&
        blob.expires_ms() != 0)
      peek(keys::unnamed_blob(shard_, blob.expires_ms(), hash, conversation));
  }

  // The rows that erase_message() reads. Returns false if the event is known to be too recent to be erased.
  bool add_erasure(const ConversationId& conversation, Seq seq, std::int64_t before_ms = INT64_MAX) {
    client::Event event;
    if (!peek(keys::event(shard_, conversation, seq), event)) return true;
    if (event.time_ms() >= before_ms) return false;
    if (!has_erasable_payload(event)) return true;
    if (event.expires_ms() > 0) peek(keys::expiry(shard_, event.expires_ms(), conversation, seq));
    for (Seq edit(event.edited_by());; edit = Seq(event.edited_before())) {
      for (const std::string& hash : event.blobs()) add_blob(conversation, hash);
      if (!edit || !peek(keys::event(shard_, conversation, edit), event)) return true;
    }
  }

  // The events after `erased_to` that one command erases.
  void add_erasures(const ConversationId& conversation, const state::Header& header, std::uint64_t erased_to,
                    std::int64_t before_ms) {
    const std::uint64_t last = std::min(header.head(), erased_to + bounds::expiries_per_command_max);
    for (std::uint64_t seq = erased_to + 1; seq <= last; ++seq) {
      if (!add_erasure(conversation, Seq(seq), before_ms)) return;
    }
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
    load(seq <= header->floor_seq() ? keys::floor(shard_, conversation) : keys::event(shard_, conversation, Seq(seq)));
  }

  ShardId shard_;
  ShardCount shards_;
  Overlay& overlay_;
  std::vector<std::string>& missing_;
};

}  // namespace

void load_read_set(ShardId shard, ShardCount shards, const log::Command& command, Overlay& overlay,
                   std::vector<std::string>& missing) {
  ReadSet rows(shard, shards, overlay, missing);
  if (command.has_send()) rows.add(command.send());
  if (command.has_mark()) rows.add(command.mark());
  for (const log::IndexMark& mark : command.notify().marks()) rows.add(mark);
  if (!needs_dry_run(command)) return;
  for (const log::DueEvent& due : command.expire().events()) rows.add(due);
  if (command.has_apply_retention()) rows.add(command.apply_retention());
  if (command.has_erase_group()) rows.add(command.erase_group());
  for (const log::DueBlob& due : command.forget_blobs().blobs()) rows.add_named_blob(due);
  for (const log::MovedBlob& moved : command.move_blobs().blobs()) rows.add_named_blob(moved);
  if (command.has_store_blob()) rows.add_named_blob(command.store_blob());
  for (const log::RecordWrite& write : command.transaction().writes()) rows.add(write);
  for (const log::IndexMark& mark : command.park().marks()) rows.add_parked(mark);
  for (const log::IndexMark& mark : command.unpark().marks()) rows.add_parked(mark);
  if (const NamedDevice named = named_device(command); named.user) rows.add(named);
}

// MoveCursor reads feed rows, which were written moments ago. CheckHash reads no row.
bool needs_dry_run(const log::Command& command) {
  if (command.has_send())
    return !command.send().change().empty() || command.send().about_kind() == client::About::DELETION;
  return !command.has_mark() && !command.has_notify() && !command.has_move_cursor() && !command.has_check_hash();
}

NamedDevice named_device(const log::Command& command) {
  const auto of = [](const auto& body) { return NamedDevice{UserId(body.user()), DeviceId(body.device())}; };
  if (command.has_name_device()) return of(command.name_device());
  if (command.has_remove_device()) return of(command.remove_device());
  if (command.has_renew_device()) return of(command.renew_device());
  return {UserId(command.add_device().user()), DeviceId(command.add_device().linked_by())};
}

}  // namespace chasqui::shard
