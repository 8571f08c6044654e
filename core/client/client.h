// What a device must do, as an I/O-free state machine: the command line, the load generator and the simulator run it.
//
// It numbers and keeps what is sent until it is accepted, resends under the same number for ever, takes each event once
// and in order, fills gaps, acks, syncs at every connection, and asks for marks. Its owner does the I/O:
//   - `persist`: appends these records to the device's journal, in order, and says persisted() once they are synced.
//     The first byte of a send leaves only then; an event counts as taken (and is acked) only then.
//   - `send`: one WebSocket message on the live connection.
//   - `connect`: open a connection, and say connected() or disconnected().
//   - `disconnect`: close it. disconnected() need not follow, and must not once the next `connect` was asked for.
//   - `happenings`: tell the application. Received comes exactly once for each event over the journal's whole life, in
//     order of seq in each conversation, and only for what is persisted; what was withheld from this user is passed
//     over. The one exception: what was persisted just before a crash, so that persisted() was never said, is among
//     not_shown() of the next life instead. With Config::recent_events, the events of a Skip come as Backfilled
//     instead.
//
// The OutboxSeq that send() returns and that SendAccepted and SendRefused name counts 1, 2, 3, ... per conversation
// over the journal's life. It is the number on the wire (and in the Event) until the device is renewed (DeviceChanged);
// from then on the wire counts anew, and the application goes on with its own. SendAccepted may come once more after a
// crash.
//
// Deterministic: time and seed come in, nothing else.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/index_marks.h"
#include "core/base/now.h"
#include "core/base/random.h"
#include "core/base/seq_ranges.h"
#include "core/client/config.h"
#include "core/client/login_refusals.h"
#include "core/client/unsent_message.h"
#include "proto/client.pb.h"

