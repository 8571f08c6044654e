// What the server says, and what follows from it. Nothing here is trusted: a malformed frame ends the connection.
//
// Over 400 lines because each kind of answer and of error has its case here.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/points.h"
#include "core/client/client_impl.h"
#include "core/client/refusals.h"
#include "google/protobuf/io/coded_stream.h"

namespace chasqui::client {
namespace {

constexpr std::size_t server_message_bytes_max = 1024 * 1024;  // four times what the protocol allows
constexpr int nesting_max = 32;
constexpr std::size_t error_bytes_max = 512;
constexpr Duration push_grace = seconds(1);  // that the push of an own message may come after its acceptance
constexpr Duration cutoff_again = seconds(900);

bool parse(std::string_view bytes, ServerMessage& message) {
  if (bytes.size() > server_message_bytes_max) return false;
  google::protobuf::io::CodedInputStream stream(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                                static_cast<int>(bytes.size()));
  stream.SetRecursionLimit(nesting_max);
  return message.ParseFromCodedStream(&stream) && stream.ConsumedEntireMessage();
}

// The server has recognized the token, so guessing at a renewed device would only replace the reason of the refusal.
bool is_token_known(const Error& error) {
  const ErrorDetails::Reason reason = error.details().reason();
  return reason == ErrorDetails::TOTP_SETUP_REQUIRED || reason == ErrorDetails::LINK_INVALID ||
         reason == ErrorDetails::LOGIN_EXPIRED;
}

}  // namespace

absl::Status to_status(const Error& error) {
  const bool known = Code_IsValid(error.code()) && error.code() != OK;
  return {known ? static_cast<absl::StatusCode>(error.code()) : absl::StatusCode::kUnknown,
          error.message().substr(0, error_bytes_max)};
}

void ClientImpl::received(Now now, std::string_view server_message, Outputs& out) {
  if (!link_.is_up()) return pump(now, out);  // of a connection that was given up
  link_.on_heard(now.mono);
  own_wall_ = now.wall;
  ServerMessage message;
  if (!parse(server_message, message)) {
    misunderstood(now.mono, out);
    return pump(now, out);
  }
  for (const ServerFrame& frame : message.frames()) {
    const bool is_valid = on_frame(now.mono, frame, out);
    if (inbox_.take_divergence()) resync(now.mono, out);
    if (!is_valid && link_.is_up()) misunderstood(now.mono, out);
    if (!link_.is_up()) break;
  }
  pump(now, out);
}

bool ClientImpl::on_frame(MonoTime now, const ServerFrame& frame, Outputs& out) {
  if (frame.body_case() == ServerFrame::kGoAway) {
    on_go_away(now, frame.go_away(), out);
    return true;
  }
  // A mark's confirmation is told by its conversation: an Ack is repeated until then, so its id says nothing.
  if (frame.body_case() == ServerFrame::kAcked) {
    const std::optional<ConversationId> conversation = ConversationId::parse(frame.acked().conversation());
    if (!conversation) return false;
    unserved_since_ = MonoTime::never();
    if (acks_.on_confirmed(*conversation, Seq(frame.acked().delivered_seq()), Seq(frame.acked().read_seq()))) {
      marks_dirty_.insert(*conversation);
    }
    return true;
  }
  if (frame.body_case() == ServerFrame::kPush || frame.body_case() == ServerFrame::kHead ||
      frame.body_case() == ServerFrame::kReceipt || frame.body_case() == ServerFrame::kGroupReceipts ||
      frame.body_case() == ServerFrame::kTyping || frame.body_case() == ServerFrame::kPartialText ||
      (frame.body_case() == ServerFrame::kPresences && frame.request_id() == 0)) {
    return !is_connected() || on_unasked(now, frame, out);  // before Hello is answered: it comes again by sync
  }
  if (frame.body_case() == ServerFrame::kCallSignal) {
    const std::optional<ConversationId> conversation = ConversationId::parse(frame.call_signal().conversation());
    if (conversation && config_.takes_calls) phone_.on_signal(call_context(now), *conversation, frame.call_signal());
    return conversation.has_value();
  }
  if (frame.body_case() == ServerFrame::kQuiet) {
    if (is_connected() && frame.quiet().version() > quiet_.version()) on_quiet(frame.quiet(), out);
    return true;
  }
  if (frame.has_settings_update() && frame.request_id() == 0) {
    if (is_connected()) settings_.on_update(frame.settings_update(), out);
    return true;
  }
  if (frame.body_case() == ServerFrame::BODY_NOT_SET) return true;  // of a later protocol
  const std::optional<Request> request = requests_.take(frame.request_id());
  if (!request) return true;  // answers what we no longer ask
  if (request->asked != Asked::Ping) {
    const Code code = frame.error().code();
    const bool is_served = !frame.has_error() || (code != UNAVAILABLE && code != ABORTED);
    unserved_since_ = is_served ? MonoTime::never() : std::min(unserved_since_, now);
  }
  if (frame.body_case() == ServerFrame::kError) return on_error(now, *request, frame.error(), out);
  return on_answer(now, *request, frame, out);
}

bool ClientImpl::on_unasked(MonoTime now, const ServerFrame& frame, Outputs& out) {
  if (frame.body_case() == ServerFrame::kReceipt) return on_receipt(frame.receipt(), out);
  if (frame.body_case() == ServerFrame::kGroupReceipts) return on_group_receipts(frame.group_receipts(), out);
  if (frame.body_case() == ServerFrame::kTyping) return on_typing(frame.typing(), out);
  if (frame.body_case() == ServerFrame::kPartialText) return on_partial_text(now, frame.partial_text(), out);
  if (frame.body_case() == ServerFrame::kPresences) {
    for (const Presence& presence : frame.presences().presences()) out.happenings.emplace_back(PresenceHeard{presence});
    return true;
  }
  const bool is_push = frame.body_case() == ServerFrame::kPush;
  const std::optional<ConversationId> conversation =
      ConversationId::parse(is_push ? frame.push().conversation() : frame.head().conversation());
  if (!conversation) return false;
  if (CHASQUI_CANARY("ack_before_store") && is_push) {
    acks_.on_taken(*conversation, Seq(frame.push().event().seq()), now);
  }
  (void)now;
  if (is_push) {
    clock_.on_log_time({now, own_wall_}, frame.push().event().time_ms());
    const bool is_repeated = Seq(frame.push().event().seq()) <= inbox_.taken(*conversation);
    if (!inbox_.on_event(*conversation, frame.push().event()).ok()) return false;
    inbox_.prefer(*conversation);
    count(*conversation, frame.push().event(), is_repeated, out);
    return true;
  }
  inbox_.note_head(*conversation, Seq(frame.head().seq()));
  hidden_.note(*conversation, frame.head().hides());
  if (auto moved = unread_.merge(*conversation, counts_of(frame.head()))) out.happenings.emplace_back(*moved);
  if (auto record = unread_.take_unrecorded_read(*conversation)) journal_.write(*record);
  on_own_read(*conversation, Seq(frame.head().read()), out);
  if (frame.head().has_gate()) {
    note_gate(*conversation, {frame.head().gate(), frame.head().is_invitation()}, Version(frame.head().version()), out);
  }
  return true;
}

bool ClientImpl::on_answer(MonoTime now, const Request& request, const ServerFrame& frame, Outputs& out) {
  // The server does not push what a response has contained, even if it was the application that asked.
  if (frame.has_marks()) on_passive(frame.marks(), out);
  for (const Receipt& receipt : frame.marks().receipts()) {
    if (!on_receipt(receipt, out)) return false;
  }
  for (const ReceiptCounts& counts : frame.marks().counts()) {
    if (!on_counted(counts, counts.conversation(), out)) return false;
  }
  switch (request.asked) {
    case Asked::Hello: return frame.has_hello() && on_hello(now, frame.hello(), out);
    case Asked::Send: return frame.has_accepted() && on_accepted(now, request, frame.accepted(), out);
    case Asked::Sync: {
      if (!frame.has_sync()) return false;
      const absl::StatusOr<std::vector<Known>> known = sync_.on_page(frame.sync());
      if (known.ok()) follow(*known, out);
      return known.ok();
    }
    case Asked::Fetch: {
      if (!frame.has_history() || frame.history().conversation() != request.conversation.str()) return false;
      note_own_events(request.conversation, frame.history());
      const Seq before = inbox_.taken(request.conversation);
      const bool ok = inbox_.on_page(request.conversation, frame.history(), now).ok();
      report_skips(out);
      on_position_checked(request.conversation, before, out);
      progress(request.conversation);
      return ok;
    }
    case Asked::Backfill:
      return frame.history().conversation() == request.conversation.str() &&
             on_backfill_page(now, frame.history(), out);
    case Asked::Probe:
      if (frame.has_history()) inbox_.on_probe(request.conversation, frame.history());
      return frame.has_history();
    case Asked::CallCheck:
      phone_.on_page(call_context(now), request.conversation, frame.history());
      return frame.has_history();
    case Asked::Settings: return settings_.on_response(frame, out);
    case Asked::Search: return frame.has_history() && on_search_page(request, frame.history(), out);
    case Asked::Marks: return frame.has_marks();
    case Asked::MarksOf:
      if (!frame.has_marks()) return false;
      out.happenings.emplace_back(MarksDone{request.call, absl::OkStatus(), frame.marks()});
      return true;
    case Asked::Lookup:
      if (!frame.has_profile()) return false;
      if (const std::string& picture = frame.profile().picture();
          !picture.empty() && view(blake2b_256(picture)) != frame.profile().picture_hash()) {
        refuse({request.call, request.asked, {}, {}},
               absl::DataLossError("the downloaded picture does not match its hash: try again"), out);
        return true;
      }
      out.happenings.emplace_back(LookupDone{request.call, absl::OkStatus(), frame.profile()});
      return true;
    case Asked::History: {
      if (!frame.has_history() || frame.history().conversation() != request.conversation.str()) return false;
      HistoryDone done{request.call, absl::OkStatus(), frame.history()};
      for (Event& event : *done.page.mutable_events()) {
        if (!check_event(event).ok()) return false;
        (void)expire_copy(event, clock_.at({now, own_wall_}));  // the server erases soon after, not at once
      }
      out.happenings.emplace_back(std::move(done));
      return true;
    }
    case Asked::Describe: {
      if (!frame.has_group() || frame.group().conversation() != request.conversation.str()) return false;
      on_passive(frame.group(), out);
      out.happenings.emplace_back(GroupDescribed{request.call, absl::OkStatus(), frame.group()});
      return true;
    }
    case Asked::Generic:
      if (frame.has_pong()) on_cutoff(now, frame.pong().erase_before_ms(), out);  // of an Attention
      out.responses.push_back({request.call, absl::OkStatus(), frame});
      return true;
    case Asked::Ping:
      if (frame.has_pong()) on_cutoff(now, frame.pong().erase_before_ms(), out);
      return frame.has_pong();
    case Asked::Hide: {
      bool is_news = false;
      if (!frame.has_hidden() || !hidden_.on_answer(request.conversation, frame.hidden(), is_news)) return false;
      if (is_news) out.happenings.emplace_back(HiddenMoved{request.conversation});
      out.happenings.emplace_back(HiddenSaid{request.conversation});
      hidden_.take_changes(out.chat_changes);
      return true;
    }
    case Asked::Watch:
      for (const Presence& presence : frame.presences().presences()) {
        out.happenings.emplace_back(PresenceHeard{presence});
      }
      return frame.has_presences();
    case Asked::Privacy:
      if (!frame.has_privacy_set()) return false;
      out.happenings.emplace_back(PrivacyDone{request.call, absl::OkStatus(), frame.privacy_set()});
      return true;
    case Asked::SetProfile:
      if (!frame.has_profile_set()) return false;
      out.happenings.emplace_back(ProfileDone{request.call, absl::OkStatus(), frame.profile_set()});
      return true;
    case Asked::Devices:
      if (!frame.has_devices()) return false;
      out.happenings.emplace_back(DevicesDone{request.call, absl::OkStatus(), frame.devices()});
      return true;
    case Asked::ChangeDevice:
      if (!frame.has_device_named() && !frame.has_device_ended() && !frame.has_device_added()) return false;
      out.happenings.emplace_back(DeviceDone{request.call, absl::OkStatus(), DeviceId(frame.device_added().device())});
      return true;
    case Asked::SetGate:
      if (!frame.has_gate_set()) return false;
      out.happenings.emplace_back(GateDone{request.call, absl::OkStatus(), frame.gate_set()});
      return true;
    case Asked::Receipts:
      if (!frame.has_receipts_of() || frame.receipts_of().conversation() != request.conversation.str()) return false;
      out.happenings.emplace_back(ReceiptsDone{request.call, absl::OkStatus(), frame.receipts_of()});
      return true;
    case Asked::Renew:
      if (!frame.has_device_renewed()) return false;
      lose(now, Duration{}, false, true, out);
      if (!identity_.on_renewed(DeviceId(frame.device_renewed().device()))) return false;
      link_.hold();  // the new id is journaled before it is used
      return true;
    case Asked::Logout:
      if (!frame.has_logged_out()) return false;
      end(now, GoAway::REVOKED, "logged out", out);
      return true;
  }
  return false;
}

bool ClientImpl::on_hello(MonoTime now, const HelloAnswer& hello, Outputs& out) {
  clock_.on_time({now, own_wall_}, hello.time_ms());
  clock_.on_log_time({now, own_wall_}, hello.unconfirmed_time_ms());
  sync_.note_clock(clock_.ahead_ms());
  epoch_ = HistoryEpoch(hello.history_epoch());
  // A corrected server clock can look like a rollback, so only the hash chains decide whether state is discarded.
  absl::StatusOr<SyncRun::Started> started = sync_.on_hello(epoch_, hello.sync(), hello.is_rolled_back());
  if (!started.ok()) return false;
  link_.on_greeted(now);
  refusals_.clear();
  const std::uint64_t ping_interval_ms = config_.is_quiet ? hello.ping_interval_ms() : 0;
  link_.set_ping_interval(ping_interval_ms);
  // A deferred response arrives with the next Pong at the latest.
  const Duration pong_wait{link_.ping_interval().ns + config_.request_timeout.ns};
  acks_.accept_deferred_responses(ping_interval_ms == 0 ? Duration() : pong_wait);
  identity_.on_greeted();
  out.happenings.emplace_back(Connected{epoch_});
  on_cutoff(now, hello.erase_before_ms(), out);
  on_quiet(hello.quiet(), out);  // even a lower version, because the server may have been restored
  settings_.on_hello(hello.is_link() ? 0 : hello.settings_version(), out);
  if (started->restored) {
    inbox_.verify_all(sync_.epoch());
    backfill_.abandon_page();
    forget_server_state();
    hidden_.on_history_restored();
    hidden_.take_changes(out.chat_changes);
  }
  watching_.on_connected(now);
  gates_.on_connected();
  phone_.on_connected(now);
  follow(started->known, out);
  probe_history(now, started->known, hello.is_rolled_back());
  inbox_.on_connected();
  for (const auto& [conversation, seq] : inbox_.waiting_of(identity_.credentials().user)) {
    receipts_.on_late_event(conversation, seq);
  }
  acks_.on_connected(now);
  for (const auto& [conversation, ranges] : gaps_.all()) ask_for_watermark(conversation);
  marks_at_ = marks_again_at_ = now;
  return true;
}

void ClientImpl::on_cutoff(MonoTime now, std::int64_t erase_before_ms, Outputs& out) {
  cutoff_due_ = now + cutoff_again;
  if (erase_before_ms == cutoff_.ms) return;
  cutoff_ = {erase_before_ms};
  out.erase_before = cutoff_;
}

void ClientImpl::on_quiet(const Quiet& quiet, Outputs& out) {
  if (quiet.SerializeAsString() == quiet_.SerializeAsString()) return;
  quiet_ = quiet;
  out.quiet = quiet;
  JournalRecord record;
  *record.mutable_quiet() = quiet;
  journal_.write(record);
}

// What the index says: heads to be reached, and what this user has read elsewhere.
void ClientImpl::follow(const std::vector<Known>& known, Outputs& out) {
  // One conversation may come twice, with an older head first.
  for (const Known& entry : known) inbox_.note_head(entry.conversation, entry.head);
  for (const Known& entry : known) {
    hidden_.note(entry.conversation, entry.hides);
    if (entry.version) note_gate(entry.conversation, {entry.gate, entry.is_invitation}, entry.version, out);
    progress(entry.conversation);
    if (auto moved = unread_.merge(entry.conversation, entry.counts)) out.happenings.emplace_back(*moved);
    // Whether it was heard before or not: a Head is not journaled, and the version about to be is that of this page.
    if (auto record = unread_.take_unrecorded(entry.conversation)) journal_.write(*record);
    on_own_read(entry.conversation, entry.read, out);
    if (config_.recent_events != 0 && entry.version) acks_.on_indexed(entry.conversation, entry.read);
  }
}

void ClientImpl::progress(const ConversationId& conversation) {
  if (inbox_.is_verifying(conversation)) return;  // its position may still fall below the announced head
  sync_.on_progress(conversation, inbox_.taken(conversation), inbox_.head(conversation));
}

// ----------------------------------------------------------------------------------------------------------- sends

bool ClientImpl::on_accepted(MonoTime now, const Request& request, const Accepted& answer, Outputs& out) {
  const OutboxSeq number = outbox_.in_flight_number(request.conversation, request.ticket);
  CHASQUI_ASSERT(number != OutboxSeq(), "a send without an answer is in flight");
  if (answer.conversation() != request.conversation.str() || answer.outbox_seq() != number.value() ||
      answer.seq() == 0) {
    return false;
  }
  if (!answer.again()) clock_.on_unconfirmed_time({now, own_wall_}, answer.time_ms());
  outbox_.on_accepted(request.conversation, request.ticket, Seq(answer.seq()), answer.again(),
                      OutboxSeq(answer.next_outbox_seq()));
  identity_.on_send_accepted();
  inbox_.expect_head(request.conversation, Seq(answer.seq()), now + push_grace);
  if (answer.again() && !CHASQUI_CANARY("ticks_of_repeated_unasked")) {
    receipts_.on_late_event(request.conversation, Seq(answer.seq()));
  }
  accepted(request.conversation, request.ticket, Seq(answer.seq()), {answer.time_ms()}, out,
           answer.recipient_is_suspended());
  return true;
}

void ClientImpl::accepted(const ConversationId& conversation, OutboxSeq ticket, Seq seq, LogTime time, Outputs& out,
                          bool recipient_is_suspended) {
  if (receipts_.on_own_event(conversation, seq)) marks_dirty_.insert(conversation);
  inbox_.note_own(conversation, seq);
  out.happenings.emplace_back(SendAccepted{conversation, ticket, seq, time, recipient_is_suspended});
}

void ClientImpl::on_send_error(MonoTime now, const Request& request, const Error& error, Outputs& out) {
  absl::Status status = to_status(error);
  // Older servers send no details.
  const bool needs_wording =
      error.details().reason() == ErrorDetails::SEND_REJECTED || is_for_programs(error.message());
  if (!is_retryable(error.code()) && needs_wording) {  // asked before it is gone
    const Payload payload = unsent_payload(request.conversation, request.ticket);
    const std::string words =
        payload.has_about() ? refusal_words(error.code(), payload.about()) : "the server does not accept this message";
    status = {status.code(), words};
  }
  if (error.code() == ABORTED) identity_.on_sends_lost(now);
  switch (outbox_.on_error(request.conversation, request.ticket, error, now)) {
    case SendVerdict::Again: return;
    case SendVerdict::Refused:
      out.happenings.emplace_back(SendRefused{request.conversation, request.ticket, std::move(status),
                                              error.details().reason() == ErrorDetails::ACCOUNT_DELETED,
                                              error.details().reason()});
      return;
    case SendVerdict::Renew: identity_.begin_renewal(now); return;
  }
}

bool ClientImpl::on_search_page(const Request& request, const HistoryPage& page, Outputs& out) {
  if (page.conversation() != request.conversation.str()) return false;
  const absl::StatusOr<std::vector<Identity::Found>> all = identity_.on_search_page(request.conversation, page);
  if (!all.ok()) return false;
  for (const Identity::Found& found : *all) {
    if (found.seq != Seq()) {
      accepted(request.conversation, found.ticket, found.seq, found.time, out);
      continue;
    }
    const char* why =
        found.is_untraceable
            ? "this message may have been sent already, but that part of the history has expired: send it again if you "
              "still need it"
            : "the server rejected this message but accepted later ones: send it again if you still need it";
    out.happenings.emplace_back(SendRefused{request.conversation, found.ticket, absl::FailedPreconditionError(why)});
  }
  report_doubted_upload(request.conversation);
  return true;
}

// ---------------------------------------------------------------------------------------------------------- errors

bool ClientImpl::on_error(MonoTime now, const Request& request, const Error& error, Outputs& out) {
  const Duration advised = milliseconds(std::min<std::int64_t>(error.retry_after_ms(), 3'600'000));
  switch (request.asked) {
    case Asked::Hello:
      if (error.code() == UNAUTHENTICATED && error.device() == 0 &&
          error.details().reason() == ErrorDetails::UNSPECIFIED && !CHASQUI_CANARY("first_refusal_believed")) {
        if (const LoginRefusals::Verdict verdict = refusals_.add(now); verdict != LoginRefusals::Verdict::Believe) {
          if (verdict == LoginRefusals::Verdict::AskSoon) link_.on_refused();
          lose(now, advised, false, true, out);
          if (verdict == LoginRefusals::Verdict::AskSoon) link_.hurry(now + LoginRefusals::pause);
          return true;
        }
      }
      if (error.code() == UNAUTHENTICATED) link_.on_refused();
      if (error.code() == UNAUTHENTICATED &&
          (is_token_known(error) || !identity_.on_unauthenticated(DeviceId(error.device())))) {
        end(now, GoAway::REVOKED, error.message().substr(0, error_bytes_max), out);
        auto& ended = std::get<Ended>(out.happenings.back());
        ended.refusal = error.details().reason();
        ended.is_unknown_device = ended.refusal != ErrorDetails::DEVICE_REVOKED;
      } else {
        lose(now, advised, !is_retryable(error.code()), true, out);
      }
      return true;
    case Asked::Send: on_send_error(now, request, error, out); return true;
    case Asked::Sync: sync_.on_error(retry_time(now, error)); return true;
    case Asked::Fetch: {
      const Seq before = inbox_.taken(request.conversation);
      inbox_.on_fetch_error(request.conversation, error, now);
      on_position_checked(request.conversation, before, out);
      progress(request.conversation);
      return true;
    }
    case Asked::Backfill:
      // A group that was erased, or that has forgotten a former member, has nothing left to read.
      if (error.code() == PERMISSION_DENIED || error.code() == NOT_FOUND) return on_backfill_page(now, {}, out);
      backfill_.on_error(error, now);
      return true;
    case Asked::Probe:
      if (error.code() == PERMISSION_DENIED || error.code() == NOT_FOUND)
        inbox_.on_probe(request.conversation, HistoryPage());
      return true;
    case Asked::Search:
      identity_.on_search_error(request.conversation, error, retry_time(now, error));
      report_doubted_upload(request.conversation);
      return true;
    case Asked::Marks:
      if (is_retryable(error.code())) {
        receipts_.ask_again(request.conversations);
        marks_at_ = retry_time(now, error);
      }
      return true;
    case Asked::Hide:
      hidden_.on_error(request.conversation, !is_retryable(error.code()) && error.code() != NOT_FOUND,
                       retry_time(now, error), to_status(error));
      hidden_.take_changes(out.chat_changes);
      return true;
    case Asked::Settings: settings_.on_error(error, to_status(error), retry_time(now, error)); return true;
    case Asked::CallCheck: return true;  // it is repeated anyway
    case Asked::Watch: watching_.on_error(retry_time(now, error)); return true;
    case Asked::Lookup:
    case Asked::Privacy:
    case Asked::SetProfile:
    case Asked::Devices:
    case Asked::ChangeDevice:
    case Asked::SetGate:
    case Asked::Receipts:
    case Asked::MarksOf:
    case Asked::History:
    case Asked::Describe:
      refuse({request.call, request.asked, request.conversation, {}}, to_status(error), out);
      return true;
    case Asked::Generic:
      out.responses.push_back({request.call, to_status(error), {}});
      *out.responses.back().frame.mutable_error() = error;
      return true;
    case Asked::Ping: cutoff_due_ = now + cutoff_again; return true;  // it lives
    case Asked::Renew: identity_.on_renew_error(retry_time(now, error)); return true;
    case Asked::Logout:
      if (error.code() == UNAUTHENTICATED) {
        end(now, GoAway::REVOKED, "logged out", out);
      } else {
        logout_at_ = retry_time(now, error);
      }
      return true;
  }
  return false;
}

MonoTime ClientImpl::retry_time(MonoTime now, const Error& error) {
  const Duration advised = milliseconds(std::min<std::int64_t>(error.retry_after_ms(), 3'600'000));
  return now + std::max(advised, full_jitter(random_, config_.retry_base, config_.retry_cap, 2));
}

void ClientImpl::on_go_away(MonoTime now, const GoAway& go_away, Outputs& out) {
  if (go_away.reason() == GoAway::SESSION_REPLACED || go_away.reason() == GoAway::REVOKED) {
    if (go_away.reason() == GoAway::REVOKED && identity_.on_unauthenticated(DeviceId())) {
      return lose(now, Duration{}, false, true, out);  // our own renewal, whose answer did not come
    }
    end(now, go_away.reason(), go_away.message().substr(0, error_bytes_max), out);
    return;
  }
  const bool misunderstood = go_away.reason() != GoAway::SHUTTING_DOWN;
  const bool is_sent_on = link_.state() == Link::State::Live && !misunderstood && go_away.after_ms() == 0;
  lose(now, milliseconds(std::min<std::int64_t>(go_away.after_ms(), 3'600'000)), misunderstood, true, out);
  if (is_sent_on) link_.hurry(now);
}

}  // namespace chasqui::client
