#include "sim/world/streams.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/check.h"
#include "core/testing/log_image.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

bool is_being_replaced(const VirtualNode& node, const RangeRead& range) {
  return std::ranges::any_of(node.stream_jobs, [&range](const auto& job) {
    const auto* ingest = std::get_if<StreamIngest>(&job.second);
    return ingest != nullptr && ingest->begin < range.end && range.begin < ingest->end;
  });
}

}  // namespace

// A real store removes the old rows from all of its snapshots (storage/range_removal.h).
void Streams::check_readable(const VirtualNode& node, const RangeRead& range, StreamId stream) {
  const auto [first, last] = node.replaced_under.equal_range(stream);
  const bool was_replaced = std::any_of(first, last, [&range](const auto& one) { return one.second == range.end; });
  if (was_replaced || is_being_replaced(node, range))
    see(ContractBroken{node.index, "it reads a shard that is being replaced, or through a stream from before"});
}

bool Streams::carry_out(VirtualNode& node, Time at, Output& output) {
  if (const auto* open = std::get_if<StreamOpen>(&output)) {
    node.frozen[open->stream] = node.store.all();
    return true;
  }
  if (const auto* close = std::get_if<StreamClose>(&output)) {
    // What is under way is answered all the same.
    node.frozen.erase(close->stream);
    node.staged.erase(close->stream);
    node.replaced_under.erase(close->stream);
    return true;
  }
  std::variant<StreamRead, StreamWrite, StreamIngest, LogRead> job;
  if (auto* read = std::get_if<StreamRead>(&output)) {
    check_readable(node, read->range, read->stream);
    job = std::move(*read);
  } else if (const auto* entries = std::get_if<LogRead>(&output)) {
    job = *entries;
  } else if (auto* write = std::get_if<StreamWrite>(&output)) {
    job = std::move(*write);
  } else if (auto* ingest = std::get_if<StreamIngest>(&output)) {
    for (const auto& [stream, rows] : node.frozen) node.replaced_under.emplace(stream, ingest->end);
    job = std::move(*ingest);
  } else {
    return false;
  }
  const std::uint64_t token = course_.next_token();
  node.stream_jobs.emplace(token, std::move(job));
  // One thread of the node's does them all, in order.
  const std::uint64_t bits = noise(Concern::Streams, node.index, token);
  const Time takes = static_cast<Time>(log_uniform(bits, 50, 20'000)) * microsecond;
  node.streams_free_at = std::max(node.streams_free_at, at) + takes;
  push(node.streams_free_at, EventKind::StreamServed, node.index, token);
  return true;
}

void Streams::served(VirtualNode& node, std::uint64_t token) {
  const auto found = node.stream_jobs.find(token);
  if (found == node.stream_jobs.end()) return;
  auto job = std::move(found->second);
  node.stream_jobs.erase(found);
  if (const auto* read = std::get_if<LogRead>(&job)) {
    const ReplicaImage* log = node.log.durable(read->shard);
    return world_.nodes.feed(node,
                             LogReadDone{*read, log ? testing::read_entries(*log, *read) : std::vector<LogEntry>()});
  }
  if (auto* read = std::get_if<StreamRead>(&job)) {
    const auto rows = node.frozen.find(read->stream);
    if (rows == node.frozen.end()) return;
    StreamRowsRead done{read->stream, SimStore::read(rows->second, read->range)};
    if (!world_.repairs.falsify(node, done.result, rows->second)) done = {read->stream, {}, true};
    return world_.nodes.feed(node, std::move(done));
  }
  if (auto* write = std::get_if<StreamWrite>(&job)) {
    std::vector<Row>& staged = node.staged[write->stream];
    const bool ascends = staged.empty() || write->rows.empty() || staged.back().key < write->rows.front().key;
    if (!ascends) see(ContractBroken{node.index, "it stages rows that do not ascend"});
    std::move(write->rows.begin(), write->rows.end(), std::back_inserter(staged));
    return world_.nodes.feed(node, StreamRowsWritten{write->stream});
  }
  auto& ingest = std::get<StreamIngest>(job);
  std::vector<Row>& staged = node.staged[ingest.stream];
  const auto below = [](const Row& row, const std::string& key) { return row.key < key; };
  const auto begin = std::lower_bound(staged.begin(), staged.end(), ingest.begin, below);
  const auto end = std::lower_bound(begin, staged.end(), ingest.end, below);
  std::vector<Row> rows(std::make_move_iterator(begin), std::make_move_iterator(end));
  staged.erase(begin, end);
  std::move(ingest.local.begin(), ingest.local.end(), std::back_inserter(rows));
  node.store.ingest(ingest.begin, ingest.end, rows);
  for (VirtualNode::Wrote& wrote : node.wrote) wrote.whole = true;
  world_.nodes.feed(node, StreamIngested{ingest.stream});
}

}  // namespace chasqui::sim
