// What the devices of a run have seen after they reconnected to a cluster that was restored from its backup.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/client/client.h"
#include "core/testing/mem_store.h"

namespace chasqui::sim {

struct ContinuedDevice {
  using Position = std::pair<ConversationId, Seq>;

  std::uint32_t index = 0;
  client::Credentials credentials;
  const client::Client* client = nullptr;
  bool has_synced = false;
  std::string sent_away;  // the server's reason; empty if it was not
  std::map<std::pair<ConversationId, OutboxSeq>, std::string> sent;
  std::map<Position, std::string> accepted;    // the texts of `sent`
  std::map<Position, client::Event> received;  // since the restore
  // What a search without terms has found in one conversation, and what its history has. Both are empty if one failed.
  std::set<Seq> found = {};
  std::set<Seq> readable = {};
};

// A request that names an account which the restored state lacks.
struct LostAccountProbe {
  const char* action = "";
  client::Code expected = client::OK;
  client::Error answer;  // empty if the request has succeeded
};

struct ContinuedRun {
  ShardCount shards;
  std::vector<const testing::MemStore*> replicas;  // each has all shards
  std::vector<const ContinuedDevice*> devices;
  std::vector<LostAccountProbe> probes = {};
};

}  // namespace chasqui::sim
