#include "net/peer/lane_layout.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>

#include "core/base/check.h"
#include "net/peer/peer_hello.h"
#include "proto/peer.pb.h"

namespace chasqui {

std::uint32_t lanes_wanted(std::size_t threads, std::size_t peers) {
  if (threads < 2) return 0;
  constexpr std::size_t lanes_per_thread = 4;
  const std::size_t share = lanes_per_thread * threads / std::max<std::size_t>(peers, 1);
  return static_cast<std::uint32_t>(std::clamp<std::size_t>(share, 1, threads) + 1);
}

bool is_file_transfer(std::string_view frame) {
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(frame.data()),
                                               static_cast<int>(frame.size()));
  const int field = google::protobuf::internal::WireFormatLite::GetTagFieldNumber(input.ReadTag());
  return field == peer::PeerFrame::kBlobPullFieldNumber || field == peer::PeerFrame::kBlobPieceFieldNumber ||
         field == peer::PeerFrame::kUploadRelayFieldNumber;
}

std::size_t LaneLayout::thread_of(std::size_t lane) const {
  CHASQUI_ASSERT(lane >= 1 && lane <= lanes, "the link has this lane");
  // File lanes start at the last thread, because the first thread has the most other duties.
  if (lane == lanes) return threads - 1 - peer_rank % threads;
  return (peer_rank * (lanes - 1) + lane - 1) % threads;
}

std::size_t LaneLayout::connection_for(const PeerMail& mail) const {
  if (lanes == 0 || is_file_transfer(mail.bytes)) return lanes;
  const std::size_t sender = place_of(mail.from);
  return 1 + (sender + threads - thread_of(1)) % threads % (lanes - 1);
}

}  // namespace chasqui
