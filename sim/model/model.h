// What is right: a second, slow and plain implementation of what the shards' logs mean, written from
// design_reference.md and protocol.md, not from core/, with which it shares the protobuf messages and the ids alone.
//
// It is fed with what is committed and knows, for each conversation, its events by seq, the answer to every number of
// every device, and the members' marks; for each user, what their index has been told; for each shard, up to where it
// has said that all it owed others has taken effect or is set aside, and what is set aside. Nothing in it fails,
// forgets or is bounded.
//
//   Model model;
//   model.apply(entry);                                   // in the order of each shard's log
//   const Model::Answer* answer = model.answer(key);      // what the device must be told, always
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/hash_index.h"
#include "proto/client.pb.h"
#include "sim/model/account_settings.h"
#include "sim/model/accounts.h"
#include "sim/model/group.h"
#include "sim/model/logged.h"

namespace chasqui::sim {

class Model {
 public:
  // `few`: as knob `few` of a plan has it.
  explicit Model(std::uint64_t few = 0) : few_(few) {}

  struct Event {
    UserId sender;
    DeviceId device;
    OutboxSeq number;
    LogTime time;
    std::string digest;
    std::uint32_t about_kind = 0;  // a client.About.Kind
    Seq about = {};
    bool erased = false;  // its payload, by a deletion or since its time was over
    std::uint32_t poll_options = 0;
    std::uint32_t poll_choices_max = 0;
    std::int64_t expires_ms = 0;  // log time; 0: never
    std::string nonce;
    bool is_change = false;  // of a group: not a message
    bool withheld = false;   // from the other member, who had blocked its sender
    std::vector<UserId> mentions = {};
    std::optional<client::GroupChange> change = std::nullopt;  // as its sender said
    std::vector<Seq> edits_at = {};                            // of a message
    std::uint64_t erased_as = 0;                               // so many payloads were erased when this one was
    std::vector<std::string> blobs = {};                       // hashes of those that its payload names
    LogTime erased_at = {};
    std::uint64_t messages = 0;    // of the conversation, up to this event
    bool advances_sender = false;  // it has advanced its sender's delivered watermark
    std::string text = {};         // only of an event that was sent with a key
    bool by_moderator = false;
    bool sets_timer = false;
    bool mentions_everyone = false;  // `mentions` then has all members
    UserId replied_user = {};        // also in `mentions`
    bool has_text = false;           // A reaction without text takes an earlier one back.
    std::string searchable = {};     // see searchable_part()
    bool has_deletion = false;       // A deletion names it.
  };
  struct Answer {
    client::Code code{};  // OK: it is the event `seq`
    Seq seq;
    LogTime time;
    bool is_replay = false;  // of a send with a key
  };
  struct Marks {
    Seq delivered;
    Seq read;
    Seq read_told = {};  // up to where the user lets others know that it is read
  };
  struct IndexEntry {
    Seq head;
    Seq read;
    RaftIndex changed;    // the entry of the user's shard that changed it last
    bool opened = false;  // the user has written there
    Seq invited = {};     // by that event; above the head: and has not joined since
    LoggedCounts counts = {};
    std::uint64_t hides = 0;  // counts the changes to the hidden events and the chat settings
    Seq invitation_ended = {};
    bool trusted = false;  // see Gate::trusts
    [[nodiscard]] bool is_invitation() const { return invited > head && invited > invitation_ended; }
    friend bool operator==(const IndexEntry&, const IndexEntry&) = default;
  };
  struct Gate {  // of a member of a direct conversation, towards the other
    LoggedStance said;
    bool has_written = false;
    bool is_held = false;           // the other is told `told`, although the marks may stand higher
    Marks told;                     // as the other has been told the member's marks
    bool trusts = false;            // the other has written, and was not a stranger
    std::uint64_t leaver_flag = 0;  // see state.DirectMember
    [[nodiscard]] bool is_blocked() const;
    [[nodiscard]] bool is_open() const;
  };
  struct Conversation {
    std::vector<Event> events;  // by seq - 1
    std::map<UserId, Gate> gates;
    std::vector<Seq> pins;
    std::uint32_t timer_s = 0;
    std::map<UserId, Marks> marks;
    std::int64_t erase_ms = 0;  // of a deleted group: when its messages are erased
    std::uint64_t erased_to = 0;
    std::uint64_t retention_seq = 0;                 // the retention period has passed over the events up to here
    std::uint64_t floor = 0;                         // and has deleted their rows up to here: see is_deleted()
    std::map<UserId, std::uint64_t> counted_floors;  // the floor when each member's unread messages were last counted
  };
  using Index = std::map<ConversationId, IndexEntry>;
  using Ranges = std::map<std::uint64_t, std::uint64_t>;  // from a seq to another; they do not touch
  struct Unread {
    std::uint64_t messages = 0;
    std::uint64_t mentions = 0;
    friend bool operator==(const Unread&, const Unread&) = default;
  };
  struct Parked {
    Seq head;
    Seq read;
  };
  // What a shard has said to be done at others, and is not: an event that a member's index does not know.
  struct Untold {
    UserId user;
    ConversationId conversation;
    Seq seq;
  };

