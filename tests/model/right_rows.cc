#include "tests/model/right_rows.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/shard/overlay.h"

namespace chasqui::model {
namespace {

constexpr char marker[] = "1";  // where the key says it all

// In its header.
int members_of(const ConversationId& id) {
  return id.is_group() ? 0 : id.is_with_oneself() ? 1 : 2;
}

// Puts them in, kind by kind.
class Writer {
 public:
  explicit Writer(const RightShard& shard) : shard_(shard), model_(shard.model()) {}

  Rows write() {
    for (const auto& [user, account] : model_.accounts().all()) write_account(user, account);
    for (const auto& [handle, user] : model_.accounts().handles()) {
      state::Handle row;
      row.set_user(user.value());
      put(keys::handle(here, handle), row);
      if (const sim::Model::Index* index = model_.index(user)) write_index(user, *index);
    }
    for (const auto& [users, stance] : model_.accounts().stances()) {
      state::Gate row;
      row.set_stance(stance);
      put(keys::gate(here, users.first, users.second), row);
    }
    for (const auto& [users, until_ms] : model_.declines()) {
      state::Gate row;
      row.set_stance(model_.accounts().stance(users.first, users.second));
      row.set_declined_until_ms(until_ms);
      put(keys::gate(here, users.first, users.second), row);
    }
    for (const auto& [user, hashes] : model_.accounts().revocations()) rows_[keys::revocations(here, user)] = hashes;
    for (const auto& [key, value] : shard_.record_rows()) rows_[key] = value;
    write_senders();
    for (const auto& [id, conversation] : model_.conversations()) write_conversation(id, conversation);
    write_blobs();
    write_stores();
    write_owed();
    write_numbers();
    return std::move(rows_);
  }

 private:
  template <class Row>
  void put(std::string key, const Row& row) {
    rows_[std::move(key)] = shard::serialize(row);
  }

  void write_account(UserId user, const sim::AccountsModel::Account& account) {
    state::Account row;
    row.set_handle(account.handle);
    row.set_credential(account.credential);
    row.set_created_ms(account.created.ms);
    row.set_last_device(static_cast<std::uint32_t>(account.devices.size()));
    for (const auto& [id, known] : account.devices) {
      if (known.is_out) continue;
      row.add_devices(static_cast<std::uint32_t>(id.value()));
      state::Device device;
      device.set_name(known.name);
      device.set_secret_hash(known.secret_hash);
      device.set_created_ms(known.created.ms);
      device.set_last_seen_ms(known.seen.ms);
      device.set_login_ms(known.inherited_login_ms);
      device.mutable_scopes()->Add(known.scopes.begin(), known.scopes.end());
      if (known.issuer) *device.mutable_issuer() = *known.issuer;
      device.set_login(known.login);
      device.set_link_expires_ms(known.link_expires_ms);
      device.set_expires_ms(known.expires_ms);
      device.set_from_link(static_cast<std::uint32_t>(known.from_link.value()));
      if (known.from_link) device.set_link_digest(first_8(account.devices.at(known.from_link).secret_hash));
      device.set_rotated_from(static_cast<std::uint32_t>(known.rotated_from.value()));
      if (known.push) {
        *device.mutable_push() = *known.push;
        row.add_push_devices(static_cast<std::uint32_t>(id.value()));
      }
      put(keys::device(here, user, id), device);
    }
    row.set_presence(static_cast<std::uint32_t>(account.settings.presence));
    row.set_adds(static_cast<std::uint32_t>(account.settings.adds));
    row.set_reads_private(account.settings.reads_private);
    row.set_profile(static_cast<std::uint32_t>(account.settings.profile));
    row.set_quiet(account.quiet.SerializeAsString());
    row.set_settings_version(model_.settings().latest(user).version());
    if (row.settings_version() != 0) put(keys::settings(here, user), model_.settings().latest(user));
    row.set_name(account.profile.name);
    *row.mutable_security() = account.security;
    row.set_picture_hash(sim::hash_of_picture(account.profile.picture));
    if (!account.profile.picture.empty()) rows_[keys::picture(here, user)] = account.profile.picture;
    for (const auto& [users, stance] : model_.accounts().stances()) {
      if (users.first == user && stance != state::NOTHING_SAID) row.set_gates(row.gates() + 1);
    }
    put(keys::account(here, user), row);
  }

