#include "runtime/cluster/store_generations.h"

#include <algorithm>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "net/peer/checked_message.h"
#include "runtime/base/logging.h"
#include "storage/durable_file.h"

namespace chasqui {
namespace {

constexpr const char* generations_file = "GENERATIONS";
constexpr std::uint64_t generations_bytes_max = std::uint64_t{16} << 20;

}  // namespace

absl::Status old_copy_status() {
  absl::Status status = absl::DataLossError(
      "this store lacks writes that it has acknowledged to another node: it is an old copy, or its disk has lost "
      "writes. Delete all `store` folders in the data directory, start this node, and run chasqui cluster replace on "
      "another node. If all nodes were "
      "restored from backups, see docs/operating/backup.md");
  status.SetPayload(storage::needs_operator, absl::Cord());  // the operator may be restoring all nodes
  return status;
}

StoreGenerations::StoreGenerations(std::string directory, std::map<NodeId, storage::NodeStore*> own)
    : directory_(std::move(directory)), own_(std::move(own)), stale_(own_generations(true), read()) {}

StoreGenerations::~StoreGenerations() {
  writer_.stop();
  if (has_heard_) write(to_bytes());
}

peer::StoreGenerations StoreGenerations::read() const {
  const absl::StatusOr<std::string> bytes =
      storage::read_file(absl::StrCat(directory_, "/", generations_file), generations_bytes_max);
  if (absl::IsNotFound(bytes.status())) return {};
  peer::StoreGenerations kept;
  if (!bytes.ok() || !parse_with_checksum(*bytes, kept)) {
    kept.Clear();
    logging::log(logging::Level::Warn, absl::StrCat(directory_, "/", generations_file,
                                                    " cannot be read and will be rebuilt: until then, this node cannot "
                                                    "detect a peer that runs on an old copy of its store"));
  }
  return kept;
}

std::string StoreGenerations::to_bytes() const {
  return with_checksum(stale_.remembered());
}

// A disk that is full or fails is the store's to report.
void StoreGenerations::write(const std::string& bytes) const {
  storage::write_file(directory_, generations_file, bytes).IgnoreError();
}

peer::StoreGenerations StoreGenerations::own_generations(bool at_start) const {
  peer::StoreGenerations mine;
  for (const auto& [node, store] : own_) {
    peer::StoreGenerations::Store& one = *mine.add_stores();
    one.set_node(node.value());
    one.set_store(store->format().store);
    one.set_generation(at_start ? store->generation_found() : store->log().generation());
  }
  return mine;
}

peer::StoreGenerations StoreGenerations::take_risen() {
  const peer::StoreGenerations mine = own_generations(false);
  std::uint64_t sum = 0;
  for (const peer::StoreGenerations::Store& one : mine.stores()) sum += one.generation();
  return std::exchange(sum_taken_, sum) == sum ? peer::StoreGenerations() : mine;
}

storage::NodeStore* StoreGenerations::old_copy(ProcessId process, const peer::StoreGenerations& remembered) {
  peer::StoreGenerations current = own_generations(true);
  for (peer::StoreGenerations::Store& one : *current.mutable_stores())  // A log reports 0 until its first write.
    one.set_generation(std::max(one.generation(), own_.at(NodeId(one.node()))->log().generation()));
  const std::optional<NodeId> stale = stale_.find_stale(process.value(), remembered, current);
  return stale ? own_.at(*stale) : nullptr;
}

void StoreGenerations::hear(const peer::StoreGenerations::Store& told) {
  if (stale_.record(told)) has_heard_ = is_file_behind_ = true;
}

peer::StoreGenerations StoreGenerations::heard_of(ProcessId process) const {
  return stale_.remembered([process](NodeId node) { return process_of(node) == process; });
}

void StoreGenerations::keep(const std::function<bool(ProcessId)>& is_wanted) {
  if (!is_file_behind_) return;
  stale_.retain([&](NodeId node) { return is_wanted(process_of(node)); });
  is_file_behind_ = !writer_.submit([this, bytes = to_bytes()] { write(bytes); });
}

}  // namespace chasqui
