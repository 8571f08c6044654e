// I77. A page of a search has exactly the matches that its user could read in the part of the history that it covers.
//
// The server reads at some moment between the request and the response. So each match must have been one at some such
// moment, and a message that matched throughout must be there. I31 checks the fields of the events.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include "sim/invariants/invariant.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class SearchResults : public Invariant {
 public:
  explicit SearchResults(const Model& model) : Invariant(77, "search equals history"), model_(model) {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  struct Request {
    client::Search search;
    ConversationId conversation;
    UserId user;
    Seq head;  // when it was sent
  };

  [[nodiscard]] std::string fault(const Request& request, const client::SearchPage& page) const;
  [[nodiscard]] bool reads(const Request& request, Seq seq) const;
  [[nodiscard]] Seq current_edit(const Request& request, const Model::Event& message, Seq head) const;
  [[nodiscard]] bool matches(const Request& request, const Model::Event& message, Seq edit) const;
  [[nodiscard]] bool is_due(const Request& request, Seq seq) const;

  const Model& model_;
  std::map<std::tuple<std::uint32_t, SessionId, std::uint64_t>, Request> open_;  // by node, session and request ID
};

}  // namespace chasqui::sim
