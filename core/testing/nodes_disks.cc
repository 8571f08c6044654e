// What the nodes of a test have on their disks: logs, stores, files; and who knows which store.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/testing/log_image.h"
#include "core/testing/nodes.h"
#include "proto/state.pb.h"

namespace chasqui::testing {

std::string Nodes::store_id(std::size_t node) const {
  std::string id = absl::StrCat("store ", node, " ", machines_[node - 1].stores_lost);
  id.resize(16, ' ');
  return id;
}

// As runtime/cluster/peer_memory.h: the store that it has met first, or that the cluster map names. Who has met nobody
// yet takes each for who it is.
bool Nodes::knows_store(std::size_t node, std::size_t other) const {
  const Machine& machine = machines_[node - 1];
  state::ClusterMap map;
  const bool is_map = map.ParseFromString(machine.map);
  CHASQUI_ASSERT(is_map, "a node's own");
  for (const state::ReplacedStore& store : map.stores()) {
    if (store.node() == other) return store.store() == store_id(other);
  }
  return machines_[other - 1].stores_lost == 0 || machine.stores_lost > 0;
}

void Nodes::keep_map(std::size_t node, const KeepClusterMap& keep) {
  std::vector<bool> were_linked;
  for (std::size_t i = 1; i <= machines_.size(); ++i) were_linked.push_back(i != node && linked(node, i));
  at(node).map = keep.map;
  at(node).inputs.push_back(ClusterMapKept{keep.version});
  for (std::size_t i = 1; i <= machines_.size(); ++i) {
    const bool is_linked = i != node && linked(node, i);
    if (is_linked == were_linked[i - 1]) continue;
    for (const auto& [one, other] : {std::pair{node, i}, std::pair{i, node}}) {
      if (is_linked) {
        at(one).inputs.push_back(reachable(other));
      } else if (runs(one)) {
        at(one).inputs.push_back(PeerUnreachable{NodeId(other)});
      }
    }
  }
}

void Nodes::lose_store(std::size_t node, bool keeps_map) {
  kill(node);
  Machine& machine = at(node);
  ++machine.stores_lost;
  machine.store.set_rows({});
  machine.flushed.clear();
  machine.log.clear();
  if (!keeps_map) machine.map.clear();
  machine.blobs.clear();
  machine.store_level = levels::first;
}

void Nodes::quarantine_store(std::size_t node) {
  lose_store(node);
  at(node).has_quarantined = true;
}

std::function<void()> Nodes::image_of(std::size_t node) {
  return [this, node, rows = at(node).flushed, log = at(node).log] {
    kill(node);
    at(node).flushed = rows;
    at(node).store.set_rows(rows);
    at(node).log = log;
  };
}

void Nodes::set_disk(std::size_t node, MemStore::Rows rows, const std::vector<LogAppend>& logs, std::string map) {
  at(node).flushed = std::move(rows);
  at(node).map = std::move(map);
  at(node).log.clear();
  for (const LogAppend& append : logs) apply_append(append, at(node).log[append.shard]);
  kill(node);
}

// From whoever has it and can be reached.
void Nodes::take_blob(std::size_t node, const BlobWanted& wanted) {
  Machine& machine = at(node);
  const bool is_there =
      files_travel && std::ranges::any_of(wanted.at, [&](NodeId holder) {
        return holder.value() != node && linked(node, holder.value()) && at(holder.value()).blobs.contains(wanted.hash);
      });
  if (is_there) machine.blobs.insert(wanted.hash);
  if (machine.blobs.contains(wanted.hash)) machine.inputs.push_back(BlobHere{wanted.hash});
}

void Nodes::compare_blobs(std::size_t node, const CompareBlobs& compare) {
  BlobWanted wanted;
  for (std::size_t i = 1; i <= machines_.size(); ++i) wanted.at.emplace_back(i);
  bool are_here = true;
  for (const auto& [key, value] : at(node).store.rows()) {
    const auto parsed = keys::parse(key);
    if (!parsed || parsed->kind != keys::Kind::Blob || parsed->shard != compare.shard) continue;
    wanted.hash = parsed->hash;
    take_blob(node, wanted);
    are_here = are_here && at(node).blobs.contains(parsed->hash);
  }
  if (compare.is_question && are_here) at(node).inputs.push_back(BlobsHere{compare.shard});
}

void Nodes::sync(Machine& machine) {
  for (LogAppend& append : machine.unsynced) {
    if (append.erase) {
      machine.log.erase(append.shard);
    } else {
      apply_append(append, machine.log[append.shard]);
    }
    machine.inputs.push_back(LogAppended{append.id});
  }
  machine.unsynced.clear();
}

void Nodes::carry_out_stream(Machine& machine, Output& output) {
  if (const auto* open = std::get_if<StreamOpen>(&output)) {
    machine.frozen[open->stream] = machine.store.rows();
  } else if (const auto* read = std::get_if<StreamRead>(&output)) {
    MemStore rows;
    rows.set_rows(machine.frozen.at(read->stream));
    StreamRowsRead done{read->stream, rows.read(read->range)};
    if (done.result.more)
      done.remaining_bytes =
          rows.read({done.result.rows.back().key, read->range.end, UINT64_MAX, UINT64_MAX}).rows.size();
    machine.inputs.push_back(std::move(done));
  } else if (const auto* entries = std::get_if<LogRead>(&output)) {
    machine.inputs.push_back(LogReadDone{*entries, read_entries(machine.log[entries->shard], *entries)});
  } else if (auto* write = std::get_if<StreamWrite>(&output)) {
    std::vector<Row>& staged = machine.staged[write->stream];
    for (Row& row : write->rows) staged.push_back(std::move(row));
    machine.inputs.push_back(StreamRowsWritten{write->stream});
  } else if (auto* ingest = std::get_if<StreamIngest>(&output)) {
    const auto replace = [&](MemStore::Rows rows) {
      rows.erase(rows.lower_bound(ingest->begin), rows.lower_bound(ingest->end));
      for (const Row& row : machine.staged[ingest->stream]) rows[row.key] = row.value;
      for (const Row& row : ingest->local) rows[row.key] = row.value;
      return rows;
    };
    machine.flushed = replace(std::move(machine.flushed));
    machine.store.set_rows(replace(machine.store.rows()));
    machine.inputs.push_back(StreamIngested{ingest->stream});
  } else if (const auto* close = std::get_if<StreamClose>(&output)) {
    machine.frozen.erase(close->stream);
    machine.staged.erase(close->stream);
  }
}

void Nodes::flush(std::size_t node) {
  Machine& machine = at(node);
  machine.flushed = machine.store.rows();
  StoreFlushed flushed;
  for (const auto& [shard, log] : machine.log) {
    state::Shard numbers;
    const auto row = machine.store.get(keys::numbers(shard));
    if (row && numbers.ParseFromString(*row)) flushed.shards.push_back({shard, RaftIndex(numbers.applied_index())});
  }
  machine.inputs.push_back(std::move(flushed));
}

MapAnswer Nodes::say_replaced(std::size_t at, std::size_t node) {
  const CallId call(++last_call_);
  input(at, ReplaceStoresCall{call, {{NodeId(node), store_id(node)}}});
  return answer_to(call);
}

MapAnswer Nodes::wish(std::size_t at, const peer::MapWish& wish) {
  const CallId call(++last_call_);
  input(at, ChangeMapCall{call, wish.SerializeAsString()});
  return answer_to(call);
}

MapAnswer Nodes::raise_level(std::size_t at, bool is_trial) {
  const CallId call(++last_call_);
  input(at, RaiseLevelCall{call, is_trial});
  return answer_to(call);
}

std::size_t Nodes::join(std::size_t inviter, const std::string& region) {
  const std::size_t node = machines_.size() + 1;
  const std::string secret(view(blake2b_256(absl::StrCat(node))));
  peer::MapWish invite;
  invite.mutable_invite()->set_word_hash(secret);
  peer::MapWish admit;
  admit.mutable_admit()->set_word_hash(secret);
  peer::MapWish::Process& process = *admit.mutable_admit()->mutable_process();
  process.set_number(node);
  process.add_nodes(node);
  process.set_address(absl::StrCat("node-", node));
  process.set_key(secret);
  process.set_region_name(region);
  machines_.emplace_back();
  const bool is_in = wish(inviter, invite).code == 0 && wish(inviter, admit).code == 0;
  CHASQUI_ASSERT(is_in, "a cluster at this level takes one more in");
  run_for(milliseconds(20));
  at(node).map = at(inviter).map;
  restart(node);
  return node;
}

meta::Placement Nodes::placement(std::size_t node) const {
  state::ClusterMap map;
  const bool is_map = map.ParseFromString(machines_[node - 1].map);
  CHASQUI_ASSERT(is_map, "a node's own");
  return {map, config_.members, config_.shards};
}

MapAnswer Nodes::answer_to(CallId call) {
  for (int i = 0; i < 500 && !replaced_.contains(call); ++i) run_for(milliseconds(10));
  CHASQUI_ASSERT(replaced_.contains(call), "an operator is answered");
  return replaced_[call];
}

}  // namespace chasqui::testing
