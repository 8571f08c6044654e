// What nodes hand out, and who carries it out.
#include "sim/world/nodes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/trace/peer_text.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr std::uint64_t message_bytes_most = 262'144;  // one WebSocket message

}  // namespace

void Nodes::carry_out(VirtualNode& node, Time at, Outputs& outputs) {
  std::vector<Fact> facts;
  SessionId gathered;  // frames of one step for one session leave as one message, if they come one after the other
  std::string message;
  const auto flush = [&] {
    if (message.empty()) return;
    if (Connection* connection = world_.connections.of_session(node, gathered);
        connection != nullptr && connection->node_open) {
      world_.connections.send_down(*connection, at, std::move(message));
    }
    message.clear();
  };
  for (Output& output : outputs) {
    if (tracing()) trace(absl::StrCat("node ", node.index, " -> ", describe_for_trace(output)));
    if (auto* send = std::get_if<SessionSend>(&output)) {
      if (Auditor* auditor = world_.auditors.of_session(node, send->session)) {
        world_.auditors.hears(node, *auditor, send->bytes);
        continue;
      }
      if (world_.http_api.receive(node, *send)) continue;
      const Connection* connection = world_.connections.of_session(node, send->session);
      taps_[node.index].send_out(*send, connection != nullptr && connection->node_open, facts);
      see_all(facts);
      if (send->session != gathered || message.size() + send->bytes.size() > message_bytes_most) flush();
      if (plan_.knobs.codec != 0 && chance_ppm(noise(Concern::Codec, node.index, steps_), 500'000)) flush();
      gathered = send->session;
      message += send->bytes;
      continue;
    }
    flush();
    world_.logins.count_verification(node, output);
    if (auto* close = std::get_if<SessionClose>(&output)) {
      if (Auditor* auditor = world_.auditors.of_session(node, close->session)) world_.auditors.hang_up(node, *auditor);
      taps_[node.index].session_over(close->session, facts);
      see_all(facts);
      if (Connection* connection = world_.connections.of_session(node, close->session); connection != nullptr) {
        connection->close_code = close->code;
        connection->close_reason = close->reason;
        world_.connections.close_by_node(*connection, at);
      }
    } else if (auto* reading = std::get_if<SessionRead>(&output)) {
      Connection* connection = world_.connections.of_session(node, reading->session);
      if (connection == nullptr) continue;
      connection->node_reads = reading->on;
      for (; reading->on && connection->held > 0 && connection->node_open; --connection->held) {
        push(at, EventKind::FrameUp, 0, connection->id);
      }
    } else if (auto* append = std::get_if<LogAppend>(&output)) {
      carry_out(node, *append);
    } else if (auto* read = std::get_if<Read>(&output)) {
      carry_out(node, at, *read);
    } else if (world_.streams.carry_out(node, at, output) || world_.http_api.carry_out(node, output)) {
      continue;
    } else if (auto* work = std::get_if<PasswordWork>(&output)) {
      world_.logins.hash(node, at, *work);
    } else if (auto* answer = std::get_if<HttpAnswer>(&output)) {
      if (!world_.auditors.answered(node, *answer)) world_.logins.answered(node, at, *answer);
    } else if (auto* peer_send = std::get_if<PeerSend>(&output)) {
      if (plan_.is_cluster()) world_.cluster_tap.frame_out(node, *peer_send);
      world_.peers.send(node, at, *peer_send);
    } else if (const auto* note = std::get_if<Note>(&output)) {
      world_.cluster_tap.note_out(node, *note);
      world_.repairs.note(node, *note);
    } else if (std::holds_alternative<CheckDisk>(output)) {
      feed(node, DiskChecked{.was_requested = true});
    } else if (const auto* trimmed = std::get_if<LogsTrimmed>(&output)) {
      world_.retention.logs_trimmed(node, *trimmed);
    } else if (const auto* round = std::get_if<ArchiveWanted>(&output)) {
      world_.archives.wanted(node, round->shard);
    } else if (auto* wanted = std::get_if<BlobWanted>(&output)) {
      world_.blobs.pull(node, at, std::move(*wanted));
    } else if (const auto* compare = std::get_if<CompareBlobs>(&output)) {
      const bool are_here = world_.blobs.compare(node, compare->shard);
      if (compare->is_question && are_here) feed(node, BlobsHere{compare->shard});
    } else if (const auto* file = std::get_if<FileAnswer>(&output)) {
      world_.transfers.answered(node, *file);
    } else if (const auto* changed = std::get_if<MapAnswer>(&output)) {
      world_.outcomes.responded(*changed);
    } else if (const auto* keep = std::get_if<KeepClusterMap>(&output)) {
      world_.stores.keep(node, *keep);
    } else if (std::holds_alternative<FlushStore>(output)) {
      flush_soon(node);
    } else if (const auto* refuse = std::get_if<RefuseOlder>(&output)) {
      if (refuse->at == RefuseOlder::At::Links) node.links_level = refuse->level;
      if (refuse->at != RefuseOlder::At::Store) continue;
      node.store_level = std::max(node.store_level, refuse->level);
      feed(node, OlderRefused{refuse->level});
    }
  }
  flush();
  taps_[node.index].step_over();
}

void Nodes::carry_out(VirtualNode& node, LogAppend& append) {
  std::vector<Fact> facts;
  taps_[node.index].append_out(append, wall_at_start_ms + now() / millisecond, facts);
  see_all(facts);
  world_.cluster_tap.append_out(node, append);
  const bool compacts = append.retained || append.snapshot;  // Only the next write reports what a compaction drops.
  if (compacts && node.node->standing(append.shard).level < levels::retained_logs) see(RetentionLimited{});
  world_.archives.retain(node, append);
  const AppendId id = append.id;
  if (options_.on_cause) node.append_causes[id] = course_.event();
  if (const std::string wrong = node.log.append(std::move(append)); !wrong.empty()) {
    see(ContractBroken{node.index, wrong});
    return;
  }
  if (node.log.idle()) begin_sync(node);
  if (options_.lie == Lie::EarlyAck) feed(node, LogAppended{id});
}

void Nodes::carry_out(VirtualNode& node, Time at, Read& read) {
  const std::uint64_t token = course_.next_token();
  const std::uint64_t bits = noise(Concern::ReadDelay, node.index, token);
  const Time takes = static_cast<Time>(log_uniform(bits, 20, 5'000)) * microsecond;
  if (!read.is_prefetch) {
    for (const RangeRead& range : read.ranges) world_.streams.check_readable(node, range);
  }
  VirtualNode::PendingRead& pending = node.reads[token];
  pending.asked = std::move(read);
  // Any snapshot from now on will do: the first possible one, or the one when it is served.
  if (!chance_ppm(noise(Concern::ReadDelay, ~std::uint64_t{node.index}, token), plan_.knobs.late_reads_ppm)) {
    pending.done = node.serve(pending.asked);
  }
  push(at + takes, EventKind::ReadServed, node.index, token);
}

}  // namespace chasqui::sim
