// What other threads of its process have a reactor do, and what an operator does by way of it.
#include <boost/asio/post.hpp>
#include <utility>

#include "runtime/reactor/reactor.h"

namespace chasqui {

namespace asio = boost::asio;

void Reactor::wake() {
  asio::post(io_, [] {});
}

void Reactor::want(BlobWanted wanted) {
  asio::post(io_, [this, wanted = std::move(wanted)]() mutable { blob_puller_.want(std::move(wanted)); });
}

void Reactor::tell(ClusterMapKept kept) {
  post(kept);
}

void Reactor::tell(BlobsHere here) {
  post(here);
}

void Reactor::tell(BlobsMoved moved) {
  post(std::move(moved));
}

// Cluster operations bypass the core, whose scheduler would refuse them under load and limit their time.
void Reactor::submit_operator_call(ApiCall call) {
  const api::Route& route = api::routes()[call.operation];
  ApiAnswer refusal;
  refusal.call = call.call;
  if (owner_.withdrawal() == Withdrawal::WrongData && route.method != "GET" &&
      route.operation != api::Operation::accept_data_loss) {
    refusal.code = static_cast<std::uint32_t>(absl::StatusCode::kFailedPrecondition);
    refusal.message = "this node changes nothing, because it has the wrong data: see `chasqui cluster status`";
    return api_.finish(refusal);
  }
  if (!api::is_cluster_operation(route.operation)) return enqueue_call(std::move(call));
  if (call.part == ApiCall::Part::Headers) return api_.finish(refusal);  // api_ has its own rejection ready
  auto parsed = call.body->parse();
  if (!parsed.ok()) {
    refusal.code = static_cast<std::uint32_t>(parsed.status().code());
    refusal.message = std::string(parsed.status().message());
    return api_.finish(refusal);
  }
  call.request = *std::move(parsed);
  owner_.on_cluster_operation(call, [this](const ApiAnswer& answer) { api_.finish(answer); });
}

void Reactor::replace_stores(std::vector<NodeStore> stores, std::function<void(const MapAnswer&)> done) {
  const CallId call = server_.new_call();
  map_calls_[call.value()] = std::move(done);
  inputs_.emplace_back(ReplaceStoresCall{call, std::move(stores)});
}

void Reactor::raise_level(bool is_trial, std::function<void(const MapAnswer&)> done) {
  const CallId call = server_.new_call();
  map_calls_[call.value()] = std::move(done);
  inputs_.emplace_back(RaiseLevelCall{call, is_trial});
}

void Reactor::change_map(const peer::MapWish& wish, std::function<void(const MapAnswer&)> done) {
  const CallId call = server_.new_call();
  map_calls_[call.value()] = std::move(done);
  inputs_.emplace_back(ChangeMapCall{call, wish.SerializeAsString()});
}

void Reactor::inspect(ShardId shard, const peer::ApiQuery& query, std::function<void(const InspectAnswer&)> done) {
  const CallId call = server_.new_call();
  inspections_[call] = std::move(done);
  inputs_.emplace_back(InspectCall{call, shard, query.SerializeAsString()});
}

void Reactor::step_now(Input input) {
  const Now time = now();
  node_.step(time, std::move(input), outputs_);
  carry_out(time);
}

}  // namespace chasqui
