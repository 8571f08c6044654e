#include "core/node_sizes.h"

#include <algorithm>

#include "core/node/impl.h"

namespace chasqui {

NodeSizes Node::sizes() const {
  return impl_->sizes();
}

NodeSizes Node::Impl::sizes() const {
  NodeSizes sizes;
  const gateway::Gateway::Sizes of_gateway = gateway_.sizes();
  sizes.sessions = of_gateway.sessions;
  sizes.sockets_before_hello = of_gateway.sockets_before_hello;
  sizes.session_missed_most = of_gateway.missed_most;
  sizes.session_unanswered_most = of_gateway.unanswered_most;
  sizes.gateway_rate_entries_most = of_gateway.rate_entries_most;
  sizes.account_rate_entries_most = std::max<std::uint64_t>(tasks_.rate_entries_most(), gates_.rate_entries_most());
  sizes.calls = tasks_.account_requests();
  sizes.file_calls = files_.calls();
  sizes.api_requests = tasks_.requests();
  sizes.shard_workers_most = jobs_.workers_most();
  sizes.push_jobs = jobs_.device_jobs();
  sizes.prefetch_reads = prefetcher_.reads();
  sizes.prefetch_bytes = prefetcher_.memory_bytes();
  sizes.blobs_gathered = files_.gathered();
  sizes.reads = rows_.reads();
  sizes.bytes_in_flight = proposals_.bytes_in_flight();
  const auto most = [](std::uint64_t& size, std::uint64_t of_shard) { size = std::max(size, of_shard); };
  for (const Shard* shard : shards_.held()) {
    if (!shard->led()) continue;
    const Leading& leading = *shard->leading;
    most(sizes.shard_waiting_commands_most, leading.batch.size());
    most(sizes.shard_waiting_bytes_most, leading.batch.bytes());
    most(sizes.shard_entries_most, leading.in_flight.size());
    most(sizes.feed_outstanding_most, leading.feed.outstanding());
    most(sizes.notify_marks_most, leading.notify.size());
    most(sizes.member_marks_most, leading.marks.size());
    most(sizes.shard_gated_most, leading.gated_waiting);
  }
  return sizes;
}

}  // namespace chasqui
