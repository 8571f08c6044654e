// The path of each message from its sender to its recipient, and what it waited for.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/film/timeline.h"
#include "sim/scenario/names.h"
#include "sim/scenario/waits.h"

namespace chasqui::sim {

// A message is its position in scenario::Waits::messages().
class MessagePaths {
 public:
  struct Hop {
    Time at = 0;
    std::string from;
    std::string to;  // the same as `from` for something that happens there
    std::string what;
    std::uint32_t times = 1;
  };

  // The references must outlive it.
  MessagePaths(const Plan& plan, const scenario::Names& names, const Timeline& timeline)
      : plan_(plan), names_(names), timeline_(timeline) {}
  void see(Time at, const Fact& fact);
  void finish(Time at) { waits_.end(at); }

  [[nodiscard]] const scenario::Waits& waits() const { return waits_; }
  [[nodiscard]] const std::string& text(std::size_t message) const { return paths_[message].text; }
  [[nodiscard]] const std::vector<Hop>& hops(std::size_t message) const { return paths_[message].hops; }
  [[nodiscard]] ShardId shard(std::size_t message) const;
  // Divides its wait by the faults that were active on its path. Each text completes "It waited for ...".
  [[nodiscard]] std::vector<Period<std::string>> causes(std::size_t message) const;

 private:
  struct Path {
    std::string text;
    std::vector<Hop> hops;
    std::string gateway = {};  // the server that last received it from its sender
    std::optional<std::uint32_t> recipient = {};
  };

  void add(std::size_t message, Hop hop);
  void see_connections(Time at, const Fact& fact);
  void see_servers(Time at, const Fact& fact);
  void connect(Time at, std::uint32_t device, std::optional<std::uint32_t> server);
  [[nodiscard]] std::optional<std::uint32_t> server_of(std::uint32_t device, Time at) const;
  [[nodiscard]] const std::string& name(std::uint32_t server) const { return names_.servers()[server].name; }
  [[nodiscard]] std::string lacking_majority(ShardId shard, Time at) const;
  [[nodiscard]] std::string cause(std::uint32_t device, ShardId shard, Time at) const;

  const Plan& plan_;
  const scenario::Names& names_;
  const Timeline& timeline_;
  scenario::Waits waits_;
  std::vector<Path> paths_;
  std::map<std::string, std::size_t> by_text_;
  std::map<SendKey, std::size_t> by_key_;
  std::map<std::uint32_t, std::map<std::pair<ConversationId, OutboxSeq>, std::size_t>> unanswered_;  // by device
  std::map<std::pair<UserId, DeviceId>, std::uint32_t> devices_;
  std::map<std::uint32_t, UserId> users_;
  std::map<std::uint32_t, std::map<Time, std::optional<std::uint32_t>>>
      connections_;  // by device: its server from then on
};

}  // namespace chasqui::sim
