// What is asked of the leader of a shard, from whatever node, and what comes of it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <variant>

#include "core/api/account_queries.h"
#include "core/gateway/gateway.h"
#include "core/io.h"
#include "core/shard/apply.h"
#include "proto/log.pb.h"
#include "proto/peer.pb.h"

namespace chasqui {

// Who waits for an answer: an ask of that node.
struct Asker {
  NodeId node;
  std::uint64_t ask = 0;
};

// A session's request, at the leader of the shard it concerns.
struct ShardRequest {
  Asker asker;
  UserId user;
  DeviceId device;
  SessionId session;  // at the asker's node
  MonoTime asked_at;  // there
  MonoTime deadline;
  client::ClientFrame frame;
  std::string network;                     // as gateway::Request has it
  std::unique_ptr<log::SendKey> send_key;  // of a send without a session
  UserId confined_to;                      // the user's application, if that is confined
};
using RequestPtr = std::shared_ptr<const ShardRequest>;

// Of a session's request, what goes to one shard: without its frame.
[[nodiscard]] inline std::shared_ptr<ShardRequest> part_of(const gateway::Request& in) {
  auto part = std::make_shared<ShardRequest>();
  part->user = in.user;
  part->device = in.device;
  part->session = in.session;
  part->asked_at = in.asked_at;
  part->deadline = in.deadline;
  part->network = in.network;
  part->confined_to = in.confined_to;
  return part;
}

// What became of an ask.
struct Moved {  // it is not led there (any more): to be asked again elsewhere
  NodeId leader;
  RaftTerm term;
  bool may_be_proposed = false;
};
struct SessionRegistered {};  // of a Hello; the frame follows
struct HandleOwner {
  UserId user;  // 0: nobody has it
};
struct CommandTaken {};  // of a log.Command that has nothing to say in return
struct DeviceProven {
  UserId confined_to = {};  // as in ShardRequest
};
struct FileGranted {
  std::uint64_t size_bytes = 0;        // of a download
  std::string direct_id = {};          // likewise
  std::int64_t time_corrected_ms = 0;  // of an upload: see state.Shard
  RaftIndex moved_index = {};          // of a download: see FileAnswer
};
using Outcome =
    std::variant<client::ServerFrame, gateway::Refusal, Moved, SessionRegistered, HandleOwner, Credential,
                 shard::AccountCreated, peer::GateAnswers, CommandTaken, DeviceProven, FileGranted, peer::ApiRows>;

[[nodiscard]] inline gateway::Refusal as_refusal(const shard::Refused& refused) {
  return {refused.code,      refused.message, refused.retry_after_ms, refused.next,
          refused.known_seq, DeviceId(),      refused.details};
}

// What became of a command: what `apply` replied to it, which is no Refused, or why it was not applied, or not here.
using Fate = std::variant<const shard::Reply*, Outcome>;
// Whoever had a command proposed hears it once. Empty: nobody wants to know.
using Proposer = std::function<void(Now, Fate&, Outputs&)>;

// What a part of the node, not a session, wants of a shard's leader, and how it goes on with the answer.
struct FileAsk {
  UserId user;
  peer::FileQuery query;
};
using AskedOfShard = std::variant<peer::GateQuery, log::Command, OwnerOf, CredentialOf, DeviceProof, FileAsk,
                                  peer::MapWish, peer::ApiQuery>;
struct ShardAsk {
  AskedOfShard wants;
  std::function<void(Now, Outcome&, Outputs&)> then;
  MonoTime asked_at{};
};

}  // namespace chasqui
