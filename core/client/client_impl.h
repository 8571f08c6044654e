// The client core as a whole: hands what comes in to the rooms (link, outbox, inbox, acks, receipts, sync, identity)
// and collects what they want said. The rooms do not know each other.
//
// Every public call ends with pump(): all that may be said now is framed, acks ride along, and the records written go
// out with it. So no deadline is needed for anything but waiting.
//
// client.cc: the application and the transport. client_state.cc: what it says of itself. client_answers.cc: what the
// server says; client_receipts.cc: of marks. client_journal.cc: the journal.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/client/acks.h"
#include "core/client/backfill.h"
#include "core/client/calls.h"
#include "core/client/client.h"
#include "core/client/gates.h"
#include "core/client/hidden.h"
#include "core/client/identity.h"
#include "core/client/inbox.h"
#include "core/client/journal.h"
#include "core/client/link.h"
#include "core/client/outbox.h"
#include "core/client/partial_texts.h"
#include "core/client/receipts.h"
#include "core/client/requests.h"
#include "core/client/server_clock.h"
#include "core/client/settings_sync.h"
#include "core/client/sync.h"
#include "core/client/timers.h"
#include "core/client/unread.h"
#include "core/client/watch.h"

namespace chasqui::client {

class ClientImpl final : public Client {
 public:
  ClientImpl(const Config& config, const Seed& seed);
  // Once, before anything else.
  absl::Status open(const Credentials& credentials, const std::vector<std::string>& journal);

  void start(Now now, Outputs& out) override;
  void stop(Now now, Outputs& out) override;
  void set_server(ListedServer server) override { refusals_.set_server(server); }
  void connected(Now now, Outputs& out) override;
  void disconnected(Now now, Outputs& out) override { turned_away(now, {}, out); }
  void turned_away(Now now, Duration come_after, Outputs& out) override;
  void received(Now now, std::string_view server_message, Outputs& out) override;
  void persisted(Now now, std::uint64_t count, Outputs& out) override;
  void check_connection(Now now, Outputs& out) override;
  void tick(Now now, Outputs& out) override;
  [[nodiscard]] MonoTime next_deadline() const override;

