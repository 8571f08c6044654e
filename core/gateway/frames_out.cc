#include "core/gateway/frames_out.h"

#include "core/base/check.h"
#include "google/protobuf/io/coded_stream.h"

namespace chasqui::gateway {
namespace {

constexpr std::uint32_t length_delimited = 2;  // protobuf's wire type

void put_varint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

void put_field(std::string& out, int number, std::string_view bytes) {
  put_varint(out, static_cast<std::uint64_t>(number) << 3 | length_delimited);
  put_varint(out, bytes.size());
  out.append(bytes);
}

}  // namespace

std::string encode(const client::ServerFrame& frame) {
  std::string out;
  const std::size_t bytes = frame.ByteSizeLong();
  out.reserve(bytes + 6);
  put_varint(out, client::ServerMessage::kFramesFieldNumber << 3 | length_delimited);
  put_varint(out, bytes);
  const std::size_t header_bytes = out.size();
  out.resize(header_bytes + bytes);
  frame.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(out.data() + header_bytes));
  return out;
}

std::string encode_push(const ConversationId& conversation, std::string_view event) {
  std::string push;
  push.reserve(event.size() + 32);
  put_field(push, client::Push::kConversationFieldNumber, conversation.bytes());
  put_field(push, client::Push::kEventFieldNumber, event);
  std::string frame;
  frame.reserve(push.size() + 8);
  put_field(frame, client::ServerFrame::kPushFieldNumber, push);
  std::string out;
  out.reserve(frame.size() + 6);
  put_field(out, client::ServerMessage::kFramesFieldNumber, frame);
  return out;
}

Author author_of(std::string_view event) {
  google::protobuf::io::CodedInputStream stream(reinterpret_cast<const std::uint8_t*>(event.data()),
                                                static_cast<int>(event.size()));
  Author author;
  // Fields are serialized in the order of their numbers, and those up to the device are all varints.
  while (true) {
    const auto field = static_cast<int>(stream.ReadTag() >> 3);
    std::uint64_t value = 0;
    if (field == 0 || field > client::Event::kDeviceFieldNumber || !stream.ReadVarint64(&value)) return author;
    if (field == client::Event::kSenderFieldNumber) author.user = UserId(value);
    if (field == client::Event::kDeviceFieldNumber) author.device = DeviceId(value);
  }
}

const std::string& PushFrames::of(const ConversationId& conversation, Seq seq, std::string_view event) {
  Frame& frame = frames_[seq.value() % frames_.size()];
  if (frame.conversation != conversation || frame.event_bytes != event.size() || !frame.bytes.ends_with(event)) {
    frame = {conversation, event.size(), encode_push(conversation, event)};
  }
  return frame.bytes;
}

}  // namespace chasqui::gateway
