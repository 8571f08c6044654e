// The outbox: messages that this device has sent and no server has yet accepted.
//
// Invariants: (1) a message leaves only on `accepted`, on a final refusal, or when it is found in the history; (2) it
// is resent under the same number for ever, in order within a conversation; (3) message and number are in the device's
// journal before the first byte is sent; (4) at most 64 numbers of a conversation have left without an answer
// in the journal.
//
// A message has two numbers. The ticket is what the application knows: 1, 2, 3, ... per conversation over the journal's
// life. The number (outbox_seq on the wire) is the same, until the device is renewed or the server says that a refused
// message took none: then what is unanswered gets new numbers, journaled first.
//
// Going back: an answer "not now" to one message stops its conversation (its lane) until all others in flight there are
// answered; then everything unanswered is sent again from the lowest, so nothing later overtakes.
//
// Unnamed: a message whose text names people waits, and with it what follows it in its conversation, until it is said
// who they are (client.h, NamesAsked). That changes its payload, so it is journaled once more before its first byte.
//
// Unfinished: likewise a message whose files are not at the server yet (outbox_files.cc). What follows it in its
// conversation leaves only once it is accepted: the server may have forgotten its files, and then it is sent again,
// under the next number, once they are there again.
//
// Unsent: a message that has not left can be replaced or withdrawn, and call events overtake it (outbox_unsent.cc). To
// know that after a restart, a message that must wait is journaled as held, and again before its first byte.
//
// Proven: the numbers of what waits may have been used for something else, by this device before it was restored from a
// backup, or by another program on a copy of its state. The lowest of them would be refused, and the one behind it
// could be taken: out of order. So at each connection the messages of a lane go one by one until one is accepted that
// was not there before: its number was the next, so nobody has used those after it, and who uses them later must
// connect first, which ends our session. What was there already brings news of which numbers are taken: those can go
// together, since none of them can be taken anew.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/digest.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/random.h"
#include "core/client/journal.h"
#include "core/client/requests.h"
#include "core/client/timers.h"
#include "core/client/unsent_message.h"
#include "proto/client.pb.h"

namespace chasqui::client {

constexpr std::uint64_t text_bytes_max = 65'536;  // Limits::message_bytes_max, which no server exceeds

struct Outgoing {
  ConversationId conversation;
  OutboxSeq ticket;
  OutboxSeq number;
  std::string payload;
  // Of a group: known_seq of the Send, if the inbox does not know of more; nullopt: it need not say any.
  std::optional<Seq> known;
};

// A file that is to be brought to the server for a message.
struct FileToBring {
  ConversationId conversation;
  OutboxSeq ticket;
  std::uint32_t place = 0;  // among the attachments, from 0
  std::string reference;
  Attachment attachment;  // as the message has it so far
};

// What an error means for a message.
enum class SendVerdict : std::uint8_t {
  Again,    // it stays, and is sent again by itself
  Refused,  // it is gone
  Renew,    // our numbers are not ours: the device must be renewed, until then nothing is sent
};

struct SendOptions {
  bool is_offline = false;
  bool is_call_event = false;
  OutboxSeq amends = {};  // the unanswered message that it edits or deletes
  WallTime queued = {};   // by the server's clock
};

class Outbox {
 public:
  static constexpr std::uint64_t in_flight_max = 256;  // messages, all conversations
  static constexpr std::uint64_t in_flight_bytes_max =
      4 * 1024 * 1024;                                 // likewise: what a server reads in a few seconds
  static constexpr std::size_t files_at_once_max = 4;  // one of each conversation

  Outbox(Journal& journal, Random& random, Duration retry_base, Duration retry_cap)
      : journal_(journal), random_(random), retry_base_(retry_base), retry_cap_(retry_cap) {}

  // Keeps a serialized Payload; `after` is the last seq known there. Returns its ticket. ResourceExhausted:
  // bounds::outbox_messages_max are waiting; then nothing is kept. `files`: references of its attachments, which are
  // to be brought; none: it has none, or they are there.
  absl::StatusOr<OutboxSeq> send(const ConversationId& conversation, std::string payload, Seq after,
                                 bool is_unnamed = false, std::vector<std::string> files = {},
                                 const SendOptions& options = {});

