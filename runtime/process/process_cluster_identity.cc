// The part of ProcessNodes that acquires the cluster's generated identity, and checks that of its peers. Everything
// here runs on the first node's thread, or before the reactors start.
#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "core/meta/wishes.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/config/object_config.h"
#include "runtime/process/process.h"
#include "runtime/process/process_nodes.h"

namespace chasqui {
namespace {

// A replica that has not caught up yet says nothing about its cluster's epoch, and neither does the cluster map's.
HistoryEpoch highest_stored_epoch(const LocalNodes::Stores& stores) {
  HistoryEpoch highest;
  for (const auto& store : stores) {
    for (const ShardId shard : store->store().shards()) {
      const absl::StatusOr<state::Shard> numbers = store->store().numbers(shard);
      if (shard != map_shard_of(store->format().shards) && numbers.ok() && numbers->feature_level() > levels::first)
        highest = std::max(highest, HistoryEpoch(numbers->history_epoch()));
    }
  }
  return highest;
}

}  // namespace

// With the file MEMBER, the data directory names its node. Otherwise the configuration does, and can be another's.
absl::Status ProcessNodes::check_directory_is_own() const {
  if (is_first_start_ || member_ || plan_.others.empty()) return absl::OkStatus();
  if (const auto stored = read_identity(config_.data_dir); stored.ok())
    return identity::check_process(stored->identity(), plan_.process);
  // An older version has recorded only the peers.
  const std::map<NodeId, std::string> known = memory_->stores();
  const auto is_unknown = [&known](const PeerProcess& other) { return !known.contains(other.nodes.front()); };
  if (!memory_->has_met(plan_.nodes.front()) || std::ranges::none_of(plan_.others, is_unknown)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("node.id is ", plan_.process.value(),
                   ", but this is the data directory of another node: give each node its own data directory and "
                   "configuration"));
}

absl::Status ProcessNodes::open_identity() {
  const absl::StatusOr<identity::Record> stored =
      is_first_start_ ? absl::NotFoundError("the stores are new") : read_identity(config_.data_dir);
  if (absl::IsDataLoss(stored.status())) {
    logging::log(logging::Level::Warn, "this node acquires its cluster's identity again",
                 {{"reason", std_view(stored.status().message())}});
  } else if (!absl::IsNotFound(stored.status())) {
    CHASQUI_TRY(stored.status());
  }
  const storage::Format& format = stores_[0]->format();
  identity::Start start{plan_.process, format.store, std::nullopt, highest_stored_epoch(stores_)};
  if (stored.ok()) start.stored = stored->identity();
  start.has_run_older_version =
      !is_first_start_ && (!stored.ok() || (format.version > levels::first && format.version < levels::identities));
  identity_ = std::make_unique<OwnIdentity>(config_.data_dir, start, stored.value_or(identity::Record()).bucket());
  return identity_->verify_file().ok() ? absl::OkStatus() : identity_->write();
}

std::string ProcessNodes::objects_folder() const {
  const std::string own = identity_->get().objects();
  return object_names_begin(config_, own.empty() ? stores_[0]->format().cluster : own);
}

std::set<ProcessId> ProcessNodes::other_members() const {
  std::set<ProcessId> others;
  for (const PeerProcess& other : plan_.others) {
    if (!other.is_removed) others.insert(other.process);
  }
  return others;
}

void ProcessNodes::update_identity(const PeerIdentity* heard) {
  const std::optional<identity::Identity> theirs = heard ? identity::parse_from_peer(heard->generated) : std::nullopt;
  const identity::Identity before = identity_->get();
  const absl::StatusOr<bool> has_changed = identity_->update([&](identity::Agreement& agreement) {
    if (theirs) agreement.hear(heard->process, heard->stores.begin()->second, *theirs);
    if (before.id().empty()) agreement.generate_if_due(other_members(), storage::random_store_id());
  });
  if (!has_changed.ok()) {
    logging::log(logging::Level::Error, "cannot save the cluster's identity: check the disk, and restart this node",
                 {{"reason", std_view(has_changed.status().message())}});
  }
  if (!has_changed.value_or(false)) return;
  const identity::Identity own = identity_->get();
  if (own.id() != before.id())
    logging::log(logging::Level::Info, "the cluster has an identity", {{"identity", absl::BytesToHexString(own.id())}});
  if (files_.objects && own.objects() != before.objects()) {
    const absl::Status reason = absl::FailedPreconditionError(
        "the cluster was restored, so this new node must restart to use its folder in the object store");
    logging::log_fatal("restarting with the cluster's identity", reason);
    restart_process();
    failed_(reason);
  }
  update_report();
}

// In a large cluster, most members are not connected to this one.
void ProcessNodes::gather_identity() {
  if (!identity_->get().id().empty()) return;
  if (exchange_ && identity_->is_gathering(other_members())) exchange_->links().dial_all();
  update_identity(nullptr);
  nodes_.after(seconds(5), [this] { gather_identity(); });
}

PeerExchange::IdentityHooks ProcessNodes::identity_hooks() {
  const auto is_founder = [this](ProcessId process) {
    const state::Process* mapped = meta::find_process(map_, process.value());
    return mapped == nullptr || mapped->is_founder();
  };
  return {identity_.get(), is_founder, [this](const PeerIdentity& peer) { update_identity(&peer); }};
}

}  // namespace chasqui
