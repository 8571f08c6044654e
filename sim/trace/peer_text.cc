#include "sim/trace/peer_text.h"

#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/describe.h"
#include "proto/peer.pb.h"

namespace chasqui::sim {
namespace {

std::string peer_name(NodeId node) {
  return absl::StrCat("node ", node.value() - 1);
}

std::string append_text(const peer::AppendEntries& append) {
  if (append.entries().empty())
    return absl::StrCat(append.quiesce() ? "last heartbeat before idling" : "heartbeat", ", commit ", append.commit());
  const std::uint64_t last = append.prev_index() + static_cast<std::uint64_t>(append.entries_size());
  return absl::StrCat("append entries ", append.prev_index() + 1, " to ", last, ", commit ", append.commit());
}

std::string raft_text(const peer::RaftMessage& message) {
  switch (message.body_case()) {
    case peer::RaftMessage::kAppend: return append_text(message.append());
    case peer::RaftMessage::kAppendResult: {
      const peer::AppendResult& result = message.append_result();
      if (result.rejected() == 0) return absl::StrCat("has stored up to entry ", result.last_index());
      return absl::StrCat("rejects the entries after ", result.rejected(), ", its log ends at ", result.last_index());
    }
    case peer::RaftMessage::kVote:
      return absl::StrCat(message.vote().pre_vote() ? "requests a pre-vote" : "requests a vote", ", its log ends at ",
                          message.vote().last_index());
    case peer::RaftMessage::kVoteResult:
      return absl::StrCat(message.vote_result().granted() ? "grants the " : "denies the ",
                          message.vote_result().pre_vote() ? "pre-vote" : "vote");
    case peer::RaftMessage::kTimeoutNow: return "hands over the leadership";
    case peer::RaftMessage::kInstall:
      return absl::StrCat("offers a snapshot at entry ", message.install().last_index());
    case peer::RaftMessage::BODY_NOT_SET: break;
  }
  return "an unknown message";
}

std::string frame_text(const std::string& bytes) {
  peer::PeerFrame frame;
  const bool is_known = frame.ParseFromString(bytes) && frame.body_case() != peer::PeerFrame::BODY_NOT_SET;
  std::string line = is_known ? peer::PeerFrame::descriptor()->FindFieldByNumber(frame.body_case())->name() : "unknown";
  if (!frame.has_raft()) return absl::StrCat(line, " bytes=", bytes.size());
  for (const peer::RaftMessage& message : frame.raft().messages())
    absl::StrAppend(&line, " [shard ", message.shard(), " term ", message.term(), ": ", raft_text(message), "]");
  return line;
}

}  // namespace

std::string describe_for_trace(const Input& input) {
  if (const auto* frame = std::get_if<PeerFrame>(&input))
    return absl::StrCat("peer_frame from ", peer_name(frame->from), ": ", frame_text(frame->bytes));
  if (const auto* linked = std::get_if<PeerReachable>(&input))
    return absl::StrCat("reachable ", peer_name(linked->node), " level=", linked->level);
  if (const auto* unlinked = std::get_if<PeerUnreachable>(&input)) return "unreachable " + peer_name(unlinked->node);
  return chasqui::describe(input);
}

std::string describe_for_trace(const Output& output) {
  if (const auto* send = std::get_if<PeerSend>(&output))
    return absl::StrCat("peer_send to ", peer_name(send->to), ": ", frame_text(send->bytes));
  const auto* append = std::get_if<LogAppend>(&output);
  if (append == nullptr || !append->hard_state || !append->hard_state->vote) return chasqui::describe(output);
  const ReplicaId vote = append->hard_state->vote;
  return absl::StrReplaceAll(chasqui::describe(output),
                             {{absl::StrCat("vote=", vote.value()), "vote for " + peer_name(node_of(vote))}});
}

}  // namespace chasqui::sim