  // And each version names the conversations that changed last with it.
  void write_index(UserId user, const sim::Model::Index& index) {
    std::map<RaftIndex, state::Version> versions;
    for (const auto& [id, entry] : index) {
      state::Index row;
      row.set_head(entry.head.value());
      row.set_read(entry.read.value());
      row.set_version(entry.changed.value());
      row.set_hides(entry.hides);
      row.set_opened(entry.opened);
      row.set_trusted(entry.trusted);
      row.set_invited(entry.invited.value());
      row.set_invitation_ended(entry.invitation_ended.value());
      row.set_messages(entry.counts.messages);
      row.set_messages_read(entry.counts.messages_read);
      row.set_mentions(entry.counts.mentions);
      row.set_mentions_read(entry.counts.mentions_read);
      const UserId other = id.is_group() ? UserId() : id.other_than(user);
      if (other) row.set_stance(model_.accounts().stance(user, other));
      put(keys::index(here, user, id), row);
      versions[entry.changed].add_conversations(id.str());
      if (entry.hides != 0) write_hidden(user, id);
    }
    for (const auto& [version, row] : versions) put(keys::version(here, user, Version(version.value())), row);
  }

  void write_hidden(UserId user, const ConversationId& id) {
    state::Hidden row;
    for (const auto& [first, last] : model_.hidden(user, id)) {
      row.add_ranges(first);
      row.add_ranges(last);
    }
    row.set_settings(model_.chat_settings(user, id).SerializeAsString());
    put(keys::hidden(here, user, id), row);
  }

  // Of a group a row for each; of a direct conversation they stand in its header, which is there if anybody tried.
  void write_senders() {
    std::map<ConversationId, state::Header> headers;
    for (const auto& [id, conversation] : model_.conversations()) headers[id];
    for (const ConversationId& id : shard_.tried_with_key()) headers[id];
    for (const auto& [by, taken] : shard_.answers().all()) {
      const auto& [id, user, device] = by;
      state::SenderRow row;
      row.set_device(static_cast<std::uint32_t>(device.value()));
      row.set_last(taken.digests.size());
      if (id.is_group()) {
        put(keys::sender(here, id, user, device), row);
        continue;
      }
      state::Header& header = headers[id];
      while (header.members_size() < members_of(id)) header.add_members();
      *header.mutable_members(user == id.lower() ? 0 : 1)->add_senders() = row;
    }
    for (auto& [id, header] : headers) {
      while (header.members_size() < members_of(id)) header.add_members();
      put(keys::header(here, id), header);
    }
  }

  void write_conversation(const ConversationId& id, const sim::Model::Conversation& conversation) {
    for (std::size_t i = 0; i < conversation.events.size(); ++i) {
      const sim::Model::Event& event = conversation.events[i];
      const Seq seq(i + 1);
      if (!model_.is_deleted(id, seq)) rows_[keys::event(here, id, seq)] = "";
      if (conversation.floor != 0) rows_[keys::floor(here, id)] = "";
      const bool ends = event.expires_ms > 0 && !event.erased && event.about_kind != client::About::EDIT;
      if (ends) rows_[keys::expiry(here, event.expires_ms, id, seq)] = marker;
      if (ends) ++expiries_;
    }
    if (!id.is_group()) return;
    rows_[keys::group(here, id)] = "";
    if (conversation.erase_ms != 0 && conversation.erased_to < conversation.events.size()) {
      rows_[keys::expiry(here, conversation.erase_ms, id, Seq())] = marker;
      ++expiries_;
    }
    const sim::GroupModel& group = *model_.group(id);
    state::GroupMarks row;
    for (const UserId user : group.who_knew()) {
      const sim::Model::Marks marks = model_.marks(id, user);
      if (!group.is_member(user)) {
        state::FormerMember former;
        former.set_delivered(marks.delivered.value());
        former.set_read(marks.read.value());
        former.set_read_told(marks.read_told.value());
        former.set_muted_until_ms(group.muted_when_gone(user));
        put(keys::former(here, id, user), former);
      } else if (marks.delivered) {
        row.add_users(user.value());
        row.add_delivered(marks.delivered.value());
        row.add_read(marks.read.value());
        row.add_read_told(marks.read_told.value());
      }
    }
    if (row.users_size() > 0) put(keys::group_marks(here, id), row);
  }

  void write_blobs() {
    for (const auto& [named, blob] : model_.blobs()) {
      const auto& [id, hash] = named;
      const sim::Model::Names names = model_.names(id, hash);
      state::Blob row;
      row.set_size_bytes(blob.size_bytes);
      row.set_user(blob.user.value());
      row.set_names(names.count);
      row.set_expires_ms(names.ends_ms);
      row.set_stored_index(shard_.blob_stored(id, hash).value());
      row.set_is_moved(blob.is_moved);
      put(keys::blob(here, hash, id), row);
      if (names.ends_ms == 0) continue;
      rows_[keys::unnamed_blob(here, names.ends_ms, hash, id)] = marker;
      ++unnamed_blobs_;
    }
  }

