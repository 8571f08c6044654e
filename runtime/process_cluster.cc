// What an operator asks and says of the cluster, and the map that its nodes keep: ProcessNodes, where it is about
// these.
#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text.h"
#include "core/meta/placement.h"
#include "net/clock.h"
#include "proto/client.pb.h"
#include "runtime/logging.h"
#include "runtime/process_nodes.h"

namespace chasqui {

namespace json = boost::json;
using logging::Level;
using logging::log;

namespace {

constexpr Duration dials_waited_for = seconds(3);  // as long as one may take (net/peer_link.h)

std::string error_line(const std::string& sentence) {
  return json::serialize(json::object{{"error", sentence}});
}

// It may work in a moment: a shard has no leader just now, or the level at which stores are replaced is on its way.
bool is_to_be_repeated(std::uint32_t code) {
  return code == client::FAILED_PRECONDITION || code == client::UNAVAILABLE || code == client::ABORTED ||
         code == client::RESOURCE_EXHAUSTED;
}

}  // namespace

// Once all nodes here know it, so that none takes a process with a new store for who it was.
void ProcessNodes::keep_cluster_map(std::size_t place, KeepClusterMap keep) {
  boost::asio::post(reactors_[0]->io(), [this, place, keep = std::move(keep)] {
    maps_asked_.resize(reactors_.size());
    maps_asked_[place] = keep.version;
    if (std::ranges::any_of(maps_asked_, [&](std::uint64_t asked) { return asked != keep.version; })) {
      return;  // who is behind hears of the newest from the others
    }
    if (const absl::Status status = memory_->keep_map(keep.map); !status.ok()) {
      return log(Level::Error, "the cluster map was not kept: start this process again",
                 {{"reason", std_view(status.message())}});
    }
    log(Level::Info, "the cluster map has changed", {{"version", keep.version}});
    exchange_->links().check_stores();
    for (const auto& reactor : reactors_) {
      reactor->tell(ClusterMapKept{keep.version});
    }
  });
}

// In a large cluster a process has links to few others, and must try the rest to say who is up.
void ProcessNodes::on_cluster(std::function<void(std::string)> done) {
  if (plan_.neighbours.empty()) {
    return tell_cluster(std::move(done));
  }
  exchange_->links().dial_all();
  when_dialled(mono_now() + dials_waited_for, [this, done = std::move(done)] { tell_cluster(done); });
}

void ProcessNodes::when_dialled(MonoTime until, std::function<void()> then) {
  if (!exchange_->links().is_dialling() || mono_now() >= until) {
    return then();
  }
  const auto timer = std::make_shared<boost::asio::steady_timer>(reactors_[0]->io(), std::chrono::milliseconds(20));
  timer->async_wait([this, timer, until, then = std::move(then)](ErrorCode) { when_dialled(until, then); });
}

// What each node here knows: who leads every shard, and of those that it holds whether all replicas vote.
void ProcessNodes::tell_cluster(std::function<void(std::string)> done) {
  struct Seen {
    std::map<ProcessId, std::uint64_t> leads;
    std::uint64_t without_leader = 0;
    std::uint64_t held_here = 0;
    std::uint64_t incomplete = 0;
    bool is_first = true;
  };
  const auto seen = std::make_shared<Seen>();
  const std::uint32_t shards = stores_[0]->format().shards.value;
  const auto visit = [this, seen, shards](Reactor& reactor) {
    for (std::uint32_t id = 0; id < shards; id++) {
      const ShardStanding standing = reactor.standing(ShardId(id));
      if (seen->is_first) {
        if (!standing.leader) {
          seen->without_leader++;
        }
        seen->leads[process_of(standing.leader)]++;
      }
      if (standing.replicas.empty()) {
        continue;
      }
      seen->held_here++;
      const auto whole = std::ranges::count_if(standing.replicas, [&](const ShardStanding::Replica& replica) {
        return replica.has_everything || standing.leader != reactor.node_id();  // only a leader knows
      });
      const std::size_t wanted = plan_.members.empty() ? 1 : meta::replicas_of(ShardId(id), plan_.members).size();
      if (static_cast<std::size_t>(whole) < wanted) {
        seen->incomplete++;
      }
    }
    seen->is_first = false;
  };
  at_each(visit, [this, seen, shards, done = std::move(done)] {
    json::array processes;
    const auto add = [&](ProcessId process, std::string_view state, const std::string& address) {
      processes.push_back({{"process", process.value()},
                           {"state", std::string(state)},
                           {"address", address},
                           {"leads", seen->leads[process]}});
      const auto entry = std::ranges::find(config_.peers, process.value(), &PeerEntry::node);
      if (entry != config_.peers.end() && !entry->zone.empty()) {
        processes.back().as_object()["zone"] = entry->zone;
      }
    };
    add(plan_.process, "here", plan_.listen_peers ? endpoint_text(*plan_.listen_peers) : "");
    for (const PeerProcess& other : plan_.others) {
      const bool is_linked = exchange_->links().is_linked(other.process);
      const bool is_refused = exchange_->refused_with(other.process) != nullptr;
      add(other.process,
          is_linked    ? "linked"
          : is_refused ? "new_store"
                       : "away",
          absl::StrCat(other.endpoint.host, ":", other.endpoint.port));
    }
    done(json::serialize(json::object{{"cluster", config_.cluster_id},
                                      {"processes", std::move(processes)},
                                      {"shards", shards},
                                      {"without_leader", seen->without_leader},
                                      {"held_here", seen->held_here},
                                      {"incomplete", seen->incomplete}}));
  });
}

void ProcessNodes::on_replace(ReplaceOrder order, std::function<void(std::string)> done) {
  const std::uint64_t number = order.process.value();
  const auto is_it = [&](const PeerProcess& other) { return other.process == order.process; };
  if (plan_.others.empty()) {
    return done(error_line("this server stands alone: nobody has what its disk has lost"));
  }
  if (order.process == plan_.process) {
    return done(error_line(absl::StrCat("this is process ", number, ": say it at another one")));
  }
  if (std::ranges::none_of(plan_.others, is_it)) {
    return done(error_line(absl::StrCat("no process of this cluster has the number ", number)));
  }
  if (!plan_.is_neighbour(order.process) && exchange_->refused_with(order.process) == nullptr) {
    const auto put = [](std::string* text, ProcessId process) { absl::StrAppend(text, process.value()); };
    const auto neighbours = neighbours_of(order.process, plan_.members, stores_[0]->format().shards);
    return done(
        error_line(absl::StrCat("only its neighbours know which stores process ", number,
                                " had: say it at one of the processes ", absl::StrJoin(neighbours, ", ", put))));
  }
  if (exchange_->links().is_linked(order.process)) {
    return done(error_line(absl::StrCat("process ", number, " is up, with the stores that it had: nothing is lost")));
  }
  const PeerIdentity* came = exchange_->refused_with(order.process);
  if (came == nullptr) {
    return done(error_line(absl::StrCat("process ", number,
                                        " has not come with a new store: start it with an empty data directory, and "
                                        "say this again")));
  }
  if (order.is_trial) {
    return done(json::serialize(json::object{{"process", number}, {"would_replace", came->stores.size()}}));
  }
  std::vector<NodeStore> stores;
  for (const auto& [node, store] : came->stores) {
    stores.push_back({node, store});
  }
  reactors_[0]->replace_stores(std::move(stores), [number, done = std::move(done)](const ReplaceStoresAnswer& answer) {
    if (answer.code == 0) {
      return done(json::serialize(json::object{{"process", number}, {"replaced", true}}));
    }
    done(is_to_be_repeated(answer.code)
             ? json::serialize(json::object{{"process", number}, {"replaced", false}, {"why", answer.message}})
             : error_line(answer.message));
  });
}

}  // namespace chasqui
