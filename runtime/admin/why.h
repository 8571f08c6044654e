// `chasquid admin why`: where a message is, and what it waits for. For operators alone: a sender must not learn that
// somebody has blocked them.
//
// Goes from node to node of the process, pass by pass, and takes what each knows: the leader of a shard knows most.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/node.h"
#include "core/store.h"
#include "proto/client.pb.h"

namespace chasqui {

class Why {
 public:
  // "ana/beto" or the 32 hex digits of a conversation, then its seq; without one: the last message there.
  static absl::StatusOr<Why> parse(const std::vector<std::string>& words);

  static constexpr int passes = 3;  // names, then the conversation, then its members
  // On the thread of that node, which has this store.
  void look(int pass, const Node& node, NodeId id, const Store& store, ShardCount shards);
  // Lines; the first begins with "error " if there is nothing to tell.
  [[nodiscard]] std::string text() const;

 private:
  struct Device {
    std::uint32_t id = 0;
    std::string name;
    std::int64_t last_seen_ms = 0;
  };
  struct Person {
    std::string handle;  // empty: not known
    UserId user;
    std::uint64_t delivered = 0;
    std::uint64_t read = 0;
    bool is_withheld = false;
    // Of the user's own shard.
    int known = 0;           // 0: nothing is, 1: by a replica, 2: by its leader
    std::uint64_t head = 0;  // up to where the user's index has heard of the conversation
    std::vector<Device> devices;
    std::string pushes;         // a line for each device with a push subscription
    std::vector<NodeId> nodes;  // where the user is connected; only the leader knows
  };

  void look_up_names(const Node& node, const Store& store, ShardCount shards);
  void look_at_conversation(const Node& node, NodeId id, const Store& store, ShardCount shards);
  void look_at_person(Person& person, const Node& node, NodeId id, const Store& store, ShardCount shards) const;
  void look_at_pushes(Person& person, const Store& store, ShardId shard) const;
  [[nodiscard]] std::string name_of(UserId user) const;
  [[nodiscard]] std::string what_of(const Person& person) const;

  std::vector<std::string> handles_;  // of a direct conversation, until both are found
  std::vector<UserId> users_;
  std::optional<ConversationId> conversation_;
  std::uint64_t seq_ = 0;  // 0: the last
  int known_ = 0;          // of the conversation, as of a person
  std::uint64_t head_ = 0;
  std::optional<client::Event> event_;
  NodeId own_;  // the first core node of this process
  ShardStanding standing_;
  std::vector<Person> people_;
};

}  // namespace chasqui
