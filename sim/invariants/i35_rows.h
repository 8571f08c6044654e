// I35. What is stored is what the logs say: at the end each up-to-date replica has the events, the group, the marks,
// the pins and the timer that the model has, each payload as it was said, and the chain that proves them. And a user's
// index says of each conversation up to where it goes and is read.
#pragma once

#include <string>
#include <vector>

#include "sim/invariants/invariant.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class RowsRight : public Invariant {
 public:
  explicit RowsRight(const Model& model) : Invariant(35, "rows are right"), model_(model) {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool tapped() const override { return true; }
  [[nodiscard]] bool needed() const override { return false; }  // a store may lag behind to the end

 private:
  // Empty: none.
  [[nodiscard]] std::string difference(const RowsFound& rows) const;
  [[nodiscard]] std::string difference_of_header(const RowsFound& rows) const;
  [[nodiscard]] std::string difference_of_chain(const RowsFound& rows) const;

  const Model& model_;
};

}  // namespace chasqui::sim