  // One entry of a shard's log, in order; an index that was applied before is skipped (another replica's, or a
  // restart). False: entries between are missing.
  [[nodiscard]] bool apply(const LoggedEntry& entry);
  // Further commands of the entry that came last, for whoever looks at what each of them does.
  void go_on(const LoggedEntry& entry);

  [[nodiscard]] bool fed() const { return !applied_.empty(); }
  // The sum of all decreases of the shard's log time.
  [[nodiscard]] std::int64_t time_corrected_ms(LoggedShard shard) const {
    const auto times = times_.find(shard);
    return times == times_.end() ? 0 : times->second.corrected_ms;
  }
  [[nodiscard]] RaftIndex applied(const LoggedShard& shard) const {
    const auto index = applied_.find(shard);
    return index == applied_.end() ? RaftIndex() : index->second;
  }
  [[nodiscard]] const SettingsModel& settings() const { return settings_; }
  [[nodiscard]] std::uint32_t level(const LoggedShard& shard) const;  // core/base/levels.h
  [[nodiscard]] const Conversation* conversation(const ConversationId& id) const;
  [[nodiscard]] Seq head(const ConversationId& id) const;
  [[nodiscard]] const Event* event(const ConversationId& id, Seq seq) const;  // none: there is no such event
  // None: that number was never taken.
  [[nodiscard]] const Answer* answer(const ConversationId& id, UserId sender, DeviceId device, OutboxSeq number) const;
  // The code that the send would get if it were applied at that time. A join request that must wait is OK here.
  [[nodiscard]] client::Code refusal_of(const LoggedSend& send, LogTime now) const;
  // The last number that was taken.
  [[nodiscard]] OutboxSeq taken(const ConversationId& id, UserId sender, DeviceId device) const;
  // Of a group by its members' times, of a direct conversation by its name.
  [[nodiscard]] bool has_part(const ConversationId& id, UserId user) const;  // is or was a member
  [[nodiscard]] bool sees(const ConversationId& id, UserId user, Seq seq) const;
  [[nodiscard]] Seq last_for(const ConversationId& id, UserId user) const;  // what there is for them goes up to there
  [[nodiscard]] Seq next_for(const ConversationId& id, UserId user, Seq after) const;  // It skips deleted events.
  [[nodiscard]] Seq floor(const ConversationId& id) const;
  [[nodiscard]] bool is_deleted(const ConversationId& id, Seq seq) const;  // Retention has deleted the event's row.
  [[nodiscard]] bool can_raise_floor(const ConversationId& id) const;
  // Whether some member sees no later message in the events up to `up_to`.
  [[nodiscard]] bool is_last_message(const ConversationId& id, Seq seq, Seq up_to) const;
  [[nodiscard]] std::vector<UserId> audience(const ConversationId& id, Seq seq) const;
  [[nodiscard]] const GroupModel* group(const ConversationId& id) const;
  // Whether a stranger's answer is due: they never had a part, nor took a number.
  [[nodiscard]] bool is_stranger(const ConversationId& id, UserId user, DeviceId device) const;
  [[nodiscard]] Marks marks(const ConversationId& id, UserId user) const;
  [[nodiscard]] std::uint64_t leaver_flag(const ConversationId& id, UserId user) const;
  [[nodiscard]] bool is_passive(const ConversationId& id, UserId member) const;
  // What another member may have heard of them at most.
  [[nodiscard]] Marks marks_told(const ConversationId& id, UserId user) const;
  [[nodiscard]] Unread unread(const ConversationId& id, UserId user) const;
  [[nodiscard]] std::uint64_t named(const ConversationId& id, UserId user) const;  // how often others have, there
  [[nodiscard]] const Index* index(UserId user) const;
  [[nodiscard]] IndexEntry index_entry(UserId user, const ConversationId& id) const;  // as long as there is none: empty
  [[nodiscard]] const std::map<ConversationId, Conversation>& conversations() const { return conversations_; }
  [[nodiscard]] bool is_hidden(UserId user, const ConversationId& id, Seq seq) const;
  [[nodiscard]] const Ranges& hidden(UserId user, const ConversationId& id) const;
  // As they were when IndexEntry::hides had the given value; by default, as they are now.
  [[nodiscard]] const client::ChatSettings& chat_settings(UserId user, const ConversationId& id,
                                                          std::uint64_t hides = UINT64_MAX) const;
  // Each admin who must be told of a join request, with the entry of the group's shard that stored it.
  using JoinRequests = std::set<std::tuple<UserId, ConversationId, RaftIndex>>;
  [[nodiscard]] const JoinRequests& join_requests() const { return join_requests_; }
  // By user and sender: the log time until which that sender's invitations are not announced.
  using Declines = std::map<std::pair<UserId, UserId>, std::int64_t>;
  [[nodiscard]] const Declines& declines() const { return declines_; }
  [[nodiscard]] std::uint64_t erased() const { return erased_; }  // payloads
  // A server without peers withholds disappearing messages by its unconfirmed clock, although it does not erase them.
  void allow_hiding() { may_hide_ = true; }
  [[nodiscard]] bool may_hide(const Event& event) const { return may_hide_ && event.expires_ms != 0; }
  [[nodiscard]] bool may_be_unreadable(const Event& event) const { return event.erased || may_hide(event); }
  struct Blob {
    std::uint64_t size_bytes = 0;
    UserId user;                      // who brought it
    LogTime stored = {};              // last
    std::uint64_t erased_before = 0;  // erased() at that moment: log time can decrease, so it gives no order
    std::string direct_id = {};
    RaftIndex stored_index = {};
    bool is_moved = false;
  };
  using Blobs = std::map<std::pair<ConversationId, std::string>, Blob>;  // by their hash
  [[nodiscard]] const Blobs& blobs() const { return blobs_; }
  struct Names {  // of a blob, by what is said in its conversation
    std::uint64_t count = 0;
    std::int64_t ends_ms = 0;  // log time at which it is forgotten, if it is there and nothing names it; else 0
  };
  [[nodiscard]] Names names(const ConversationId& id, const std::string& hash) const;
  [[nodiscard]] const AccountsModel& accounts() const { return accounts_; }
  [[nodiscard]] const std::map<std::tuple<LoggedShard, UserId, ConversationId>, Parked>& parked() const {
    return parked_;
  }
  // The records that transactions and sends with a key have written, and the entries of the access log, by key.
  [[nodiscard]] const std::map<std::string, std::string>& records() const { return records_; }
  // The access entries of commands with a TOTP code. The model does not know codes, so these may or may not be stored.
  [[nodiscard]] const std::map<std::string, std::string>& possible_records() const { return possible_records_; }
  // The user outside cell 0 for whom this shard has reserved the username, or 0.
  [[nodiscard]] UserId reserved_for(ShardId shard, const std::string& handle) const;
  // For each device that a login has added from level 11 on, the access entry that it stored. Empty: it stored none.
  using Logins = std::map<std::pair<UserId, DeviceId>, std::string>;
  [[nodiscard]] const Logins& logins() const { return logins_; }
  // The result of the last transaction, send with a key, chat change or decline. A conflict is ABORTED.
  [[nodiscard]] const Answer& last_result() const { return last_result_; }
  // Of the last apply(): what its cursors or unparks said to be done although it is not.
  [[nodiscard]] const std::vector<Untold>& untold() const { return untold_; }

