#include "sim/invariants/i37_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {

void Files::see(Time at, const Fact& fact) {
  shape_.see(fact);
  if (const auto* moved = std::get_if<BlobMoved>(&fact)) {
    if (moved->is_here) {
      held_[moved->node].insert(moved->hash);
    } else {
      held_[moved->node].erase(moved->hash);
      destroyed_at_[{moved->node, moved->hash}] = at;
    }
  } else if (const auto* committed = std::get_if<EntryCommitted>(&fact)) {
    for (const LoggedCommand& command : committed->entry.commands) {
      if (const auto* blob = std::get_if<LoggedBlob>(&command)) stored(at, *committed, *blob);
    }
  } else if (const auto* asked = std::get_if<FileAsked>(&fact)) {
    asked_[{asked->node, asked->call}] = {*asked, may_have(*asked)};
  } else if (const auto* answer = std::get_if<FileGiven>(&fact)) {
    given(at, *answer);
  } else if (const auto* listed = std::get_if<BlobListed>(&fact)) {
    check(listed->is_here, at, [&] {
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
  const std::uint32_t shard = static_cast<std::uint32_t>(fact.entry.shard.shard.value());
  const auto has_it = [&](std::uint32_t node) {
    const auto destroyed = destroyed_at_.find({node, blob.hash});
    if (destroyed != destroyed_at_.end() && destroyed->second + word_counts_for > at) return true;
    const auto held = held_.find(node);
    return held != held_.end() && held->second.contains(blob.hash);
  };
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
    return check(may || asked.might_have, at, [&] { return who + " is given a file of a message that is not theirs"; });
  }
  const bool is_denied = fact.code == client::NOT_FOUND || fact.code == client::PERMISSION_DENIED;
  check(!is_denied || !may || !asked.might_have, at, [&] { return who + " is refused a file of a message they see"; });
}

}  // namespace chasqui::sim
