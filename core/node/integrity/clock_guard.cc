#include "core/node/integrity/clock_guard.h"

#include <algorithm>

#include "core/base/check.h"

namespace chasqui {
namespace {

constexpr Duration peer_clock_valid_for = seconds(5);  // peers send theirs every second
constexpr std::int64_t wall_ms_max = std::int64_t{1} << 60;

std::int64_t offset_of(Now now, std::int64_t wall_ms) {
  return std::clamp(wall_ms, -wall_ms_max, wall_ms_max) - now.mono.ms();
}

// The map does not show how far a move has come, so the voters before it and those after it both count.
bool may_be_sole_voter(NodeId node, const std::vector<meta::Holder>& holders) {
  const auto own = std::ranges::find(holders, node, &meta::Holder::node);
  if (own == holders.end()) return false;
  return (!own->comes && std::ranges::count(holders, false, &meta::Holder::comes) == 1) ||
         (!own->goes && std::ranges::count(holders, false, &meta::Holder::goes) == 1);
}

}  // namespace

void ClockGuard::start(Now now, LogTime newest) {
  const ClockRecord& saved = config_.clock;
  const std::int64_t without_record = newest.ms == 0 ? now.wall.ms : std::min(now.wall.ms, newest.ms);
  trusted_ = offset_of(now, saved.trusted_ms != 0 ? saved.trusted_ms : without_record);
  if (saved.claimed_ms != 0) {
    const std::uint64_t remaining_ms =
        std::min(static_cast<std::uint64_t>(saved.remaining_ms), config_.limits.clock_confirm_ms);
    claim_ = {offset_of(now, saved.claimed_ms), now.mono + limit_ms(remaining_ms)};
  }
  confirmed_at_ = now.mono;
  follow_map(now);
}

void ClockGuard::follow_map(Now now) {
  const auto is_sole_voter = [this](ShardId shard) {
    return may_be_sole_voter(config_.node, placement_.holders_of(shard));
  };
  has_witnesses_ = placement_.domains() >= meta::replicas_wanted &&
                   std::ranges::none_of(placement_.shards_at(config_.node), is_sole_voter);
  evaluate(now);
}

void ClockGuard::observe(Now now, Outputs& out) {
  const bool has_moved = std::abs(offset_of(now, now.wall.ms) - own_) > 1;  // beyond rounding
  if (has_moved || !is_confirmed()) evaluate(now);
  if (is_confirmed()) {
    confirmed_at_ = now.mono;
    if (std::exchange(is_reported_, false)) out.push_back(Note{NoteKind::ClockConfirmed, {}, {}, 0, 0});
    return;
  }
  // After ordinary downtime the peers confirm the clock as soon as the links are up.
  const bool is_contradicted = is_ahead_of_peers_ && peers_say_ == PeersSay::Disagree;
  const bool may_be_confirmed_soon =
      has_witnesses_ && !is_contradicted && now.mono - confirmed_at_ < peer_clock_valid_for;
  if (may_be_confirmed_soon || std::exchange(is_reported_, true)) return;
  const std::int64_t farthest_peer = own_ - earliest_peer_ > latest_peer_ - own_ ? earliest_peer_ : latest_peer_;
  const std::int64_t ahead_s = (own_ - (claim_ ? trusted_ : farthest_peer)) / 1'000;
  const auto distance_s = static_cast<std::uint64_t>(std::abs(ahead_s));
  out.push_back(Note{NoteKind::ClockUnconfirmed, {}, {}, ahead_s > 0 ? distance_s : 0, ahead_s > 0 ? 0 : distance_s});
}

void ClockGuard::evaluate(Now now) {
  const std::pair before(is_confirmed(), is_ahead_of_peers_);
  const std::int64_t jump_max = jump_ms_max();
  own_ = offset_of(now, now.wall.ms);
  compare_with_peers(now);
  // A further jump forward, such as another restart, leaves the claim valid and gets a claim of its own afterwards.
  if (claim_ && own_ < claim_->offset - jump_max) claim_.reset();
  if (claim_ && claim_->trusted_at <= now.mono && peers_say_ != PeersSay::Disagree) {
    trusted_ = std::exchange(claim_, std::nullopt)->offset;
  }
  if (peers_say_ == PeersSay::Agree || std::abs(own_ - trusted_) <= jump_max) {
    trusted_ = own_;
    claim_.reset();
  } else if (!claim_) {
    claim_ = {own_, now.mono + limit_ms(config_.limits.clock_confirm_ms)};
  }
  // A peer that is itself behind the trusted time proves nothing, and one of the two nodes must be able to lead.
  const bool are_peers_plausible = peers_say_ == PeersSay::Nothing ||
                                   (latest_peer_ < own_ - clock_off_ms_max && latest_peer_ >= trusted_ - jump_max);
  is_ahead_of_peers_ = has_witnesses_ && claim_ && own_ > trusted_ && are_peers_plausible;
  has_resumed_ = has_resumed_ || before != std::pair(is_confirmed(), is_ahead_of_peers_);
}

void ClockGuard::compare_with_peers(Now now) {
  std::erase_if(peers_, [now](const auto& peer) { return now.mono - peer.second.received_at > peer_clock_valid_for; });
  std::size_t agreeing = 1;
  bool has_witness = false;
  earliest_peer_ = INT64_MAX / 2;
  latest_peer_ = INT64_MIN / 2;
  for (const auto& [node, peer] : peers_) {
    const bool agrees = peer.shares_clock || std::abs(peer.offset - own_) <= clock_off_ms_max;
    if (agrees) ++agreeing;
    if (peer.shares_clock) continue;
    has_witness = has_witness || agrees;
    earliest_peer_ = std::min(earliest_peer_, peer.offset);
    latest_peer_ = std::max(latest_peer_, peer.offset);
  }
  if (earliest_peer_ > latest_peer_) {
    peers_say_ = PeersSay::Nothing;
  } else {
    peers_say_ = has_witness && 2 * agreeing > peers_.size() + 1 ? PeersSay::Agree : PeersSay::Disagree;
  }
}

void ClockGuard::peer_clock(Now now, NodeId peer, WallTime time) {
  const auto [known, is_new] = peers_.try_emplace(peer);
  if (is_new) {
    const auto domain_of = [this](NodeId node) {
      const auto member = std::ranges::find(config_.members, node, &Member::node);
      return member == config_.members.end() ? 0 : member->domain;
    };
    known->second.shares_clock = domain_of(peer) == domain_of(config_.node);
  }
  known->second.offset = offset_of(now, time.ms);
  known->second.received_at = now.mono;
  evaluate(now);
}

void ClockGuard::forget_peer(Now now, NodeId peer) {
  if (peers_.erase(peer) != 0) evaluate(now);
}

void ClockGuard::confirm(Now now) {
  if (peers_say_ != PeersSay::Disagree) trusted_ = offset_of(now, now.wall.ms);
  evaluate(now);
}

WallTime ClockGuard::erasure_time(Now now) const {
  const std::int64_t offset = peers_say_ == PeersSay::Disagree ? std::min(trusted_, earliest_peer_) : trusted_;
  return {std::min(now.wall.ms, now.mono.ms() + offset + 1)};  // 1: the rounding that observe() ignores
}

bool ClockGuard::may_correct_log_time() const {
  return has_witnesses_ ? peers_say_ == PeersSay::Agree : own_ >= trusted_;
}

bool ClockGuard::hides(Now now, std::int64_t expires_ms) const {
  return claim_ && !has_witnesses_ && expires_ms != 0 && expires_ms <= now.wall.ms;
}

ClockRecord ClockGuard::record(Now now) const {
  ClockRecord record{now.mono.ms() + trusted_, 0, 0};
  if (!claim_) return record;
  record.claimed_ms = now.mono.ms() + claim_->offset;
  record.remaining_ms = std::max<std::int64_t>((claim_->trusted_at - now.mono).ns / 1'000'000, 0);
  return record;
}

void ClockGuard::check_invariants(MonoTime now) const {
  if (claim_) {
    CHASQUI_ASSERT(std::abs(own_ - trusted_) > jump_ms_max(), "a small jump needs no confirmation");
    CHASQUI_ASSERT(peers_say_ != PeersSay::Agree, "a majority of peers confirms a jump immediately");
    CHASQUI_ASSERT(claim_->offset <= own_ + jump_ms_max(), "a clock that is set back withdraws its claim (R7)");
    CHASQUI_ASSERT(claim_->trusted_at <= now + limit_ms(config_.limits.clock_confirm_ms), "uptime confirms a jump");
  } else {
    CHASQUI_ASSERT(trusted_ == own_, "the trusted time differs from the clock only during an unconfirmed jump");
  }
  CHASQUI_ASSERT(!is_ahead_of_peers_ || (has_witnesses_ && own_ > trusted_),
                 "only a node that has witnesses waits for them, and only after a jump forward");
  const bool has_other_clock = std::ranges::any_of(peers_, [](const auto& peer) { return !peer.second.shares_clock; });
  CHASQUI_ASSERT(has_other_clock == (peers_say_ != PeersSay::Nothing), "only another process can judge this clock");
  CHASQUI_ASSERT(!has_other_clock || earliest_peer_ <= latest_peer_, "the range of the peers' clocks is current");
}

}  // namespace chasqui
