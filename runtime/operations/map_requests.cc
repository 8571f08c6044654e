#include "runtime/operations/map_requests.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/meta/wishes.h"
#include "net/clock.h"
#include "net/peer/peer_address.h"
#include "net/peer/peer_name.h"
#include "proto/client.pb.h"

namespace chasqui {

absl::Status map_answer_status(const MapAnswer& answer) {
  if (answer.code == 0) return absl::OkStatus();
  // A shard has no leader at the moment, or the cluster is about to reach the feature level that the change needs.
  const bool is_temporary = answer.code == client::FAILED_PRECONDITION || answer.code == client::UNAVAILABLE ||
                            answer.code == client::ABORTED || answer.code == client::RESOURCE_EXHAUSTED;
  return is_temporary ? absl::AbortedError(answer.message) : absl::FailedPreconditionError(answer.message);
}

absl::Status try_map_change(const LocalNodes& nodes, const peer::MapWish& wish, bool* changes) {
  state::ClusterMap next = meta::next_version(nodes.map(), nodes.placement()->described(), nodes.plan().region_names);
  const std::string before = next.SerializeAsString();
  absl::Status status = meta::grant(wish, nodes.format().shards, now().wall, next);
  if (changes != nullptr) *changes = next.SerializeAsString() != before;
  return status;
}

void request_map_change(const LocalNodes& nodes, const peer::MapWish& wish, std::function<bool()> shows,
                        std::function<void(absl::Status)> done) {
  nodes.first().change_map(wish, [&nodes, shows = std::move(shows), done = std::move(done)](const MapAnswer& answer) {
    constexpr Duration map_waited_for = seconds(2);  // to be saved here, once the change is applied
    if (answer.code != 0) return done(map_answer_status(answer));
    nodes.when(shows, mono_now() + map_waited_for, [shows, done] {
      done(shows() ? absl::OkStatus()
                   : absl::AbortedError("the updated cluster map has not reached this node yet: check the result with "
                                        "chasqui cluster status"));
    });
  });
}

absl::Status check_peer_place(const std::string& address, const std::string& zone, const std::string& region,
                              bool is_plain) {
  const absl::StatusOr<PeerEndpoint> endpoint = parse_peer_endpoint(address);
  if (!endpoint.ok()) return endpoint.status();
  if (endpoint->host == "0.0.0.0" || endpoint->host == "::") {
    return absl::InvalidArgumentError(
        absl::StrCat("other nodes cannot connect to ", address, ": pass this machine's IP address or host name"));
  }
  if (is_plain && !endpoint->is_on_loopback()) {
    return absl::InvalidArgumentError(
        "this cluster uses plain text between nodes, so every node must be on loopback: configure TLS certificates for "
        "the nodes first");
  }
  if (!region.empty() && !is_cluster_name(region))
    return absl::InvalidArgumentError("invalid region name: use 1 to 63 characters from a-z, 0-9 and -");
  if (zone.empty() || is_cluster_name(zone)) return absl::OkStatus();
  return absl::InvalidArgumentError("invalid zone name: use 1 to 63 characters from a-z, 0-9 and -");
}

std::string join_secret_hash(const std::string& secret) {
  return std::string(view(blake2b_256(secret)));
}

}  // namespace chasqui
