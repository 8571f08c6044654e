#include "core/node/service.h"

#include <utility>

#include "core/node/replication/prefetcher.h"

namespace chasqui {

void Service::refuse(Now now, const Asker& asker, client::Code code, std::string message, Outputs& out,
                     std::uint32_t retry_after_ms) {
  respond(now, asker, gateway::Refusal{code, std::move(message), retry_after_ms, OutboxSeq()}, out);
}

void Service::read_for(Now now, const Asker& asker, std::vector<RangeRead> ranges, Continuation then, Outputs& out) {
  if (read(std::move(ranges), std::move(then), out)) return;
  refuse(now, asker, client::UNAVAILABLE, too_many_reads, out, 500);
}

void Service::read_fresh(Now now, Shard& shard, const Asker& asker, std::vector<RangeRead> ranges, Continuation then,
                         Outputs& out) {
  if (is_fresh(now, shard)) return read_for(now, asker, std::move(ranges), std::move(then), out);
  const auto again = [this, &shard, asker, ranges = std::move(ranges), then = std::move(then)](
                         Now later, Outputs& more) { read_fresh(later, shard, asker, ranges, then, more); };
  wait_until_fresh(now, shard, asker, again, out);
}

void Service::when_cached(Now now, Shard& shard, log::Command command,
                          std::function<void(Now, log::Command&, Outputs&)> then, Outputs& out) {
  prefetcher().when_cached(now, shard, std::move(command), std::move(then), out);
}

void Service::propose_for(Now now, Shard& shard, const Asker& asker, const log::Command& command, MonoTime deadline,
                          bool stores_content, Answer answer, Outputs& out) {
  Proposer proposer = [this, asker, answer = std::move(answer)](Now then, Fate& fate, Outputs& more) {
    auto* why_not = std::get_if<Outcome>(&fate);
    respond(then, asker, why_not != nullptr ? std::move(*why_not) : answer(*std::get<const shard::Reply*>(fate)), more);
  };
  if (auto refused = enqueue(shard, command, std::move(proposer), now, deadline, stores_content)) {
    respond(now, asker, *std::move(refused), out);
  }
}

}  // namespace chasqui
