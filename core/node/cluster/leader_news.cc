#include "core/node/cluster/leader_news.h"

#include <algorithm>
#include <utility>

#include "core/node/cluster/leadership.h"
#include "core/node/cluster/neighbours.h"
#include "core/node/peer_outbox.h"

namespace chasqui {
namespace {

// The first news leaves at once. When a zone dies, what follows leaves in few frames.
constexpr Duration news_apart = milliseconds(50);
constexpr Duration sought_again = seconds(5);  // a shard that has a leader again, while a replica is missed
// Links that end or come back together do so within a dial's longest wait (net/peer/peer_link.h).
constexpr Duration cut_after = seconds(2);

}  // namespace

bool LeaderNews::hears_news(NodeId node) const {
  return neighbours_.is_near(node) && leadership_.is_reachable(node) && !neighbours_.is_older(node);
}

void LeaderNews::put(ShardId shard, peer::LeaderNews& news) const {
  const NodeId leader = router_.last_leader(shard);
  if (!leader) return;
  news.add_shards(static_cast<std::uint32_t>(shard.value()));
  news.add_terms(router_.term(shard).value());
  news.add_nodes(leader.value());
}

void LeaderNews::add(ShardId shard) {
  if (neighbours_.is_large()) unsent_.insert(shard);
}

void LeaderNews::send_due(Now now) {
  if (next_deadline() > now.mono) return;
  next_at_ = now.mono + news_apart;
  peer::PeerFrame frame;
  frame.mutable_leader_news()->set_number(++number_);
  for (const ShardId shard : std::exchange(unsent_, {})) put(shard, *frame.mutable_leader_news());
  for (const NodeId node : neighbours_.near()) {
    if (hears_news(node)) peers_.to(node).others.push_back(frame);
  }
}

void LeaderNews::linked(NodeId node) {
  heard_.erase(node);
  if (number_ > 0) tell_all(node);
}

void LeaderNews::took(NodeId from, const peer::LeaderNews& news) {
  if (!neighbours_.is_near(from)) return;
  std::uint64_t& heard = heard_[from];
  if (news.is_all() || news.number() == heard + 1) heard = news.number();
}

void LeaderNews::clock_says(NodeId from, std::uint64_t number) {
  if (!hears_news(from) || heard_[from] == number) return;
  peers_.to(from).others.emplace_back().mutable_leaders_sought()->set_all(true);
}

void LeaderNews::tell(NodeId to, const std::vector<ShardId>& shards) {
  if (neighbours_.is_older(to)) return;
  peer::LeaderNews news;
  for (const ShardId shard : shards) put(shard, news);
  if (!news.shards().empty()) peers_.to(to).others.emplace_back().mutable_leader_news()->Swap(&news);
}

void LeaderNews::tell_all(NodeId to) {
  if (!hears_news(to)) return;
  peer::LeaderNews& news = *peers_.to(to).others.emplace_back().mutable_leader_news();
  news.set_number(number_);
  news.set_is_all(true);
  for (std::uint32_t shard = 0; shard < router_.shard_end(); ++shard) put(ShardId(shard), news);
}

// Of a shard that nobody here needs only the last leader is asked. Else whoever misses one node would try its fellows,
// and theirs, until it had tried the whole cluster.
void LeaderNews::seek(Now now, const std::function<bool(ShardId)>& is_needed) {
  if (!neighbours_.are_few()) return;
  Questions questions;
  const bool are_all_led = router_.without_leader() == 0;
  for (const ShardId shard : are_all_led ? std::vector{placement_.shard_of_map()} : placement_.raft_groups()) {
    if (router_.of(shard).leader) continue;
    const NodeId last = router_.last_leader(shard);
    if (is_needed(shard)) {
      sought_[shard] = now.mono;
    } else if (last && last != self_) {
      questions[last].add_shards(static_cast<std::uint32_t>(shard.value()));
    }
  }
  for (auto next = sought_.begin(); next != sought_.end();) {
    auto& [shard, due] = *next;
    const auto is_missed = [this](NodeId node) { return neighbours_.is_missed(node); };
    const bool is_over = router_.of(shard).leader && std::ranges::none_of(placement_.replicas_of(shard), is_missed);
    if (!is_over && due <= now.mono) {
      ask_replicas(now, shard, questions);
      due = now.mono + sought_again;
    }
    next = is_over ? sought_.erase(next) : std::next(next);
  }
  for (auto& [node, question] : questions) {
    peers_.to(node).others.emplace_back().mutable_leaders_sought()->Swap(&question);
  }
}

void LeaderNews::ask_replicas(Now now, ShardId shard, Questions& questions) const {
  const std::vector<NodeId> replicas = placement_.replicas_of(shard);
  for (const NodeId asked : replicas) {
    if (asked == self_) continue;
    peer::LeadersSought& question = questions[asked];
    question.add_shards(static_cast<std::uint32_t>(shard.value()));
    if (!leadership_.has_reached(now, asked, cut_after)) continue;
    for (const NodeId other : replicas) {
      if (neighbours_.is_missed(other) && now.mono - neighbours_.missed_since(other) >= cut_after) {
        question.add_missed(other.value());
      }
    }
  }
}

}  // namespace chasqui
