// What the simulated HTTP clients, external servers and devices observe. The checkers I44 to I52 and I56 read it.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "core/api/routes.h"
#include "core/base/digest.h"
#include "core/io.h"
#include "proto/api.pb.h"
#include "proto/client.pb.h"

namespace chasqui::sim {

// One attempt of a request at one node.
struct ApiExchange {
  using Message = google::protobuf::Message;

  // Creates the request message, for the caller to fill in.
  template <class Request>
  Request& prepare(std::optional<api::Operation> route = std::nullopt) {
    const auto created = std::make_shared<Request>();
    operation = route;
    request = created;
    return *created;
  }
  template <class Request>
  [[nodiscard]] bool is() const {
    return request->GetDescriptor() == Request::descriptor();
  }
  // These two return an empty message if there is none of that type.
  template <class Request>
  [[nodiscard]] const Request& asked() const {
    return is<Request>() ? static_cast<const Request&>(*request) : Request::default_instance();
  }
  template <class Response>
  [[nodiscard]] const Response& result() const {
    const bool has_type = response && response->GetDescriptor() == Response::descriptor();
    return has_type ? static_cast<const Response&>(*response) : Response::default_instance();
  }
  [[nodiscard]] bool ok() const { return code == client::OK; }
  [[nodiscard]] UserId caller() const { return token ? token->user : UserId(); }
  [[nodiscard]] std::string name() const {
    return operation ? std::string(api::route_of(*operation).name) : request->GetTypeName();
  }

  std::uint64_t number = 0;                 // unique in a run
  std::optional<api::Operation> operation;  // none for an api.RegisterRequest or api.LoginRequest
  std::shared_ptr<const Message> request;
  std::optional<DeviceProof> token;
  bool is_operator = false;
  std::string idempotency_key;
  std::string password;  // in the simulator, a credential equals its password

  // What the client means, whichever fields of the request carry it.
  std::string target;  // a handle, the hexadecimal ID of a record, or the note of a new invitation
  ConversationId conversation;
  std::string text;               // unique in a run, except in retries
  bool needs_invitation = false;  // by the policy of the node

  client::Code code = client::UNAVAILABLE;
  client::ErrorDetails::Reason reason{};
  std::string message;  // of an error
  std::shared_ptr<const Message> response;
};

// The token of a reset link or an invitation is hexadecimal, and ends with a secret of 16 bytes.
[[nodiscard]] inline std::string secret_hash_of_link(const std::string& token) {
  const std::string secret =
      absl::HexStringToBytes(token.substr(token.size() - std::min<std::size_t>(token.size(), 32)));
  return std::string(view(blake2b_256(secret)));
}

// The token is USER.DEVICE.SECRET.
[[nodiscard]] inline DeviceProof proof_of_embedded_login(const api::EmbeddedLogin& login) {
  const std::vector<std::string> parts = absl::StrSplit(login.token(), '.');
  std::uint64_t device = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[1], &device)) return {};
  return {UserId(login.user()), DeviceId(device), std::string(view(blake2b_256(absl::HexStringToBytes(parts[2]))))};
}

// A step of a WebSocket session that the grant workload has opened.
struct SessionObservation {
  std::uint64_t session = 0;  // unique in a run
  DeviceProof token;
  const client::ServerFrame* frame = nullptr;  // that it has received; null: it is sending Hello
};

// The grants of a run have been tried on a cluster that was restored from the run's backup.
struct RestoredGrants {
  std::map<ShardId, RaftIndex> contained;  // the backup has at least these committed entries
  std::vector<std::string> accepted = {};  // the secret hashes of the grants that worked
};

struct WebhookDelivery {
  std::string bot;  // the handle of the endpoint's owner
  std::string id;
  api::Event event;
  bool is_processed = false;  // the node may never learn of it
};

struct PushAttempt {
  api::ExternalRequest::Push push;
  bool is_processed = false;  // the node may never learn of it
};

// What the application on a device knows about the settings of a chat.
struct ChatObservation {
  enum class Step : std::uint8_t {
    Changed,    // the user has made `change`
    Journaled,  // the device's changes to this chat will survive a crash
    Confirmed,  // the client core reports that the server has them all
    Refused,    // it reports that the server has refused one with `code`
    Listed,     // the run has settled
  };
  Step step{};
  std::uint32_t device = 0;
  UserId user;
  ConversationId conversation;
  client::ChatSettings settings = {};  // as the device displays them
  client::ChangeChat change = {};
  client::Code code{};
};

}  // namespace chasqui::sim
