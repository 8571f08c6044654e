// Verifies a scan of all rows of one shard without trusting the scan. Copies of a shard, scrubs and `chasquid check`
// use it.
//
// There are two independent checks:
// - The rows must add up to the checksums in `R state`. This finds any missing or altered row, but needs level 8.
// - The rows must agree with each other, at any level: the events above each conversation's floor with the head and
//   hash chain in its header, each account with its devices, the index with its versions, and the counts in `R state`
//   with their rows. A disagreement is called a gap.
//
// Memory use does not grow with the size of the shard.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/digest.h"
#include "core/base/keys.h"
#include "proto/log.pb.h"
#include "proto/peer.pb.h"

namespace chasqui::shard {

class StateVerifier {
 public:
  // Call for every row, in key order. Any bytes are accepted.
  void add(std::string_view key, std::string_view value);
  // Call once, after the last row.
  [[nodiscard]] peer::ReplicaScan finish();

  // Describes the first gap; empty if there is none.
  [[nodiscard]] const std::string& first_gap() const { return first_gap_; }
  // The key of the first event or header that the scan lacked; empty if there is none.
  [[nodiscard]] const std::string& first_missing_key() const { return first_missing_key_; }
  // Deleted groups whose erasure is not scheduled, or more than a day ahead; at most bounds::scrub_deleted_groups_max.
  [[nodiscard]] const std::vector<std::string>& deleted_groups() const { return deleted_groups_; }
  // Unreferenced blobs whose release is more than a day ahead, with the same bound. Call after finish().
  [[nodiscard]] std::vector<log::DueBlob> postdated_blobs() const;

 private:
  struct Conversation {
    ShardId shard;
    ConversationId id;
    std::uint64_t floor = 0;
    std::uint64_t events = 0;  // including all up to the floor
    Digest chain{};
    bool needs_header = false;
    bool is_deleted = false;
  };

  void add_conversation_row(const keys::Parsed& key, std::string_view value);
  void add_floor(std::string_view value);
  void add_event(std::uint64_t seq, std::string_view value);
  void add_user_row(const keys::Parsed& key, std::string_view value);
  void miss_next_event();
  [[nodiscard]] bool is_postdated(const keys::Parsed& key) const;
  void end_conversation();
  void end_user();
  void gap(std::uint64_t rows, const std::string& description);
  template <class Message>
  Message decode(std::string_view value);

  peer::ReplicaScan scan_;
  Conversation conversation_;
  UserId user_;
  std::int64_t device_balance_ = 0;  // the user's device rows, less the devices that the account lists
  std::uint64_t index_balance_ = 0;  // hashes of the user's index entries, less those that the version rows list
  std::uint64_t expiries_ = 0;
  std::uint64_t unnamed_blobs_ = 0;
  std::string first_gap_;
  std::string first_missing_key_;
  std::vector<std::string> deleted_groups_;
  // The latest rows of the two schedules. The log time to compare them with comes later in the scan.
  std::deque<keys::Parsed> group_erasures_;
  std::deque<keys::Parsed> blob_releases_;
};

// Whether the replica could read its rows, and they match the checksums if the shard has any.
[[nodiscard]] bool matches_checksums(const peer::ReplicaScan& scan);

// Whether a copy may be installed. A gap is accepted only if the checksums prove that the verified replicas share it.
[[nodiscard]] bool is_complete_copy(const peer::ReplicaScan& scan);

}  // namespace chasqui::shard