namespace chasqui::client {

// ---------------------------------------------------------------------------------------- what the application hears

struct Connected {  // Hello was answered
  HistoryEpoch epoch;
};
struct Disconnected {};
struct Synced {};  // everything that the index knew at Hello has been taken; once for each connection
struct Received {  // an event, taken: of others, and of this user's own devices too
  ConversationId conversation;
  Event event;
};
// A message mentions people by username. It waits, with all later messages of its conversation, until the owner has
// looked them up and called name(). The request is repeated after a restart.
struct NamesAsked {
  ConversationId conversation;
  OutboxSeq outbox_seq;
  std::vector<std::vector<std::string>> handles;  // of each place, all that it may mean: mentions.h
};
// A file that a message waits for is to be brought to the server, into that conversation: answered by file_brought().
// A few at a time, one of each conversation, and only what is on disk here; asked again in the next life.
struct FileWanted {
  ConversationId conversation;
  OutboxSeq outbox_seq;
  std::uint32_t place = 0;  // among the message's attachments, from 0
  std::string reference;    // as send_files() was given it
  Attachment attachment;    // likewise
};
struct SendAccepted {  // ✓
  ConversationId conversation;
  OutboxSeq outbox_seq;
  Seq seq;
  LogTime time;
  bool recipient_is_suspended = false;
};
struct SendRefused {  // finally: it is not stored, and not sent again
  ConversationId conversation;
  OutboxSeq outbox_seq;
  absl::Status status;
  bool recipient_is_deleted = false;
  ErrorDetails::Reason reason = ErrorDetails::UNSPECIFIED;
};
struct MarksMoved {  // ✓✓, read: of another member, or the user's own from another device
  ConversationId conversation;
  UserId user;
  Seq delivered;
  Seq read;
};
struct ReceiptsCounted {  // of a group of over 32 members: how many others have that message of this user's
  ReceiptCounts counts;   // with its conversation
};
struct PassiveChanged {  // It precedes the receipts that it applies to. At first, a group has no passive members.
  PassiveMembers members;
};
struct UnreadMoved {  // what is unread there, on all of this user's devices
  ConversationId conversation;
  std::uint64_t unread = 0;    // messages of others
  std::uint64_t mentions = 0;  // of them, those that mention this user; at most 256
};
struct ReceiptsDone {  // answer to ask_receipts
  std::uint64_t request = 0;
  absl::Status status;
  ReceiptsOf receipts;
};
struct MarksDone {  // answer to ask_marks
  std::uint64_t request = 0;
  absl::Status status;
  MarksPage page;
};
struct LookupDone {  // answer to look_up
  std::uint64_t request = 0;
  absl::Status status;
  Profile profile;
};
struct HistoryDone {  // answer to history
  std::uint64_t request = 0;
  absl::Status status;
  HistoryPage page;
};
struct HiddenMoved {  // more of that conversation is hidden, by another device of this user
  ConversationId conversation;
};
struct HiddenSaid {  // the server has taken something that this device hides
  ConversationId conversation;
};
struct PresenceHeard {  // of a user who is watched
  Presence presence;
};
struct TypingHeard {  // a user who is watched writes there, or does no more; for bounds::typing_ms at most
  ConversationId conversation;
  UserId user;
  bool is_over = false;
  // Set if a bot is streaming an answer, which needs no watch and lasts bounds::partial_text_ms. The text is the whole
  // answer so far, and may be empty. The bot's first message above `after` replaces it, and is always Received later.
  std::optional<std::string> partial_text = std::nullopt;
  Seq after = {};
};
struct PrivacyDone {  // answer to set_privacy
  std::uint64_t request = 0;
  absl::Status status;
  PrivacySet settings;
};
struct ProfileDone {  // answer to set_profile
  std::uint64_t request = 0;
  absl::Status status;
  ProfileSet profile;
};
struct DevicesDone {  // answer to ask_devices
  std::uint64_t request = 0;
  absl::Status status;
  Devices devices;
};
struct DeviceDone {  // answer to name_device, end_device and add_device
  std::uint64_t request = 0;
  absl::Status status;
  DeviceId added = {};  // of add_device
};
struct GateMoved {  // the user's own gate in that conversation, or it is an invitation (any more)
  ConversationId conversation;
  Gate gate{};
  bool is_invitation = false;
};
struct GateDone {  // answer to set_gate
  std::uint64_t request = 0;
  absl::Status status;
  GateSet gate;
};
struct GroupDescribed {  // answer to describe_group
  std::uint64_t request = 0;
  absl::Status status;
  GroupDescription description;
};
// The journal may hold what was deleted, whose time is over, or what keeps an older program from reading it: put
// compacted() in its place soon.
struct JournalOutdated {};
struct Ended {  // for good: the owner must not connect again (revoked, replaced, logged out)
  GoAway::Reason reason{};
  std::string message;
  // With REVOKED: the server has no record of the token, for example after a restore. The owner must keep its data.
  bool is_unknown_device = false;
  // Why Hello was refused. With TOTP_SETUP_REQUIRED, the token works again once the account has TOTP.
  ErrorDetails::Reason refusal{};
};
struct DeviceChanged {  // the device got a new id and secret: the owner keeps these credentials from now on
  Credentials credentials;
};
using Happening =
    std::variant<Connected, Disconnected, Synced, Received, NamesAsked, FileWanted, SendAccepted, SendRefused,
                 MarksMoved, ReceiptsCounted, PassiveChanged, UnreadMoved, ReceiptsDone, MarksDone, LookupDone,
                 HistoryDone, GroupDescribed, HiddenMoved, HiddenSaid, PresenceHeard, TypingHeard, PrivacyDone,
                 ProfileDone, DevicesDone, DeviceDone, GateMoved, GateDone, JournalOutdated, Ended, DeviceChanged>;

// The result of Client::request().
struct Response {
  std::uint64_t request = 0;
  absl::Status status;
  ServerFrame frame;  // empty if the server did not respond
};

// The server was restored and lacks the events above `last`. Their numbers will be reused, so the owner must drop its
// copies of them and should tell the user.
struct Rewind {
  ConversationId conversation;
  Seq last;
  std::uint64_t lost = 0;  // the number of events
};

// A chat's settings have changed, or the server has responded to a change from this device.
struct ChatChanged {
  ConversationId conversation;
  ChatSettings settings;      // including this device's unconfirmed changes
  bool is_confirmed = false;  // there are none
  absl::Status status;        // why the server refused a change, which is now undone
  bool is_hide = false;       // The refused change was to hide messages.
};

// The client has passed over these events to reach the newest ones (Config::recent_events). Received omits them.
struct Skip {
  ConversationId conversation;
  Seq first;
  Seq last;
  LogTime next_time;  // of the event after `last`; 0 if that is withheld
};

// All readable events from `first` to `last`, which were skipped. The owner stores them durably, and then calls
// Client::mark_backfilled(). Pages come newest first, and may come again. None has the content of a message whose
// deletion was Received before.
struct Backfilled {
  std::uint64_t ticket = 0;
  ConversationId conversation;
  Seq first;
  Seq last;
  std::vector<Event> events;  // ascending
};

struct Outputs {
  std::vector<std::string> persist;   // journal records (client.JournalRecord), in order, to be synced
  std::vector<std::string> send;      // serialized client.ClientMessage each
  std::vector<Happening> happenings;  // in order
  bool connect = false;               // open a connection now
  bool disconnect = false;            // close the one there is
  std::vector<Response> responses = {};
  std::vector<Rewind> rewinds = {};
  std::vector<ChatChanged> chat_changes = {};
  // The server's retention cutoff has changed. If it is not 0, an owner that keeps copies of messages erases those that
  // are older. The journal is covered by JournalOutdated.
  std::optional<LogTime> erase_before = {};
  std::optional<Quiet> quiet = {};            // Client::quiet() has changed
  std::vector<CallUpdate> call_updates = {};  // in order
  bool settings_changed = false;              // Client::settings() has another version
  std::vector<Skip> skips = {};               // Handle them before `happenings`.
  std::vector<Backfilled> backfills = {};     // Handle them after `happenings`.
};

class Client {
 public:
  // `journal`: every record ever persisted (or what compacted() returned, and those after it), oldest first. Records
  // that were handed out and never persisted may be missing at the end. InvalidArgument: it is not a journal.
  static absl::StatusOr<std::unique_ptr<Client>> open(Credentials credentials, const Config& config, const Seed& seed,
                                                      const std::vector<std::string>& journal);
  virtual ~Client() = default;

