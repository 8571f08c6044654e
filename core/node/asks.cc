#include "core/node/asks.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/node.h"
#include "core/node/absent_shards.h"
#include "core/node/accounts/sessions.h"
#include "core/node/ask_frames.h"
#include "core/node/peer_outbox.h"
#include "core/node/requests/requests.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

std::uint32_t left_ms(Now now, MonoTime deadline) {
  return deadline <= now.mono ? 1 : static_cast<std::uint32_t>((deadline - now.mono).ns / 1'000'000 + 1);
}

}  // namespace

// -------------------------------------------------------------------------------------------------------------- asking

void ShardAsks::ask(Now now, ShardId shard, std::shared_ptr<ShardRequest> request, std::uint64_t request_id,
                    Outputs& out) {
  const MonoTime deadline = request->deadline;
  add(now, shard, deadline, SessionAsk{std::move(request), request_id, 0}, out);
}

void ShardAsks::ask_on_behalf(Now now, ShardId shard, std::shared_ptr<ShardRequest> request, Then then, Outputs& out) {
  const MonoTime deadline = request->deadline;
  add(now, shard, deadline, SessionAsk{std::move(request), 0, 0, 0, std::move(then)}, out);
}

void ShardAsks::ask_parts(Now now, const gateway::Request& request, Parts parts, client::ServerFrame known,
                          Outputs& out) {
  if (parts.empty()) return gateway_.answer(now, request.session, request.request_id, known, out);
  const std::uint64_t whole = ++last_whole_;
  wholes_.insert({{request.session, whole}, {request.request_id, parts.size(), std::move(known), std::nullopt}});
  for (auto& [shard, part] : parts) add(now, shard, request.deadline, SessionAsk{std::move(part), 0, whole}, out);
}

void ShardAsks::told(const std::vector<SessionId>& sessions, const client::Presences& presences) {
  for (const SessionId session : sessions) {
    for (auto whole = wholes_.lower_bound({session, 0}); whole != wholes_.end(); ++whole) {
      if (whole->first.first != session) break;
      client::ServerFrame& answer = whole->second.answer;
      if (!answer.has_presences()) continue;  // it is about marks
      for (client::Presence& known : *answer.mutable_presences()->mutable_presences()) {
        const auto news = std::ranges::find(presences.presences(), known.user(), &client::Presence::user);
        if (news != presences.presences().end() && gateway_.is_watched(session, UserId(known.user()))) known = *news;
      }
    }
  }
}

void ShardAsks::ask(Now now, ShardId shard, MonoTime deadline, ShardAsk what, Outputs& out) {
  what.asked_at = now.mono;
  add(now, shard, deadline, std::move(what), out);
}

void ShardAsks::add(Now now, ShardId shard, MonoTime deadline, Body body, Outputs& out) {
  bool must_wait = asks_.any_waits(shard);
  const std::uint64_t id = asks_.add(shard, deadline, std::move(body));
  if (auto* session = std::get_if<SessionAsk>(&asks_.find(id)->body)) {
    session->request->asker = {config_.node, id};
    must_wait = must_wait && !is_in_doubt(*session->request);
  }
  must_wait ? asks_.wait(id) : dispatch(now, id, out);
  if (!router_.of(shard).leader && cell_of(shard, config_.shards) && !placement_.cells().contains(shard))
    answer_if_absent(now, id, out);
}

// This node's map may be outdated, so only the leader of the map can say that a shard does not exist.
void ShardAsks::answer_if_absent(Now now, std::uint64_t id, Outputs& out) {
  const auto* asked = asks_.find(id);
  if (asked == nullptr) return;
  CHASQUI_ASSERT(asked->shard != placement_.shard_of_map(), "the shard of the map always exists");
  peer::MapWish wish;
  wish.set_find_shard(static_cast<std::uint32_t>(asked->shard.value()));
  const auto then = [this, id](Now later, Outcome& found, Outputs& more) {
    const auto* refusal = std::get_if<gateway::Refusal>(&found);
    if (refusal == nullptr || refusal->code != client::NOT_FOUND) return;
    const auto* waiting = asks_.find(id);
    if (waiting == nullptr || waiting->at || waiting->may_be_proposed) return;  // the cell has been added since
    const auto* session = std::get_if<SessionAsk>(&waiting->body);
    outcome(later, id,
            session != nullptr ? outcome_without_shard(session->request->frame)
                               : outcome_without_shard(std::get<ShardAsk>(waiting->body).wants),
            more);
  };
  ask(now, placement_.shard_of_map(), asked->deadline, {std::move(wish), then}, out);
}

