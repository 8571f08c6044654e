// Relays the HTTP requests of an upload to the node that holds its bytes (docs/decisions/0032-relay-uploads.md).
//
// The two nodes take turns, so at most one chunk of a request is in flight:
//
//   relaying node            holder
//     request        -->
//                    <--     wants_chunk
//     chunk          -->
//                    <--     wants_chunk, or response
//
// Frames can be lost. While it is the holder's turn, the relaying node probes every second, and the holder confirms
// that it is working on that step. Silence ends the request with an error from which tus clients recover.
//
// These classes do no I/O and read no clock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/io.h"
#include "net/http/exchange.h"
#include "net/http/problem.h"
#include "proto/peer.pb.h"

namespace chasqui {

using SendRelayFrame = std::function<void(NodeId to, peer::UploadRelay frame)>;

// The side that has the client's connection.
class UploadRelay {
 public:
  struct Client {
    std::function<void(CallId)> read_body;
    std::function<void(CallId, HttpResponse)> respond;
  };
  static constexpr std::size_t requests_per_holder_max = 128;
  // Ticks of silence after which a request fails with 503, and the client resumes the upload.
  static constexpr unsigned silent_ticks_max = 4;
  // Ticks without any frame after which it fails with 404, and the client starts a new upload. A restart takes less.
  static constexpr unsigned unreachable_ticks_max = 10;

  // `first_id` is random, so that a restarted node does not repeat IDs.
  UploadRelay(std::uint64_t first_id, SendRelayFrame send, Client client)
      : first_id_(first_id), send_(std::move(send)), client_(std::move(client)) {}

  void begin(CallId call, NodeId holder, peer::UploadRelay::Request request);
  void send_chunk(CallId call, std::string bytes);
  void cancel(CallId call);
  void receive(NodeId from, const peer::UploadRelay& frame);
  void tick();  // every second
  [[nodiscard]] bool is_idle() const { return requests_.empty(); }

 private:
  struct Relayed {
    NodeId holder;
    peer::UploadRelay::Request request;
    std::uint64_t step = 0;
    unsigned silent_ticks = 0;
    bool is_acknowledged = false;
    bool awaits_client = false;
  };
  [[nodiscard]] peer::UploadRelay frame_for(CallId call, const Relayed& relayed) const;
  void probe(CallId call, const Relayed& relayed);

  std::uint64_t first_id_;
  SendRelayFrame send_;
  Client client_;
  std::map<CallId, Relayed> requests_;
};

// The side that holds the upload. It presents each relayed request to its handler as an ordinary call.
class RelayedUploads {
 public:
  struct Handler {
    std::function<CallId()> new_call;
    std::function<void(CallId, const peer::UploadRelay::Request&)> begin;
    std::function<void(CallId, std::string)> take_chunk;
    std::function<void(CallId)> abandon;
  };
  static constexpr std::size_t requests_max = 4'096;

  RelayedUploads(std::uint64_t idle_ticks_max, SendRelayFrame send, Handler handler)
      : idle_ticks_max_(idle_ticks_max), send_(std::move(send)), handler_(std::move(handler)) {}

  [[nodiscard]] bool contains(CallId call) const { return origins_.contains(call); }
  void read_body(CallId call);
  void respond(CallId call, const HttpResponse& response);
  void receive(NodeId from, const peer::UploadRelay& frame);
  void tick();  // every second
  [[nodiscard]] bool is_idle() const { return requests_.empty(); }

 private:
  using Origin = std::pair<NodeId, std::uint64_t>;  // the relaying node and its ID for the request
  struct Served {
    CallId call;
    std::uint64_t step = 0;
    std::uint64_t idle_ticks = 0;
    bool awaits_chunk = false;
  };
  void reply(const Origin& origin, peer::UploadRelay frame);
  void forget(CallId call);

  std::uint64_t idle_ticks_max_;
  SendRelayFrame send_;
  Handler handler_;
  std::map<Origin, Served> requests_;
  std::map<CallId, Origin> origins_;
};

}  // namespace chasqui
