// The rules of chat settings. The server and the client core share them, so that a device predicts the stored result.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/seq_ranges.h"
#include "proto/client.pb.h"

namespace chasqui::wire {

inline constexpr std::int64_t muted_indefinitely_ms = 253'402'300'799'000;
inline constexpr int stars_max = 1'000;  // per user and conversation
inline constexpr char too_many_stars[] = "a chat can have at most 1,000 starred messages: remove some stars first";

[[nodiscard]] inline bool is_muted(const client::ChatSettings& settings, std::int64_t now_ms) {
  return now_ms < settings.muted_until_ms();
}

// Returns why the change is malformed, or null.
[[nodiscard]] inline const char* change_fault(const client::ChangeChat& change) {
  if (!ConversationId::parse(change.conversation())) return "changing a chat requires a 16-byte conversation ID";
  if (change.muted_until_ms() < 0 || change.muted_until_ms() > muted_indefinitely_ms)
    return "a mute must end between the years 1970 and 9999: pass milliseconds since the Unix epoch";
  if (change.is_archived() && change.is_pinned()) return "a chat cannot be both archived and pinned: choose one";
  if (change.star_size() > stars_max || change.unstar_size() > stars_max)
    return "one change can add and remove at most 1,000 stars each: wait until earlier changes are saved";
  if (std::ranges::count(change.star(), 0U) != 0) return "there is no message 0: messages are numbered from 1";
  return nullptr;
}

using Seqs = google::protobuf::RepeatedField<std::uint64_t>;

template <class Predicate>
void remove_seqs(Seqs& seqs, Predicate is_removed) {
  seqs.erase(std::remove_if(seqs.begin(), seqs.end(), is_removed), seqs.end());
}

// `seqs` is an ascending set, and stays one.
inline void edit_seqs(Seqs& seqs, const Seqs& added, const Seqs& removed) {
  for (const std::uint64_t seq : added) {
    const auto index = std::ranges::lower_bound(seqs, seq) - seqs.begin();
    if (index < seqs.size() && seqs.begin()[index] == seq) continue;
    seqs.Add(seq);
    std::rotate(seqs.begin() + index, seqs.end() - 1, seqs.end());
  }
  for (const std::uint64_t seq : removed) {
    const auto found = std::ranges::lower_bound(seqs, seq);
    if (found != seqs.end() && *found == seq) seqs.erase(found);
  }
}

// Applies everything but the stars to a ChatSettings or to an earlier ChangeChat.
template <class Target>
void apply_fields(const client::ChangeChat& change, Target& target) {
  if (change.has_muted_until_ms()) target.set_muted_until_ms(change.muted_until_ms());
  if (change.has_allows_mentions()) target.set_allows_mentions(change.allows_mentions());
  if (change.has_is_archived() || change.is_pinned()) target.set_is_archived(change.is_archived());
  if (change.has_is_pinned() || change.is_archived()) target.set_is_pinned(change.is_pinned());
  if (change.has_is_marked_unread()) target.set_is_marked_unread(change.is_marked_unread());
  if (change.has_deleted_seq()) target.set_deleted_seq(change.deleted_seq());
}

inline void apply_change(const client::ChangeChat& change, const SeqRanges& hidden, client::ChatSettings& settings) {
  apply_fields(change, settings);
  edit_seqs(*settings.mutable_starred(), change.star(), change.unstar());
  remove_seqs(*settings.mutable_starred(), [&](std::uint64_t seq) { return hidden.contains(Seq(seq)); });
}

// Makes `earlier` equivalent to itself followed by `later`.
inline void merge_change(const client::ChangeChat& later, client::ChangeChat& earlier) {
  apply_fields(later, earlier);
  edit_seqs(*earlier.mutable_star(), later.star(), later.unstar());
  edit_seqs(*earlier.mutable_unstar(), {}, later.star());
  edit_seqs(*earlier.mutable_unstar(), later.unstar(), {});
}

// The change that removes a cleared chat from the list. A mute stays.
[[nodiscard]] inline client::ChangeChat chat_deletion(const ConversationId& conversation, Seq last) {
  client::ChangeChat change;
  change.set_conversation(conversation.str());
  change.set_deleted_seq(last.value());
  change.set_is_archived(false);
  change.set_is_pinned(false);
  change.set_is_marked_unread(false);
  return change;
}

}  // namespace chasqui::wire
