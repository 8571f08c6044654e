// Lets sessions in, answers them, and tells them what happens. Over 400 lines because all three share one table.
#include "core/gateway/gateway.h"

#include <algorithm>
#include <iterator>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "core/base/address.h"
#include "core/base/check.h"
#include "core/base/points.h"
#include "core/base/text.h"
#include "core/gateway/frames_out.h"
#include "core/gateway/private_reads.h"
#include "core/wire/frames.h"
#include "core/wire/request_table.h"

namespace chasqui::gateway {
namespace {

// WebSocket close codes: RFC 6455, and 4000-4999 for our own.
constexpr std::uint16_t close_normal = 1000;
constexpr std::uint16_t close_going_away = 1001;
constexpr std::uint16_t close_policy = 1008;
constexpr std::uint16_t close_bad_frame = 1007;
constexpr Duration hello_takes = milliseconds(1'500);  // from the socket to Hello, on a slow line
constexpr char too_many[] = "too many devices are reconnecting: try again later";
constexpr char on_its_way_out[] = "a Logout or RenewDevice request is pending for this device: wait for its response";
constexpr char only_a_link[] = "a device link gives no access until it is used: send RenewDevice first";

bool redeems_link(const Session& session, const client::ClientFrame& frame) {
  return frame.has_renew_device() || frame.has_logout() || frame.has_ping() ||
         (frame.has_name_device() && DeviceId(frame.name_device().device()) == session.device);
}
constexpr char about_to_stop[] = "this node is shutting down";

std::uint16_t close_code(client::GoAway::Reason reason) {
  if (reason == client::GoAway::SHUTTING_DOWN) return close_going_away;
  if (reason == client::GoAway::BAD_FRAME) return close_bad_frame;
  if (reason == client::GoAway::TOO_SLOW) return close_policy;
  return close_normal;
}

// What a leader tells a session of somebody whom it has stopped watching since: blocked, it may be.
bool is_of_watched(const Session& session, const client::ServerFrame& frame) {
  const auto watches = [&session](std::uint64_t user) {
    return std::binary_search(session.watched.begin(), session.watched.end(), UserId(user));
  };
  if (frame.has_typing()) return watches(frame.typing().user());
  return std::all_of(frame.presences().presences().begin(), frame.presences().presences().end(),
                     [&](const client::Presence& presence) { return watches(presence.user()); });
}

}  // namespace

Gateway::Gateway(const Limits& limits, const AccountPolicy& policy, ShardCount shards)
    : limits_(limits), shards_(shards), connections_(limits.rate_entries_max), rates_(limits, policy) {}

Session* Gateway::find(SessionId session) {
  std::unique_ptr<Session>* found = sessions_.find(session);
  return found == nullptr ? nullptr : found->get();
}

void Gateway::opened(Now now, const SessionOpened& input, Outputs& out) {
  if (sessions_.contains(input.session)) return;
  auto session = std::make_unique<Session>();
  session->id = input.session;
  session->address = input.address;
  session->opened_at = now.mono;
  sessions_.insert(input.session, std::move(session));
  all_.insert(input.session);
  not_logged_in_.insert({now.mono, input.session});
  if (draining_) {
    end(input.session, client::GoAway::SHUTTING_DOWN, about_to_stop, out);
    return;
  }
  const Rate rate = Rate::per_token_ms(limits_.connection_address_burst, limits_.connection_address_refill_ms);
  if (!input.has_moved && !is_loopback(input.address) && !connections_.at(input.address).take(now.mono, rate)) {
    out.push_back(limit_reached(LimitId::connection_address_burst));

    out.push_back(
        SessionClose{input.session, close_policy, "too many connections from this IP address: try again later"});
    forget(input.session);
    return;
  }
  if (not_logged_in_.size() > limits_.sockets_before_hello_max) make_room(now, input.session, out);
}

// Who has begun is let finish, or on a slow line nobody ever would; whoever had time enough for a Hello makes room.
void Gateway::make_room(Now now, SessionId newest, Outputs& out) {
  CHASQUI_ASSERT(!not_logged_in_.empty(), "room is made among sessions without Hello");
  const auto [opened_at, oldest] = *not_logged_in_.begin();
  if (opened_at + hello_takes + hello_takes <= now.mono) {
    CHASQUI_MARK("half_open_closed");
    out.push_back(SessionClose{oldest, close_policy, "no Hello was received, and newer connections are waiting"});
    return forget(oldest);
  }
  CHASQUI_MARK("told_when_to_come");
  out.push_back(limit_reached(LimitId::sockets_before_hello_max));

  end(newest, client::GoAway::SHUTTING_DOWN, too_many, out, turn_of_next_hello(now.mono, hello_takes));
}

void Gateway::closed(SessionId session) {
  forget(session);
}

void Gateway::forget(SessionId id) {
  Session* session = find(id);
  if (session == nullptr) return;
  if (session->state == Session::State::Opened || session->state == Session::State::Checking) {
    not_logged_in_.erase({session->opened_at, id});
  } else if (std::vector<SessionId>* of_user = by_user_.find(session->user)) {
    std::erase(*of_user, id);
    if (of_user->empty()) by_user_.erase(session->user);
    const ShardId shard = shard_of(session->user, shards_);
    const auto of_shard = by_shard_.find(shard);
    CHASQUI_ASSERT(of_shard != by_shard_.end(), "a registered session is listed under its shard");
    of_shard->second.erase(id);
    if (of_shard->second.empty()) by_shard_.erase(of_shard);
    gone_.push_back({shard, id});
  }
  if (session->behind) behind_.erase({session->progress_at, id});
  if (session->recount_due) recounts_.erase({*session->recount_due, id});
  expiring_.erase({session->login_expires_at, id});
  if (session->kind == AccountKind::Embedded) {
    for (auto& [grant, sessions] : guests_) sessions.erase(id);
    std::erase_if(guests_, [](const auto& one) { return one.second.empty(); });
  }
  CHASQUI_ASSERT(missed_ >= session->missed.size() + session->recounted.size(),
                 "the heads kept for a session are counted");
  missed_ -= session->missed.size() + session->recounted.size();
  awaited_ -= session->awaited.size();
  all_.erase(id);
  sessions_.erase(id);
}

void Gateway::end(SessionId id, client::GoAway::Reason reason, std::string_view message, Outputs& out,
                  std::uint32_t after_ms) {
  if (find(id) == nullptr) return;
  client::ServerFrame frame;
  frame.mutable_go_away()->set_reason(reason);
  frame.mutable_go_away()->set_after_ms(after_ms);
  frame.mutable_go_away()->set_message(std::string(message));
  out.push_back(SessionSend{id, encode(frame)});
  out.push_back(SessionClose{id, close_code(reason), std::string(message.substr(0, 120))});
  out.push_back(Note{NoteKind::SessionEnded, {}, id, static_cast<std::uint64_t>(reason), 0});
  forget(id);
}

void Gateway::bad_frame(SessionId id, std::string_view message, Outputs& out) {
  out.push_back(Note{NoteKind::BadFrame, {}, id, 0, 0});
  end(id, client::GoAway::BAD_FRAME, message, out);
}

// ------------------------------------------------------------------------------------------------------ frames in

void Gateway::frame(Now now, const SessionFrame& input, std::vector<Request>& requests, Outputs& out) {
  if (find(input.session) == nullptr) {  // closed while the frame was under way
    CHASQUI_MARK("late_frame");
    return;
  }
  absl::StatusOr<client::ClientMessage> message =
      wire::parse_client_message(input.bytes, {}, std::move(spare_message_));
  if (!message.ok()) {
    bad_frame(input.session, std_view(message.status().message()), out);
    return;
  }
  if (message->frames_size() == 0 ||
      static_cast<std::uint64_t>(message->frames_size()) > limits_.frames_per_message_max) {
    bad_frame(input.session, "a WebSocket message must contain 1 to 1,024 frames", out);
    return;
  }
  for (client::ClientFrame& frame : *message->mutable_frames()) {
    Session* session = find(input.session);
    if (session == nullptr) return;  // an earlier frame ended it
    one_frame(now, *session, frame, requests, out);
  }
  // A cleared frame keeps the capacity of its unknown fields, so large messages could accumulate memory here.
  constexpr std::size_t reused_bytes_max = 512;
  if (input.bytes.size() <= reused_bytes_max) spare_message_ = *std::move(message);
}

void Gateway::one_frame(Now now, Session& session, client::ClientFrame& frame, std::vector<Request>& requests,
                        Outputs& out) {
  const bool is_hello = frame.body_case() == client::ClientFrame::kHello;
  if (session.state == Session::State::Opened && !is_hello) {
    bad_frame(session.id, "the first frame of a session must be Hello", out);
    return;
  }
  if (session.state != Session::State::Opened && is_hello) {
    bad_frame(session.id, "Hello may be sent only once per session", out);
    return;
  }
  // Only that response says what the session may do.
  if (session.state == Session::State::Checking || session.state == Session::State::Greeting) {
    bad_frame(session.id, "wait for the response to Hello before sending other frames", out);
    return;
  }
  const bool is_answered =
      frame.body_case() != client::ClientFrame::kAck && frame.body_case() != client::ClientFrame::kTyping;
  if (is_answered) {
    ++session.unanswered;
    if (session.unanswered >= limits_.session_unanswered_max && session.reading) {
      CHASQUI_MARK("unanswered_full");
      session.reading = false;
      out.push_back(SessionRead{session.id, false});
    }
  }
  if (session.is_leaving) {  // out at once: what it says behind that is not taken
    CHASQUI_MARK("behind_logout");
    if (is_answered)
      refuse(now, session.id, frame.request_id(), {client::UNAVAILABLE, on_its_way_out, 0, OutboxSeq()}, out);
    return;
  }
  if (session.state == Session::State::Linking && !redeems_link(session, frame)) {
    // Released clients ask for more as soon as they are connected. UNAVAILABLE makes them ask again after the renewal.
    if (is_answered)
      refuse(now, session.id, frame.request_id(), {client::UNAVAILABLE, only_a_link, 1'000, OutboxSeq()}, out);
    return;
  }
  if (!admit(now, session, frame, out)) return;
  if (frame.has_logout() || frame.has_renew_device()) session.is_leaving = true;
  if (frame.has_watch()) session.watched_until = now.mono + limit_ms(bounds::watch_ms);
  Request request;
  request.session = session.id;
  request.request_id = frame.request_id();
  request.user = session.user;
  request.device = session.device;
  request.confined_to = session.confined_to;
  request.asked_at = now.mono;
  const std::uint64_t wanted_ms = frame.deadline_ms() == 0 ? limits_.deadline_ms_max : frame.deadline_ms();
  // Less a tenth: the answer must be there when the time is up, and something may take time on the way.
  const std::uint64_t most_ms = std::min(wanted_ms, limits_.deadline_ms_max);
  request.deadline = now.mono + milliseconds(static_cast<std::int64_t>(most_ms - most_ms / 10));
  if (is_hello) {
    const client::Hello& hello = frame.hello();
    session.state = Session::State::Checking;
    session.user = request.user = UserId(hello.user());
    session.device = request.device = DeviceId(hello.device());
    session.generation = hello.generation();
  }
  const bool changes_devices =
      frame.has_add_device() || frame.has_renew_device() || frame.has_end_device() || frame.has_logout();
  if ((is_hello || changes_devices) && session.address != Address{}) request.network = network_of(session.address);
  request.frame.Swap(&frame);
  requests.push_back(std::move(request));
}

// As fast as Hellos are admitted, and as the places of those who have yet to say it come free.
std::uint32_t Gateway::turn_of_next_hello(MonoTime now, Duration first) {
  const auto places = static_cast<std::int64_t>(std::max<std::uint64_t>(1, limits_.sockets_before_hello_max));
  const Duration step{std::max(static_cast<std::int64_t>(hello_rate().token_ns), hello_takes.ns / places)};
  return static_cast<std::uint32_t>(hello_turns_.next(now, first, step).ns / 1'000'000);
}

Rate Gateway::hello_rate() const {
  return Rate::per_second(limits_.hello_burst, limits_.hello_per_second);
}

// Rates. What is refused is answered here; acks over their rate are dropped: the device says them again.
bool Gateway::admit(Now now, Session& session, const client::ClientFrame& frame, Outputs& out) {
  const auto passes = [&](std::optional<RateRefusal> refusal) {
    if (!refusal) return true;
    CHASQUI_MARK("rate_refused");
    out.push_back(limit_reached(refusal->limit, session.user));
    refuse(now, session.id, frame.request_id(),
           {refusal->code(), std::move(refusal->message), refusal->retry_after_ms, OutboxSeq()}, out);
    return false;
  };
  const auto take_page = [&] {
    const Rate rate = Rate::per_token_ms(limits_.page_device_burst, limits_.page_device_refill_ms);
    return take_tokens(now.mono, session.pages, LimitId::page_device_burst, rate, "pages requested");
  };
  // For the requests that a device makes once for each of its conversations.
  const auto take_tenth_of_page = [&] {
    const Rate page = Rate::per_token_ms(limits_.page_device_burst, limits_.page_device_refill_ms);
    const Rate rate{10 * page.burst, page.token_ns / 10};
    return take_tokens(now.mono, session.pages, LimitId::page_device_burst, rate, "small reads");
  };
  const Rate ephemerals = Rate::per_token_ms(limits_.ephemeral_device_burst, limits_.ephemeral_device_refill_ms);
  const Requester requester{session.user, session.device, session.kind};
  switch (static_cast<int>(frame.body_case())) {
    case client::ClientFrame::kHello: {
      if (hellos_.take(now.mono, hello_rate())) return true;
      CHASQUI_MARK("hello_storm");
      out.push_back(limit_reached(LimitId::hello_per_second));

      const Duration first = milliseconds(hellos_.wait_ms(now.mono, hello_rate()));
      refuse(now, session.id, frame.request_id(),
             {client::UNAVAILABLE, too_many, turn_of_next_hello(now.mono, first), OutboxSeq()}, out);
      return false;
    }
    case client::ClientFrame::kSend: return passes(rates_.take_send(now.mono, requester, frame.send()));
    case client::ClientFrame::kAck:
      if (!frame.ack().may_defer_response())
        session.deferrable_from = 0;
      else if (session.deferrable_from == 0)
        session.deferrable_from = frame.request_id();
      return session.acks.take(now.mono, Rate::per_token_ms(limits_.ack_device_burst, limits_.ack_device_refill_ms));
    case client::ClientFrame::kTyping: return session.ephemerals.take(now.mono, ephemerals);
    case client::ClientFrame::kWatch:
      return passes(take_tokens(now.mono, session.ephemerals, LimitId::ephemeral_device_burst, ephemerals, "watches"));
    case client::ClientFrame::kCallSignal: {
      const Rate rate = Rate::per_token_ms(limits_.signal_device_burst, limits_.signal_device_refill_ms);
      const std::uint64_t tokens = std::min(rate.burst, 1 + (frame.call_signal().data().size() / 1'024));
      return passes(take_tokens(now.mono, session.signals, LimitId::signal_device_burst, rate, "call signals", tokens));
    }
    case client::ClientFrame::kLookup:
      // Handles can be guessed; who knows an id has met its user, and asks now and then what they are called today.
      return passes(frame.lookup().handle().empty() ? take_page() : rates_.take_lookup(now.mono, requester));
    case client::ClientFrame::kSearch: return passes(take_tenth_of_page());  // Its leader charges the scan.
    case client::ClientFrame::kHistory: {
      const client::History& history = frame.history();
      const bool is_small = history.limit() != 0 && history.limit() <= bounds::small_page_events_max;
      return passes(is_small ? take_tenth_of_page() : take_page());
    }
    case client::ClientFrame::kRenewDevice:
    case client::ClientFrame::kLogout:
    case client::ClientFrame::kPing: return true;
    case client::ClientFrame::BODY_NOT_SET: break;
    default:
      if (wire::effect_of(frame) == wire::RequestEffect::Reads) return passes(take_page());
      if (!wire::effect_of(frame)) break;
      return passes(rates_.take_setting(now.mono, requester, frame.set_profile().picture().size()));
  }
  refuse(now, session.id, frame.request_id(),
         {client::UNIMPLEMENTED, "this server does not support this request type: it may be older than the client", 0,
          OutboxSeq()},
         out);
  return false;
}

// ------------------------------------------------------------------------------------------------------- answers

bool Gateway::register_session(Now now, SessionId id, Outputs& out) {
  Session* session = find(id);
  if (session == nullptr || session->state == Session::State::Opened) return false;
  if (session->state != Session::State::Checking) return true;
  std::vector<SessionId> replaced;
  if (const std::vector<SessionId>* of_user = by_user_.find(session->user)) {
    for (const SessionId other_id : *of_user) {
      const Session* other = find(other_id);
      CHASQUI_ASSERT(other != nullptr, "a registered session exists");
      if (other->device != session->device) continue;
      if (other->generation > session->generation) {
        end(id, client::GoAway::SESSION_REPLACED, "a newer session of this device is already connected", out);
        return false;
      }
      replaced.push_back(other_id);
    }
  }
  for (const SessionId other : replaced) {
    end(other, client::GoAway::SESSION_REPLACED, "this device has opened a newer session", out);
  }
  not_logged_in_.erase({session->opened_at, id});
  session->state = Session::State::Greeting;
  by_user_[session->user].push_back(id);
  by_shard_[shard_of(session->user, shards_)].insert(id);
  out.push_back(Note{NoteKind::SessionLoggedIn, {}, id, session->user.value(), session->device.value()});
  (void)now;
  return true;
}

void Gateway::register_when_greeted(SessionId id) {
  Session* session = find(id);
  if (session != nullptr && session->state == Session::State::Greeting) session->registered_unanswered = true;
}

std::optional<Gateway::OfShard> Gateway::greet(Now now, SessionId id, std::uint64_t request_id,
                                               client::ServerFrame& answer_frame, Outputs& out) {
  Session* session = find(id);
  if (session == nullptr || session->state != Session::State::Greeting) return std::nullopt;
  session->state = answer_frame.hello().is_link() ? Session::State::Linking : Session::State::Live;
  session->version = std::max(session->version, Version(answer_frame.hello().sync().top_version()));
  session->gap_at = now.mono;
  session->kind = account_kind_from(answer_frame.hello().account_kind());
  if (answer_frame.has_hello()) answer_frame.mutable_hello()->clear_account_kind();
  if (session->kind == AccountKind::Embedded) {
    session->confined_to = UserId(answer_frame.hello().confined_to());
    guests_[{answer_frame.hello().guest_issuer(), bool{session->confined_to}}].insert(id);
    answer_frame.mutable_hello()->clear_guest_issuer();
  }
  const client::HelloAnswer& hello = answer_frame.hello();
  if (hello.login_expires_in_ms() != 0) {
    session->login_expires_at = now.mono + limit_ms(hello.login_expires_in_ms());
    expiring_.emplace(session->login_expires_at, id);
  }
  if (hello.privacy_changes() >= session->privacy_changes) {
    session->privacy_changes = hello.privacy_changes();
    session->reads_private = hello.reads_private();
  }
  if (hello.quiet().version() >= session->quiet_version) {
    session->quiet_version = hello.quiet().version();
    session->unsent_quiet.clear();
  }
  if (hello.settings_version() >= session->settings_version) {
    session->settings_version = hello.settings_version();
    session->is_settings_version_unsent = false;
  }
  answer(now, id, request_id, answer_frame, out);
  session = find(id);
  if (session != nullptr && session->state == Session::State::Live && !session->behind) tell_missed(now, *session, out);
  if (session == nullptr || !std::exchange(session->registered_unanswered, false)) return std::nullopt;
  CHASQUI_MARK("registered_amid_hello");
  return OfShard{id, session->user, session->device, session->generation, session->version};
}

void Gateway::answer(Now now, SessionId id, std::uint64_t request_id, client::ServerFrame& frame, Outputs& out) {
  Session* session = find(id);
  if (session == nullptr) return;
  frame.set_request_id(request_id);
  if (frame.has_hello()) session->is_paging = frame.hello().sync().next_below() != 0;
  if (frame.has_sync()) session->is_paging = frame.sync().next_below() != 0;
  if (frame.has_hello()) frame.mutable_hello()->set_ping_interval_ms(limits_.ping_interval_ms);
  if (session->reads_private) strip_reads(frame, session->user);
  if (frame.has_marks()) note_receipts(*session, frame);
  if (frame.has_history()) await_receipts_of_history(*session, frame.history());
  const std::unique_ptr<client::Head> counts(frame.has_accepted() ? frame.mutable_accepted()->release_counts()
                                                                  : nullptr);
  send(now, *session, encode(frame), out);
  if (counts) send_counts(now, *session, *counts, out);
  settle(*session, out);
}

void Gateway::refuse(Now now, SessionId id, std::uint64_t request_id, const Refusal& refusal, Outputs& out) {
  Session* session = find(id);
  if (session == nullptr) return;
  client::ServerFrame frame;
  *frame.mutable_error() = error_of(refusal);
  answer(now, id, request_id, frame, out);
  if (session->state == Session::State::Opened || session->state == Session::State::Checking) {
    // Without a Hello that was taken there is no session: whoever it is comes back with a better one.
    out.push_back(Note{NoteKind::SessionRefused, {}, id, static_cast<std::uint64_t>(refusal.code), 0});
    out.push_back(SessionClose{id, close_policy, refusal.message.substr(0, 120)});
    forget(id);
  }
}

void Gateway::stays(SessionId id) {
  if (Session* session = find(id)) session->is_leaving = false;
}

void Gateway::settle(Session& session, Outputs& out) {
  CHASQUI_ASSERT(session.unanswered > 0, "a request is answered once");
  --session.unanswered;
  // One that is behind asks nothing more before it has caught up: see send() and writable().
  if (!session.reading && !session.behind && session.unanswered <= limits_.session_unanswered_max / 2) {
    session.reading = true;
    out.push_back(SessionRead{session.id, true});
  }
}

// ------------------------------------------------------------------------------------------------ frames out, budget

void Gateway::send(Now now, Session& session, std::string bytes, Outputs& out) {
  if (!session.deferred.empty()) bytes.insert(0, std::exchange(session.deferred, {}));
  session.bytes_out += bytes.size();
  const bool over = session.bytes_out > limits_.push_budget_bytes_max;
  if (!session.behind && over) {
    CHASQUI_MARK("session_lags");
    session.behind = true;
    session.progress_at = now.mono;
    behind_.insert({now.mono, session.id});
    out.push_back(Note{NoteKind::SessionBehind, {}, session.id, session.bytes_out, 0});
    // Answers go on being made for what was asked; so nothing more may be asked until it has drained.
    if (session.reading) {
      session.reading = false;
      out.push_back(SessionRead{session.id, false});
    }
  }
  if (!out.empty()) {
    auto* last = std::get_if<SessionSend>(&out.back());
    if (last != nullptr && last->session == session.id &&
        last->bytes.size() + bytes.size() < limits_.websocket_message_bytes_max / 2) {
      last->bytes += bytes;
      return;
    }
  }
  out.push_back(SessionSend{session.id, std::move(bytes)});
}

void Gateway::writable(Now now, const SessionWritable& input, Outputs& out) {
  Session* session = find(input.session);
  if (session == nullptr) return;
  session->bytes_out -= std::min(session->bytes_out, input.bytes);
  if (!session->behind) return;
  behind_.erase({session->progress_at, session->id});
  if (session->bytes_out > limits_.push_budget_bytes_max / 4) {
    session->progress_at = now.mono;
    behind_.insert({now.mono, session->id});
    return;
  }
  session->behind = false;
  for (const ShardId source : std::exchange(session->stale_sources, {})) mark_stale(*session, source);

  out.push_back(Note{NoteKind::SessionCaughtUp, {}, session->id, session->missed.size(), 0});
  if (!session->reading && session->unanswered <= limits_.session_unanswered_max / 2) {
    session->reading = true;
    out.push_back(SessionRead{session->id, true});
  }
  if (session->state == Session::State::Live) tell_missed(now, *session, out);
}

void Gateway::tell_missed(Now now, Session& session, Outputs& out) {
  CHASQUI_ASSERT(session.state == Session::State::Live, "heads follow the answer to Hello");
  // It goes first, because it decides whether the missed messages alert.
  if (!session.unsent_quiet.empty()) send(now, session, std::exchange(session.unsent_quiet, {}), out);
  if (std::exchange(session.is_settings_version_unsent, false)) {
    client::ServerFrame frame;
    frame.mutable_settings_update()->set_version(session.settings_version);
    send(now, session, encode(frame), out);
  }
  while (!session.missed.empty() && !session.behind) {
    CHASQUI_MARK("head_told");
    const auto first = session.missed.begin();
    if (const auto later = session.recounted.find(first->first); later != session.recounted.end()) {
      first->second.merge(later->second);
      session.recounted.erase(later);
      --missed_;
    }
    const Session::Missed& what = first->second;
    client::ServerFrame frame;
    client::Head& head = *frame.mutable_head();
    head.set_conversation(first->first.str());
    head.set_seq(what.marks.head);
    head.set_version(what.version.value());
    head.set_hides(what.standing.hides);
    head.set_read(what.marks.read);
    put_counts(what.marks.counts, head);
    if (what.standing.gate) {
      head.set_gate(*what.standing.gate);
      head.set_is_invitation(what.standing.is_invitation);
    }
    session.pushed.note(first->first, Seq(what.marks.head), what.standing, beside_events(what.marks));
    session.missed.erase(first);
    --missed_;
    send(now, session, encode(frame), out);
  }
}

bool Gateway::miss(Session& session, const ConversationId& conversation, const Session::Missed& what, Outputs& out) {
  if (session.missed.size() >= Session::missed_max && !session.missed.contains(conversation)) {
    end(session.id, client::GoAway::TOO_SLOW, "this session has missed too many updates: reconnect", out);
    return false;
  }
  const auto [entry, fresh] = session.missed.try_emplace(conversation);
  if (fresh) ++missed_;
  entry->second.merge(what);
  return true;
}

void Gateway::measure_delivery(Now now, std::string_view event) {
  client::Event parsed;
  if (!parsed.ParseFromArray(event.data(), static_cast<int>(event.size())) || parsed.time_ms() == 0) return;
  delivered_.add(milliseconds(std::max<std::int64_t>(0, now.wall.ms - parsed.time_ms())));
}

namespace {

// A confined guest sees only the presence of fellow members. Its next Watch restores what another group still allows.
void unwatch_departed(Session& session, std::string_view serialized) {
  if (session.watched.empty() && session.to_watch.empty()) return;
  client::Event event;
  if (!event.ParseFromString(std::string(serialized)) || !event.has_change()) return;
  const client::GroupChange& change = event.change();
  const UserId departed(change.has_leave() ? event.sender() : change.remove().user());
  const auto is_lost = [&](UserId user) {
    return user == departed || departed == session.user || change.has_delete_group();
  };
  std::erase_if(session.watched, is_lost);
  std::erase_if(session.to_watch, is_lost);
}

}  // namespace

void Gateway::push(Now now, std::span<const UserId> users, const ConversationId& conversation, Seq seq,
                   std::string_view event, Outputs& out, WallTime applied_at) {
  absl::InlinedVector<SessionId, 8> ids;  // miss() may end one of them
  for (const UserId user : users) {
    if (event.empty()) {
      head_moved(now, user, conversation, {{seq.value(), 0, {}}, Version(), {}}, false, out);
      continue;
    }
    const std::vector<SessionId>* of_user = by_user_.find(user);
    if (of_user != nullptr) ids.insert(ids.end(), of_user->begin(), of_user->end());
  }
  if (applied_at.ms > 0) {
    // The two times are from different clocks.
    delivery_stage_.add(milliseconds(now.wall.ms - std::clamp(applied_at.ms, now.wall.ms - 60'000, now.wall.ms)));
  }
  const Author author = author_of(event);
  for (const SessionId id : ids) {
    Session& session = *find(id);
    if (session.confined_to) unwatch_departed(session, event);
    // The sending device itself gets an Accepted.
    if (author.user == session.user && author.device != session.device)
      await_receipts_of_push(now, session, conversation, seq);
    if (session.behind || session.state != Session::State::Live || CHASQUI_MAYBE("push_missed")) {
      CHASQUI_MARK("push_missed");
      miss(session, conversation, {{seq.value(), 0, {}}, Version(), {}}, out);
      continue;
    }
    const std::string& bytes = push_frames_.of(conversation, seq, event);
    if (id == ids.front() && pushes_++ % 16 == 0) measure_delivery(now, event);
    session.pushed.note(conversation, seq);
    send(now, session, bytes, out);
  }
}

void Gateway::head_moved(Now now, UserId user, const ConversationId& conversation, const Session::Missed& what,
                         bool whole, Outputs& out) {
  const std::vector<SessionId>* of_user = by_user_.find(user);
  if (of_user == nullptr) return;
  const std::vector<SessionId> ids = *of_user;
  for (const SessionId id : ids) {
    Session& session = *find(id);
    session.heard = std::max(session.heard, what.version);
    if (whole) session.count_as_told();
    if (what.standing.gate == client::BLOCKED && !conversation.is_group()) {
      watches_no_more(id, user == conversation.lower() ? conversation.higher() : conversation.lower());
    }
    if (session.pushed.covers(conversation, Seq(what.marks.head), what.standing, session.is_paging)) {
      const bool is_more = what.beside_events || session.is_paging;
      if (is_more && !session.pushed.covers(conversation, beside_events(what.marks))) {
        recount_later(now, session, conversation, what);
      }
      continue;
    }
    if (!miss(session, conversation, what, out)) continue;
    if (session.state == Session::State::Live && !session.behind) tell_missed(now, session, out);
  }
}

void Gateway::receipt(Now now, UserId to, const client::Receipt& receipt, Outputs& out) {
  const std::vector<SessionId>* of_user = by_user_.find(to);
  if (of_user == nullptr) return;
  for (const SessionId id : *of_user) {
    Session& session = *find(id);
    if (session.state != Session::State::Live) continue;  // A device requests the watermarks after Hello.
    if (session.behind) {
      mark_gap(now, session, receipt.conversation());
      continue;
    }
    client::ServerFrame& frame = receipt_frame_;
    *frame.mutable_receipt() = receipt;
    if (session.reads_private && UserId(receipt.user()) != to) frame.mutable_receipt()->set_read_seq(0);
    note_receipts(session, frame);
    send(now, session, encode(frame), out);
  }
}

void Gateway::ephemeral(Now now, const std::vector<SessionId>& sessions, const client::ServerFrame& frame,
                        Outputs& out) {
  std::string bytes;
  for (const SessionId id : sessions) {
    Session* session = find(id);
    if (session == nullptr || session->state != Session::State::Live) continue;
    if (session->watched_until <= now.mono) continue;  // A refresh has extended the watch at the leader.
    if (session->behind) {
      for (const client::Presence& presence : frame.presences().presences())
        mark_stale(*session, shard_of(UserId(presence.user()), shards_));
      continue;
    }
    if (!is_of_watched(*session, frame)) {
      CHASQUI_MARK("ephemeral_unwanted");
      continue;
    }
    if (bytes.empty()) bytes = encode(frame);
    send(now, *session, bytes, out);
  }
}

void Gateway::relay(Now now, std::span<const UserId> to, DeviceId only, const client::ServerFrame& frame,
                    Outputs& out) {
  CHASQUI_ASSERT(frame.has_partial_text() || frame.has_call_signal(), "no other frame may be dropped like this");
  const std::string bytes = encode(frame);
  for (const UserId user : to) {
    const std::vector<SessionId>* of_user = by_user_.find(user);
    if (of_user == nullptr) continue;
    for (const SessionId id : *of_user) {
      Session& session = *find(id);
      if (only && session.device != only) continue;
      const bool has_room = session.bytes_out + bytes.size() <= limits_.push_budget_bytes_max / 4;
      if (session.state == Session::State::Live && !session.behind && has_room) send(now, session, bytes, out);
    }
  }
}

void Gateway::wants_to_watch(SessionId id, const std::vector<UserId>& users) {
  Session* session = find(id);
  if (session == nullptr) return;
  CHASQUI_ASSERT(std::ranges::is_sorted(users), "the users to watch come in order");
  std::vector<UserId> still;
  std::set_intersection(users.begin(), users.end(), session->watched.begin(), session->watched.end(),
                        std::back_inserter(still));
  session->to_watch.clear();
  std::set_difference(users.begin(), users.end(), still.begin(), still.end(), std::back_inserter(session->to_watch));
  session->watched = std::move(still);
}

void Gateway::may_watch(SessionId id, UserId user) {
  Session* session = find(id);
  if (session == nullptr || std::erase(session->to_watch, user) == 0) return;
  session->watched.insert(std::lower_bound(session->watched.begin(), session->watched.end(), user), user);
}

void Gateway::watches_no_more(SessionId id, UserId user) {
  Session* session = find(id);
  if (session == nullptr) return;
  std::erase(session->watched, user);
  std::erase(session->to_watch, user);
}

bool Gateway::is_watched(SessionId id, UserId user) {
  const Session* session = find(id);
  return session != nullptr && std::binary_search(session->watched.begin(), session->watched.end(), user);
}

void Gateway::device_gone(UserId user, DeviceId device, Outputs& out) {
  const std::vector<SessionId>* of_user = by_user_.find(user);
  if (of_user == nullptr) return;
  const std::vector<SessionId> ids = *of_user;
  for (const SessionId id : ids) {
    const Session& session = *find(id);
    if (session.device != device) continue;
    // A guest's login may only have made room for another, and REVOKED would erase its data. Its next Hello says which.
    const bool may_be_evicted = session.kind == AccountKind::Embedded && !session.is_leaving;
    end(id, may_be_evicted ? client::GoAway::SHUTTING_DOWN : client::GoAway::REVOKED, "this device is logged out", out);
  }
}

void Gateway::caught_up(ShardId shard) {
  const auto found = by_shard_.find(shard);
  if (found == by_shard_.end()) return;
  for (const SessionId id : found->second) {
    find(id)->count_as_told();
  }
}

void Gateway::replaced(UserId user, SessionId session, Outputs& out) {
  if (belongs(session, user))
    end(session, client::GoAway::SESSION_REPLACED, "this device has opened a newer session", out);
}

bool Gateway::belongs(SessionId id, UserId user) const {
  const std::unique_ptr<Session>* session = sessions_.find(id);
  return session != nullptr && (*session)->user == user && (*session)->state != Session::State::Opened;
}

std::vector<Gateway::OfShard> Gateway::of_shard(ShardId shard) {
  std::vector<OfShard> sessions;
  const auto found = by_shard_.find(shard);
  if (found == by_shard_.end()) return sessions;
  for (const SessionId id : found->second) {
    Session& session = *find(id);
    // One whose Hello is not answered yet is told by that answer, and by greet(), what it lacks.
    const bool is_live = session.state == Session::State::Live;
    if (session.state == Session::State::Greeting) session.registered_unanswered = true;
    const Version told = is_live ? session.version : Version(~std::uint64_t{0});
    sessions.push_back({id, session.user, session.device, session.generation, told});
  }
  return sessions;
}

// --------------------------------------------------------------------------------------------------------- time

void Gateway::drain(Now now, std::uint64_t spread_draw, bool are_others, Outputs& out) {
  if (draining_) return;
  draining_ = true;
  out.push_back(Note{NoteKind::Draining, {}, {}, sessions_.size(), 0});
  // Spread over drain_ms, so that the next node does not meet all of them at once. Whoever has another node to go to is
  // served here until its turn comes; else nobody is, and each is told another delay.
  leaving_is_told_ = !are_others;
  const std::size_t steps = std::max<std::size_t>(1, all_.size());
  const std::uint64_t step_ns = limits_.drain_ms * 1'000'000 / steps;
  std::uint64_t number = 0;
  for (const SessionId id : all_) {
    if (!are_others) {
      client::ServerFrame frame;
      frame.mutable_go_away()->set_reason(client::GoAway::SHUTTING_DOWN);
      frame.mutable_go_away()->set_message(about_to_stop);
      frame.mutable_go_away()->set_after_ms(
          static_cast<std::uint32_t>((spread_draw + number * 7919) % (limits_.drain_ms + 1)));
      send(now, *find(id), encode(frame), out);
    }
    leaving_.insert({now.mono + Duration{static_cast<std::int64_t>(number * step_ns)}, id});
    ++number;
  }
}

void Gateway::close_all(const std::string& reason, Outputs& out) {
  while (!all_.empty()) {
    const SessionId id = *all_.begin();
    out.push_back(SessionClose{id, close_going_away, reason});
    forget(id);
  }
}

void Gateway::tick(Now now, Outputs& out) {
  while (!leaving_.empty() && leaving_.begin()->first <= now.mono) {
    const SessionId id = leaving_.begin()->second;
    leaving_.erase(leaving_.begin());
    if (find(id) == nullptr) continue;
    if (!leaving_is_told_) {
      end(id, client::GoAway::SHUTTING_DOWN, about_to_stop, out);
      continue;
    }
    out.push_back(SessionClose{id, close_going_away, about_to_stop});
    forget(id);
  }
  const Duration hello_timeout = milliseconds(static_cast<std::int64_t>(limits_.hello_timeout_ms));
  while (!not_logged_in_.empty() && not_logged_in_.begin()->first + hello_timeout <= now.mono) {
    const SessionId id = not_logged_in_.begin()->second;
    out.push_back(SessionClose{id, close_policy, "timed out waiting for Hello"});
    forget(id);
  }
  while (!expiring_.empty() && expiring_.begin()->first <= now.mono) {
    // REVOKED would make the client erase its data. It reconnects instead, and its Hello is refused.
    end(expiring_.begin()->second, client::GoAway::SHUTTING_DOWN, "this login has expired", out);
  }
  recount_due(now, out);
  const Duration behind_most = milliseconds(static_cast<std::int64_t>(limits_.session_behind_ms_max));
  while (!behind_.empty() && behind_.begin()->first + behind_most <= now.mono) {
    end(behind_.begin()->second, client::GoAway::TOO_SLOW, "the client is reading too slowly: reconnect", out);
  }
}

MonoTime Gateway::next_deadline() const {
  MonoTime next = MonoTime::never();
  if (!leaving_.empty()) next = leaving_.begin()->first;
  if (!expiring_.empty()) next = earlier(next, expiring_.begin()->first);
  if (!not_logged_in_.empty()) {
    next = earlier(next,
                   not_logged_in_.begin()->first + milliseconds(static_cast<std::int64_t>(limits_.hello_timeout_ms)));
  }
  if (!behind_.empty()) {
    next =
        earlier(next, behind_.begin()->first + milliseconds(static_cast<std::int64_t>(limits_.session_behind_ms_max)));
  }
  return next;
}

}  // namespace chasqui::gateway
