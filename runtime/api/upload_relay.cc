#include "runtime/api/upload_relay.h"

#include <algorithm>
#include <vector>

#include "proto/client.pb.h"

namespace chasqui {
namespace {

HttpResponse as_tus_error(HttpResponse response) {
  response.fields.emplace_back("Tus-Resumable", "1.0.0");
  return response;
}

HttpResponse too_many_relayed() {
  return as_tus_error(
      problem(client::UNAVAILABLE, "too many uploads are being relayed between nodes: try again", 1'000));
}

}  // namespace

peer::UploadRelay UploadRelay::frame_for(CallId call, const Relayed& relayed) const {
  peer::UploadRelay frame;
  frame.set_id(first_id_ + call.value());
  frame.set_step(relayed.step);
  return frame;
}

void UploadRelay::begin(CallId call, NodeId holder, peer::UploadRelay::Request request) {
  const auto others = std::ranges::count(requests_, holder, [](const auto& entry) { return entry.second.holder; });
  if (static_cast<std::size_t>(others) >= requests_per_holder_max) return client_.respond(call, too_many_relayed());
  probe(call, requests_.emplace(call, Relayed{holder, std::move(request)}).first->second);
}

// Repeating the request is safe: a chunk is written only at the offset that its request names.
void UploadRelay::probe(CallId call, const Relayed& relayed) {
  peer::UploadRelay frame = frame_for(call, relayed);
  if (relayed.is_acknowledged) {
    frame.set_probe(true);
  } else {
    *frame.mutable_request() = relayed.request;
  }
  send_(relayed.holder, std::move(frame));
}

void UploadRelay::send_chunk(CallId call, std::string bytes) {
  Relayed& relayed = requests_.at(call);
  relayed.awaits_client = false;
  ++relayed.step;
  peer::UploadRelay frame = frame_for(call, relayed);
  frame.set_chunk(std::move(bytes));
  send_(relayed.holder, std::move(frame));
}

void UploadRelay::cancel(CallId call) {
  const auto relayed = requests_.extract(call);
  if (relayed.empty()) return;
  peer::UploadRelay frame = frame_for(call, relayed.mapped());
  frame.set_cancel(true);
  send_(relayed.mapped().holder, std::move(frame));
}

void UploadRelay::receive(NodeId from, const peer::UploadRelay& frame) {
  if (!frame.has_working() && !frame.has_wants_chunk() && !frame.has_response()) return;
  const CallId call(frame.id() - first_id_);
  const auto found = requests_.find(call);
  if (found == requests_.end()) return;
  Relayed& relayed = found->second;
  if (relayed.holder != from || relayed.step != frame.step() || relayed.awaits_client) return;
  relayed.is_acknowledged = true;
  relayed.silent_ticks = 0;
  if (frame.has_wants_chunk()) {
    relayed.awaits_client = true;
    client_.read_body(call);
  } else if (frame.has_response()) {
    requests_.erase(found);
    HttpResponse response{frame.response().status(), frame.response().content_type(), frame.response().body(), {}};
    for (const auto& header : frame.response().headers()) response.fields.emplace_back(header.name(), header.value());
    client_.respond(call, std::move(response));
  }
}

void UploadRelay::tick() {
  std::vector<std::pair<CallId, HttpResponse>> failed;
  for (auto& [call, relayed] : requests_) {
    if (relayed.awaits_client) continue;  // the HTTP server times out a stalled client
    if (++relayed.silent_ticks <= (relayed.is_acknowledged ? silent_ticks_max : unreachable_ticks_max)) {
      if (relayed.silent_ticks > 1) probe(call, relayed);  // the first tick can follow a frame immediately
    } else if (relayed.is_acknowledged) {
      failed.emplace_back(
          call,
          problem(client::UNAVAILABLE, "the node that holds this upload stopped responding: resume the upload", 1'000));
    } else {
      failed.emplace_back(call,
                          http_problem(404, "the node that holds this upload is unreachable: start a new upload"));
    }
  }
  for (auto& [call, response] : failed) {
    cancel(call);
    client_.respond(call, as_tus_error(std::move(response)));
  }
}

void RelayedUploads::reply(const Origin& origin, peer::UploadRelay frame) {
  frame.set_id(origin.second);
  frame.set_step(requests_.at(origin).step);
  send_(origin.first, std::move(frame));
}

void RelayedUploads::forget(CallId call) {
  requests_.erase(origins_.at(call));
  origins_.erase(call);
}

void RelayedUploads::read_body(CallId call) {
  requests_.at(origins_.at(call)).awaits_chunk = true;
  peer::UploadRelay frame;
  frame.set_wants_chunk(true);
  reply(origins_.at(call), std::move(frame));
}

void RelayedUploads::respond(CallId call, const HttpResponse& response) {
  peer::UploadRelay frame;
  peer::UploadRelay::Response& encoded = *frame.mutable_response();
  encoded.set_status(response.status);
  encoded.set_content_type(response.content_type);
  encoded.set_body(response.body);
  for (const auto& [name, value] : response.fields) {
    peer::UploadRelay::Header& header = *encoded.add_headers();
    header.set_name(name);
    header.set_value(value);
  }
  reply(origins_.at(call), std::move(frame));
  forget(call);
}

void RelayedUploads::receive(NodeId from, const peer::UploadRelay& frame) {
  const Origin origin{from, frame.id()};
  const auto found = requests_.find(origin);
  if (found == requests_.end()) {
    if (!frame.has_request()) return;
    const CallId call = handler_.new_call();
    requests_.emplace(origin, Served{call});
    origins_.emplace(call, origin);
    return requests_.size() > requests_max ? respond(call, too_many_relayed()) : handler_.begin(call, frame.request());
  }
  Served& served = found->second;
  const CallId call = served.call;
  served.idle_ticks = 0;
  if (frame.has_cancel()) {
    forget(call);
    handler_.abandon(call);
  } else if (frame.has_chunk() && served.awaits_chunk && frame.step() == served.step + 1) {
    served.awaits_chunk = false;
    ++served.step;
    handler_.take_chunk(call, frame.chunk());
  } else if ((frame.has_probe() || frame.has_request()) && frame.step() == served.step) {
    if (served.awaits_chunk) return read_body(call);
    peer::UploadRelay working;
    working.set_working(true);
    reply(origin, std::move(working));
  }
}

void RelayedUploads::tick() {
  std::vector<CallId> expired;
  for (auto& [origin, served] : requests_) {
    if (++served.idle_ticks > idle_ticks_max_) expired.push_back(served.call);
  }
  for (const CallId call : expired) {
    forget(call);
    handler_.abandon(call);
  }
}

}  // namespace chasqui
