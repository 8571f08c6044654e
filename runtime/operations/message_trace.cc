#include "runtime/operations/message_trace.h"

#include <boost/asio/post.hpp>
#include <memory>
#include <utility>

#include "runtime/admin/cluster_view.h"

namespace chasqui {
namespace {

class MessageTrace : public std::enable_shared_from_this<MessageTrace> {
 public:
  MessageTrace(const LocalNodes& nodes, Why why, std::function<void(std::string)> done)
      : nodes_(nodes),
        why_(std::move(why)),
        done_(std::move(done)),
        view_{nodes.format().shards, nodes.first().node_id()} {}

  void run_round() {
    view_.wishes.clear();
    std::string lines = why_.text(view_);
    if (view_.wishes.empty()) return done_(std::move(lines));
    for (const auto& [shard, wishes] : view_.wishes) {
      if (view_.shards[shard].source == ClusterView::Source::Leader) ask_leader(shard, wishes);
    }
    if (open_queries_ == 0) finish_round();
  }

 private:
  void ask_leader(ShardId shard, const ClusterView::Wishes& wishes) {
    constexpr int keys_per_query = 64;
    peer::ApiQuery query;
    for (const std::string& key : wishes.keys) {
      query.mutable_get()->add_keys(key);
      if (query.get().keys_size() == keys_per_query) ask(shard, std::exchange(query, {}));
    }
    if (query.has_get()) ask(shard, query);
    for (const UserId user : wishes.leader_states) {
      query.mutable_leader_state()->set_user(user.value());
      ask(shard, query);
    }
  }

  void ask(ShardId shard, const peer::ApiQuery& query) {
    ++open_queries_;
    nodes_.first().inspect(shard, query, [self = shared_from_this(), shard, query](const InspectAnswer& answer) {
      store(query, answer, self->view_.shards[shard]);
      if (--self->open_queries_ == 0) boost::asio::post(self->nodes_.first().io(), [self] { self->finish_round(); });
    });
  }

  static void store(const peer::ApiQuery& query, const InspectAnswer& answer, ClusterView::Shard& shard) {
    peer::ApiRows rows;
    if (!answer.rows || !rows.ParseFromString(*answer.rows)) {
      if (query.has_get()) shard.source = ClusterView::Source::None;
      return;
    }
    for (const peer::StateRow& row : rows.rows()) shard.rows[row.key()] = row.value();
    if (rows.has_leader_state()) shard.leader_states[UserId(query.leader_state().user())] = rows.leader_state();
  }

  void finish_round() {
    const auto placement = nodes_.placement();
    for (auto& [id, shard] : view_.shards) {
      shard.leader = nodes_.first().standing(id).leader;
      if (placement->cells().contains(id)) shard.holders = placement->nodes_of(id);
    }
    const auto self = shared_from_this();
    nodes_.at_each([self](Reactor& reactor) { self->read_replicas(reactor); }, [self] { self->run_round(); });
  }

  void read_replicas(Reactor& reactor) {
    for (const auto& [id, wishes] : view_.wishes) {
      ClusterView::Shard& shard = view_.shards[id];
      if (shard.source == ClusterView::Source::Leader || reactor.standing(id).replicas.empty()) continue;
      shard.source = ClusterView::Source::LocalReplica;
      reactor.write_rows();
      for (const std::string& key : wishes.keys) shard.rows[key] = reactor.stored_row(key);
    }
  }

  const LocalNodes& nodes_;
  const Why why_;
  const std::function<void(std::string)> done_;
  ClusterView view_;
  std::size_t open_queries_ = 0;
};

}  // namespace

void trace_message(const LocalNodes& nodes, Why why, std::function<void(std::string)> done) {
  std::make_shared<MessageTrace>(nodes, std::move(why), std::move(done))->run_round();
}

}  // namespace chasqui
