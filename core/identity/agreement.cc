#include "core/identity/agreement.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace chasqui::identity {

absl::Status check_process(const Identity& stored, ProcessId configured) {
  const bool has_been_member = stored.stores_size() > 1 || (!stored.id().empty() && !stored.stores().empty());
  if (!has_been_member || stored.stores(0).process() == configured.value()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("this is the data directory of node ", stored.stores(0).process(),
                                                    ", but node.id is ", configured.value(),
                                                    ": give each node its own data directory and configuration"));
}

Agreement::Agreement(const Start& start) : process_(start.process), identity_(start.stored.value_or(Identity())) {
  if (start.epoch && start.epoch.value() < identity_.epoch()) {  // The stores from before a recovery are back.
    identity_.Clear();
    identity_.set_predates_claims(true);
  }
  if (start.epoch.value() > std::max<std::uint64_t>(identity_.epoch(), 1)) {
    if (!identity_.id().empty()) {  // An older version has recovered the cluster, and has left the identity as it was.
      identity_ = descend(identity_, Identity::RECOVERED, "", start.epoch);
      identity_.set_origin(Identity::FOUNDED);
    }
    identity_.set_epoch(static_cast<std::uint32_t>(start.epoch.value()));
  }
  if (start.has_run_older_version) identity_.set_predates_claims(true);
  Identity::Store& own = identity_.stores().empty() ? *identity_.add_stores() : *identity_.mutable_stores(0);
  own.set_process(process_.value());
  own.set_id(start.store);
}

bool Agreement::is_admitted() const {
  return !identity_.id().empty() || identity_.stores_size() > 1 || identity_.predates_claims();
}

void Agreement::note_store(ProcessId process, const std::string& store) {
  auto& stores = *identity_.mutable_stores();
  const auto known = std::ranges::find(stores, process.value(), &Identity::Store::process);
  if (known == stores.end() && stores.size() == stores_max) return;
  Identity::Store& noted = known == stores.end() ? *stores.Add() : *known;
  noted.set_process(process.value());
  noted.set_id(store);
}

void Agreement::hear(ProcessId peer, const std::string& peer_store, const Identity& theirs) {
  CHASQUI_ASSERT(peer != process_ && is_valid(theirs), "the link has checked what the peer sent");
  if (!check_peer(process_, identity_, peer, theirs).ok()) return;
  note_store(peer, peer_store);
  const bool predates_claims = identity_.predates_claims() || theirs.predates_claims();
  const std::uint32_t epoch = std::max(identity_.epoch(), theirs.epoch());
  // If some nodes were returned to older copies, one cluster can have two IDs. All then take the same one of them.
  const auto rank = [](const Identity& one) { return std::pair(one.origin(), one.id()); };
  if (!theirs.id().empty() && rank(theirs) > rank(identity_)) {
    Identity adopted = theirs;
    adopted.mutable_stores()->Swap(identity_.mutable_stores());
    identity_ = std::move(adopted);
  }
  identity_.set_predates_claims(predates_claims);
  identity_.set_epoch(epoch);

  // An older version names no store. It has an ID in its data directory if it was rolled back, so it does not count.
  without_id_.erase(peer);
  if (!theirs.stores().empty()) without_id_.insert(peer);
  if (!identity_.id().empty()) without_id_.clear();
}

bool Agreement::is_gathering(const std::set<ProcessId>& others) const {
  return identity_.id().empty() && (others.empty() || process_ < *others.begin());
}

void Agreement::generate_if_due(const std::set<ProcessId>& others, const std::string& random) {
  CHASQUI_ASSERT(random.size() == id_bytes && !others.contains(process_), "the driver passes an ID and its peers");
  if (!is_gathering(others) || !std::ranges::includes(without_id_, others)) return;
  identity_.set_id(random);
  without_id_.clear();
}

void Agreement::check_invariants() const {
  CHASQUI_ASSERT(is_valid(identity_), "peers can parse the identity");
  CHASQUI_ASSERT(identity_.stores(0).process() == process_.value(), "the first store is this process's own");
  CHASQUI_ASSERT(identity_.id().empty() || without_id_.empty(), "reports are gathered only until there is an ID");
}

}  // namespace chasqui::identity
