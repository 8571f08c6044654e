// All sessions of a node: who is it, how fast, how much can it take, and what is it told.
//
// Invariants: (1) every request but an Ack is answered once, or its session ends; (2) a registered session is told
// every head of its user that it was not pushed, at the latest when it can take something again; (3) memory is bounded
// by the number of sessions, whatever they do: bytes out by push_budget_bytes_max and one answer for each unanswered
// request, kept heads by Session::missed_max.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <map>
#include <set>
#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "core/base/bounds.h"
#include "core/base/latencies.h"
#include "core/base/segmented_index.h"
#include "core/base/turns.h"
#include "core/gateway/frames_out.h"
#include "core/gateway/request_rates.h"
#include "core/gateway/session.h"
#include "core/io.h"
#include "proto/client.pb.h"

namespace chasqui::gateway {

// A frame that was let in: of a session that is logged in, or its Hello.
struct Request {
  SessionId session;
  std::uint64_t request_id = 0;
  UserId user;  // of a Hello: as claimed
  DeviceId device;
  MonoTime asked_at;
  MonoTime deadline;
  client::ClientFrame frame;
  std::string network;      // the session's, in a Hello or a request that the access log records; empty: not known
  UserId confined_to = {};  // as in Session
};

// What the session of an embedded account depends on, as of its Hello.
struct GuestGrant {
  std::string issuer;  // a state.Issuer; empty below feature level 17
  bool is_confined = false;
  friend auto operator<=>(const GuestGrant&, const GuestGrant&) = default;
};

struct Refusal {
  client::Code code = client::UNKNOWN;
  std::string message;
  std::uint32_t retry_after_ms = 0;
  OutboxSeq next_outbox_seq;
  Seq known_seq{};
  DeviceId device{};         // of a Hello: whose its secret is
  std::string details = {};  // a serialized client.ErrorDetails, or empty
};
[[nodiscard]] Refusal refusal_of(const client::Error& error);
[[nodiscard]] client::Error error_of(const Refusal& refusal);

class Gateway {
 public:
  Gateway(const Limits& limits, const AccountPolicy& policy, ShardCount shards);

  // From the sockets. frame() appends what is to be worked on to `requests`, and answers the rest itself.
  void opened(Now now, const SessionOpened& input, Outputs& out);
  void frame(Now now, const SessionFrame& input, std::vector<Request>& requests, Outputs& out);
  void writable(Now now, const SessionWritable& input, Outputs& out);
  void closed(SessionId session);

  // The token was good: of two sessions of one device the one with the higher generation stays. False: it was not
  // this one (it has been told), or it is gone. Once more for the same session changes nothing.
  bool register_session(Now now, SessionId session, Outputs& out);
  // The leader may have forgotten it since: greet() gives it to be registered once more.
  void register_when_greeted(SessionId session);
  // A registered session as the leader of its user's shard is to know it.
  struct OfShard {
    SessionId session;
    UserId user;
    DeviceId device;
    std::uint64_t generation = 0;
    Version version;
  };
  // The last step of the Hello, and answers to requests. To a session that is gone: nothing. What greet() gives is to
  // be registered once more: it was in a list that left before its Hello was answered.
  [[nodiscard]] std::optional<OfShard> greet(Now now, SessionId session, std::uint64_t request_id,
                                             client::ServerFrame& answer, Outputs& out);
  void answer(Now now, SessionId session, std::uint64_t request_id, client::ServerFrame& answer, Outputs& out);
  void refuse(Now now, SessionId session, std::uint64_t request_id, const Refusal& refusal, Outputs& out);
  void acked(Now now, SessionId session, std::uint64_t request_id, const client::Acked& acked, Outputs& out);
  void end(SessionId session, client::GoAway::Reason reason, std::string_view message, Outputs& out,
           std::uint32_t after_ms = 0);