 private:
  [[nodiscard]] std::uint64_t at_most(std::uint64_t bound) const { return few_ == 0 ? bound : std::min(bound, few_); }
  void apply(const LoggedEntry& entry, const LoggedSend& send);
  [[nodiscard]] static std::int64_t expiry(const Conversation& conversation, const LoggedEntry& entry,
                                           const LoggedSend& send);
  [[nodiscard]] bool is_admitted(const LoggedEntry& entry, const LoggedSend& send);
  Answer send_direct(const LoggedEntry& entry, const LoggedSend& send);
  Answer send_to_group(const LoggedEntry& entry, const LoggedSend& send);
  [[nodiscard]] std::uint32_t refused_by_group(const GroupModel& group, const LoggedEntry& entry,
                                               const LoggedSend& send) const;
  Answer send_with_key(const LoggedEntry& entry, const LoggedSend& send);
  client::Code transact(const LoggedEntry& entry, const log::Transaction& transaction);
  void apply(const LoggedEntry& entry, const LoggedTransaction& logged);
  void apply(const LoggedEntry& entry, const LoggedMovedBlob& moved);
  void apply(const LoggedEntry& entry, const LoggedRetention& retention);
  [[nodiscard]] static bool is_deleted(const Conversation& conversation, Seq seq);
  void recount_after(const ConversationId& id, Seq seq);
  void apply(const LoggedEntry& entry, const LoggedLeaver& leaver);
  void apply(const LoggedEntry& entry, const LoggedPassive& flags);
  void learn_status(const LoggedEntry& entry, const LoggedSend& send);
  void apply(const LoggedEntry&, const LoggedWork&) {}
  client::Code change_chat(const LoggedEntry& entry, const LoggedChat& chat);
  void store_chat(const LoggedEntry& entry, UserId user, const ConversationId& id, client::ChatSettings settings);
  void apply(const LoggedEntry& entry, const LoggedChat& chat) {
    last_result_ = {change_chat(entry, chat), Seq(), entry.time};
  }
  void apply(const LoggedEntry&, const LoggedSetting& logged) {
    if (level_ >= 17 && accounts_.find(UserId(logged.command.user())) != nullptr) settings_.apply(logged.command);
  }
  void apply(const LoggedEntry& entry, const LoggedQuiet& logged) {
    last_result_ = {level_ >= 13 ? accounts_.apply(logged.command) : client::UNAVAILABLE, Seq(), entry.time};
  }
  void apply(const LoggedEntry& entry, const LoggedSubscription& logged) {
    if (level_ >= 9) accounts_.apply(logged.command, entry);
  }
  void apply(const LoggedEntry& entry, const LoggedPushResult& logged) { accounts_.apply(logged.command, entry.time); }
  void erase_content(Conversation& conversation, Seq seq, LogTime now);
  Seq append(const LoggedEntry& entry, const LoggedSend& send);
  // A client.Code; 0: it may be stored.
  [[nodiscard]] std::uint32_t refused(const Conversation& conversation, const LoggedEntry& entry,
                                      const LoggedSend& send, bool is_admin) const;
  void about(Conversation& conversation, const LoggedSend& send, LogTime now);
  void erase(Conversation& conversation, Seq message, LogTime now);
  void apply(const LoggedEntry& entry, const LoggedDue& due);
  void apply(const LoggedEntry& entry, const LoggedHide& hide);
  void apply(const LoggedEntry& entry, const LoggedBlob& blob);
  void apply(const LoggedEntry& entry, const LoggedDueBlob& due);
  void apply(const LoggedEntry& entry, const LoggedScrub& scrub);
  void apply(const LoggedEntry& entry, const LoggedGroupErasure& erasure);
  void schedule_erasure(const LoggedEntry& entry, const ConversationId& id);
  void audit_deletion(const LoggedEntry& entry, const LoggedSend& send);
  [[nodiscard]] std::int64_t day_after(const LoggedEntry& entry) const;
  [[nodiscard]] bool lacks_blob(const LoggedSend& send) const;
  void apply(const LoggedEntry& entry, const LoggedGate& gate);
  void ask_to_join(const LoggedEntry& entry, const LoggedSend& send);
  void announce_join_request(const LoggedEntry& entry, const LoggedNotice& notice);
  client::Code decline(const LoggedEntry& entry, const LoggedDecline& command);
  void apply(const LoggedEntry& entry, const LoggedDecline& command) {
    last_result_ = {decline(entry, command), Seq(), entry.time};
  }
  Conversation& conversation_at(const ConversationId& id);
  void learn(const ConversationId& id, UserId user, const LoggedStance& said);
  [[nodiscard]] static bool tells_marks(Conversation& conversation, const ConversationId& id, UserId user);
  static void tell_marks(Conversation& conversation, const ConversationId& id, UserId user);
  [[nodiscard]] static bool is_withheld(Conversation& conversation, const LoggedSend& send);
  void apply(const LoggedEntry& entry, const LoggedMark& mark);
  void apply(const LoggedEntry& entry, const LoggedNotice& notice);
  void apply(const LoggedEntry& entry, const LoggedCursor& cursor);
  void apply(const LoggedEntry& entry, const LoggedLevel& raised);
  void apply(const LoggedEntry& entry, const LoggedReservation& reservation);
  void found_shard(ShardId shard);
  [[nodiscard]] bool has_lost_handle(const LoggedEntry& entry, UserId user, const std::string& handle) const;
  void apply(const LoggedEntry&, const LoggedCheck&) {}
  void apply(const LoggedEntry&, const LoggedStores&) {}
  void apply(const LoggedEntry& entry, const LoggedAccount& command);
  void apply(const LoggedEntry& /*entry*/, const LoggedPrivacy& command) { accounts_.apply(command); }
  void apply(const LoggedEntry& /*entry*/, const LoggedProfile& command) { accounts_.apply(command); }
  [[nodiscard]] std::optional<client::GroupChange> change_of(const LoggedEntry& entry, const LoggedSend& send) const;
  void apply(const LoggedEntry& entry, const LoggedParked& parked);
  void apply(const LoggedEntry& entry, const LoggedUnparked& unparked);
  [[nodiscard]] bool knows(UserId user, const ConversationId& conversation, Seq seq) const;  // by the index

