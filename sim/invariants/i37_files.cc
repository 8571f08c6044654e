#include "sim/invariants/i37_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {

void Files::see(Time at, const Fact& fact) {
  shape_.see(fact);
  see_membership(at, fact);
  if (const auto* moved = fact.get_if<BlobMoved>()) {
    if (moved->is_here) {
      held_[moved->node].insert(moved->hash);
    } else {
      held_[moved->node].erase(moved->hash);
      destroyed_at_[{moved->node, moved->hash}] = at;
    }
  } else if (const auto* committed = fact.get_if<EntryCommitted>()) {
    for (const LoggedCommand& command : committed->entry.commands) {
      if (const auto* blob = std::get_if<LoggedBlob>(&command)) stored(at, *committed, *blob);
      const auto* due = std::get_if<LoggedDueBlob>(&command);
      if (const auto* moved = std::get_if<LoggedMovedBlob>(&command);
          moved != nullptr && is_moved({moved->conversation, moved->hash}))
        stored_at_.erase({moved->conversation, moved->hash});
      if (due != nullptr && !model_.blobs().contains({due->conversation, due->hash})) {
        stored_at_.erase({due->conversation, due->hash});
      }
    }
  } else if (const auto* asked = fact.get_if<FileAsked>()) {
    asked_[{asked->node, asked->call}] = {*asked, may_have(*asked), is_moved({asked->conversation, asked->hash})};
  } else if (const auto* answer = fact.get_if<FileGiven>()) {
    given(at, *answer);
  } else if (const auto* missing = fact.get_if<BlobRowMissing>()) {
    violated(at, absl::StrCat("node ", missing->node, " collected a file of conversation ", missing->conversation.hex(),
                              " that was not due"));
  } else if (const auto* listed = fact.get_if<BlobListed>()) {
    const auto blob = model_.blobs().find({listed->conversation, listed->hash});
    const std::string direct_id = blob == model_.blobs().end() ? "" : blob->second.direct_id;
    check(listed->direct_id == direct_id && listed->is_moved == is_moved({listed->conversation, listed->hash}), at,
          [&] {
            return absl::StrCat("node ", listed->node, " names the wrong object for a file of conversation ",
                                listed->conversation.hex());
          });
    check(listed->is_here || !direct_id.empty() || listed->is_moved, at, [&] {
      return absl::StrCat("node ", listed->node, " lacks a file of conversation ", listed->conversation.hex(),
                          ", which its own rows name");
    });
    const std::uint64_t names = model_.names(listed->conversation, listed->hash).count;
    check(listed->names == names, at, [&] {
      return absl::StrCat("node ", listed->node, " has stored that ", listed->names, " events of conversation ",
                          listed->conversation.hex(), " name a file: they are ", names);
    });
  }
}

void Files::stored(Time at, const EntryCommitted& fact, const LoggedBlob& blob) {
  if (!model_.blobs().contains({blob.conversation, blob.hash})) return;  // not taken: of an old level
  if (!blob.direct_id.empty() || is_moved({blob.conversation, blob.hash}))
    return;  // the replicas need no copy, and keep the ones that they have
  const std::uint32_t shard = static_cast<std::uint32_t>(fact.entry.shard.shard.value());
  stored_at_.try_emplace({blob.conversation, blob.hash}, at);
  const auto has_it = [&](std::uint32_t node) { return held_after(node, blob.hash, at - word_counts_for); };
  const std::vector<std::uint32_t> replicas =
      shape_.is_cluster() ? shape_.replicas[shard] : std::vector<std::uint32_t>{fact.node};
  const auto holders = static_cast<std::size_t>(std::ranges::count_if(replicas, has_it));
  const auto is_at_most_of = [&](const std::vector<std::uint32_t>& nodes) {
    return 2 * std::ranges::count_if(nodes, has_it) > std::ssize(nodes);
  };
  // Amid a move there are four voters, or two: half of them are a majority both before and after it. Of one that was
  // turned elsewhere some vote that are on their way out: those count that the map wants.
  const bool is_moved_safely =
      shape_.moved.contains(shard) && (2 * holders == replicas.size() || is_at_most_of(shape_.wanted(shard)));
  check(is_at_most_of(replicas) || is_moved_safely, at, [&] {
    return absl::StrCat("shard ", shard, " calls a file stored that ", holders, " of its ", replicas.size(),
                        " replicas hold");
  });
}

bool Files::is_moved(const std::pair<ConversationId, std::string>& file) const {
  const auto blob = model_.blobs().find(file);
  return blob != model_.blobs().end() && blob->second.is_moved;
}