  // What a user's sessions are told unasked.
  void push(Now now, std::span<const UserId> users, const ConversationId& conversation, Seq seq, std::string_view event,
            Outputs& out, WallTime applied_at = {});
  void push(Now now, UserId user, const ConversationId& conversation, Seq seq, std::string_view event, Outputs& out,
            WallTime applied_at = {}) {
    push(now, std::span(&user, 1), conversation, seq, event, out, applied_at);
  }
  // `whole`: nothing below that version is still to come.
  void head_moved(Now now, UserId user, const ConversationId& conversation, const Session::Missed& what, bool whole,
                  Outputs& out);
  // `quiet` is a client.Quiet. Sessions that already have its version or a later one are skipped.
  void quiet_changed(Now now, UserId user, const std::string& quiet, Outputs& out);
  // The same for a client.SettingsUpdate.
  void settings_changed(Now now, UserId user, const std::string& update, Outputs& out);
  // What the sessions of that shard lacked has been told.
  void caught_up(ShardId shard);
  void receipt(Now now, UserId to, const client::Receipt& receipt, Outputs& out);
  void group_receipts(Now now, std::span<const UserId> to, const client::GroupReceipts& receipts, Outputs& out);
  // The user's reading is private from now on, or is not; the state after so many changes.
  void privacy_moved(UserId user, std::uint64_t changes, bool reads_private);
  [[nodiscard]] bool reads_private(SessionId session) const;
  // Presence and typing: for those of these sessions that can take it now.
  void ephemeral(Now now, const std::vector<SessionId>& sessions, const client::ServerFrame& frame, Outputs& out);
  // Skips the sessions that have much left to read, so that a relayed frame never delays a message. If `only` is set,
  // it also skips all other devices.
  void relay(Now now, std::span<const UserId> to, DeviceId only, const client::ServerFrame& frame, Outputs& out);
  // Whom that session asks to watch, ascending: those it watched it still watches, nobody else; others from may_watch
  // on.
  void wants_to_watch(SessionId session, const std::vector<UserId>& users);
  void may_watch(SessionId session, UserId user);
  void watches_no_more(SessionId session, UserId user);
  [[nodiscard]] bool is_watched(SessionId session, UserId user);
  // Its Logout or RenewDevice was refused.
  void stays(SessionId session);
  // The device is logged out: its sessions end.
  void device_gone(UserId user, DeviceId device, Outputs& out);
  // Another session of that device stands, at another node.
  void replaced(UserId user, SessionId session, Outputs& out);
  [[nodiscard]] bool belongs(SessionId session, UserId user) const;
  [[nodiscard]] const std::map<GuestGrant, std::set<SessionId>>& guests() const { return guests_; }

  // The repair of receipts and presence (core/node/messaging/refresher.h). A *source* is a shard that pushes them.
  //
  // The session's user has an event at `own`. `written_after` is unset if the session is requesting the watermarks.
  void await_receipts(SessionId session, const ConversationId& conversation, Seq own,
                      std::optional<MonoTime> written_after);
  void mark_session_stale(SessionId session, ShardId source);
  void mark_user_stale(Now now, UserId user, ShardId source);
  void mark_users_stale(Now now, ShardId home);  // all users of that shard, for all of their sources
  // Looks at up to `sessions_max` sessions, starting at `from`. Returns where to continue, or nullopt at the end.
  [[nodiscard]] std::optional<SessionId> mark_sources_stale(Now now, const absl::btree_set<ShardId>& sources,
                                                            SessionId from, std::size_t sessions_max);
  struct Stale {
    ShardId source;
    SessionId session;
    bool has_written = false;  // its user, during this session
  };
  [[nodiscard]] std::vector<Stale> take_stale() { return std::exchange(stale_, {}); }
  // Returns the Marks and Watch requests for `source`. Pass each response to end_refresh().
  [[nodiscard]] std::vector<Request> begin_refresh(Now now, SessionId session, ShardId source);
  void end_refresh(Now now, SessionId session, ShardId source, client::ServerFrame& response, Outputs& out);

  // The whole list for a leader.
  [[nodiscard]] std::vector<OfShard> of_shard(ShardId shard);
  [[nodiscard]] const absl::btree_map<ShardId, absl::btree_set<SessionId>>& by_shard() const { return by_shard_; }
  // Registered sessions that have ended since this was last asked.
  struct Gone {
    ShardId shard;
    SessionId session;
  };
  [[nodiscard]] std::vector<Gone> take_gone() { return std::exchange(gone_, {}); }

  // `are_others`: other nodes are there to go to at once. Else each is told to wait, by `spread_draw` for another time.
  void drain(Now now, std::uint64_t spread_draw, bool are_others, Outputs& out);
  [[nodiscard]] bool is_draining() const { return draining_; }
  // Closes all connections without a GoAway, so that each client reconnects with its own backoff.
  void close_all(const std::string& reason, Outputs& out);
  void tick(Now now, Outputs& out);
  [[nodiscard]] MonoTime next_deadline() const;
  // When tick() has unread counts to send. Unlike next_deadline(), this may wait for a background tick.
  [[nodiscard]] MonoTime next_recount() const {
    return recounts_.empty() ? MonoTime::never() : recounts_.begin()->first;
  }