  absl::StatusOr<OutboxSeq> send(Now now, const ConversationId& conversation, std::string text, Outputs& out) override {
    return send_about(now, conversation, About(), std::move(text), out);
  }
  absl::StatusOr<OutboxSeq> send_about(Now now, const ConversationId& conversation, const About& about,
                                       std::string text, Outputs& out) override;
  absl::StatusOr<OutboxSeq> send_payload(Now now, const ConversationId& conversation, Payload payload,
                                         Outputs& out) override {
    return send_files(now, conversation, std::move(payload), {}, out);
  }
  absl::StatusOr<OutboxSeq> send_files(Now now, const ConversationId& conversation, Payload payload,
                                       std::vector<std::string> references, Outputs& out) override;
  void file_brought(Now now, const FileWanted& file, const absl::StatusOr<Attachment>& brought, Outputs& out) override;
  bool give_up(Now now, const ConversationId& conversation, OutboxSeq outbox_seq, Outputs& out) override;
  absl::StatusOr<OutboxSeq> amend(Now now, const ConversationId& conversation, OutboxSeq outbox_seq,
                                  const Payload& change, Outputs& out) override;
  [[nodiscard]] std::vector<UnsentMessage> unsent_messages() const override { return outbox_.all(); }
  [[nodiscard]] Payload unsent_payload(const ConversationId& conversation, OutboxSeq ticket) const override;
  [[nodiscard]] std::vector<FileWanted> files_to_bring() const override;
  void name(Now now, const ConversationId& conversation, OutboxSeq outbox_seq, const std::vector<UserId>& users,
            Outputs& out, bool everyone_is_member) override;
  absl::Status hide(Now now, const ConversationId& conversation, Seq first, Seq last, Outputs& out) override;
  absl::Status change_chat(Now now, const ChangeChat& change, Outputs& out) override;
  [[nodiscard]] ChatSettings chat_settings(const ConversationId& conversation) const override {
    return hidden_.settings(conversation);
  }
  [[nodiscard]] Quiet quiet() const override { return quiet_; }
  [[nodiscard]] const AccountSettings& settings() const override { return settings_.settings(); }
  [[nodiscard]] WallTime server_time(Now now) const override { return clock_.at(now); }
  absl::Status call(Now now, const CallCommand& command, Outputs& out) override;
  void watch(Now now, std::vector<UserId> users, Outputs& out) override;
  void type(Now now, const ConversationId& conversation, bool is_over, Outputs& out) override;
  std::uint64_t set_privacy(Now now, const SetPrivacy& settings, Outputs& out) override;
  std::uint64_t set_profile(Now now, const SetProfile& profile, Outputs& out) override;
  std::uint64_t ask_devices(Now now, Outputs& out) override;
  std::uint64_t request(Now now, const ClientFrame& frame, Outputs& out) override;
  std::uint64_t name_device(Now now, DeviceId device, const std::string& name, Outputs& out) override;
  std::uint64_t end_device(Now now, DeviceId device, Outputs& out) override;
  std::uint64_t add_device(Now now, const std::string& secret_hash, const std::string& name, Outputs& out) override;
  void take_new_secret(Now now, Outputs& out) override;
  std::uint64_t set_gate(Now now, UserId user, Gate gate, Outputs& out) override;
  std::uint64_t ask_receipts(Now now, const ConversationId& conversation, Seq seq, Outputs& out) override;
  std::uint64_t ask_marks(Now now, const ConversationId& conversation, Outputs& out) override;
  absl::StatusOr<OutboxSeq> send_change(Now now, const ConversationId& conversation, const GroupChange& change,
                                        Outputs& out) override;
  ConversationId draw_group() override;
  std::uint64_t describe_group(Now now, const ConversationId& conversation, Outputs& out) override;
  void mark_read(Now now, const ConversationId& conversation, Seq seq, Outputs& out) override;
  void mark_shown(Now now, const ConversationId& conversation, Seq seq, Outputs& out) override;
  std::uint64_t look_up(Now now, std::string handle, Outputs& out) override;
  std::uint64_t look_up(Now now, UserId user, Outputs& out) override;
  std::uint64_t look_up_with_picture(Now now, UserId user, Outputs& out) override;
  std::uint64_t history(Now now, const ConversationId& conversation, Seq after, std::uint32_t limit, bool newest,
                        Outputs& out) override;
  void log_out(Now now, Outputs& out) override;
  void mark_backfilled(Now now, std::uint64_t ticket, Outputs& out) override;
  void extend_history(Now now, bool is_extending, Outputs& out) override;
  void prefer(Now now, const ConversationId& conversation, Outputs& out) override;
  void mark_missing(Now now, const ConversationId& conversation, Seq first, Seq last, Outputs& out) override;
  [[nodiscard]] SeqRanges gaps(const ConversationId& conversation) const override { return gaps_.of(conversation); }
  [[nodiscard]] Seq read_mark(const ConversationId& conversation) const override {
    return std::max(acks_.read(conversation), acks_.read_confirmed(conversation));
  }

  [[nodiscard]] bool is_connected() const override { return link_.state() == Link::State::Live; }
  [[nodiscard]] MonoTime unserved_since() const override { return unserved_since_; }
  [[nodiscard]] Seq taken(const ConversationId& conversation) const override { return inbox_.taken(conversation); }
  [[nodiscard]] std::vector<Received> not_shown() const override;
  [[nodiscard]] Seq shown(const ConversationId& conversation) const override { return inbox_.shown(conversation); }
  [[nodiscard]] bool is_hidden(const ConversationId& conversation, Seq seq) const override {
    return hidden_.is_hidden(conversation, seq);
  }
  [[nodiscard]] bool is_hidden_everywhere(const ConversationId& conversation, Seq seq) const override {
    return hidden_.is_confirmed(conversation, seq);
  }
  [[nodiscard]] Gate gate(const ConversationId& conversation) const override { return gates_.of(conversation).gate; }
  [[nodiscard]] bool is_invitation(const ConversationId& conversation) const override {
    return gates_.of(conversation).is_invitation;
  }
  [[nodiscard]] std::vector<ConversationId> gated() const override { return gates_.conversations(); }
  [[nodiscard]] SeqRanges hidden(const ConversationId& conversation) const override {
    return hidden_.all(conversation);
  }
  [[nodiscard]] Counts unread(const ConversationId& conversation) const override { return unread_.of(conversation); }
  [[nodiscard]] bool marks_are_confirmed() const override { return acks_.all_confirmed(); }
  [[nodiscard]] std::uint64_t unsent() const override { return outbox_.size(); }
  [[nodiscard]] std::vector<ConversationId> conversations() const override;
  [[nodiscard]] std::vector<std::string> compacted() const override;
  void journal_replaced() override {
    inbox_.journal_replaced();
    outbox_.journal_replaced();
    outdated_told_ = false;
  }