bool ShardAsks::is_in_doubt(const ShardRequest& request) const {
  if (request.frame.has_hello()) return false;
  // The doubt about a session ends when the session does, but its requests may still be pending then.
  return request.asker.ask <= last_before_stall_ || sessions_.is_in_doubt(request.user);
}

void ShardAsks::dispatch(Now now, std::uint64_t id, Outputs& out) {
  auto* asked = asks_.find(id);
  CHASQUI_ASSERT(asked != nullptr, "what is dispatched is kept");
  auto* session = std::get_if<SessionAsk>(&asked->body);
  if (session != nullptr && is_in_doubt(*session->request)) {
    CHASQUI_MARK("asked_in_doubt");
    const char why[] = "this node stalled and is verifying that your device is still logged in: try again";
    return outcome(now, id, gateway::Refusal{client::UNAVAILABLE, why, 100, OutboxSeq()}, out);
  }
  const router::Route route = router_.of(asked->shard);
  if (!route.leader) {
    CHASQUI_MARK("ask_waits");
    return asks_.wait(id);
  }
  asks_.sent(id, route.leader);
  if (session != nullptr && session->request->frame.has_hello()) session->round = sessions_.round(route.shard);
  if (route.here) {  // what is asked may be gone before it has been served: so it is copied
    Shard& shard = shards_.at(route.shard);
    CHASQUI_ASSERT(shard.led(), "whom the router calls leader here has begun to lead");
    if (session != nullptr) return leader_.serve(now, shard, RequestPtr(session->request), out);
    const AskedOfShard wants = std::get<ShardAsk>(asked->body).wants;
    return leader_.serve(now, shard, Asker{config_.node, id}, wants, asked->deadline, out);
  }
  peer::Ask& ask = *peers_.to(route.leader).asks.add_asks();
  ask.set_id(id);
  ask.set_shard(static_cast<std::uint32_t>(asked->shard.value()));
  ask.set_deadline_ms(left_ms(now, asked->deadline));
  if (session != nullptr) return encode_ask(*session->request, ask);
  encode_ask(std::get<ShardAsk>(asked->body).wants, ask);
}

void ShardAsks::flush_waiting(Now now, ShardId shard, Outputs& out) {
  // One that is served here may ask this very shard something: that waits behind the others, and leaves with them.
  for (std::uint64_t id = asks_.next_waiting(shard, 0); id != 0 && router_.of(shard).leader;
       id = asks_.next_waiting(shard, id)) {
    dispatch(now, id, out);
  }
}

void ShardAsks::leader_moved(Now now, ShardId shard, Outputs& out) {
  asks_.moved(shard, router_.of(shard).leader);
  flush_waiting(now, shard, out);
}

void ShardAsks::doubt(Now now, Outputs& out) {
  last_before_stall_ = asks_.last_id();
  for (const ShardId shard : asks_.waiting_shards()) {
    for (std::uint64_t id = asks_.next_waiting(shard, 0); id != 0; id = asks_.next_waiting(shard, id)) {
      dispatch(now, id, out);
    }
  }
}

void ShardAsks::expire(Now now, Outputs& out) {
  while (const std::uint64_t id = asks_.expired(now)) {
    CHASQUI_MARK("ask_expired");
    const auto* asked = asks_.find(id);
    const bool is_unknown = asked->may_be_proposed || asked->at != NodeId();
    gateway::Refusal refusal{client::UNAVAILABLE, "this shard has no leader right now: try again", 200, OutboxSeq()};
    if (is_unknown) {
      refusal = {client::ABORTED, "the request timed out and may have been stored: resend it unchanged", 200,
                 OutboxSeq()};
    }
    outcome(now, id, std::move(refusal), out);
    asks_.erase(id);
  }
}

