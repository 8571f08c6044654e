// I78. A device that skips a backlog lacks only what it may lack.
//
// - It acknowledges no event that it lacks, unless the user's delivery watermark has already passed that event.
// - A backfilled page has every readable event of its range, and no content whose deletion the device has received.
// - Once all has settled, it lacks only a prefix of a conversation that is below the user's delivery watermark, and
//   nothing if it extends its history.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/base/seq_ranges.h"
#include "sim/invariants/invariant.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class LegalGaps : public Invariant {
 public:
  explicit LegalGaps(const Model& model) : Invariant(78, "gaps are legal"), model_(model) {}
  void see(Time at, const Fact& fact) override;
  void finish(Time at) override;
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

  // Describes an event that a device must still backfill; empty if there is none.
  [[nodiscard]] std::string missing() const;
  [[nodiscard]] std::uint64_t most_missing() const;  // events, of one device

 private:
  struct Device {
    UserId user;
    bool extends = false;
    std::map<ConversationId, SeqRanges> lacks = {};
    std::set<std::pair<ConversationId, Seq>> deleted = {};  // the messages whose deletion it has received
  };

  void see_event(Time at, const EventSeen& seen);
  void see_step(Time at, const BackfillObserved& step);
  // Returns the first readable event from `first` to `last` that the device lacks, or 0.
  [[nodiscard]] Seq first_lacking(const Device& device, const ConversationId& id, Seq first, Seq last) const;

  const Model& model_;
  std::map<std::uint32_t, Device> devices_;
};

}  // namespace chasqui::sim