  // outbox_unsent.cc. replace() and withdraw() require is_local(), which means that no byte of the message has left.
  [[nodiscard]] std::vector<UnsentMessage> all() const;
  [[nodiscard]] bool is_local(const ConversationId& conversation, OutboxSeq ticket);
  [[nodiscard]] OutboxSeq last_amendment(const ConversationId& conversation, OutboxSeq ticket);
  void replace(const ConversationId& conversation, OutboxSeq ticket, std::string payload, bool is_unnamed);
  void withdraw(const ConversationId& conversation, OutboxSeq ticket);
  // Returns the amendments of messages that were refused. The caller withdraws them.
  [[nodiscard]] std::vector<std::pair<ConversationId, OutboxSeq>> take_orphans() { return std::exchange(orphans_, {}); }

  // The next message that may leave now, which is then in flight. nullopt: none, until something is told or
  // next_deadline() comes.
  [[nodiscard]] std::optional<Outgoing> next(MonoTime now);
  [[nodiscard]] std::string payload(const ConversationId& conversation, OutboxSeq ticket) const;  // "": it is answered
  // The people whom an unnamed message means: it may leave from now on.
  void name(const ConversationId& conversation, OutboxSeq ticket, const std::vector<UserId>& users,
            bool everyone_is_member = false);
  struct Unnamed {
    ConversationId conversation;
    OutboxSeq ticket;
    std::string payload;
  };
  [[nodiscard]] std::vector<Unnamed> unnamed() const;
  [[nodiscard]] MonoTime next_deadline() const { return paused_ ? MonoTime::never() : retries_.next(); }

  // outbox_files.cc. The next file that is to be brought now, which is then under way until one of the two below; what
  // nobody waits for any more changes nothing.
  [[nodiscard]] std::optional<FileToBring> next_file(MonoTime now);
  void on_file_brought(const ConversationId& conversation, OutboxSeq ticket, std::uint32_t place,
                       const Attachment& attachment, MonoTime now);
  void on_file_delayed(const ConversationId& conversation, OutboxSeq ticket, std::uint32_t place, MonoTime now);
  [[nodiscard]] MonoTime next_file_deadline() const { return files_later_.next(); }
  [[nodiscard]] std::vector<FileToBring> files_to_bring() const;  // all, in the order of their messages
  [[nodiscard]] bool waits_for_file(const ConversationId& conversation, OutboxSeq ticket);

  // outbox_doubts.cc. If the device was restored from a backup, a message in its journal may have been sent long ago.
  // So when such a message's upload is refused, the history is searched before the user is told.
  struct RefusedUpload {
    OutboxSeq ticket;
    absl::Status why;
  };
  // Returns false if the refusal is certain. Otherwise it is kept until take_doubted().
  [[nodiscard]] bool doubt(const ConversationId& conversation, RefusedUpload refusal);
  [[nodiscard]] std::optional<ConversationId> next_doubted() const;
  // Call this after a complete search. Returns nothing if the message was found.
  [[nodiscard]] std::optional<RefusedUpload> take_doubted(const ConversationId& conversation);

  // The number under which it is in flight; 0: it is not.
  [[nodiscard]] OutboxSeq in_flight_number(const ConversationId& conversation, OutboxSeq ticket) const;
  // `again`: it was stored before this attempt came.
  // `next`: then, the first number that nobody has used; 0: the server does not say.
  void on_accepted(const ConversationId& conversation, OutboxSeq ticket, Seq seq, bool again, OutboxSeq next = {});
  [[nodiscard]] SendVerdict on_error(const ConversationId& conversation, OutboxSeq ticket, const Error& error,
                                     MonoTime now);
  void on_persisted();
  void on_connection_lost();

