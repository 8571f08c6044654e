#include "sim/world/blobs.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/media/retention.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr Time asked_again = 2 * second;  // nodes that could not give it

// The driver's frames take the way that the node chooses for them.
bool has_tunnel(const VirtualNode& from, const VirtualNode& to) {
  peer::PeerFrame frame;
  frame.mutable_blob_pull();
  PeerSend send{NodeId(to.index + 1), frame.SerializeAsString()};
  from.node->route(send);
  return send.to != NodeId(to.index + 1);
}

}  // namespace

bool Blobs::has_room(const VirtualNode& node) const {
  if (node.full_until <= now()) return true;
  if (tracing()) trace(absl::StrCat("node ", node.index, " has no room for a file"));
  return false;
}

void Blobs::write(VirtualNode& node, const std::string& hash) const {
  node.rotten_blobs.erase(hash);
  if (node.blobs.insert(hash).second) see(BlobMoved{node.index, hash, true});
}

bool Blobs::read(VirtualNode& node, const std::string& hash) const {
  if (node.rotten_blobs.erase(hash) != 0) {
    if (tracing()) trace(absl::StrCat("node ", node.index, " finds a damaged file"));
    node.blobs.erase(hash);
    see(BlobMoved{node.index, hash, false});
    compare(node);
  }
  return node.blobs.contains(hash);
}

void Blobs::read_through(VirtualNode& node) const {
  const std::set<std::string> rotten = node.rotten_blobs;
  for (const std::string& hash : rotten) (void)read(node, hash);
}

void Blobs::pull(VirtualNode& node, Time at, BlobWanted wanted) const {
  const std::uint64_t token = course_.next_token();
  const bool is_here = node.blobs.contains(wanted.hash);
  const std::uint64_t bits = noise(Concern::Files, ~std::uint64_t{node.index}, token);
  const Time takes = static_cast<Time>(log_uniform(bits, 50, is_here ? 2'000 : 200'000)) * microsecond;
  node.blob_pulls[token] = std::move(wanted);
  push(at + takes, EventKind::BlobArrives, node.index, token);
}

void Blobs::pull_from(VirtualNode& node, ShardId shard, const std::string& hash) const {
  BlobWanted wanted{hash, blob_bytes, {}};
  for (const std::uint32_t replica : course_.shape().replicas[shard.value()]) wanted.at.emplace_back(replica + 1);
  for (const std::uint32_t replica : course_.shape().wanted(static_cast<std::uint32_t>(shard.value()))) {
    if (std::ranges::count(wanted.at, NodeId(replica + 1)) == 0) wanted.at.emplace_back(replica + 1);
  }
  pull(node, now(), std::move(wanted));
}

void Blobs::arrives(VirtualNode& node, std::uint64_t token) {
  const auto it = node.blob_pulls.find(token);
  if (it == node.blob_pulls.end()) return;
  const BlobWanted& wanted = it->second;
  const auto gives = [&](NodeId holder) {
    VirtualNode& other = *world_.nodes[holder.value() - 1];
    const std::uint32_t here = plan_.process_of(node.index);
    const std::uint32_t there = plan_.process_of(other.index);
    const bool is_cut = here != there && (world_.peers.is_cut(here, there) || world_.peers.is_cut(there, here));
    return other.up() && (!is_cut || (has_tunnel(node, other) && has_tunnel(other, node))) &&
           other.frozen_until <= now() && (read(other, wanted.hash) || other.moved_blobs.contains(wanted.hash));
  };
  const std::string hash = wanted.hash;
  if (!node.blobs.contains(hash)) {
    if (!has_room(node) || !(node.moved_blobs.contains(hash) || std::ranges::any_of(wanted.at, gives))) {
      return push(now() + asked_again, EventKind::BlobArrives, node.index, token);
    }
    write(node, hash);
  }
  node.blob_pulls.erase(it);
  world_.nodes.feed(node, BlobHere{hash});
}

void Blobs::compare(VirtualNode& node) const {
  for (const ShardId shard : world_.operators.cells().shards()) (void)compare(node, shard);
}

bool Blobs::compare(VirtualNode& node, ShardId shard) const {
  if (!node.up() || !plan_.is_cluster()) return true;
  bool are_here = true;
  RangeRead rows;
  rows.begin = keys::blob_begin(shard);
  rows.end = keys::blob_end(shard);
  rows.rows_max = ~std::uint64_t{0};
  rows.bytes_max = ~std::uint64_t{0};
  for (const Row& row : node.store.read(rows).rows) {
    const auto reference = media::Reference::of(row);
    if (!reference || node.blobs.contains(reference->hash) || !reference->needs_local_file()) continue;
    are_here = false;
    pull_from(node, shard, reference->hash);
  }
  return are_here;
}

// Half of them.
std::set<std::string> Blobs::drawn(const VirtualNode& node, const Item& item) const {
  std::set<std::string> chosen;
  std::uint64_t n = 0;
  for (const std::string& hash : node.blobs) {
    if (chance_ppm(noise(Concern::Files, item.object + 1, ++n), 500'000)) chosen.insert(hash);
  }
  return chosen;
}

// Whoever has lost some compares again once all is healed, as processes do each hour: a row may have come in between.
void Blobs::lose(VirtualNode& node, const Item& item) const {
  node.has_lost_blobs = true;
  for (const std::string& hash : drawn(node, item)) {
    node.blobs.erase(hash);
    node.rotten_blobs.erase(hash);
    see(BlobMoved{node.index, hash, false});
  }
  push(now() + item.length, EventKind::ItemEnds, 0, number_of(item));
}

void Blobs::rot(VirtualNode& node, const Item& item) const {
  node.has_lost_blobs = true;
  node.rotten_blobs.merge(drawn(node, item));
  push(now() + item.length, EventKind::ItemEnds, 0, number_of(item));
}

}  // namespace chasqui::sim
