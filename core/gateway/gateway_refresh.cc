// Tracks which shards each session gets receipts and presence from, and delivers that state again after a fault.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/gateway/gateway.h"
#include "core/gateway/private_reads.h"

namespace chasqui::gateway {
namespace {

// A Push that is delayed for longer arrives as a Head, and the client then requests the watermarks itself.
constexpr Duration push_delay_max = seconds(20);

}  // namespace

// ------------------------------------------------------------------------------------------- what a session awaits

void Gateway::await_receipts(Session& session, const ConversationId& conversation, Seq own,
                             AwaitedReceipts::Source source, std::optional<MonoTime> written_after) {
  if (!conversation.is_group() && conversation.is_with_oneself()) return;
  const ShardId shard = shard_of(conversation, shards_);
  awaited_ -= session.awaited.size();
  const bool is_news = session.awaited.add(conversation, shard, own, source);
  awaited_ += session.awaited.size();
  // The refresh for a fault may have run before the gateway knew of this event.
  const bool follows_fault = is_news && written_after && *written_after < std::max(session.gap_at, leader_changed_at_);
  if (session.awaited.take_missing_backlog(conversation) || follows_fault) mark_stale(session, shard);
}

void Gateway::await_receipts_of_history(Session& session, const client::HistoryPage& page) {
  const auto conversation = ConversationId::parse(page.conversation());
  if (!conversation) return;
  const auto own = std::find_if(page.events().rbegin(), page.events().rend(),
                                [&](const client::Event& event) { return UserId(event.sender()) == session.user; });
  if (own == page.events().rend()) return;
  await_receipts(session, *conversation, Seq(own->seq()), AwaitedReceipts::Source::History, std::nullopt);
}

void Gateway::await_receipts(SessionId id, const ConversationId& conversation, Seq own,
                             std::optional<MonoTime> written_after) {
  const auto source = written_after ? AwaitedReceipts::Source::Write : AwaitedReceipts::Source::MarksRequest;
  if (Session* session = find(id)) await_receipts(*session, conversation, own, source, written_after);
}

void Gateway::await_receipts_of_push(Now now, Session& session, const ConversationId& conversation, Seq own) {
  await_receipts(session, conversation, own, AwaitedReceipts::Source::Write, now.mono + Duration{-push_delay_max.ns});
}

void Gateway::note_receipts(Session& session, const client::ServerFrame& frame) {
  awaited_ -= session.awaited.size();
  if (frame.has_receipt()) session.awaited.sent(session.user, frame.receipt());
  if (frame.has_marks()) session.awaited.sent(session.user, frame.marks());
  awaited_ += session.awaited.size();
}

std::vector<ShardId> Gateway::sources_of(const Session& session) const {
  std::vector<ShardId> shards;
  for (const AwaitedReceipts::Entry& entry : session.awaited.entries()) shards.emplace_back(entry.shard);
  for (const UserId user : session.watched) shards.push_back(shard_of(user, shards_));
  std::ranges::sort(shards);
  shards.erase(std::ranges::unique(shards).begin(), shards.end());
  return shards;
}

// --------------------------------------------------------------------------------------------- what may be stale

void Gateway::mark_stale(Session& session, ShardId source) {
  if (!session.behind) return stale_.push_back({source, session.id, session.awaited.has_written()});
  if (std::ranges::find(session.stale_sources, source) != session.stale_sources.end()) return;
  if (std::ranges::binary_search(sources_of(session), source)) session.stale_sources.push_back(source);
}

void Gateway::mark_gap(Now now, Session& session, ShardId source) {
  session.gap_at = now.mono;
  mark_stale(session, source);
}

void Gateway::mark_gap(Now now, Session& session, const std::string& conversation) {
  if (const auto id = ConversationId::parse(conversation)) mark_gap(now, session, shard_of(*id, shards_));
}

void Gateway::mark_session_stale(SessionId id, ShardId source) {
  if (Session* session = find(id)) mark_stale(*session, source);
}

void Gateway::mark_user_stale(Now now, UserId user, ShardId source) {
  const std::vector<SessionId>* sessions = by_user_.find(user);
  if (sessions == nullptr) return;
  for (const SessionId id : *sessions) mark_gap(now, *find(id), source);
}

void Gateway::mark_users_stale(Now now, ShardId home) {
  const auto sessions = by_shard_.find(home);
  if (sessions == by_shard_.end()) return;
  for (const SessionId id : sessions->second) {
    Session& session = *find(id);
    session.gap_at = now.mono;
    for (const ShardId source : sources_of(session)) mark_stale(session, source);
  }
}

std::optional<SessionId> Gateway::mark_sources_stale(Now now, const absl::btree_set<ShardId>& sources, SessionId from,
                                                     std::size_t sessions_max) {
  leader_changed_at_ = now.mono;
  for (auto id = all_.lower_bound(from); id != all_.end(); ++id) {
    if (sessions_max-- == 0) return *id;
    Session& session = *find(*id);
    for (const ShardId source : sources_of(session)) {
      if (sources.contains(source)) mark_stale(session, source);
    }
  }
  return std::nullopt;
}

// ------------------------------------------------------------------------------------------------------ refreshing

std::vector<Request> Gateway::begin_refresh(Now now, SessionId id, ShardId source) {
  Session* session = find(id);
  if (session == nullptr || session->state != Session::State::Live) return {};
  std::vector<client::ClientFrame> frames = session->awaited.begin_refresh(source);
  client::ClientFrame watch;
  for (const UserId user : session->watched) {
    if (shard_of(user, shards_) == source) watch.mutable_watch()->add_users(user.value());
  }
  if (watch.has_watch() && now.mono < session->watched_until) frames.push_back(std::move(watch));
  std::vector<Request> requests;
  for (client::ClientFrame& frame : frames)
    requests.push_back({id, 0, session->user, session->device, now.mono, now.mono, std::move(frame), {}});
  return requests;
}

void Gateway::end_refresh(Now now, SessionId id, ShardId source, client::ServerFrame& response, Outputs& out) {
  Session* session = find(id);
  if (session == nullptr) return;
  CHASQUI_ASSERT(session->state == Session::State::Live, "only a live session is refreshed");
  if (session->behind) return mark_stale(*session, source);
  if (response.has_presences()) {
    client::ServerFrame frame;
    for (const client::Presence& presence : response.presences().presences()) {
      if (is_watched(id, UserId(presence.user()))) *frame.mutable_presences()->add_presences() = presence;
    }
    if (frame.has_presences()) send(now, *session, encode(frame), out);
    return;
  }
  if (session->reads_private) strip_reads(response, session->user);
  awaited_ -= session->awaited.size();
  const AwaitedReceipts::Refreshed refreshed = session->awaited.end_refresh(session->user, response.marks());
  awaited_ += session->awaited.size();
  for (const client::ServerFrame& frame : refreshed.frames) {
    send(now, *session, encode(frame), out);
  }
  if (!refreshed.is_complete) mark_stale(*session, source);
}

}  // namespace chasqui::gateway