  // Renewal (identity.h). Paused: nothing leaves.
  void pause(bool on) { paused_ = on; }
  [[nodiscard]] bool is_paused() const { return paused_; }
  void on_device_changed();
  void on_history_restored();                                 // what was known of places is void: search from the start
  void rewind(const ConversationId& conversation, Seq last);  // a restored server lacks the events above `last`
  [[nodiscard]] std::optional<ConversationId> next_unnumbered() const;
  [[nodiscard]] bool is_unnumbered(const ConversationId& conversation) const {
    return unnumbered_.contains(conversation);
  }
  [[nodiscard]] Seq search_after(const ConversationId& conversation) const;
  // An unanswered message is this event of this user's own, at `seq`: it is answered. Its ticket; nullopt: none is. One
  // that names people may have left with others than this journal knows: then all else is the same.
  [[nodiscard]] std::optional<OutboxSeq> found(const ConversationId& conversation, const Event& event, Seq seq);
  // Once all was searched. What is not in the history, though a later message is, was refused, and the answer is lost:
  // sent again, it would stand behind that one. Their tickets; they are gone.
  [[nodiscard]] std::vector<OutboxSeq> drop_overtaken(const ConversationId& conversation);
  // Retention has deleted the events up to `floor`, none of which was later than `until`. Drops the messages that may
  // have been among them, because sending one again would bring back an expired message. Returns their tickets.
  [[nodiscard]] std::vector<OutboxSeq> drop_untraceable(const ConversationId& conversation, Seq floor, WallTime until);
  void number_from_1(const ConversationId& conversation);

  // Journal. A record that contradicts those before gives InvalidArgument.
  absl::Status replay(const ConversationId& conversation, const JournalSent& record);
  void replay(const ConversationId& conversation, const JournalAnswered& record);
  void replay(const ConversationId& conversation, const JournalRenumbered& record);
  void replay(const ConversationId& conversation, const JournalOutbox& record);
  void assume_held_have_left();  // An older version has connected with this journal.
  void compact(std::vector<JournalRecord>& out) const;
  // The journal tells of unfinished messages, and there are none any more: an older program could read a shorter one.
  // It is also outdated while it holds a text that was replaced or withdrawn.
  [[nodiscard]] bool is_outdated() const { return wrote_retracted_ || (wrote_unfinished_ && unfinished_ == 0); }
  void journal_replaced() {
    wrote_unfinished_ = unfinished_ > 0;
    wrote_retracted_ = false;
  }

  void check_invariants(const Requests& requests) const;  // invariants.cc

  [[nodiscard]] std::uint64_t size() const { return size_; }
  [[nodiscard]] bool has_in_flight() const { return in_flight_ > 0; }
  [[nodiscard]] std::vector<ConversationId> conversations() const;

 private:
  struct Entry {
    void set_payload(std::string bytes);
    void restore_held(bool was_held);  // Decides, during a replay, whether a server may have received the entry.
    [[nodiscard]] bool is_incomplete() const { return is_unnamed || is_unfinished || amends || !number; }

    OutboxSeq ticket;
    OutboxSeq number;  // 0: not given yet
    std::string payload;
    Digest digest{};
    Seq after;                 // the last seq known when it was sent: a search begins above it
    std::uint64_t record = 0;  // the journal record that must be safe before it leaves
    bool in_flight = false;
    bool is_unnamed = false;
    bool is_unfinished = false;
    bool is_held = false;
    bool may_have_left = false;
    bool is_call_event = false;
    bool is_replayed = false;  // An earlier run has queued it.
    bool is_amended = false;   // Another entry waits for its answer.
    OutboxSeq amends;
    WallTime queued;
    std::vector<std::string> files;         // references
    std::optional<MonoTime> first_file_at;  // when it was there; nullopt: in an earlier life
  };
  struct Lane {
    std::deque<Entry> entries;        // unanswered, ascending; those in flight are at the front unless going back
    OutboxSeq last_ticket;            // the highest given; only grows
    OutboxSeq last_stored;            // the highest ticket that is known to be in the history
    OutboxSeq next_number{1};         // above the number of every entry
    OutboxSeq renumber_from;          // once nothing is in flight; 0: no need
    std::uint64_t in_flight = 0;      // entries that were sent and wait for an answer
    std::uint64_t window;             // that many may be in flight: 1 after "too fast", then growing
    std::uint64_t refused_below = 0;  // so many numbers right below the lowest unanswered were refused
    bool going_back = false;          // nothing leaves until all in flight is answered
    bool proven = false;              // see the head
    OutboxSeq untaken;                // likewise; 0: not known
    Seq known;                        // as an error named it
    std::uint32_t attempts = 0;       // failures in a row; doubles the delay
    MonoTime retry_at{};              // nothing leaves before
    std::uint32_t file_attempts = 0;  // failed uploads in a row
    bool has_new_call_event = false;
    Lane();
  };