  // The HTTP API counts its requests here too.
  [[nodiscard]] RequestRates& rates() { return rates_; }
  [[nodiscard]] bool online(UserId user) const { return by_user_.contains(user); }
  [[nodiscard]] std::size_t sessions() const { return sessions_.size(); }
  [[nodiscard]] std::uint64_t memory_bytes() const;
  [[nodiscard]] const Latencies& delivered() const { return delivered_; }
  [[nodiscard]] const Latencies& delivery_stage() const { return delivery_stage_; }
  struct Sizes {
    std::uint64_t sessions = 0;
    std::uint64_t sockets_before_hello = 0;
    std::uint64_t missed_most = 0;      // of one session
    std::uint64_t unanswered_most = 0;  // likewise
    std::uint64_t rate_entries_most = 0;
  };
  [[nodiscard]] Sizes sizes() const;  // looks at every session
  void check_invariants() const;      // likewise
  void check_counts() const;          // the part of it that takes constant time

 private:
  Session* find(SessionId session);
  void one_frame(Now now, Session& session, client::ClientFrame& frame, std::vector<Request>& requests, Outputs& out);
  bool admit(Now now, Session& session, const client::ClientFrame& frame, Outputs& out);
  void make_room(Now now, SessionId newest, Outputs& out);
  [[nodiscard]] std::uint32_t turn_of_next_hello(MonoTime now, Duration first);
  [[nodiscard]] Rate hello_rate() const;
  void send(Now now, Session& session, std::string bytes, Outputs& out);
  void tell_missed(Now now, Session& session, Outputs& out);
  void recount_later(Now now, Session& session, const ConversationId& conversation, const Session::Missed& what);
  void send_counts(Now now, Session& session, const client::Head& counts, Outputs& out);
  void recount_due(Now now, Outputs& out);
  void measure_delivery(Now now, std::string_view event);
  bool miss(Session& session, const ConversationId& conversation, const Session::Missed& what, Outputs& out);
  void settle(Session& session, Outputs& out);  // one request less is unanswered
  void bad_frame(SessionId session, std::string_view message, Outputs& out);
  void forget(SessionId session);
  void check_registered(const Session& session) const;
  void await_receipts(Session& session, const ConversationId& conversation, Seq own, AwaitedReceipts::Source source,
                      std::optional<MonoTime> written_after);
  void await_receipts_of_history(Session& session, const client::HistoryPage& page);
  void await_receipts_of_push(Now now, Session& session, const ConversationId& conversation, Seq own);
  void note_receipts(Session& session, const client::ServerFrame& frame);
  [[nodiscard]] std::vector<ShardId> sources_of(const Session& session) const;  // sorted
  void mark_stale(Session& session, ShardId source);
  // The session has missed a push, possibly for an event that the gateway does not know yet.
  void mark_gap(Now now, Session& session, ShardId source);
  void mark_gap(Now now, Session& session, const std::string& conversation);

  const Limits& limits_;
  const ShardCount shards_;
  SegmentedIndex<SessionId, std::unique_ptr<Session>> sessions_;
  SegmentedIndex<UserId, std::vector<SessionId>> by_user_;         // registered ones, by time of registration
  absl::btree_map<ShardId, absl::btree_set<SessionId>> by_shard_;  // the same
  std::vector<Gone> gone_;                                         // until take_gone(), which each step calls
  absl::btree_set<std::pair<MonoTime, SessionId>> not_logged_in_;  // by opening
  absl::btree_set<std::pair<MonoTime, SessionId>> behind_;         // by last progress
  absl::btree_set<std::pair<MonoTime, SessionId>> leaving_;        // when a drained session is closed
  absl::btree_set<std::pair<MonoTime, SessionId>> recounts_;       // when what is unread is told
  absl::btree_set<std::pair<MonoTime, SessionId>> expiring_;       // by Session::login_expires_at
  absl::btree_set<SessionId> all_;                                 // the keys of sessions_, in order
  std::uint64_t missed_ = 0;                                       // heads kept for all sessions
  std::uint64_t awaited_ = 0;                                      // entries of Session::awaited in all sessions
  std::vector<Stale> stale_;                                       // until take_stale(), which each step calls
  MonoTime leader_changed_at_;                                     // the last call of mark_sources_stale()
  Bucket hellos_;
  Turns hello_turns_;  // of those who were not let in
  BucketTable<Address> connections_;
  RequestRates rates_;
  Latencies delivered_;
  Latencies delivery_stage_;  // from the `applied_at` of an event to its push
  std::uint64_t pushes_ = 0;  // events so far: each 16th is timed
  PushFrames push_frames_;
  // The most frequent frames reuse their memory. Each use overwrites all fields.
  client::ServerFrame acked_frame_;
  client::ServerFrame counts_frame_;
  client::ServerFrame receipt_frame_;
  client::ClientMessage spare_message_;
  bool draining_ = false;         // the node is to stop; never taken back
  bool leaving_is_told_ = false;  // to those in leaving_
  std::map<GuestGrant, std::set<SessionId>> guests_;
};

}  // namespace chasqui::gateway