 private:
  // A question of the application's that waits for a session.
  struct Call {
    std::uint64_t id = 0;
    Asked asked{};
    ConversationId conversation;
    ClientFrame frame;
  };

  // client.cc
  std::uint64_t ask(Now now, Asked asked, const ConversationId& conversation, ClientFrame frame, Outputs& out);
  void refuse(const Call& call, const absl::Status& status, Outputs& out);
  ClientFrame& frame(std::uint64_t request_id);
  std::uint64_t request(MonoTime now, Asked asked, const ConversationId& conversation = {});
  void pump(Now now, Outputs& out);
  void say_requests(MonoTime now);
  void say_sends_and_fetches(MonoTime now);
  void request_history(MonoTime now, Asked asked, const Fetch& fetch);
  void add_acks(MonoTime now, bool includes_delayed);
  void flush(MonoTime now, Outputs& out);
  void flush_frames(Outputs& out);
  void flush_journal(Outputs& out);
  void take_what_is_safe(MonoTime now, Outputs& out);
  // The session is over; `close`: by us. What was unanswered is open again.
  void lose(MonoTime now, Duration at_least, bool misunderstood, bool close, Outputs& out);
  void forget_session(MonoTime now, Outputs& out);
  void misunderstood(MonoTime now, Outputs& out) { lose(now, Duration{}, true, true, out); }
  void end(MonoTime now, GoAway::Reason reason, std::string message, Outputs& out);

  // client_amend.cc
  void withdraw(const ConversationId& conversation, OutboxSeq ticket, absl::Status why);
  void withdraw_orphans();

  // client_send.cc
  struct Queueing {
    std::vector<std::string> references = {};
    OutboxSeq replaces = {};
    OutboxSeq amends = {};
  };
  absl::StatusOr<OutboxSeq> queue(Now now, const ConversationId& conversation, Payload payload, Queueing how,
                                  Outputs& out);
  void ask_names(const ConversationId& conversation, OutboxSeq ticket, const Payload& payload, Outputs& out);
  void ask_all_names(Outputs& out);
  void want_files(MonoTime now, Outputs& out);
  bool give_up(const ConversationId& conversation, OutboxSeq ticket, absl::Status why);
  void report_doubted_upload(const ConversationId& conversation);
  void tell_given_up(Outputs& out);

  // client_answers.cc: false or an error: malformed, the connection is to be given up.
  [[nodiscard]] bool on_frame(MonoTime now, const ServerFrame& frame, Outputs& out);
  [[nodiscard]] bool on_unasked(MonoTime now, const ServerFrame& frame, Outputs& out);
  [[nodiscard]] bool on_answer(MonoTime now, const Request& request, const ServerFrame& frame, Outputs& out);
  [[nodiscard]] bool on_error(MonoTime now, const Request& request, const Error& error, Outputs& out);
  [[nodiscard]] bool on_hello(MonoTime now, const HelloAnswer& hello, Outputs& out);
  [[nodiscard]] bool on_accepted(MonoTime now, const Request& request, const Accepted& accepted, Outputs& out);
  [[nodiscard]] bool on_search_page(const Request& request, const HistoryPage& page, Outputs& out);
  [[nodiscard]] bool on_receipt(const Receipt& receipt, Outputs& out);
  [[nodiscard]] bool on_group_receipts(const GroupReceipts& receipts, Outputs& out);
  void on_passive(const PassiveMembers& members, Outputs& out);
  void on_passive(const MarksPage& page, Outputs& out);
  void on_passive(const GroupDescription& group, Outputs& out);
  [[nodiscard]] static bool on_counted(const ReceiptCounts& counts, const std::string& conversation, Outputs& out);
  void on_own_read(const ConversationId& conversation, Seq read, Outputs& out);
  void note_own_events(const ConversationId& conversation, const HistoryPage& page);  // read by some already, maybe
  void count(const ConversationId& conversation, const Event& event, bool is_repeated, Outputs& out);
  [[nodiscard]] static bool on_typing(const Typing& typing, Outputs& out);
  [[nodiscard]] bool on_partial_text(MonoTime now, const PartialText& update, Outputs& out);
  void on_send_error(MonoTime now, const Request& request, const Error& error, Outputs& out);
  void on_go_away(MonoTime now, const GoAway& go_away, Outputs& out);
  void on_cutoff(MonoTime now, std::int64_t erase_before_ms, Outputs& out);
  void on_quiet(const Quiet& quiet, Outputs& out);
  void follow(const std::vector<Known>& known, Outputs& out);
  void progress(const ConversationId& conversation);
  void note_gate(const ConversationId& conversation, const Gates::Standing& standing, Version version, Outputs& out);
  [[nodiscard]] MonoTime retry_time(MonoTime now, const Error& error);
  void accepted(const ConversationId& conversation, OutboxSeq ticket, Seq seq, LogTime time, Outputs& out,
                bool recipient_is_suspended = false);