  Entry* find(const ConversationId& conversation, OutboxSeq ticket);
  [[nodiscard]] Entry* sendable(Lane& lane, MonoTime now);
  void land(Lane& lane, Entry& entry);
  void record_sent(const ConversationId& conversation, Entry& entry);  // It leaves only once that record is synced.
  static void describe(const ConversationId& conversation, const Entry& entry, JournalSent& sent);
  void drop(const ConversationId& conversation, Lane& lane, OutboxSeq ticket, Seq seq);
  void abandon_upload(const ConversationId& conversation, OutboxSeq ticket);
  void hold_beyond_window(const ConversationId& conversation, Lane& lane, OutboxSeq answered, std::uint64_t record);
  void back_off(const ConversationId& conversation, Lane& lane, const Error& error, MonoTime now);
  SendVerdict out_of_range(const ConversationId& conversation, Lane& lane, const Entry& entry, const Error& error,
                           MonoTime now);
  void settle(const ConversationId& conversation, Lane& lane);
  void renumber(const ConversationId& conversation, Lane& lane, OutboxSeq from);
  // Forgets an answered message, both when the answer arrives and when it is replayed.
  void remove(const ConversationId& conversation, Lane& lane, std::deque<Entry>::iterator entry, Seq seq);
  // outbox_journal.cc
  void restore_entry(const ConversationId& conversation, Entry& entry, const JournalSent& record);
  static void sort_by_number(Lane& lane);
  // outbox_unsent.cc
  void resolve_amendments(const ConversationId& conversation, Lane& lane, OutboxSeq target, Seq seq);
  void move_call_events_ahead(const ConversationId& conversation, Lane& lane);
  void release_held(const ConversationId& conversation, Lane& lane);
  void drop_found(const ConversationId& conversation, OutboxSeq ticket, Seq seq);  // outbox_renewal.cc
  void drop_local(const ConversationId& conversation, OutboxSeq ticket, Seq seq);
  // outbox_files.cc
  void set_unfinished(Entry& entry, bool on);
  void move_up(const ConversationId& conversation, Lane& lane, OutboxSeq from);
  bool land_file(const ConversationId& conversation, OutboxSeq ticket, std::uint32_t place);
  [[nodiscard]] bool bring_again(const ConversationId& conversation, Lane& lane, Entry& entry, const Error& error,
                                 MonoTime now);

  Journal& journal_;
  Random& random_;
  Duration retry_base_;
  Duration retry_cap_;
  std::map<ConversationId, Lane> lanes_;
  std::set<ConversationId> ready_;       // may have something to send
  std::set<ConversationId> unnumbered_;  // of a device that is no more
  Timers<ConversationId> retries_;
  std::deque<std::pair<std::uint64_t, ConversationId>> unsafe_;  // record, and whose turn it is once that is safe
  ConversationId last_;                                          // served last: the next one in order is next
  std::uint64_t size_ = 0;                 // entries of all lanes; at most bounds::outbox_messages_max
  std::uint64_t in_flight_ = 0;            // those of them in flight; at most in_flight_max
  std::uint64_t in_flight_bytes_ = 0;      // of their payloads
  bool paused_ = false;                    // the device is being renewed: nothing leaves
  std::uint64_t unfinished_ = 0;           // entries that wait for files
  bool wrote_unfinished_ = false;          // the journal has a record of such an entry
  std::set<ConversationId> files_wanted_;  // may have a file to bring, and none under way
  std::map<ConversationId, std::pair<OutboxSeq, std::uint32_t>> files_under_way_;  // ticket and place
  std::map<ConversationId, RefusedUpload> doubted_;                                // Each still counts as under way.
  Timers<ConversationId> files_later_;
  ConversationId last_file_;  // served last
  bool wrote_retracted_ = false;
  std::vector<std::pair<ConversationId, OutboxSeq>> orphans_;
};

// Codes after which the same request may be tried again.
[[nodiscard]] bool is_retryable(Code code);

}  // namespace chasqui::client