bool Files::held_after(std::uint32_t node, const std::string& hash, Time since) const {
  const auto destroyed = destroyed_at_.find({node, hash});
  if (destroyed != destroyed_at_.end() && destroyed->second > since) return true;
  const auto held = held_.find(node);
  return held != held_.end() && held->second.contains(hash);
}

void Files::see_membership(Time at, const Fact& fact) {
  if (const auto* placed = fact.get_if<ShardPlaced>()) {
    const auto shard = static_cast<std::uint32_t>(placed->shard.value());
    for (const std::uint32_t node : placed->newcomers) {
      const bool votes =
          std::ranges::count(shape_.replicas[shard], node) + std::ranges::count(shape_.logged(shard), node) > 0;
      if (!votes) moving_in_[{placed->shard, node}] = at;
    }
  } else if (const auto* lost = fact.get_if<ReplicaLost>()) {
    if (!lost->on) return check_promotion(at, lost->shard, lost->node, rebuilding_);
    rebuilding_[{lost->shard, lost->node}] = at;
  } else if (const auto* changed = fact.get_if<GroupChanged>(); changed != nullptr && changed->is_committed) {
    for (const std::uint32_t node : changed->voters) check_promotion(at, changed->shard, node, moving_in_);
    check_voters(at, *changed);
  }
}

// Half is enough: every majority of the voters then includes a holder.
void Files::check_voters(Time at, const GroupChanged& fact) {
  for (const auto& [file, stored_at] : stored_at_) {
    if (shard_of(file.first, shards_) != fact.shard) continue;
    std::size_t holders = 0;
    for (const std::uint32_t node : fact.voters) {
      if (held_after(node, file.second, stored_at - word_counts_for)) ++holders;
    }
    check(2 * holders >= fact.voters.size(), at, [&] {
      return absl::StrCat("the voters of shard ", fact.shard.value(), " changed, and only ", holders, " of ",
                          fact.voters.size(), " hold one of its files");
    });
  }
}

void Files::check_promotion(Time at, ShardId shard, std::uint32_t node, Candidates& candidates) {
  const auto assigned = candidates.extract({shard, node});
  if (!assigned) return;
  for (const auto& [file, stored_at] : stored_at_) {
    if (shard_of(file.first, shards_) != shard || stored_at >= assigned.mapped()) continue;
    check(held_after(node, file.second, assigned.mapped()), at, [&, age = at - stored_at] {
      return absl::StrCat("node ", node, " became a voter of shard ", shard.value(), " without a file that was stored ",
                          age / millisecond, " ms earlier");
    });
  }
}

bool Files::may_have(const FileAsked& asked) const {
  const Model::Event* event = model_.event(asked.conversation, asked.seq);
  return event != nullptr && !event->erased && std::ranges::find(event->blobs, asked.hash) != event->blobs.end() &&
         model_.sees(asked.conversation, asked.user, asked.seq);
}

// What changes while it is asked for may be answered either way.
void Files::given(Time at, const FileGiven& fact) {
  const auto node = asked_.extract({fact.node, fact.call});
  if (!node) return;
  const Asked& asked = node.mapped();
  const bool may = may_have(asked.fact);
  const std::string who = absl::StrCat("user ", asked.fact.user.value());
  if (fact.code == client::OK) {
    const ShardId shard = shard_of(asked.fact.conversation, shards_);
    // Of a shard that has moved a node may know an older place: whoever is sent there in vain asks again.
    const bool is_known = shape_.is_cluster() && !shape_.moved.contains(static_cast<std::uint32_t>(shard.value()));
    check(!is_known || std::ranges::is_permutation(fact.at, shape_.replicas[shard.value()]), at, [&] {
      return absl::StrCat("a file of shard ", shard.value(), " is to be looked for where that shard is not");
    });
    if (const auto blob = model_.blobs().find({asked.fact.conversation, asked.fact.hash});
        may && blob != model_.blobs().end()) {
      const bool is_right =
          fact.moved_index ? blob->second.is_moved && fact.moved_index == blob->second.stored_index : !asked.was_moved;
      check(is_right, at, [&] { return who + " is sent to the wrong place for a file that may have moved"; });
    }
    return check(may || asked.might_have, at, [&] { return who + " is given a file of a message that is not theirs"; });
  }
  const bool is_denied = fact.code == client::NOT_FOUND || fact.code == client::PERMISSION_DENIED;
  const bool is_hidden = may && model_.may_hide(*model_.event(asked.fact.conversation, asked.fact.seq));
  check(!is_denied || !may || !asked.might_have || is_hidden, at,
        [&] { return who + " is refused a file of a message they see"; });
}

}  // namespace chasqui::sim
