// How a machine becomes a process of a cluster (docs/decisions/0028-the-map-says-where-shards-lie.md): it makes a key,
// shows it to a node with a word that this node has given to an operator, and is told all that it must know.
//
//   DIR/peer.key DIR/peer.pem   its key, and a certificate that it has signed itself: peers go by the key alone
//   DIR/MEMBER                  a peer.Welcome, and its CRC32C
//   DIR/shared-settings.toml    the settings of the inviting node (runtime/config/shared_settings.h)
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "net/peer/peer_address.h"
#include "net/peer/peer_tls.h"
#include "proto/node_report.pb.h"
#include "proto/peer.pb.h"

namespace chasqui {

inline constexpr const char* shared_settings_file = "shared-settings.toml";

struct JoinWord {
  static constexpr std::size_t part_bytes = 16;
  std::string secret;
  std::string key;  // how the key of the inviting process begins; empty: peers speak no TLS
  [[nodiscard]] std::string text() const;
  // In any letter case, with spaces and line ends anywhere. InvalidArgument: it is none.
  [[nodiscard]] static absl::StatusOr<JoinWord> parse(std::string_view typed);
};

// With the key in that directory, which is made if there is none. `member`: whom else it trusts.
[[nodiscard]] absl::StatusOr<std::shared_ptr<PeerTls>> own_peer_tls(const std::string& directory,
                                                                    const peer::Welcome& member);

// NotFound: there is no such file. DataLoss: it is damaged.
[[nodiscard]] absl::StatusOr<peer::Welcome> read_member(const std::string& directory);
[[nodiscard]] absl::Status write_member(const std::string& directory, const peer::Welcome& member);

struct Admission {
  peer::Welcome welcome;
  std::optional<peer::NodeReport> report;  // of the inviting node; older versions send none
  peer::JoinAdvice advice;
};

// One try, of a few seconds at most. Aborted: the cluster cannot take anybody in just now. Unavailable: nobody answers
// there. Else it was refused, or whoever answers has not given the word.
[[nodiscard]] absl::StatusOr<Admission> ask_to_join(const PeerEndpoint& node, const JoinWord& word, peer::Join join,
                                                    const PeerTls& own);

}  // namespace chasqui