  struct Owed {  // by the entry that made the event
    ConversationId conversation;
    Seq seq;
  };
  std::uint64_t few_;
  std::map<LoggedShard, RaftIndex> applied_;
  struct Times {
    LogTime last;
    std::int64_t corrected_ms = 0;
  };
  std::map<LoggedShard, Times> times_;
  SettingsModel settings_;
  std::map<LoggedShard, std::uint32_t> levels_;  // core/base/levels.h; from the next entry on
  std::uint32_t level_ = 0;                      // of the entry that is being applied
  std::map<ConversationId, Conversation> conversations_;
  HashIndex<ConversationId, Conversation*> by_id_;  // into the map, which is for going through them in order
  HashIndex<std::tuple<ConversationId, UserId, DeviceId>, std::vector<Answer>> answers_;  // by number - 1
  std::map<ConversationId, GroupModel> groups_;
  std::map<UserId, Index> indexes_;
  JoinRequests join_requests_;
  Declines declines_;
  AccountsModel accounts_;
  std::map<std::string, std::string> records_;
  std::map<std::string, std::string> possible_records_;
  std::map<std::pair<ShardId, std::string>, UserId> reservations_;  // by a username's shard and the username
  Logins logins_;
  Answer last_result_;
  std::map<std::pair<UserId, ConversationId>, Ranges> hidden_;
  std::map<std::pair<UserId, ConversationId>, std::vector<client::ChatSettings>> chats_;  // by IndexEntry::hides - 1
  Ranges none_;                                                                           // for who has hidden nothing
  std::uint64_t erased_ = 0;
  bool may_hide_ = false;
  Blobs blobs_;
  std::map<LoggedShard, std::deque<std::pair<RaftIndex, Owed>>> owed_;        // above the shard's cursor
  std::map<std::tuple<LoggedShard, UserId, ConversationId>, Parked> parked_;  // by the shard that owes it
  std::vector<Untold> untold_;
  std::map<std::pair<ConversationId, UserId>, Seq> passive_;  // with the event by which the member had joined
};

// The settings after a valid change. A hidden message gets no star.
[[nodiscard]] client::ChatSettings changed_settings(client::ChatSettings settings, const client::ChangeChat& change,
                                                    const std::function<bool(Seq)>& is_hidden);

}  // namespace chasqui::sim