  // The transport.
  virtual void start(Now now, Outputs& out) = 0;     // connect, and stay connected until stop()
  virtual void stop(Now now, Outputs& out) = 0;      // sends the delayed acknowledgements before it disconnects
  virtual void set_server(ListedServer server) = 0;  // optional, before each connected()
  virtual void connected(Now now, Outputs& out) = 0;
  virtual void disconnected(Now now, Outputs& out) = 0;
  // Likewise, and the server has said when to come again: not before `come_after`.
  virtual void turned_away(Now now, Duration come_after, Outputs& out) = 0;
  virtual void received(Now now, std::string_view server_message, Outputs& out) = 0;
  // So many records, of all handed out by this object, are on disk.
  virtual void persisted(Now now, std::uint64_t count, Outputs& out) = 0;
  // The network may have changed, or the system may have dropped the socket without closing it. Connects now, or
  // replaces a connection on which nothing arrives within Link::check_timeout.
  virtual void check_connection(Now now, Outputs& out) = 0;
  virtual void tick(Now now, Outputs& out) = 0;
  [[nodiscard]] virtual MonoTime next_deadline() const = 0;

  // The application. send: InvalidArgument: too large, or not UTF-8. ResourceExhausted: outbox_messages_max are
  // waiting. On an error nothing is kept.
  virtual absl::StatusOr<OutboxSeq> send(Now now, const ConversationId& conversation, std::string text,
                                         Outputs& out) = 0;
  // Likewise, about an earlier event there. Without a text: a deletion, or a reaction that is taken back.
  virtual absl::StatusOr<OutboxSeq> send_about(Now now, const ConversationId& conversation, const About& about,
                                               std::string text, Outputs& out) = 0;
  // Likewise, whatever it is: a place, a poll, a vote, a forwarded message. Its nonce is drawn here.
  virtual absl::StatusOr<OutboxSeq> send_payload(Now now, const ConversationId& conversation, Payload payload,
                                                 Outputs& out) = 0;
  // Likewise, with files that are not at the server yet: an attachment without a hash for each reference, by which the
  // owner finds its bytes again in any later life. The message waits for them in its place, and so do those behind it
  // in its conversation. InvalidArgument: as many references as attachments must be there, 1 to attachments_max.
  virtual absl::StatusOr<OutboxSeq> send_files(Now now, const ConversationId& conversation, Payload payload,
                                               std::vector<std::string> references, Outputs& out) = 0;
  // The answer to FileWanted: what the message is to say of it, with its hash. Unavailable and whatever else may pass:
  // it is asked again later. Any other error: the message is refused with it.
  virtual void file_brought(Now now, const FileWanted& file, const absl::StatusOr<Attachment>& brought,
                            Outputs& out) = 0;
  // The person does not want to wait for its files any more: SendRefused follows. False: it does not wait for any.
  virtual bool give_up(Now now, const ConversationId& conversation, OutboxSeq outbox_seq, Outputs& out) = 0;
  // Edits or withdraws a message that has no final response yet. `change` is an EDIT with a text, or a DELETION.
  // - If no byte of the message has left, it is changed here, and `outbox_seq` is returned. SendRefused with Cancelled
  //   confirms a withdrawal. An edit is durable once its records are synced.
  // - Otherwise `change` is queued under the returned number, and is sent once the message is accepted. If the message
  //   is refused, so is an edit, and a deletion ends with Cancelled.
  // Returns NotFound if the message has its response.
  virtual absl::StatusOr<OutboxSeq> amend(Now /*now*/, const ConversationId& /*conversation*/, OutboxSeq /*outbox_seq*/,
                                          const Payload& /*change*/, Outputs& /*out*/) {
    return absl::UnimplementedError("this subclass of Client does not override amend()");
  }
  [[nodiscard]] virtual std::vector<UnsentMessage> unsent_messages() const { return {}; }  // in the order of sending
  // Returns an empty payload if the message is not in the outbox.
  [[nodiscard]] virtual Payload unsent_payload(const ConversationId& /*conversation*/, OutboxSeq /*ticket*/) const {
    return {};
  }
  // Returns false if amend() has changed the names in the message since this request, which must then stay unanswered.
  [[nodiscard]] bool is_current(const NamesAsked& request) const;
  // All that messages wait for, in the order of each conversation.
  [[nodiscard]] virtual std::vector<FileWanted> files_to_bring() const = 0;
  // The answer to NamesAsked; what does not wait for one (any more) stays as it is. At most bounds::mentions_max users.
  // `everyone_is_member`: the text's "@everyone" has named one of `users`, so it does not mention the whole group.
  virtual void name(Now now, const ConversationId& conversation, OutboxSeq outbox_seq, const std::vector<UserId>& users,
                    Outputs& out, bool everyone_is_member = false) = 0;
  // Not shown to this user any more, on any device: "delete for me". OutOfRange: not all of it is here yet.
  // ResourceExhausted: too many separate stretches.
  virtual absl::Status hide(Now now, const ConversationId& conversation, Seq first, Seq last, Outputs& out) = 0;
  // Changes a chat's settings immediately, and on the user's other devices once the server has the change. It works
  // offline. Outputs::chat_changes reports the progress. Returns NotFound if the chat has no events yet.
  virtual absl::Status change_chat(Now /*now*/, const ChangeChat& /*change*/, Outputs& /*out*/) {
    return absl::UnimplementedError("this subclass of Client does not override change_chat()");
  }
  [[nodiscard]] virtual ChatSettings chat_settings(const ConversationId& /*conversation*/) const { return {}; }
  // The account's do-not-disturb and quiet hours, as the server last reported them.
  [[nodiscard]] virtual Quiet quiet() const { return {}; }
  // The account's settings, as the server last reported them. To change one, pass a SetSetting to request().
  [[nodiscard]] virtual const AccountSettings& settings() const { return AccountSettings::default_instance(); }
  // An estimate that also works offline, by the last known difference between the clocks.
  [[nodiscard]] virtual WallTime server_time(Now now) const { return now.wall; }
  // Starts, answers or ends a voice or video call (calls.h). It needs Config::takes_calls.
  virtual absl::Status call(Now /*now*/, const CallCommand& /*command*/, Outputs& /*out*/) {
    return absl::UnimplementedError("this subclass of Client does not override call()");
  }
  // Whom to tell of: PresenceHeard and TypingHeard; none: nobody any more.
  virtual void watch(Now now, std::vector<UserId> users, Outputs& out) = 0;
  // The person writes there, or has stopped: said at most each bounds::typing_again_ms, to those who watch.
  virtual void type(Now now, const ConversationId& conversation, bool is_over, Outputs& out) = 0;
  // Sends a request that involves no client state, as soon as there is a session. Exactly one entry of
  // Outputs::responses has the returned number. The request is neither journaled nor retried: after Unavailable or
  // Aborted, it may have been applied. The frames that this class manages, such as Send, get InvalidArgument.
  // SetSetting and GetSettings are exceptions: they are retried, and changes keep their order (settings_sync.h).
  virtual std::uint64_t request(Now /*now*/, const ClientFrame& /*frame*/, Outputs& out) {
    out.responses.push_back({0, absl::UnimplementedError("this subclass of Client does not override request()"), {}});
    return 0;
  }
  // Answered by PrivacyDone.
  virtual std::uint64_t set_privacy(Now now, const SetPrivacy& settings, Outputs& out) = 0;
  // The name and the picture that this user shows. Answered by ProfileDone.
  virtual std::uint64_t set_profile(Now now, const SetProfile& profile, Outputs& out) = 0;
  // The devices that are logged in to this user's account. Answered by DevicesDone.
  virtual std::uint64_t ask_devices(Now now, Outputs& out) = 0;
  // Each answered by DeviceDone. To end: to log out another one than this.
  virtual std::uint64_t name_device(Now now, DeviceId device, const std::string& name, Outputs& out) = 0;
  virtual std::uint64_t end_device(Now now, DeviceId device, Outputs& out) = 0;
  // Whoever shows the secret with that hash is another device of this user.
  virtual std::uint64_t add_device(Now now, const std::string& secret_hash, const std::string& name, Outputs& out) = 0;
  // For a device whose secret others may have seen: DeviceChanged follows, and the present one is worth nothing.
  virtual void take_new_secret(Now now, Outputs& out) = 0;
  // Accept, block, or neither. Answered by GateDone.
  virtual std::uint64_t set_gate(Now now, UserId user, Gate gate, Outputs& out) = 0;
  // Who has that event, and who has read it since when? Answered by ReceiptsDone.
  virtual std::uint64_t ask_receipts(Now now, const ConversationId& conversation, Seq seq, Outputs& out) = 0;
  // How far its members are, as far as one may know. Answered by MarksDone.
  virtual std::uint64_t ask_marks(Now now, const ConversationId& conversation, Outputs& out) = 0;
  // Likewise, a change of a group, be it its creation under an id that draw_group() has made.
  virtual absl::StatusOr<OutboxSeq> send_change(Now now, const ConversationId& conversation, const GroupChange& change,
                                                Outputs& out) = 0;
  virtual ConversationId draw_group() = 0;
  virtual std::uint64_t describe_group(Now now, const ConversationId& conversation, Outputs& out) = 0;
  virtual void mark_read(Now now, const ConversationId& conversation, Seq seq, Outputs& out) = 0;
  // The application has shown everything up to seq: these events need not be kept in the journal any more.
  virtual void mark_shown(Now now, const ConversationId& conversation, Seq seq, Outputs& out) = 0;
  virtual std::uint64_t look_up(Now now, std::string handle, Outputs& out) = 0;
  virtual std::uint64_t look_up(Now now, UserId user, Outputs& out) = 0;
  virtual std::uint64_t look_up_with_picture(Now now, UserId user, Outputs& out) = 0;
  virtual std::uint64_t history(Now now, const ConversationId& conversation, Seq after, std::uint32_t limit,
                                bool newest, Outputs& out) = 0;
  virtual void log_out(Now now, Outputs& out) = 0;

