#include "sim/world/repairs.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

Repairs::Repairs(Course& course, Parts& world) : Part(course, world) {
  for (const Item& item : plan_.items) {
    if (item.kind == ItemKind::Corrupt || item.kind == ItemKind::Rot) fault_ = &item;
    if (item.kind == ItemKind::Upgrade) is_enabled_ = false;  // an old program cannot verify its replicas
  }
}

void Repairs::configure(const VirtualNode& node, NodeConfig& config) const {
  config.repairs = is_enabled_;
  if (rebuilding_.contains(node.index)) config.rebuilt_store = world_.stores.store_of(node.index);
}

void Repairs::corrupt(const VirtualNode& node, const Item& item) {
  if (&item != fault_)
    return world_.outcomes.impossible(item, "a later item corrupts a disk too, and only the last counts");
  corrupt_ = node.index;
}

// A rotten state can be copied to other nodes before it is found.
bool Repairs::is_suspect(const VirtualNode& node) const {
  if (plan_.plan_class == PlanClass::Beyond || options_.lie != Lie::None) return true;
  return fault_ != nullptr && (fault_->kind == ItemKind::Rot || fault_->subject % plan_.nodes == node.index);
}

bool Repairs::is_skipped(const Row& row) const {
  return chance_ppm(noise(Concern::Integrity, 0, xxh3_64(row.key)), 200'000);
}

// Until a shard has checksums, the core promises to notice only missing events.
bool Repairs::falsify(const VirtualNode& node, RangeResult& scan, const SimStore::Rows& snapshot) const {
  if (corrupt_ != node.index || scan.rows.empty()) return true;
  if (fault_->object == 1) return std::ranges::none_of(scan.rows, [this](const Row& row) { return is_skipped(row); });
  const auto row = snapshot.find(keys::numbers(*keys::shard_of(scan.rows[0].key)));
  state::Shard numbers;
  const bool has_checksums =
      row != snapshot.end() && numbers.ParseFromString(row->second) && numbers.checksums_generation() > 0;
  const std::string reached = scan.more ? scan.rows.back().key : "";
  std::erase_if(scan.rows, [&](const Row& one) {
    return one.key != reached && is_skipped(one) && (has_checksums || keys::parse(one.key)->kind == keys::Kind::Event);
  });
  return true;
}

void Repairs::falsify(const VirtualNode& node, const Read& read, ReadDone& done) const {
  if (corrupt_ != node.index || fault_->object != 2) return;
  for (std::size_t i = 0; i < read.ranges.size(); ++i) {
    const auto end = keys::parse(read.ranges[i].end);  // a point read does not end at a valid key
    if (!end || (end->kind != keys::Kind::Event && end->kind != keys::Kind::Feed) || done.results[i].more) continue;
    std::erase_if(done.results[i].rows, [this](const Row& row) { return is_skipped(row); });
  }
}

void Repairs::note(VirtualNode& node, const Note& note) {
  using enum NoteKind;
  const auto expect = [&](bool is_right, const char* mistake) { see(DecisionCompared{node.index, is_right, mistake}); };
  if (note.kind == ReplicaDamaged || note.kind == ScanIncomplete) {
    expect(is_suspect(node), "reports damage on an intact disk");
    see(OperatorStep{node.index, "damage_found"});
  }
  if (note.kind == SharedGap) expect(options_.lie != Lie::None, "reports a gap on all replicas");
  if (note.kind == CopyRejected) expect(is_suspect(*world_.nodes[note.a - 1]), "has rejected an intact copy");
  if (note.kind == ReplicaStopped && plan_.is_cluster() && fault_ != nullptr)
    see(sim::ReplicaStopped{node.index, note.shard});
  if (note.kind == StoreRetired) expect(world_.stores.can_spare(node.index), "gives up a store that a majority needs");
  // One replica is lost and this one is behind the log, so only the corrupt disk has the newest rows.
  if (note.kind == SnapshotGivenUp && corrupt_ == note.a - 1 && healed() && !world_.stores.can_spare(*corrupt_) &&
      !world_.stores.lacks_a_vote(node.index)) {
    has_only_copy_ = true;
    push(now(), EventKind::ItemEnds, 0, number_of(*fault_));
  }
  if (note.kind == RepairFinished) {
    expect(!world_.stores.lacks_a_vote(node.index), "releases its old store before the new one votes");
    rebuilding_.erase(node.index);
  }
  if ((note.kind == StoreRetired || note.kind == ScanIncomplete) && fault_ != nullptr) {
    failed_ = node.index;
    push(now(), EventKind::ItemEnds, 0, number_of(*fault_));
  }
}

void Repairs::tick() {
  if (has_only_copy_) heal();
  if (const std::optional<std::uint32_t> failed = std::exchange(failed_, std::nullopt)) {
    VirtualNode& node = *world_.nodes[*failed];
    if (tracing()) trace(absl::StrCat("node ", node.index, " quarantines its store"));
    world_.processes.crash(node, 100 * millisecond, false);
    world_.stores.quarantine(node);
    for (const auto& each : world_.nodes.of_process(plan_.process_of(node.index))) rebuilding_.insert(each->index);
    corrupt_.reset();
  }
  if (rebuilding_.empty() || now() < next_request_) return;
  next_request_ = now() + second;
  push(next_request_, EventKind::ItemEnds, 0, number_of(*fault_));
  request_admission();
}

void Repairs::request_admission() const {
  for (const std::uint32_t node : std::set(rebuilding_)) {
    const std::uint32_t process = plan_.process_of(node);
    if (!world_.nodes[node]->up()) continue;
    for (std::uint32_t other = 0; other <= plan_.process_of(plan_.nodes - 1); ++other) {
      if (other == process || world_.peers.is_cut(process, other) || !world_.stores.minds_store(other, process))
        continue;
      world_.nodes.feed(*world_.nodes.of_process(other).front(),
                        RepairRequested{{NodeId(node + 1), world_.stores.store_of(node)}});
    }
  }
}

// Nobody can repair the only complete replica of a shard, so an operator restores its disk.
void Repairs::heal() {
  if (!corrupt_ || (plan_.is_founder(1) && !has_only_copy_)) return;
  world_.processes.crash(*world_.nodes[*std::exchange(corrupt_, std::nullopt)], 100 * millisecond, false);
}

std::string Repairs::unsettled() const {
  if (!rebuilding_.empty()) return absl::StrCat("node ", *rebuilding_.begin(), " has not finished its repair");
  const VirtualNode* node = corrupt_ ? world_.nodes[*corrupt_].get() : nullptr;
  if (node == nullptr || !node->up() || !node->node->watch(node->now(now())).is_store_damaged) return {};
  return absl::StrCat("node ", node->index, " has not retired its damaged store");
}

}  // namespace chasqui::sim
