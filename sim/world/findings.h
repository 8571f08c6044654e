// What is found at the end, beside what passed before: on devices (listing.cc), in replicas' stores (rows.cc), and of
// what was erased anywhere (erased.cc).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash_index.h"
#include "sim/device.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Findings : public Part {
 public:
  using Part::Part;

  // `known_after`: so long it takes until what somebody reads is known everywhere.
  void list_all(Time known_after) const;
  void list_heads() const;  // of what each device has, settled or not
  // Of those who have been away for a while, as somebody sees them whose line is in order. At any time.
  void list_absences(const Device& device) const;

  // How far each device has each conversation.
  using Progress = std::map<std::pair<std::uint32_t, ConversationId>, Seq>;
  [[nodiscard]] Progress progress() const;
  // Lists presence, and the receipts for the messages that devices had convergence_time ago. Only after healing.
  void list_converged(const Progress& earlier) const;

 private:
  [[nodiscard]] bool keeps_up(const Device& device) const;
  [[nodiscard]] bool is_up_to_date(const Device& device) const;
  [[nodiscard]] bool runs_older_program() const;
  [[nodiscard]] std::map<UserId, Time> last_readings() const;
  void list_hidden() const;
  void list_unread(Time known_after) const;
  void list_ticks(const Progress& progress, Time known_after, bool is_final) const;
  void list_gates() const;
  void list_presences() const;

  [[nodiscard]] bool is_up_to_date(const VirtualNode& node, ShardId shard) const;
  [[nodiscard]] std::vector<const VirtualNode*> holders_of(ShardId shard) const;
  void list_rows() const;
  void list_files() const;
  void list_accounts() const;
  void list_records() const;
  void list_levels() const;
  void list_index(Time known_after) const;

  using Erased = HashIndex<std::string, std::pair<ConversationId, Seq>>;  // by nonce
  void search_disks() const;
  void search_journals(const Erased& erased, std::uint64_t count) const;
};

}  // namespace chasqui::sim
