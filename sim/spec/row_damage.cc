#include "sim/spec/row_damage.h"

#include "absl/strings/escaping.h"
#include "core/shard/state_verifier.h"
#include "sim/spec/mismatch.h"

namespace chasqui::sim::spec {
namespace {

using Problem = VerificationStatus::Problem;

struct Damage {
  std::string key;
  std::optional<std::string> value;  // nullopt: the row is lost

  [[nodiscard]] std::string describe() const {
    return absl::StrCat(value ? "the altered row " : "the lost row ", absl::BytesToHexString(key));
  }
};

Damage draw_damage(const testing::MemStore::Rows& rows, const std::string& key, Dice& dice) {
  std::string value = rows.at(key);
  if (value.empty() || dice.chance(600'000)) return {key, std::nullopt};
  char& byte = any_of(dice, value);
  byte = static_cast<char>(byte ^ (1 << dice.roll(0, 7)));
  return {key, value};
}

// A store from before feature level 8 has no checksums. The other rows must then reveal the loss of these kinds.
bool leaves_gap(keys::Kind kind) {
  using enum keys::Kind;
  return kind == Event || kind == Device || kind == Index || kind == Version || kind == Expiry || kind == UnnamedBlob;
}

void check_copy(const testing::MemStore::Rows& rows, const Damage& damage) {
  const keys::Parsed key = keys::parse(damage.key).value();
  shard::StateVerifier verifier;
  for (auto row = rows.lower_bound(keys::shard_begin(key.shard)), end = rows.lower_bound(keys::shard_end(key.shard));
       row != end; ++row) {
    if (row->first != damage.key || damage.value)
      verifier.add(row->first, row->first == damage.key ? *damage.value : row->second);
  }
  const peer::ReplicaScan scan = verifier.finish();
  require(!shard::is_complete_copy(scan), "a copy with ", damage.describe(), " counts as complete");
  if (damage.value) return;
  state::Floor floor;
  const auto floor_row = key.kind == keys::Kind::Event || key.kind == keys::Kind::Header
                             ? rows.find(keys::floor(key.shard, key.conversation))
                             : rows.end();
  const bool has_floor = floor_row != rows.end() && floor.ParseFromString(floor_row->second);
  if (key.kind == keys::Kind::Event && key.number <= floor.seq()) return;  // Only the checksum covers these rows.
  const bool is_named = key.kind == keys::Kind::Event || key.kind == keys::Kind::Floor ||
                        (key.kind == keys::Kind::Header &&
                         (has_floor || rows.contains(keys::event(key.shard, key.conversation, Seq(1)))));
  require(!(is_named || leaves_gap(key.kind)) || (scan.gaps() > 0 && !verifier.first_gap().empty()), damage.describe(),
          " leaves no gap");
  require(verifier.first_missing_key() == (is_named ? damage.key : ""), damage.describe(),
          " is not the one that the scan names");
}

std::vector<Problem> verify_cluster(testing::Nodes& cluster, std::size_t node) {
  cluster.input(node, VerifyCall{});
  cluster.run_for(seconds(5));
  const VerificationStatus status = cluster.node(node).verification();
  require(status.shards > 0 && status.shards_done == status.shards && status.disks_done == cluster.count(),
          "a verification ends after ", status.shards_done, " of ", status.shards, " shards and ", status.disks_done,
          " disks");
  return status.problems;
}

}  // namespace

void check_row_damage(testing::Nodes& cluster, Dice& dice) {
  const std::size_t node = dice.roll(1, cluster.count());
  const std::size_t other = node % cluster.count() + 1;
  require(verify_cluster(cluster, other).empty(), "a verification finds a problem in intact stores");
  cluster.node(node).write_rows();
  const testing::MemStore::Rows& rows = cluster.store(node).rows();
  std::map<keys::Kind, std::vector<std::string>> by_kind;
  for (const auto& [key, value] : rows) by_kind[keys::parse(key).value().kind].push_back(key);
  // These describe the replica or the cluster. The first one holds the checksums.
  by_kind.erase(keys::Kind::Numbers);
  by_kind.erase(keys::Kind::Ingested);
  by_kind.erase(keys::Kind::ClusterMap);
  for (const auto& [kind, some] : by_kind) check_copy(rows, draw_damage(rows, any_of(dice, some), dice));

  // Background jobs consume these, and would meet the damage before the verification does.
  for (const keys::Kind kind : {keys::Kind::Feed, keys::Kind::Expiry, keys::Kind::UnnamedBlob}) by_kind.erase(kind);
  if (by_kind.empty()) return;
  const Damage damage = draw_damage(rows, any_of(dice, any_of(dice, by_kind).second), dice);
  WriteBatch batch;
  damage.value ? batch.put(damage.key, *damage.value) : batch.remove(damage.key);
  cluster.store(node).write(batch);
  const std::vector<Problem> problems = verify_cluster(cluster, other);
  const auto names_it = [&](const Problem& one) {
    return one.kind == Problem::Kind::DamagedReplica && one.shard == keys::shard_of(damage.key);
  };
  require(std::ranges::any_of(problems, names_it), "a verification misses ", damage.describe());
  for (const Problem& problem : problems)
    require(problem.node == NodeId(node), "a verification blames another node for ", damage.describe());
}

}  // namespace chasqui::sim::spec
