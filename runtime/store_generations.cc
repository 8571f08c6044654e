#include "runtime/store_generations.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "net/checked_message.h"
#include "runtime/logging.h"
#include "storage/durable_file.h"

namespace chasqui {
namespace {

constexpr const char* generations_file = "GENERATIONS";
constexpr std::uint64_t generations_bytes_max = std::uint64_t{16} << 20;

}  // namespace

absl::Status old_copy_status() {
  return absl::DataLossError(
      "this store lacks what it has confirmed to another node: it is an old copy, or its disk has lost writes. Empty "
      "it, start this node, and say chasqui cluster replace at another one. If all nodes were put back from copies, "
      "see docs/operations.md");
}

StoreGenerations::StoreGenerations(std::string directory, std::map<NodeId, storage::NodeStore*> own)
    : directory_(std::move(directory)), own_(std::move(own)) {
  read();
}

StoreGenerations::~StoreGenerations() {
  writer_.stop();
  if (has_heard_) write(to_bytes());
}

void StoreGenerations::read() {
  const absl::StatusOr<std::string> bytes =
      storage::read_file(absl::StrCat(directory_, "/", generations_file), generations_bytes_max);
  if (absl::IsNotFound(bytes.status())) return;
  peer::StoreGenerations kept;
  if (!bytes.ok() || !parse_with_checksum(*bytes, kept)) {
    return logging::log(logging::Level::Warn,
                        absl::StrCat(directory_, "/", generations_file,
                                     " cannot be read and is made anew: until then this process cannot tell an old "
                                     "copy of another one's store"));
  }
  for (const peer::StoreGenerations::Store& one : kept.stores()) heard_[NodeId(one.node())] = one;
}

std::string StoreGenerations::to_bytes() const {
  peer::StoreGenerations all;
  for (const auto& [node, one] : heard_) *all.add_stores() = one;
  return with_checksum(all);
}

// A disk that is full or fails is the store's to report.
void StoreGenerations::write(const std::string& bytes) const {
  storage::write_file(directory_, generations_file, bytes).IgnoreError();
}

peer::StoreGenerations StoreGenerations::take_risen() {
  peer::StoreGenerations mine;
  std::uint64_t sum = 0;
  for (const auto& [node, store] : own_) {
    peer::StoreGenerations::Store& one = *mine.add_stores();
    one.set_node(node.value());
    one.set_store(store->format().store);
    one.set_generation(store->log().generation());
    sum += one.generation();
  }
  return std::exchange(sum_taken_, sum) == sum ? peer::StoreGenerations() : mine;
}

storage::NodeStore* StoreGenerations::old_copy(ProcessId process, const peer::StoreGenerations& remembered) {
  if (met_.contains(process)) return nullptr;
  for (const peer::StoreGenerations::Store& one : remembered.stores()) {
    const auto own = own_.find(NodeId(one.node()));
    if (own == own_.end() || own->second->format().store != one.store()) continue;
    if (own->second->generation_found() < one.generation()) return own->second;
  }
  met_.insert(process);
  return nullptr;
}

void StoreGenerations::hear(const peer::StoreGenerations::Store& told) {
  peer::StoreGenerations::Store& known = heard_[NodeId(told.node())];
  if (known.store() == told.store() && known.generation() >= told.generation()) return;
  known = told;
  known.DiscardUnknownFields();
  has_heard_ = is_file_behind_ = true;
}

peer::StoreGenerations StoreGenerations::heard_of(ProcessId process) const {
  peer::StoreGenerations its;
  for (const auto& [node, one] : heard_) {
    if (process_of(node) == process) *its.add_stores() = one;
  }
  return its;
}

void StoreGenerations::keep(const std::function<bool(ProcessId)>& is_wanted) {
  if (!is_file_behind_) return;
  std::erase_if(heard_, [&](const auto& one) { return !is_wanted(process_of(one.first)); });
  is_file_behind_ = !writer_.submit([this, bytes = to_bytes()] { write(bytes); });
}

}  // namespace chasqui
