#include "net/peer/link_outbox.h"

#include <utility>

#include "core/base/check.h"
#include "net/clock.h"

namespace chasqui {

std::optional<std::shared_ptr<PeerLane>> LinkOutbox::push(PeerMail mail) {
  const std::lock_guard lock(mutex_);
  if (is_closed_) return std::nullopt;
  const std::size_t connection = layout_.connection_for(mail);
  queue_.push(std::move(mail), connection);
  if (is_flush_due_[connection]) return std::nullopt;
  is_flush_due_[connection] = true;
  return connection == 0 ? std::shared_ptr<PeerLane>() : lanes_[connection - 1];
}

std::vector<PeerMail> LinkOutbox::take(std::size_t connection, const PeerLane* lane) {
  constexpr std::uint64_t write_bytes_max = 1 << 20;  // the last frame may exceed it
  std::vector<PeerMail> mails;
  const std::lock_guard lock(mutex_);
  if (connection != 0 && (connection > lanes_.size() || lanes_[connection - 1].get() != lane)) return mails;
  is_flush_due_[connection] = false;
  for (std::uint64_t bytes = 0; bytes < write_bytes_max && queue_.has_frames_for(connection);) {
    mails.push_back(queue_.pop(connection));
    bytes += PeerQueue::cost(mails.back());
  }
  if (!mails.empty()) last_taken_ = mono_now();
  return mails;
}

void LinkOutbox::flush_failed() {
  const std::lock_guard lock(mutex_);
  is_flush_due_[0] = false;
}

void LinkOutbox::attach(const LaneLayout& layout, Lanes lanes) {
  const std::lock_guard lock(mutex_);
  set_lanes(layout, std::move(lanes));
  last_taken_ = mono_now();
}

void LinkOutbox::detach() {
  const std::lock_guard lock(mutex_);
  set_lanes({}, {});
}

bool LinkOutbox::detach_if_idle(Duration idle) {
  const std::lock_guard lock(mutex_);
  if (!queue_.is_empty() || mono_now() - last_taken_ < idle) return false;
  set_lanes({}, {});
  return true;
}

void LinkOutbox::set_lanes(const LaneLayout& layout, Lanes lanes) {
  CHASQUI_ASSERT(lanes.size() == layout.lanes, "the layout describes these lanes");
  layout_ = layout;
  lanes_ = std::move(lanes);
  is_flush_due_.assign(layout_.lanes + 1, false);
  queue_.regroup(layout_.lanes + 1, [this](const PeerMail& mail) { return layout_.connection_for(mail); });
}

void LinkOutbox::set_closed(bool is_closed) {
  const std::lock_guard lock(mutex_);
  is_closed_ = is_closed;
}

void LinkOutbox::clear() {
  const std::lock_guard lock(mutex_);
  queue_.clear();
}

LinkOutbox::State LinkOutbox::state() const {
  const std::lock_guard lock(mutex_);
  return {queue_.bytes(), queue_.dropped(), last_taken_};
}

}  // namespace chasqui
