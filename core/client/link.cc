#include "core/client/link.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/client/timers.h"

namespace chasqui::client {
namespace {

constexpr Duration stood_well = seconds(60);
constexpr std::uint64_t generation_block = 1'000;  // journaled ahead
constexpr std::uint64_t generation_max = std::uint64_t{1} << 62;

JournalRecord generation_record(std::uint64_t below) {
  JournalRecord record;
  record.mutable_generation()->set_below(below);
  record.mutable_generation()->set_tracks_held(true);
  return record;
}

}  // namespace

void Link::start(MonoTime now) {
  if (state_ != State::Stopped) return;
  state_ = State::Waiting;
  connect_at_ = now;
}

bool Link::connect_due(MonoTime now) {
  if (state_ != State::Waiting || held_ || now < connect_at_) return false;
  state_ = State::Connecting;
  return true;
}

void Link::on_connected(MonoTime now) {
  CHASQUI_ASSERT(state_ == State::Connecting, "only what was asked for can stand");
  state_ = State::Greeting;
  on_heard(now);
}

void Link::on_greeted(MonoTime now) {
  CHASQUI_ASSERT(state_ == State::Greeting, "Hello is answered once");
  state_ = State::Live;
  live_since_ = now;
  failures_ = 0;
}

void Link::on_lost(MonoTime now, Duration at_least, bool misunderstood) {
  if (state_ == State::Stopped || state_ == State::Ended) return;
  if (state_ == State::Live && now - live_since_ > stood_well) misunderstandings_ = 0;
  if (misunderstood && misunderstandings_ < 30) ++misunderstandings_;
  leave_for(State::Waiting);
  invited_at_ = now + at_least;
  connect_at_ =
      now + std::max(full_jitter(random_, retry_base_, retry_cap_, std::max(failures_, misunderstandings_)), at_least);
  if (CHASQUI_CANARY("retry_at_once")) connect_at_ = now + Duration{1};
  if (failures_ < 30) ++failures_;
}

void Link::hurry(MonoTime now) {
  if (state_ == State::Waiting && misunderstandings_ == 0) connect_at_ = now;
}

void Link::check(MonoTime now) {
  if (state_ == State::Waiting) hurry(std::min(connect_at_, std::max(now, invited_at_)));
  if (state_ == State::Connecting || is_up()) answer_by_ = std::min(answer_by_, now + check_timeout);
}

void Link::release(MonoTime now) {
  if (!held_) return;
  held_ = false;
  connect_at_ = now;
}

void Link::set_ping_interval(std::uint64_t announced_ms) {
  ping_interval_ =
      announced_ms == 0 ? default_ping_interval : std::clamp(limit_ms(announced_ms), seconds(5), seconds(600));
}

MonoTime Link::ping_at() const {
  return heard_ + (CHASQUI_CANARY("ping_at_once") ? milliseconds(100) : ping_interval_);
}

bool Link::ping_due(MonoTime now) const {
  return state_ == State::Live && (now >= ping_at() || answer_by_ != MonoTime::never());
}

MonoTime Link::next_deadline(bool ping_outstanding) const {
  if (state_ == State::Waiting && !held_) return connect_at_;
  if (state_ == State::Live && !ping_outstanding) return std::min(ping_at(), answer_by_);
  return answer_by_;
}

std::uint64_t Link::next_generation(WallTime wall) {
  // Within a life the last one plus one would do; the first one of a life may not trust the journal's end alone, which
  // may lack what was not synced, and syncing first would delay every start.
  std::uint64_t next = generation_ == 0 ? generation_below_ : generation_ + 1;
  if (wall.ms > 0 && static_cast<std::uint64_t>(wall.ms) < generation_max) {
    next = std::max(next, static_cast<std::uint64_t>(wall.ms));
  }
  generation_ = next;
  if (generation_ >= generation_below_) {
    generation_below_ = generation_ + generation_block;
    journal_.write(generation_record(generation_below_));
  }
  return generation_;
}

void Link::replay(const JournalGeneration& record) {
  if (record.below() < generation_max + generation_block) {
    generation_below_ = std::max(generation_below_, record.below());
  }
}

void Link::compact(std::vector<JournalRecord>& out) const {
  if (generation_below_ > 1) out.push_back(generation_record(generation_below_));
}

}  // namespace chasqui::client
