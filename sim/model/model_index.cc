// Of the model: what a user's index has been told, and what the user hides there.
#include <algorithm>
#include <iterator>
#include <utility>

#include "sim/model/model.h"

namespace chasqui::sim {
namespace {

constexpr std::size_t hidden_ranges_most = 256;  // state.proto, Hidden

}  // namespace

// "Never clamped at the user's index, which may lag": merged by max; the version is the Raft index of the change.
void Model::apply(const LoggedEntry& entry, const LoggedNotice& notice) {
  if (notice.stance) learn(notice.conversation, notice.user, *notice.stance);
  announce_join_request(entry, notice);
  const IndexEntry before = index_entry(notice.user, notice.conversation);
  IndexEntry after = before;
  after.head = std::max(before.head, notice.head);
  after.read = std::max(before.read, notice.read);
  after.opened = before.opened || notice.opened;
  after.trusted = before.trusted || notice.trusted;
  after.invited = std::max(before.invited, notice.invited);
  after.invitation_ended = std::max(before.invitation_ended, notice.invitation_ended);
  for (const auto count :
       {&LoggedCounts::messages, &LoggedCounts::messages_read, &LoggedCounts::mentions, &LoggedCounts::mentions_read}) {
    after.counts.*count = std::max(before.counts.*count, notice.counts.*count);
  }
  if (after == before) return;
  after.changed = entry.index;
  indexes_[notice.user][notice.conversation] = after;
}

// "These events are not shown to this user any more"; of a conversation that the user's index knows.
void Model::apply(const LoggedEntry& entry, const LoggedHide& hide) {
  const auto index = indexes_.find(hide.user);
  if (index == indexes_.end() || !index->second.contains(hide.conversation)) return;
  if (hide.first == 0 || hide.first > hide.last) return;
  Ranges ranges = hidden(hide.user, hide.conversation);
  std::uint64_t first = hide.first;
  std::uint64_t last = hide.last;
  for (auto range = ranges.begin(); range != ranges.end();) {
    if (range->first <= first && last <= range->second) return;  // it is so
    const bool touches = range->first - 1 <= last && first - 1 <= range->second;
    if (touches) first = std::min(first, range->first);
    if (touches) last = std::max(last, range->second);
    range = touches ? ranges.erase(range) : std::next(range);
  }
  ranges[first] = last;
  if (ranges.size() > hidden_ranges_most) return;
  hidden_[{hide.user, hide.conversation}] = std::move(ranges);
  store_chat(entry, hide.user, hide.conversation, chat_settings(hide.user, hide.conversation));
}

const Model::Ranges& Model::hidden(UserId user, const ConversationId& id) const {
  const auto it = hidden_.find({user, id});
  return it == hidden_.end() ? none_ : it->second;
}

bool Model::is_hidden(UserId user, const ConversationId& id, Seq seq) const {
  const Ranges& ranges = hidden(user, id);
  const auto after = ranges.upper_bound(seq.value());
  return after != ranges.begin() && seq.value() <= std::prev(after)->second;
}

const Model::Index* Model::index(UserId user) const {
  const auto it = indexes_.find(user);
  return it == indexes_.end() ? nullptr : &it->second;
}

Model::IndexEntry Model::index_entry(UserId user, const ConversationId& id) const {
  const Index* told = index(user);
  const auto known = told == nullptr ? Index::const_iterator() : told->find(id);
  return told == nullptr || known == told->end() ? IndexEntry() : known->second;
}

bool Model::knows(UserId user, const ConversationId& conversation, Seq seq) const {
  return index_entry(user, conversation).head >= seq;
}

}  // namespace chasqui::sim