void ShardAsks::check_invariants() const {
  asks_.check_invariants();
  std::size_t parts = 0;
  for (const auto& [id, whole] : wholes_) {
    parts += whole.parts;
    CHASQUI_ASSERT(whole.answer.has_marks() || whole.answer.has_presences(), "no other answers are put together");
    CHASQUI_ASSERT(id.second > 0 && id.second <= last_whole_, "a question over several shards has a number");
    CHASQUI_ASSERT(whole.parts > 0, "and is answered with its last part");
  }
  CHASQUI_ASSERT(parts <= asks_.size(), "each part that is waited for is an ask with a deadline");
}

// ------------------------------------------------------------------------------------------------- what comes back

void ShardAsks::respond(Now now, const Asker& asker, Outcome what, Outputs& out) {
  if (asker.node == config_.node) return outcome(now, asker.ask, std::move(what), out);
  if (asker.ask == 0) return;
  peer::Answer& answer = *peers_.to(asker.node).answers.add_answers();
  answer.set_id(asker.ask);
  encode_outcome(std::move(what), answer);
}

void ShardAsks::take(Now now, NodeId from, const peer::Answer& answer, Outputs& out) {
  const auto* asked = asks_.find(answer.id());
  if (asked == nullptr || asked->at != from) return;  // its time was up, or it was asked again elsewhere
  if (auto what = decode_outcome(answer)) outcome(now, answer.id(), *std::move(what), out);
}

void ShardAsks::outcome(Now now, std::uint64_t id, Outcome what, Outputs& out) {
  auto* asked = asks_.find(id);
  if (asked == nullptr) return;
  if (const auto* moved = std::get_if<Moved>(&what)) {
    CHASQUI_MARK("asked_again");
    asked->may_be_proposed = asked->may_be_proposed || moved->may_be_proposed;
    const ShardId shard = asked->shard;
    const NodeId from = asked->at;
    asks_.wait(id);
    const router::Route route = router_.of(shard);
    const bool is_other = moved->leader && moved->leader != from && moved->leader != config_.node;
    const bool is_news = is_other && moved->term > router_.term(shard);
    if (is_news) {
      router_.leads(shard, moved->leader, moved->term);
      return leader_.leader_known(now, shard, out);
    }
    if (route.leader == from && from != config_.node) router_.leads(shard, NodeId(), router_.term(shard));
    return flush_waiting(now, shard, out);
  }
  if (auto* refusal = std::get_if<gateway::Refusal>(&what)) {
    const bool certain = refusal->code == client::UNAVAILABLE || refusal->code == client::RESOURCE_EXHAUSTED;
    if (certain && asked->may_be_proposed) {
      refusal->code = client::ABORTED;
      refusal->message = "the leader changed, and the request may have been stored: resend it unchanged";
    }
    // The delay marks an unknown outcome (core/api/commit.cc). Even a conflict may follow the request's own first copy.
    if (refusal->code == client::ABORTED && asked->may_be_proposed && std::holds_alternative<ShardAsk>(asked->body))
      refusal->retry_after_ms = std::max(refusal->retry_after_ms, 200U);
  }
  if (auto* of_shard = std::get_if<ShardAsk>(&asked->body)) {
    const auto* frame = std::get_if<client::ServerFrame>(&what);
    if (frame != nullptr && frame->has_accepted()) accepted_.add(now.mono - of_shard->asked_at);
    const auto then = std::move(of_shard->then);
    asks_.erase(id);
    return then(now, what, out);
  }
  session_outcome(now, id, std::get<SessionAsk>(asked->body), what, out);
}

// A whole list that left behind the Hello may lack the session, and has made the leader forget it then.
bool ShardAsks::register_session(Now now, const ShardRequest& hello, std::uint64_t round, Outputs& out) {
  const ShardId shard = router_.of_user(hello.user).shard;
  if (!gateway_.register_session(now, hello.session, out)) {
    sessions_.tell_gone(shard, hello.session);
    return false;
  }
  if (sessions_.round(shard) != round) gateway_.register_when_greeted(hello.session);
  return true;
}

