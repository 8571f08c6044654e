#include "core/identity/identity.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace chasqui::identity {
namespace {

bool is_id_or_empty(const std::string& bytes) {
  return bytes.empty() || bytes.size() == id_bytes;
}

// `Party` is an Identity or an Ancestor.
template <class Party>
bool has_valid_ids(const Party& party) {
  const auto has_id = [](const Identity::Store& store) { return store.id().size() == id_bytes; };
  return is_id_or_empty(party.id()) && party.stores_size() <= stores_max && std::ranges::all_of(party.stores(), has_id);
}

template <class Party>
bool matches(const Party& party, const Identity& identity) {
  if (!party.id().empty() && party.id() == identity.id()) return true;
  return std::ranges::any_of(party.stores(), [&identity](const Identity::Store& store) {
    return std::ranges::count(identity.stores(), store.id(), &Identity::Store::id) > 0;
  });
}

const Identity::Ancestor* find_ancestor(const Identity& of, const Identity& wanted) {
  const auto found = std::ranges::find_if(of.ancestors(), [&wanted](const auto& one) { return matches(one, wanted); });
  return found == of.ancestors().end() ? nullptr : &*found;
}

bool is_rebuilt(const Identity& identity) {
  return identity.origin() != Identity::FOUNDED;
}

bool have_different_epochs(const Identity& one, const Identity& other) {
  return one.epoch() != 0 && other.epoch() != 0 && one.epoch() != other.epoch();
}

// `newer` has the higher epoch.
bool are_strangers(const Identity& newer, const Identity& older) {
  if (have_different_epochs(newer, older)) return true;
  if (!newer.id().empty() && !older.id().empty()) return !is_same_cluster(newer, older);
  return is_rebuilt(newer) && older.predates_claims() && older.epoch() == 0;
}

}  // namespace

bool is_valid(const Identity& identity) {
  return has_valid_ids(identity) && is_id_or_empty(identity.objects()) && identity.ancestors_size() <= ancestors_max &&
         std::ranges::all_of(identity.ancestors(), has_valid_ids<Identity::Ancestor>);
}

std::optional<Identity> parse_from_peer(const std::string& bytes) {
  Identity identity;
  if (!identity.ParseFromString(bytes) || !is_valid(identity)) return std::nullopt;
  if (bytes.empty()) identity.set_predates_claims(true);
  return identity;
}

std::string short_name(const Identity& identity) {
  return identity.id().empty() ? "none yet" : absl::BytesToHexString(identity.id().substr(0, 4));
}

Identity descend(const Identity& parent, Identity::Origin origin, std::string id, HistoryEpoch epoch) {
  CHASQUI_ASSERT(origin != Identity::FOUNDED && epoch.value() > 1, "a rebuilt cluster begins a later epoch");
  const bool is_recovery = origin == Identity::RECOVERED;
  Identity child;
  child.set_id(std::move(id));
  child.set_origin(origin);
  child.set_epoch(static_cast<std::uint32_t>(epoch.value()));
  if (is_recovery) child.set_objects(parent.objects());
  child.set_predates_claims(is_recovery && parent.predates_claims());

  Identity::Ancestor& first = *child.add_ancestors();
  first.set_id(parent.id());
  first.set_epoch(parent.epoch());
  *first.mutable_stores() = parent.stores();
  first.set_is_continued(is_recovery);
  for (const Identity::Ancestor& earlier : parent.ancestors()) {
    if (child.ancestors_size() == ancestors_max) break;
    Identity::Ancestor& added = *child.add_ancestors() = earlier;
    added.set_is_continued(is_recovery && earlier.is_continued());
  }
  return child;
}

bool is_same_cluster(const Identity& one, const Identity& other) {
  // Running nodes may generate a second ID after a return to older copies. A restore or a recovery has only one.
  const bool has_two_ids = !one.id().empty() && !other.id().empty() && one.id() != other.id();
  if (has_two_ids && is_rebuilt(one) && is_rebuilt(other)) return false;
  return !have_different_epochs(one, other) && matches(one, other);
}

bool continues(const Identity& own, const Identity& earlier) {
  const Identity::Ancestor* ancestor = find_ancestor(own, earlier);
  return is_same_cluster(own, earlier) || (ancestor != nullptr && ancestor->is_continued());
}

bool is_unfounded(const Identity& identity) {
  return identity.id().empty() && !identity.predates_claims();
}

absl::Status check_peer(ProcessId self, const Identity& own, ProcessId peer, const Identity& theirs) {
  if (std::pair(own.epoch(), self) < std::pair(theirs.epoch(), peer)) return check_peer(peer, theirs, self, own);
  if (!are_strangers(own, theirs)) return absl::OkStatus();
  const std::string both = absl::StrCat("nodes ", std::min(self, peer).value(), " and ", std::max(self, peer).value());
  std::string cause;
  if (own.epoch() == 0) {
    cause = absl::StrCat(both, " have the same cluster.id, but the data of different clusters: check cluster.peers ",
                         "and their data directories");
  } else if (theirs.epoch() == 0 || find_ancestor(own, theirs) != nullptr || own.origin() == Identity::RECOVERED) {
    cause = absl::StrCat("node ", self.value(), " was ", own.origin() == Identity::RECOVERED ? "recovered" : "restored",
                         " without node ", peer.value(), ", so they are in different clusters: stop the one whose ",
                         "data you do not want");
  } else {
    cause = absl::StrCat(both, " were restored separately, so they are in different clusters: empty all data ",
                         "directories, and restore them together with --nodes or --parallel");
  }
  return absl::FailedPreconditionError(absl::StrCat(cause, " (docs/operating/recovery.md)"));
}

bool needs_replacement(const Identity& own, const Identity& founder, bool is_last) {
  return is_rebuilt(own) && founder.epoch() == 0 && (!is_last || founder.stores_size() > 1);
}

std::optional<Claim> parse_claim(const std::string& bytes) {
  Claim claim;
  if (!claim.ParseFromString(bytes) || !is_valid(claim.owner()) || claim.token() == 0) return std::nullopt;
  return claim;
}

absl::Status check_storage(const Identity& own, const Storage& storage) {
  if (!storage.claim) {
    if (storage.is_empty || storage.was_owned || own.predates_claims()) return absl::OkStatus();
    return absl::FailedPreconditionError("it has the data of an older cluster with the same cluster.id");
  }
  const Identity& owner = storage.claim->owner();
  if (continues(own, owner)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("it belongs to ",
                   find_ancestor(owner, own) != nullptr ? "the cluster that was recovered from this one"
                                                        : "another cluster with the same cluster.id",
                   " (its identity is ", short_name(owner), ", and this one's is ", short_name(own), ")"));
}

std::optional<Claim> next_claim(const Identity& own, const Storage& storage, std::uint64_t random) {
  CHASQUI_ASSERT(check_storage(own, storage).ok(), "a stranger writes no claim");
  // During an upgrade, a claim without an ID would lock out the nodes that know none of its few stores.
  if (own.id().empty() && (storage.claim || own.predates_claims())) return std::nullopt;
  if (storage.claim && storage.claim->owner().id() == own.id()) return std::nullopt;
  Claim claim;
  *claim.mutable_owner() = own;
  claim.set_token(storage.claim ? storage.claim->token() : random | 1);
  return claim;
}

}  // namespace chasqui::identity
