#include "sim/invariants/i77_search.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "sim/model/search.h"

namespace chasqui::sim {

void SearchResults::see(Time at, const Fact& fact) {
  if (const auto* taken = fact.get_if<FrameTaken>(); taken != nullptr && taken->frame->has_search()) {
    const auto conversation = ConversationId::parse(taken->frame->search().conversation());
    if (!conversation) return;
    open_[{taken->node, taken->session, taken->frame->request_id()}] = {taken->frame->search(), *conversation,
                                                                        taken->user, model_.head(*conversation)};
  } else if (const auto* left = fact.get_if<FrameLeft>(); left != nullptr && !open_.empty()) {
    const auto request = open_.extract({left->node, left->session, left->frame->request_id()});
    if (request.empty() || !left->frame->has_search()) return;
    const std::string wrong = fault(request.mapped(), left->frame->search());
    check(wrong.empty(), at, [&] {
      return absl::StrCat("the search of user ", left->user.value(), " in ", request.mapped().conversation.hex(), " ",
                          wrong);
    });
  } else if (const auto* over = fact.get_if<SessionOver>()) {
    open_.erase(open_.lower_bound({over->node, over->session, 0}),
                open_.lower_bound({over->node, over->session.next(), 0}));
  } else if (const auto* crashed = fact.get_if<NodeCrashed>()) {
    open_.erase(open_.lower_bound({crashed->node, SessionId(), 0}),
                open_.lower_bound({crashed->node + 1, SessionId(), 0}));
  }
}

bool SearchResults::reads(const Request& request, Seq seq) const {
  const Model::Event* event = model_.event(request.conversation, seq);
  return event != nullptr && model_.sees(request.conversation, request.user, seq) &&
         (!event->withheld || event->sender == request.user);
}

// A group's member reads the original if the last edit came while they were away.
Seq SearchResults::current_edit(const Request& request, const Model::Event& message, Seq head) const {
  for (auto edit = message.edits_at.rbegin(); edit != message.edits_at.rend(); ++edit) {
    if (*edit > head) continue;
    if (reads(request, *edit)) return *edit;
    if (request.conversation.is_group()) break;
  }
  return {};
}

bool SearchResults::matches(const Request& request, const Model::Event& message, Seq edit) const {
  client::Payload original;
  client::Payload current;
  return !message.is_change && original.ParseFromString(message.searchable) &&
         current.ParseFromString((edit ? *model_.event(request.conversation, edit) : message).searchable) &&
         is_search_match(request.search, request.user, message, original, current);
}

bool SearchResults::is_due(const Request& request, Seq seq) const {
  const Model::Event& message = *model_.event(request.conversation, seq);
  const bool has_changed = !message.edits_at.empty() && message.edits_at.back() > request.head;
  if (seq <= model_.floor(request.conversation)) return false;  // Retention has passed it, even if it had no content.
  return reads(request, seq) && !model_.may_be_unreadable(message) && !has_changed &&
         matches(request, message, current_edit(request, message, request.head));
}

std::string SearchResults::fault(const Request& request, const client::SearchPage& page) const {
  const client::Search& search = request.search;
  const Seq before = search.before_seq() == 0 ? Seq(UINT64_MAX) : Seq(search.before_seq());
  const Seq first(std::max(page.next_before_seq(), search.after_seq() + 1));
  if (Seq(page.next_before_seq()) >= before) return "makes no progress";
  if (search.limit() != 0 && std::cmp_greater(page.matches_size(), search.limit())) return "exceeds its limit";
  std::set<Seq> found;
  for (const client::SearchMatch& match : page.matches()) {
    const Seq seq(match.message().seq());
    const Seq edit(match.edit().seq());
    if (seq < first || seq >= (found.empty() ? before : *found.begin()) || !reads(request, seq))
      return absl::StrCat("has message ", seq.value(), ", which is unreadable or out of place");
    const Model::Event& message = *model_.event(request.conversation, seq);
    const auto is_current = [&](Seq head) {
      return head >= request.head && current_edit(request, message, head) == edit;
    };
    const GroupModel* group = model_.group(request.conversation);
    const bool has_rejoined = group != nullptr && group->joined(request.user) > request.head;
    if (!is_current(request.head) && !std::ranges::any_of(message.edits_at, is_current) && !(has_rejoined && !edit))
      return absl::StrCat("has message ", seq.value(), " with the wrong edit ", edit.value());
    if (!matches(request, message, edit)) return absl::StrCat("has message ", seq.value(), ", which does not match");
    found.insert(seq);
  }
  const GroupModel* group = model_.group(request.conversation);
  if (group != nullptr && group->joined(request.user) > request.head) return {};  // The user may see more by now.
  // The scan ends at the first event before `since_ms`. After a clock correction, that can be one that has just
  // arrived.
  const Seq head = model_.head(request.conversation);
  for (Seq seq = std::min(head, Seq(before.value() - 1)); seq >= first; seq = Seq(seq.value() - 1)) {
    if (reads(request, seq) && model_.event(request.conversation, seq)->time.ms < search.since_ms()) break;
    if (seq <= request.head && is_due(request, seq) && !found.contains(seq))
      return absl::StrCat("misses message ", seq.value());
  }
  return {};
}

}  // namespace chasqui::sim
