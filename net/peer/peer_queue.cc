#include "net/peer/peer_queue.h"

#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "proto/peer.pb.h"

namespace chasqui {

bool is_raft(std::string_view frame) {
  using google::protobuf::internal::WireFormatLite;
  constexpr auto tag =
      WireFormatLite::MakeTag(peer::PeerFrame::kRaftFieldNumber, WireFormatLite::WIRETYPE_LENGTH_DELIMITED);
  static_assert(tag < 0x80, "one byte");
  return !frame.empty() && static_cast<unsigned char>(frame.front()) == tag;
}

std::uint64_t PeerQueue::cost(const PeerMail& mail) {
  return mail.bytes.size() + sizeof(PeerMail);
}

bool PeerQueue::push(PeerMail mail, std::size_t connection) {
  const std::uint64_t bytes = cost(mail);
  const bool raft = is_raft(mail.bytes);
  if (raft && raft_bytes_ + bytes <= bounds_.raft_bytes_max && bytes_ + bytes > bounds_.bytes_max) {
    make_room(bytes);
  }
  const bool is_full = bytes_ + bytes > bounds_.bytes_max || (raft && raft_bytes_ + bytes > bounds_.raft_bytes_max);
  if (is_full && mail.word == PeerMail::Word::None) {
    dropped_++;
    return false;
  }
  bytes_ += bytes;
  raft_bytes_ += raft ? bytes : 0;
  mails_[connection].push_back(std::move(mail));
  return true;
}

// The oldest go first; a little more than is needed, so that the next frames find room without another look.
// The last connection loses its frames first, because it carries the files.
void PeerQueue::make_room(std::uint64_t bytes) {
  const std::uint64_t slack = bounds_.bytes_max / 16;
  std::uint64_t to_free = bytes_ + bytes - bounds_.bytes_max + slack;
  std::uint64_t freed = 0;
  const auto drops = [&](const PeerMail& mail) {
    if (freed >= to_free || is_raft(mail.bytes) || mail.word != PeerMail::Word::None) {
      return false;
    }
    freed += cost(mail);
    dropped_++;
    return true;
  };
  for (auto mails = mails_.rbegin(); mails != mails_.rend() && freed < to_free; ++mails) std::erase_if(*mails, drops);
  bytes_ -= freed;
}

PeerMail PeerQueue::pop(std::size_t connection) {
  CHASQUI_ASSERT(has_frames_for(connection), "one takes what is there");
  PeerMail mail = std::move(mails_[connection].front());
  mails_[connection].pop_front();
  const std::uint64_t bytes = cost(mail);
  bytes_ -= bytes;
  raft_bytes_ -= is_raft(mail.bytes) ? bytes : 0;
  return mail;
}

void PeerQueue::regroup(std::size_t connections, const std::function<std::size_t(const PeerMail&)>& connection_for) {
  std::vector<std::deque<PeerMail>> regrouped(connections);
  for (std::deque<PeerMail>& mails : mails_) {
    for (PeerMail& mail : mails) {
      const std::size_t connection = connection_for(mail);
      regrouped[connection].push_back(std::move(mail));
    }
  }
  mails_ = std::move(regrouped);
}

void PeerQueue::swap(PeerQueue& other) noexcept {
  mails_.swap(other.mails_);
  std::swap(bytes_, other.bytes_);
  std::swap(raft_bytes_, other.raft_bytes_);
}

void PeerQueue::clear() {
  for (std::deque<PeerMail>& mails : mails_) mails.clear();
  bytes_ = raft_bytes_ = 0;
}

}  // namespace chasqui
