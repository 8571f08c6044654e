// Follows each fault and operator action of the plan, so that a run can report those that did not happen.
// It only observes, and never changes the course of a run.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/io.h"
#include "sim/item_outcome.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Outcomes : public Part {
 public:
  Outcomes(Course& course, Parts& world);

  // Call this before the item takes effect. Returns false if it is impossible.
  bool starts(const Item& item);
  void done(const Item& item);
  void impossible(const Item& item, std::string why);

  // An operator's request for a change of the cluster map, whose response decides the item's outcome.
  void requested(const Item& item, CallId call) { requests_[call] = number_of(item); }
  void responded(const MapAnswer& answer);
  [[nodiscard]] bool has_response(const Item& item) const { return responded_.contains(number_of(item)); }
  [[nodiscard]] bool is_refused(const Item& item) const {
    return all_[number_of(item)].state == ItemOutcome::State::Refused;
  }

  void sample();  // after each event

  [[nodiscard]] const std::vector<ItemOutcome>& all() const { return all_; }
  [[nodiscard]] const MajorityLoss& majority_loss() const { return loss_; }

 private:
  [[nodiscard]] std::string obstacle(const Item& item) const;
  [[nodiscard]] bool has_taken_effect(const Item& item) const;
  [[nodiscard]] bool votes(std::uint32_t process, std::uint32_t shard) const;
  [[nodiscard]] bool votes_anywhere(std::uint32_t process) const;
  void find_lost_majorities();

  std::vector<ItemOutcome> all_;     // by item
  std::set<std::uint64_t> pending_;  // items whose effect takes time
  std::map<CallId, std::uint64_t> requests_;
  std::set<std::uint64_t> responded_;
  MajorityLoss loss_;
  Time next_sample_at_ = 0;
};

}  // namespace chasqui::sim