  void write_stores() {
    if (shard_.stores().version == 0) return;
    state::ClusterMap row;
    row.set_version(shard_.stores().version);
    for (const auto& [node, store] : shard_.stores().by_node) {
      state::ReplacedStore& one = *row.add_stores();
      one.set_node(node);
      one.set_store(store.first);
      one.set_since(store.second);
    }
    for (const auto& [number, place] : shard_.stores().places) *row.add_places() = place;
    put(keys::cluster_map(here), row);
  }

  void write_owed() {
    for (const auto& [index, row] : shard_.owed().rows()) put(keys::feed(here, index), row);
    for (const auto& [to, marks] : model_.parked()) {
      state::Parked row;
      row.set_head(marks.head.value());
      row.set_read(marks.read.value());
      put(keys::parked(here, here, std::get<UserId>(to), std::get<ConversationId>(to)), row);
    }
  }

  void write_numbers() {
    state::Shard row;
    row.set_applied_index(shard_.index().value());
    row.set_log_time_ms(shard_.time().ms);
    row.set_history_epoch(1);
    row.set_feature_level(shard_.level());
    row.set_feed_cursor(shard_.owed().cursor().value());
    row.set_expiries(expiries_);
    row.set_unnamed_blobs(unnamed_blobs_);
    put(keys::numbers(here), row);
  }

  const RightShard& shard_;
  const sim::Model& model_;
  std::uint64_t expiries_ = 0;
  std::uint64_t unnamed_blobs_ = 0;
  Rows rows_;
};

template <class Row, class Forget>
std::string without(const std::string& bytes, const Forget& forget) {
  Row row;
  if (!row.ParseFromString(bytes)) return bytes;
  forget(row);
  return shard::serialize(row);
}

std::string known_part(keys::Kind kind, const std::string& bytes) {
  switch (kind) {
    case keys::Kind::Header:
      return without<state::Header>(bytes, [](state::Header& row) {
        state::Header known;
        for (const state::DirectMember& member : row.members()) {
          state::DirectMember& part = *known.add_members();
          for (const state::SenderRow& sender : member.senders()) {
            part.add_senders()->set_device(sender.device());
            part.mutable_senders()->rbegin()->set_last(sender.last());
          }
        }
        row = std::move(known);
      });
    case keys::Kind::Floor:
    case keys::Kind::Event:
    case keys::Kind::Group: return "";
    case keys::Kind::GroupMarks: return without<state::GroupMarks>(bytes, [](auto& row) { row.clear_steps(); });
    case keys::Kind::Former: return without<state::FormerMember>(bytes, [](auto& row) { row.clear_intervals(); });
    case keys::Kind::Sender: return without<state::SenderRow>(bytes, [](auto& row) { row.clear_sent(); });
    case keys::Kind::Account:
      return without<state::Account>(bytes, [](auto& row) {
        row.clear_privacy_changes();
        row.mutable_security();  // absent and empty mean the same
      });
    case keys::Kind::Handle: return without<state::Handle>(bytes, [](auto& row) { row.clear_claim(); });
    case keys::Kind::Version: return without<state::Version>(bytes, [](auto& row) { row.clear_time_ms(); });
    case keys::Kind::Gate: return without<state::Gate>(bytes, [](auto& row) { row.clear_version(); });
    case keys::Kind::Feed: return without<state::Feed>(bytes, [](auto& row) { row = OwedRows::known_part(row); });
    case keys::Kind::Numbers:
      return without<state::Shard>(bytes, [](auto& row) {
        row.clear_applied_term();
        row.clear_rolling_hash();
        row.clear_feed_last();
        row.clear_checksums();
        row.clear_checksums_generation();
        row.clear_scrubbed_ms();
        row.clear_has_records();
      });
    case keys::Kind::Device:
    case keys::Kind::Record:
    case keys::Kind::Revocations:
    case keys::Kind::Settings:
    case keys::Kind::Picture:
    case keys::Kind::Index:
    case keys::Kind::Hidden:
    case keys::Kind::Parked:
    case keys::Kind::Expiry:
    case keys::Kind::MemberCounts:
    case keys::Kind::Blob:
    case keys::Kind::UnnamedBlob:
    case keys::Kind::ClusterMap:
    case keys::Kind::Ingested: break;
  }
  return bytes;
}

}  // namespace

Rows right_rows(const RightShard& shard) {
  return Writer(shard).write();
}

Rows known_part(const Rows& stored) {
  Rows known;
  for (const auto& [key, bytes] : stored) {
    const auto parsed = keys::parse(key);
    if (parsed && parsed->kind == keys::Kind::MemberCounts)
      continue;  // judged by what they say: fault_of_conversations
    // The older results of a direct conversation are checked through the responses to retries.
    if (parsed && parsed->kind == keys::Kind::Sender && !parsed->conversation.is_group()) continue;
    known[key] = parsed ? known_part(parsed->kind, bytes) : bytes;
  }
  return known;
}

}  // namespace chasqui::model
