#include "core/meta/stale_stores.h"

#include <utility>

namespace chasqui::meta {

StaleStores::StaleStores(peer::StoreGenerations own, const peer::StoreGenerations& kept) : own_(std::move(own)) {
  for (const Generation& generation : kept.stores()) record(generation);
}

std::optional<NodeId> StaleStores::find_stale(std::uint64_t process, const peer::StoreGenerations& remembered,
                                              const peer::StoreGenerations& current) {
  const peer::StoreGenerations& own = compared_.contains(process) ? current : own_;
  for (const Generation& theirs : remembered.stores()) {
    for (const Generation& ours : own.stores()) {
      const bool is_same_store = ours.node() == theirs.node() && ours.store() == theirs.store();
      if (is_same_store && ours.generation() < theirs.generation()) return NodeId(ours.node());
    }
  }
  compared_.insert(process);
  return std::nullopt;
}

bool StaleStores::record(const Generation& reported) {
  Generation& known = remembered_[NodeId(reported.node())];
  if (known.store() == reported.store() && known.generation() >= reported.generation()) return false;
  known.set_node(reported.node());
  known.set_store(reported.store());
  known.set_generation(reported.generation());
  return true;
}

peer::StoreGenerations StaleStores::remembered(const NodeFilter& wanted) const {
  peer::StoreGenerations selected;
  for (const auto& [node, generation] : remembered_) {
    if (!wanted || wanted(node)) *selected.add_stores() = generation;
  }
  return selected;
}

void StaleStores::retain(const NodeFilter& wanted) {
  std::erase_if(remembered_, [&](const auto& entry) { return !wanted(entry.first); });
}

}  // namespace chasqui::meta