void ShardAsks::session_outcome(Now now, std::uint64_t id, SessionAsk& ask, Outcome& what, Outputs& out) {
  if (ask.then) {
    const Then then = std::move(ask.then);
    asks_.erase(id);
    return then(now, what, out);
  }
  const RequestPtr request = ask.request;
  const std::uint64_t request_id = ask.request_id;
  const std::uint64_t round = ask.round;
  if (std::holds_alternative<SessionRegistered>(what)) {
    if (!register_session(now, *request, round, out)) asks_.erase(id);
    return;
  }
  const WholeId whole{request->session, ask.whole};
  asks_.erase(id);
  if (whole.second != 0) return part_outcome(now, whole, what, out);
  if (auto* refusal = std::get_if<gateway::Refusal>(&what)) {
    if (request->frame.has_logout() || request->frame.has_renew_device()) gateway_.stays(request->session);
    // A reader is not told that its question "may be stored".
    if (refusal->code == client::ABORTED && !requests::stores(request->frame)) {
      refusal->code = client::UNAVAILABLE;
      refusal->message = "this shard has no leader right now: try again";
    }
    return gateway_.refuse(now, request->session, request_id, *refusal, out);
  }
  auto* frame = std::get_if<client::ServerFrame>(&what);
  if (frame == nullptr) {
    return gateway_.refuse(now, request->session, request_id,
                           {client::INTERNAL, "another node sent an unexpected response", 0, OutboxSeq()}, out);
  }
  if (frame->has_device_renewed() && frame->device_renewed().device() == request->device.value()) {
    gateway_.stays(request->session);  // it asked once more, and is the new one
  }
  // The word that it is registered may have been lost on a link whose queue was full.
  if (frame->has_hello()) {
    if (!register_session(now, *request, round, out)) return;
    const auto again = gateway_.greet(now, request->session, request_id, *frame, out);
    if (again) sessions_.register_again(now, *again, out);
    return;
  }
  if (frame->has_accepted()) {
    accepted_.add(now.mono - request->asked_at);
    if (const auto conversation = ConversationId::parse(frame->accepted().conversation()))
      gateway_.await_receipts(request->session, *conversation, Seq(frame->accepted().seq()), request->asked_at);
  }
  gateway_.answer(now, request->session, request_id, *frame, out);
}

void ShardAsks::part_outcome(Now now, const WholeId& id, Outcome& what, Outputs& out) {
  const auto found = wholes_.find(id);
  if (found == wholes_.end()) return;
  const SessionId session = id.first;
  Whole* whole = &found->second;
  CHASQUI_ASSERT(whole->parts > 0, "each part is answered once");
  --whole->parts;
  if (const auto* frame = std::get_if<client::ServerFrame>(&what)) {
    if (whole->answer.has_marks()) whole->answer.mutable_marks()->MergeFrom(frame->marks());
    for (const client::Presence& presence : frame->presences().presences()) {
      client::Presence& told = *whole->answer.mutable_presences()->add_presences();
      told = presence;
      if (gateway_.is_watched(session, UserId(presence.user()))) continue;
      told.clear_is_online();
      told.clear_last_seen_ms();
    }
  } else if (auto* refusal = std::get_if<gateway::Refusal>(&what)) {
    if (refusal->code == client::ABORTED) refusal->code = client::UNAVAILABLE;
    whole->refusal = *refusal;
  }
  if (whole->parts > 0) return;
  Whole done = std::move(*whole);
  wholes_.erase(found);
  if (done.refusal) {
    // Who leads some of them takes that as said, and says it no more until it changes.
    client::ServerFrame said;
    for (const client::Presence& presence : done.answer.presences().presences()) {
      if (gateway_.is_watched(session, UserId(presence.user()))) *said.mutable_presences()->add_presences() = presence;
    }
    if (said.has_presences()) gateway_.ephemeral(now, {session}, said, out);
    return gateway_.refuse(now, session, done.request_id, *done.refusal, out);
  }
  gateway_.answer(now, session, done.request_id, done.answer, out);
}

}  // namespace chasqui