  // client_backfill.cc
  void resume_backfill();
  absl::Status replay_gaps(const ConversationId& conversation, const JournalGaps& record);
  void report_skips(Outputs& out);
  void ask_for_watermark(const ConversationId& conversation);
  void request_backfill(MonoTime now);
  [[nodiscard]] bool on_backfill_page(MonoTime now, const HistoryPage& page, Outputs& out);

  // client_calls.cc
  [[nodiscard]] Calls::Context call_context(MonoTime now) const;
  void advance_calls(MonoTime now, Outputs& out);

  // client_restore.cc
  void probe_history(MonoTime now, const std::vector<Known>& announced, bool is_suspect);
  void resync(MonoTime now, Outputs& out);
  void forget_server_state();
  void on_position_checked(const ConversationId& conversation, Seq before, Outputs& out);
  void rewind(const ConversationId& conversation, Seq last);

  // client_journal.cc
  absl::Status replay(const JournalRecord& record);
  [[nodiscard]] JournalRecord marks_record(const ConversationId& conversation) const;

  void check_invariants() const;  // invariants.cc

  Config config_;
  Random random_;
  Journal journal_;
  Link link_;
  LoginRefusals refusals_;
  Requests requests_;
  Outbox outbox_;
  Gaps gaps_{journal_};
  Inbox inbox_;
  Acks acks_;
  Backfill backfill_{gaps_, inbox_, acks_, random_, config_};
  Receipts receipts_{UserId()};
  std::map<std::string, std::vector<std::uint64_t>> passive_;  // by group, unless it has none
  Unread unread_;
  SyncRun sync_;
  Identity identity_;
  Hidden hidden_{journal_};
  Gates gates_{journal_};
  Watching watching_;
  PartialTextJoiner partial_texts_;
  Calls phone_{random_};

  HistoryEpoch epoch_;                    // the session's
  std::vector<ClientFrame> frames_;       // said, not yet in an Outputs
  std::deque<Call> calls_;                // wait for a session
  std::uint64_t last_call_ = 0;           // the id of the application's last request
  std::set<ConversationId> marks_dirty_;  // to be journaled when something else is
  MonoTime marks_at_{};                   // Marks are not asked before
  MonoTime marks_again_at_{};             // when the marks of all conversations are asked for again
  MonoTime unserved_since_ = MonoTime::never();
  std::deque<std::pair<std::uint64_t, SendRefused>> given_up_;  // told once that record is safe
  MonoTime logout_at_{};                                        // Logout is not sent before
  bool logging_out_ = false;                                    // log_out() was called
  ServerClock clock_;
  Quiet quiet_;
  SettingsSync settings_{journal_};
  LogTime cutoff_{};            // the last Pong.erase_before_ms
  MonoTime cutoff_due_{};       // when to ask for it, even if the connection is too busy to need a Ping
  MonoTime now_{};              // of the last call: deadlines in the past are no deadlines
  WallTime own_wall_{};         // likewise, as this device's clock has it
  WallTime wall_{};             // likewise, at the server
  bool outdated_told_ = false;  // JournalOutdated was told since the journal was replaced
};

[[nodiscard]] absl::Status to_status(const Error& error);

}  // namespace chasqui::client
