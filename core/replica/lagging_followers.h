// A leader's record of the followers that lack entries which are no longer in memory. The library would send them a
// snapshot. If the log on disk reaches back far enough, they are sent that instead, one batch at a time:
//
//   Ready -> Reading -> Sent -> Ready
//
// The batches are ordinary AppendEntries, so any version can receive them, and the library sees the responses.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/io.h"
#include "proto/peer.pb.h"

namespace chasqui::replica {

struct Backlog {
  ReplicaId follower;
  bool is_in_flight = false;  // A batch is being read or awaits its response. Otherwise, the next one is due.
};

class LaggingFollowers {
 public:
  static constexpr std::uint64_t batch_entries_max = 1'024;
  // A batch is lost if the follower has responded to a message that was sent this much later.
  static constexpr Duration batch_lost_after = seconds(2);

  struct Follower {
    enum class Step : std::uint8_t { Ready, Reading, Sent };
    // Its log matches up to here, or else up to an earlier entry. During a copy, this is the snapshot's index.
    RaftIndex position;
    std::optional<RaftTerm> term;  // of the leader's entry at `position`
    Step step = Step::Ready;
    RaftIndex sent_last;
    RaftTerm sent_term;
    MonoTime sent_at;
    MonoTime heard_at;
    std::uint64_t offer_stamp = 0;  // Lease::stamp() of the last offer of a snapshot; 0: there was none
    bool is_busy = false;
  };

  // Does nothing if it is tracked already.
  void add(MonoTime now, ReplicaId follower, RaftIndex position);
  void remove(ReplicaId follower) { followers_.erase(follower); }
  void clear() { followers_.clear(); }
  void responded(MonoTime now, ReplicaId follower, const peer::AppendResult& result);
  void offered_snapshot(MonoTime now, ReplicaId follower, RaftIndex index);

  // Whether the log on disk can bring this tracked follower up to date.
  [[nodiscard]] bool can_serve(ReplicaId follower, const RetainedLog& retained) const;
  [[nodiscard]] std::vector<Backlog> backlogs(MonoTime now, const RetainedLog& retained) const;
  // Returns the range to read for a follower whose batch is due. It is empty if there is nothing but its position to
  // confirm. All entries up to `last` are committed and on disk.
  [[nodiscard]] LogRead begin_batch(ReplicaId follower, const RetainedLog& retained, RaftIndex last,
                                    std::uint64_t bytes_max);
  // Fills `append` with the position and the entries. Returns false if the read is outdated or has failed.
  [[nodiscard]] bool fill_batch(MonoTime now, const LogReadDone& read, peer::AppendEntries& append);

  [[nodiscard]] bool empty() const { return followers_.empty(); }
  [[nodiscard]] const std::map<ReplicaId, Follower>& all() const { return followers_; }
  void check_invariants() const;

 private:
  static void move_to(Follower& follower, RaftIndex position);

  std::map<ReplicaId, Follower> followers_;
  RaftIndex readable_from_;  // the lowest position that a failed read has not ruled out
};

}  // namespace chasqui::replica
