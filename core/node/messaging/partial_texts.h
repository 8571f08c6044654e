// Relays the text that a bot has written so far to the members who are online
// (docs/decisions/0047-partial-text-is-ephemeral.md).
//
// Nothing is proposed or queued, and an update may be lost (session_relay.h). The conversation's leader applies the
// guards of a send. It remembers only the length and a digest of the last text, so that it can relay just the added
// part.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/gateway/bucket.h"
#include "core/gateway/gateway.h"
#include "core/io.h"
#include "core/node/outcome.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
struct Shard;
class Service;

class PartialTexts {
 public:
  // All arguments must outlive this object.
  PartialTexts(const NodeConfig& config, Service& node);

  // Serves `query.partial_text()` at the conversation's leader. The asker gets CommandTaken or a refusal.
  void serve(Now now, Shard& shard, const Asker& asker, const peer::ApiQuery& query, Outputs& out);

  void check_invariants() const;

 private:
  struct LastText {
    std::uint64_t bytes = 0;
    std::uint64_t digest = 0;
    Seq whole_after;     // the conversation's head when the whole text was last relayed
    MonoTime whole_due;  // when it is relayed again, for readers who have missed a part
  };
  struct Budget {
    gateway::Bucket updates;
    gateway::Bucket repeats;  // of whole texts; separate, so that they never hold up an update
  };

  void relay(Now now, Shard& shard, const Asker& asker, const peer::ApiQuery& query, Outputs& out);
  // Counts the update against the conversation's limit, and puts the whole text or its new part into `partial`.
  [[nodiscard]] std::optional<gateway::RateRefusal> encode(Now now, const ConversationId& conversation,
                                                           std::uint64_t members, const std::string& text,
                                                           client::PartialText& partial);

  const NodeConfig& config_;
  Service& node_;
  gateway::BucketTable<ConversationId, Budget> budgets_;
  gateway::BucketTable<std::pair<ConversationId, UserId>, LastText> last_texts_;
};

}  // namespace chasqui
