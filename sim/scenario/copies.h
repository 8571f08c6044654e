// Follows which disks hold each committed message, to count what a lost majority has really destroyed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "sim/history.h"
#include "sim/item_outcome.h"

namespace chasqui::sim::scenario {

class Copies {
 public:
  void see(const Fact& fact) {
    if (const auto* committed = fact.get_if<EntryCommitted>()) {
      const LoggedEntry& entry = committed->entry;
      for (const LoggedCommand& command : entry.commands) {
        const auto* send = std::get_if<LoggedSend>(&command);
        if (send == nullptr || send->refused != 0) continue;
        sends_.try_emplace({send->conversation, send->sender, send->device, send->number}, entry.shard.shard,
                           entry.index);
      }
    } else if (const auto* logged = fact.get_if<EntryLogged>()) {
      held_[logged->shard][logged->node] = logged->index;
    } else if (const auto* applied = fact.get_if<EntryApplied>()) {
      RaftIndex& held = held_[applied->shard][applied->node];
      held = std::max(held, applied->index);
    } else if (const auto* lost = fact.get_if<ReplicaLost>(); lost != nullptr && lost->on) {
      held_[lost->shard].erase(lost->node);
    } else if (const auto* erased = fact.get_if<ReplicaErased>()) {
      held_[erased->shard].erase(erased->node);
    } else if (const auto* answer = fact.get_if<AnswerLeft>(); answer != nullptr && answer->code == client::OK) {
      accepted_.insert(answer->key);
    }
  }

  // Returns the number of accepted messages that no disk holds any more.
  [[nodiscard]] std::uint64_t lost_with(const LostNodes& nodes) const {
    const auto is_lost = [&](const SendKey& key) {
      const auto send = sends_.find(key);
      if (send == sends_.end() || !held_.contains(send->second.first)) return true;
      const auto& [shard, index] = send->second;
      const auto keeps = [&](const auto& held) {
        const auto lost = nodes.find(held.first);
        if (lost == nodes.end()) return held.second >= index;
        return lost->second.contains(shard) && lost->second.at(shard) >= index;
      };
      return std::ranges::none_of(held_.at(shard), keeps);
    };
    return static_cast<std::uint64_t>(std::ranges::count_if(accepted_, is_lost));
  }

 private:
  std::map<SendKey, std::pair<ShardId, RaftIndex>> sends_;
  std::map<ShardId, std::map<std::uint32_t, RaftIndex>> held_;  // by node: the end of its log
  std::set<SendKey> accepted_;
};

}  // namespace chasqui::sim::scenario
