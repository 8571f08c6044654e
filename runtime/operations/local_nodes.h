// The core nodes of this process, as the components of ProcessNodes see them: their threads, their stores and their
// place in the cluster. It owns nothing, and gives no way to change the plan or the map.
//
// Call it on the first node's thread, except where a function allows any thread.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "core/base/now.h"
#include "proto/state.pb.h"
#include "runtime/base/shared_placement.h"
#include "runtime/config/cluster_plan.h"
#include "runtime/reactor/reactor.h"
#include "storage/node_store.h"

namespace chasqui {

class LocalNodes {
 public:
  using Stores = std::vector<std::unique_ptr<storage::NodeStore>>;
  using Reactors = std::vector<std::unique_ptr<Reactor>>;

  // The arguments outlive it. The two vectors must not change while any thread of the process runs.
  LocalNodes(const ClusterPlan& plan, const state::ClusterMap& map, const SharedPlacement& placement,
             const Stores& stores, const Reactors& reactors)
      : plan_(plan), map_(map), placement_(placement), stores_(stores), reactors_(reactors) {}

  [[nodiscard]] const ClusterPlan& plan() const { return plan_; }
  [[nodiscard]] const state::ClusterMap& map() const { return map_; }  // as this process has saved it
  [[nodiscard]] std::shared_ptr<const meta::Placement> placement() const { return placement_.get(); }  // any thread
  [[nodiscard]] std::size_t peers() const;  // the other processes that have not been removed
  [[nodiscard]] const storage::Format& format() const { return stores_.front()->format(); }

  // Any thread. Most functions of a reactor must be called on its own thread.
  [[nodiscard]] const Stores& stores() const { return stores_; }
  [[nodiscard]] const Reactors& reactors() const { return reactors_; }
  [[nodiscard]] Reactor& first() const { return *reactors_.front(); }
  [[nodiscard]] std::vector<boost::asio::io_context*> loops() const;  // of the reactors, in order

  // Calls `visit` for one node after another, each on its own thread, and then `done` on the first node's. Any thread.
  // If the process stops in the meantime, `done` is not called.
  void at_each(std::function<void(Reactor&)> visit, std::function<void()> done, std::size_t place = 0) const;
  void after(Duration delay, std::function<void()> then) const;
  // Calls `then` as soon as `is_so` returns true, or at `until`. It may do so before it returns.
  void when(std::function<bool()> is_so, MonoTime until, std::function<void()> then) const;

 private:
  const ClusterPlan& plan_;
  const state::ClusterMap& map_;
  const SharedPlacement& placement_;
  const Stores& stores_;
  const Reactors& reactors_;
};

}  // namespace chasqui
