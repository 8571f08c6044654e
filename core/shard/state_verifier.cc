#include "core/shard/state_verifier.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/shard/blobs.h"
#include "core/wire/row_checksums.h"
#include "proto/client.pb.h"

namespace chasqui::shard {

template <class Message>
Message StateVerifier::decode(std::string_view value) {
  Message row;
  if (!row.ParseFromArray(value.data(), static_cast<int>(value.size()))) gap(1, "a row cannot be decoded");
  return row;
}

void StateVerifier::gap(std::uint64_t rows, const std::string& description) {
  CHASQUI_ASSERT(rows > 0, "a reported gap makes the scan incomplete");
  scan_.set_gaps(scan_.gaps() + std::min<std::uint64_t>(rows, UINT32_MAX));
  if (first_gap_.empty()) first_gap_ = description;
}

void StateVerifier::add(std::string_view key, std::string_view value) {
  using enum keys::Kind;
  const std::optional<keys::Parsed> parsed = keys::parse(key);
  if (parsed && parsed->kind == Ingested) return;
  if (parsed && parsed->kind == Numbers) {
    *scan_.mutable_numbers() = decode<state::Shard>(value);
    return;
  }
  wire::count_row(key, xxh3_64(value), 1, *scan_.mutable_found());
  if (!parsed) return gap(1, "a row has an invalid key");
  const keys::Kind kind = parsed->kind;
  if (kind == Floor || kind == Event || kind == Group || kind == Header || kind == GroupMarks)
    add_conversation_row(*parsed, value);
  if (kind == Device || kind == Account || kind == Index || kind == Version) add_user_row(*parsed, value);
  if (kind == Expiry) ++expiries_;
  if (kind == UnnamedBlob) ++unnamed_blobs_;
  if (kind == UnnamedBlob || (kind == Expiry && parsed->number == 0)) {
    std::deque<keys::Parsed>& latest = kind == Expiry ? group_erasures_ : blob_releases_;
    if (latest.size() == bounds::scrub_deleted_groups_max) latest.pop_front();
    latest.push_back(*parsed);
  }
}

bool StateVerifier::is_postdated(const keys::Parsed& key) const {
  const LogTime now{std::min(scan_.numbers().log_time_ms(), INT64_MAX / 2)};  // a damaged row can hold any number
  return key.expires_ms > unnamed_until_ms(now);
}

std::vector<log::DueBlob> StateVerifier::postdated_blobs() const {
  std::vector<log::DueBlob> blobs;
  for (const keys::Parsed& key : blob_releases_) {
    if (!is_postdated(key)) continue;
    blobs.emplace_back().set_conversation(key.conversation.str());
    blobs.back().set_hash(key.hash);
  }
  return blobs;
}

// The order within a conversation is: floor, events, group, header, marks.
void StateVerifier::add_conversation_row(const keys::Parsed& key, std::string_view value) {
  if (key.conversation != conversation_.id) {
    end_conversation();
    conversation_ = {.shard = key.shard, .id = key.conversation, .needs_header = true};
  }
  if (key.kind == keys::Kind::Floor) return add_floor(value);
  if (key.kind == keys::Kind::Event) return add_event(key.number, value);
  if (key.kind == keys::Kind::Group && conversation_.is_deleted && decode<state::Group>(value).erase_ms() == 0 &&
      deleted_groups_.size() < bounds::scrub_deleted_groups_max) {
    deleted_groups_.push_back(key.conversation.str());
  }
  if (key.kind != keys::Kind::Header) return;
  conversation_.needs_header = false;
  const auto header = decode<state::Header>(value);
  if (header.floor_seq() != conversation_.floor) {
    // Without the floor's row, the deleted events have looked like missing ones.
    const std::optional<keys::Parsed> missed = keys::parse(first_missing_key_);
    if (!missed || missed->conversation == key.conversation)
      first_missing_key_ = keys::floor(key.shard, key.conversation);
    gap(1, absl::StrCat("the floor of conversation ", key.conversation.hex(), " does not match its header"));
  } else if (header.head() > conversation_.events) {
    miss_next_event();
    gap(header.head() - conversation_.events, absl::StrCat("conversation ", key.conversation.hex(), " has ",
                                                           conversation_.events, " of its ", header.head(), " events"));
  } else if (conversation_.events > 0 && header.chain() != view(conversation_.chain)) {
    gap(1, absl::StrCat("the hash chain of conversation ", key.conversation.hex(), " does not match its header"));
  }
}

void StateVerifier::add_floor(std::string_view value) {
  const auto floor = decode<state::Floor>(value);
  conversation_.events = conversation_.floor = floor.seq();
  std::copy_n(floor.chain().begin(), std::min(floor.chain().size(), conversation_.chain.size()),
              conversation_.chain.begin());
}

void StateVerifier::add_event(std::uint64_t seq, std::string_view value) {
  const auto event = decode<client::Event>(value);
  if (seq == 0 || seq > conversation_.floor) {
    if (seq != conversation_.events + 1) miss_next_event();
    ++conversation_.events;
    conversation_.chain = blake2b_256(view(conversation_.chain), event.digest());
  }
  conversation_.is_deleted = event.change().has_delete_group();
  if (event.seq() != seq || (!event.payload().empty() && event.digest() != view(blake2b_256(event.payload())))) {
    gap(1, absl::StrCat("event ", seq, " of conversation ", conversation_.id.hex(), " does not match its digest"));
  }
}

void StateVerifier::miss_next_event() {
  if (first_missing_key_.empty())
    first_missing_key_ = keys::event(conversation_.shard, conversation_.id, Seq(conversation_.events + 1));
}

void StateVerifier::end_conversation() {
  if (!conversation_.needs_header) return;
  if (first_missing_key_.empty()) first_missing_key_ = keys::header(conversation_.shard, conversation_.id);
  gap(1, absl::StrCat("conversation ", conversation_.id.hex(), " has no header"));
}

void StateVerifier::add_user_row(const keys::Parsed& key, std::string_view value) {
  if (key.user != user_) end_user();
  user_ = key.user;
  if (key.kind == keys::Kind::Device) {
    ++device_balance_;
  } else if (key.kind == keys::Kind::Account) {
    device_balance_ -= decode<state::Account>(value).devices_size();
  } else if (key.kind == keys::Kind::Index) {
    const std::uint64_t version = decode<state::Index>(value).version();
    if (version != 0) index_balance_ += wire::hash_pair(version, xxh3_64(key.conversation.bytes()));
  } else {
    const auto row = decode<state::Version>(value);
    for (const std::string& conversation : row.conversations())
      index_balance_ -= wire::hash_pair(key.number, xxh3_64(conversation));
  }
}

void StateVerifier::end_user() {
  if (std::exchange(device_balance_, 0) != 0)
    gap(1, absl::StrCat("user ", user_.value(), " lacks an account or device row"));
  if (std::exchange(index_balance_, 0) != 0)
    gap(1, absl::StrCat("the index of user ", user_.value(), " is incomplete"));
}

peer::ReplicaScan StateVerifier::finish() {
  end_conversation();
  end_user();
  if (expiries_ != scan_.numbers().expiries() || unnamed_blobs_ != scan_.numbers().unnamed_blobs()) {
    gap(1, "the schedule of expiring messages and files is incomplete");
  }
  for (const keys::Parsed& key : group_erasures_) {
    if (is_postdated(key) && deleted_groups_.size() < bounds::scrub_deleted_groups_max)
      deleted_groups_.push_back(key.conversation.str());
  }
  scan_.set_is_unreadable(!scan_.has_numbers());
  return scan_;
}

bool matches_checksums(const peer::ReplicaScan& scan) {
  if (scan.is_unreadable()) return false;
  return scan.numbers().checksums_generation() == 0 || wire::same_checksums(scan.found(), scan.numbers().checksums());
}

bool is_complete_copy(const peer::ReplicaScan& scan) {
  return matches_checksums(scan) && (scan.gaps() == 0 || scan.numbers().checksums_generation() > 0);
}

}  // namespace chasqui::shard