  // For Config::recent_events. The client always backfills the events that no device of the user has acknowledged, and
  // those that can modify stored ones. It sends no receipt for a message before it has that message.
  virtual void mark_backfilled(Now /*now*/, std::uint64_t /*ticket*/, Outputs& /*out*/) {}
  // Whether it also backfills older history. It begins with false.
  virtual void extend_history(Now /*now*/, bool /*is_extending*/, Outputs& /*out*/) {}
  // The user is looking at this conversation, so its events come first.
  virtual void prefer(Now /*now*/, const ConversationId& /*conversation*/, Outputs& /*out*/) {}
  // Restores a gap that the owner knows of. An older version drops the gaps when it compacts the journal.
  virtual void mark_missing(Now /*now*/, const ConversationId& /*conversation*/, Seq /*first*/, Seq /*last*/,
                            Outputs& /*out*/) {}
  // The skipped events that have not been backfilled.
  [[nodiscard]] virtual SeqRanges gaps(const ConversationId& /*conversation*/) const { return {}; }
  // How far the user has read, on this device or as the server has confirmed to it.
  [[nodiscard]] virtual Seq read_mark(const ConversationId& /*conversation*/) const { return {}; }

  // What the journal says.
  [[nodiscard]] virtual bool is_connected() const = 0;  // Hello was answered
  // Since when each answer of this connection was UNAVAILABLE or ABORTED; never(): it serves. Its node may be cut off
  // from the rest of its cluster.
  [[nodiscard]] virtual MonoTime unserved_since() const = 0;
  [[nodiscard]] virtual Seq taken(const ConversationId& conversation) const = 0;  // all of 1..taken is taken
  [[nodiscard]] virtual std::vector<Received> not_shown() const = 0;              // by conversation, then seq
  [[nodiscard]] virtual Seq shown(const ConversationId& conversation) const = 0;  // all of 1..shown was shown
  [[nodiscard]] virtual bool is_hidden(const ConversationId& conversation, Seq seq) const = 0;
  // And the server knows it, so that other devices will.
  [[nodiscard]] virtual bool is_hidden_everywhere(const ConversationId& conversation, Seq seq) const = 0;
  [[nodiscard]] virtual Gate gate(const ConversationId& conversation) const = 0;  // the user's own
  [[nodiscard]] virtual bool is_invitation(const ConversationId& conversation) const = 0;
  [[nodiscard]] virtual std::vector<ConversationId> gated() const = 0;  // not OPEN, or invitations
  [[nodiscard]] virtual SeqRanges hidden(const ConversationId& conversation) const = 0;
  [[nodiscard]] virtual Counts unread(const ConversationId& conversation) const = 0;
  // The server has all that this device has said of delivered and read.
  [[nodiscard]] virtual bool marks_are_confirmed() const = 0;
  [[nodiscard]] virtual std::uint64_t unsent() const = 0;                       // sends without a final answer
  [[nodiscard]] virtual std::vector<ConversationId> conversations() const = 0;  // known, by id
  [[nodiscard]] virtual std::vector<std::string> compacted() const = 0;         // a shorter journal of the same meaning
  // To be said whenever compacted() has taken the journal's place.
  virtual void journal_replaced() = 0;
};

}  // namespace chasqui::client
