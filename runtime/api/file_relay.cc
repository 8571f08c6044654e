// Connects FileRequests to both sides of upload_relay.h.
#include <sodium.h>
#include <chrono>

#include "net/clock.h"
#include "runtime/api/file_requests.h"

namespace chasqui {

SendRelayFrame FileRequests::relay_sender() {
  return [this](NodeId to, peer::UploadRelay relay) {
    peer::PeerFrame frame;
    *frame.mutable_upload_relay() = std::move(relay);
    cluster_.send({to, frame.SerializeAsString()});
  };
}

UploadRelay FileRequests::make_relay() {
  std::uint64_t first_id = 0;
  randombytes_buf(&first_id, sizeof first_id);
  return {first_id,
          relay_sender(),
          {[this](CallId call) { server_.read_body(call); },
           [this](CallId call, HttpResponse response) { answer(call, std::move(response)); }}};
}

RelayedUploads FileRequests::make_relayed() {
  return {(cluster_.exchange_idle_ms / 1'000) + UploadRelay::silent_ticks_max,
          relay_sender(),
          {[this] { return server_.new_call(); },
           [this](CallId call, const peer::UploadRelay::Request& request) { begin_relayed(call, request); },
           [this](CallId call, std::string bytes) { take_bytes(call, std::move(bytes)); },
           [this](CallId call) { abandoned(call); }}};
}

bool FileRequests::relay_to_holder(CallId call, const std::string& id) {
  const NodeId holder = storage::Uploads::holder_of(id);
  if (relayed_.contains(call) || !holder || !cluster_.is_peer(holder)) return false;
  Exchange& exchange = at(call);
  peer::UploadRelay::Request request;
  request.set_method(exchange.method);
  request.set_upload(id);
  request.set_body_bytes(exchange.request.body_bytes);
  request.set_user(exchange.proof.user.value());
  request.set_device(exchange.proof.device.value());
  request.set_secret_hash(exchange.proof.secret_hash);
  for (const char* name : {"content-type", "upload-offset", "upload-checksum", "upload-metadata"}) {
    peer::UploadRelay::Header& header = *request.add_headers();
    header.set_name(name);
    header.set_value(std::string(exchange.request.field(name)));
  }
  exchange.on_bytes = [this, call](std::string bytes) { relay_.send_chunk(call, std::move(bytes)); };
  // Only the holder knows the file's size. It limits its own work, and the relay notices if it stops responding.
  constexpr std::uint64_t s3_object_bytes_max = std::uint64_t{5} << 30;
  if (exchange.method == "POST") server_.hold(call, DirectObjects::adoption_time(s3_object_bytes_max));
  relay_.begin(call, holder, std::move(request));
  tick_relays();
  return true;
}

void FileRequests::begin_relayed(CallId call, const peer::UploadRelay::Request& request) {
  Exchange& exchange = exchanges_[call.value()];
  exchange.begun = mono_now();
  exchange.method = request.method();
  exchange.proof = {UserId(request.user()), DeviceId(request.device()), request.secret_hash()};
  exchange.request.body_bytes = request.body_bytes();
  for (const auto& header : request.headers()) exchange.request.fields.emplace_back(header.name(), header.value());
  begin_upload_request(call, request.upload());
}

void FileRequests::take_relay_frame(const BlobFrame& frame) {
  peer::PeerFrame parsed;
  if (!parsed.ParseFromString(frame.bytes)) return;
  relay_.receive(frame.from, parsed.upload_relay());
  relayed_.receive(frame.from, parsed.upload_relay());
  tick_relays();
}

void FileRequests::tick_relays() {
  if ((relay_.is_idle() && relayed_.is_idle()) || std::exchange(is_relay_timer_armed_, true)) return;
  relay_timer_.expires_after(std::chrono::seconds(1));
  relay_timer_.async_wait([this](ErrorCode cancelled) {
    if (cancelled) return;
    is_relay_timer_armed_ = false;
    relay_.tick();
    relayed_.tick();
    tick_relays();
  });
}

}  // namespace chasqui
