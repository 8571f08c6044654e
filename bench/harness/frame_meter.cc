// Reads the request ID and the kind of each frame from the protobuf encoding.
#include "bench/harness/frame_meter.h"

#include "google/protobuf/io/coded_stream.h"
#include "proto/client.pb.h"

namespace chasqui::bench {
namespace {

struct FrameHead {
  std::uint64_t request_id = 0;
  int body = 0;  // the field number
};

google::protobuf::io::CodedInputStream stream_of(std::string_view bytes) {
  return google::protobuf::io::CodedInputStream(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                                static_cast<int>(bytes.size()));
}

// Fields are serialized in the order of their numbers, so the integers of a frame precede its body.
FrameHead head_of(std::string_view frame) {
  constexpr std::uint32_t wire_type_mask = 7;  // an integer has the wire type 0
  auto stream = stream_of(frame);
  FrameHead head;
  for (std::uint32_t tag = stream.ReadTag(); tag != 0; tag = stream.ReadTag()) {
    const auto field = static_cast<int>(tag >> 3U);
    std::uint64_t value = 0;
    if ((tag & wire_type_mask) != 0 || !stream.ReadVarint64(&value)) return {head.request_id, field};
    if (field == client::ClientFrame::kRequestIdFieldNumber) head.request_id = value;
  }
  return head;
}

template <class Visit>
void for_each_frame(std::string_view message, const Visit& visit) {
  auto stream = stream_of(message);
  for (int size = 0; stream.ReadTag() != 0 && stream.ReadVarintSizeAsInt(&size);) {
    const auto start = static_cast<std::size_t>(stream.CurrentPosition());
    if (!stream.Skip(size)) return;
    visit(message.substr(start, static_cast<std::size_t>(size)));
  }
}

}  // namespace

void FrameMeter::sent(std::string_view client_message) {
  for_each_frame(client_message, [this](std::string_view frame) {
    ++totals_.from_clients;
    const FrameHead head = head_of(frame);
    if (head.body == client::ClientFrame::kSendFieldNumber) sends_.push_back(head.request_id);
  });
}

void FrameMeter::received(std::string_view server_message) {
  ++totals_.websocket_messages_to_clients;
  for_each_frame(server_message, [this](std::string_view frame) {
    ++totals_.to_clients;
    const FrameHead head = head_of(frame);
    const bool is_error = head.body == client::ServerFrame::kErrorFieldNumber;
    if (!is_error && head.body != client::ServerFrame::kAcceptedFieldNumber) return;
    const bool answers_send = std::erase(sends_, head.request_id) > 0;
    if (!is_error) return;
    ++(answers_send ? totals_.refused_sends : totals_.other_errors);
    if (!answers_send || !totals_.first_refusal.empty()) return;
    if (client::ServerFrame parsed; parsed.ParseFromArray(frame.data(), static_cast<int>(frame.size()))) {
      totals_.first_refusal = parsed.error().message();
    }
  });
}

}  // namespace chasqui::bench
