// I6. What was finally refused never appears as an event.
//
// Three exceptions. Who was no member of a group took no number, so a device that forgets the refusal (a crash, a
// backup) sends it once more, and may be a member by then. And a restored phone that has not sent it yet, as far as it
// knows, sends it under a new device id: what it is about may be there by then. So
// may a copy of a phone, which hears its own answer: refused is what every phone that has the message has heard to be
// refused.
//
// A restored device cannot recognize its message if it had files or mentions and has been erased since (see I2). It may
// then report a refusal of that message. If retention may have deleted the message's row, the refusal says that it may
// have been sent.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/hash_index.h"
#include "sim/invariants/invariant.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class Refused : public Invariant {
 public:
  explicit Refused(const Model* model = nullptr) : Invariant(6, "refused is refused"), model_(model) {}
  void see(Time at, const Fact& fact) override;

 private:
  void forget_strangers(std::uint32_t device);
  void keep(const MessageSent& message);
  // True: no other phone has it.
  bool let_go(std::uint32_t device, std::uint64_t text);
  [[nodiscard]] bool is_unrecognizable(const RefusalHeard& refusal, const std::string& text) const;

  const Model* model_;
  std::set<std::pair<std::uint32_t, std::uint64_t>> restored_;  // by device: the texts that waited in a backup

  using Texts = HashIndex<std::uint64_t, std::monostate>;                                        // their hashes
  HashIndex<std::uint32_t, HashIndex<std::pair<ConversationId, OutboxSeq>, std::string>> sent_;  // by device
  HashIndex<std::uint64_t, std::set<std::uint32_t>> waits_at_;  // devices, by the hash of a text without an answer
  HashIndex<std::uint32_t, std::vector<std::uint64_t>> had_;    // by device: all of those, answered or not
  Texts refused_;
  HashIndex<std::uint32_t, std::vector<std::uint64_t>> in_groups_;  // of refused_, by device
  HashIndex<std::uint64_t, Seq> seen_;
};

}  // namespace chasqui::sim
