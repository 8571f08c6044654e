// The history of a run, as facts: what devices did and saw, and what was tapped at nodes. All that invariants read.
//
// D facts speak of devices only, so the same judges can read the history of real processes. T facts are taps at nodes.
// A device is named by its number in the run, which outlives its device ids. Message texts are unique in a run, so a
// text names its message. Over 400 lines because every fact stands here once.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/node_sizes.h"
#include "core/readiness.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"
#include "sim/conditions.h"
#include "sim/event_queue.h"
#include "sim/flat_variant.h"
#include "sim/model/logged.h"
#include "sim/slowness.h"

namespace chasqui::peer {
class PeerFrame;
}  // namespace chasqui::peer

namespace chasqui::sim {

// ------------------------------------------------------------------------------------------------------------- D facts

struct DeviceJoined {  // it has an account; again when it gets another device id
  std::uint32_t device = 0;
  UserId user;
  DeviceId id;
};
struct MessageSent {  // the client took it into its outbox
  std::uint32_t device = 0;
  ConversationId conversation;
  OutboxSeq number;
  std::string text;
};
struct MessageForgotten {  // the phone crashed before its journal had it: it must never have left
  std::uint32_t device = 0;
  ConversationId conversation;
  std::string text;
};
struct AcceptedHeard {
  std::uint32_t device = 0;
  ConversationId conversation;
  OutboxSeq number;
  Seq seq;
  LogTime time;
};
struct RefusalHeard {  // final
  std::uint32_t device = 0;
  ConversationId conversation;
  OutboxSeq number;
  std::string reason;
};
struct EventSeen {  // the application got it
  std::uint32_t device = 0;
  ConversationId conversation;
  Seq seq;
  LogTime time;
  UserId sender;
  DeviceId sender_device;
  std::string text;
  bool digest_right = true;    // it is that of the payload
  bool erased = false;         // by a deletion or by its timer: there is no text, and no payload to judge a digest by
  bool is_backfilled = false;  // It was skipped, and so comes after newer events, perhaps more than once.
};
struct EventsSkipped {  // The device lacks these events until it backfills them. A restart repeats the fact.
  std::uint32_t device = 0;
  ConversationId conversation;
  Seq first;
  Seq last;
};
struct BackfillObserved {
  enum Kind : std::uint8_t {
    Extends,       // The device is to backfill all of its history.
    Covered,       // It has stored a page from `first` to `last`.
    Acknowledged,  // It has sent an Ack up to `last`.
  };
  std::uint32_t device = 0;
  Kind kind = Extends;
  ConversationId conversation = {};
  Seq first = {};
  Seq last = {};
};
struct PhoneCrashed {  // its application starts anew, and knows as shown only what its journal had synced
  std::uint32_t device = 0;
  std::vector<std::pair<ConversationId, Seq>> shown;  // ascending
};
struct MarksHeard {
  std::uint32_t device = 0;
  ConversationId conversation;
  UserId user;  // whose marks
  Seq delivered;
  Seq read;
};
struct ReadByPerson {
  std::uint32_t device = 0;
  ConversationId conversation;
  Seq seq;
};
struct GateAsked {  // a person says something of another
  std::uint32_t device = 0;
  std::uint64_t request = 0;  // unique for the device
  UserId other;
  bool blocks = false;
};
struct GateHeard {  // that is answered, or (not `ok`) never will be: it may take effect or not
  std::uint32_t device = 0;
  std::uint64_t request = 0;
  bool ok = false;
  bool in_force = false;  // the conversation knows
};
// The device's state is another from now on: none (reinstalled), an old backup, a copy of another device's. Its
// application starts anew, and knows what that journal says. Until it has joined again it has no account.
struct JournalReplaced {
  std::uint32_t device = 0;
  std::vector<std::pair<ConversationId, Seq>> shown;  // ascending
  std::vector<MessageSent> waiting;                   // for a final answer, in the order of sending
};
struct DeviceGone {  // for good, with its journal: nothing more is to arrive there
  std::uint32_t device = 0;
};
struct Healed {      // no fault from now on, nothing new is sent
  Time backlog = 0;  // how long the rate limits alone make it take until all has arrived
};
struct Settled {};   // everything has arrived everywhere
struct NotSettled {  // not in time
  std::string missing;
};
struct HostileJoined {  // who means harm has an account; again when it gets another device id
  UserId user;
  DeviceId id;
};
struct HostileSent {  // such a user wrote, or wrote again, into a conversation of its own: it may appear there, or not
  UserId user;
  ConversationId conversation;
  std::string text;
};

struct ApiSent {  // a text was sent over the HTTP API, and may or may not be stored
  UserId user;
  ConversationId conversation;
  std::string text;
};

struct RequestAsked {  // by a device, on the connection that it has
  std::uint32_t device = 0;
  std::uint64_t request = 0;
};
struct AnswerHeard {
  std::uint32_t device = 0;
  std::uint64_t request = 0;
};
struct ConnectionLost {  // nothing asked on it will be answered
  std::uint32_t device = 0;
};
struct ListSeen {  // once all has settled: what the device knows of, without what it has nothing of
  std::uint32_t device = 0;
  std::vector<std::pair<ConversationId, Seq>> heads;  // ascending
};
struct OperatorStep {  // what somebody did to a server: "killed", "started", or any other words
  std::uint32_t node = 0;
  std::string step;
};
struct NodeRefused {  // it said DATA_LOSS and did not start, or came with an empty disk: for good, since nobody
                      // restores it
  std::uint32_t node = 0;
  std::string why;
  std::vector<std::uint32_t> devices;  // that live at it
};

// ------------------------------------------------------------------------------------------------------------- T facts

struct SendKey {  // sending once, as the node knows it
  ConversationId conversation;
  UserId sender;
  DeviceId device;
  OutboxSeq number;
  friend auto operator<=>(const SendKey&, const SendKey&) = default;
};
struct AppendHandedOut {
  std::uint32_t node = 0;
  AppendId id;
  std::vector<SendKey> sends;  // in its entries
};
struct AppendDurable {  // all up to `id`
  std::uint32_t node = 0;
  AppendId id;
};
struct NodeCrashed {  // all up to `survived` is on its disk
  std::uint32_t node = 0;
  AppendId survived;
};
struct HistoryAsked {
  std::uint32_t node = 0;
  SessionId session;
  std::uint64_t request_id = 0;
  ConversationId conversation;
  UserId user = {};
};
struct HistoryLeft {  // the answer
  std::uint32_t node = 0;
  SessionId session;
  std::uint64_t request_id = 0;
  Seq head;
};
struct AnswerLeft {  // to a Send; code: of the refusal, OK: accepted
  std::uint32_t node = 0;
  SendKey key;
  client::Code code{};
  Seq seq;
  LogTime time;          // 0: it does not say
  std::string why = {};  // of a refusal, in words
  bool asks_in = false;  // the Send would create a group, or join one by a link
};
struct EventTold {  // an event of a group, or that there is one, to a session of that user
  std::uint32_t node = 0;
  UserId user;
  ConversationId conversation;
  Seq seq;
};
struct MarksLeft {  // told unasked: how far `user` has the conversation
  std::uint32_t node = 0;
  SessionId session;
  ConversationId conversation;
  UserId user;
  Seq delivered;
  Seq read;
};
struct DeviceRevoked {  // the node answered a logout, or a renewal under another id: this device id is out
  std::uint32_t node = 0;
  UserId user;
  DeviceId id;
};
struct SecretShown {  // to somebody else, so that the device has cause to take another
  std::uint32_t node = 0;
  std::uint32_t device = 0;
};
struct ToldDevice {  // the node greeted such a device, or told its session anything
  std::uint32_t node = 0;
  UserId user;
  DeviceId id;
  bool shows = true;  // something of its user's, and not only that a request failed
};
// Whatever comes to a node and leaves it, of all sessions. Whose a session is, it says itself: its Hello shows a
// secret. The frames are there for as long as the fact is judged.
struct FrameTaken {
  std::uint32_t node = 0;
  SessionId session;
  UserId user;  // 0: nobody's yet
  DeviceId id;
  const client::ClientFrame* frame = nullptr;
};
struct FrameLeft {
  std::uint32_t node = 0;
  SessionId session;
  UserId user;
  DeviceId id;
  const client::ServerFrame* frame = nullptr;
};
struct RequestTaken {  // by step; one that must be answered
  std::uint32_t node = 0;
  SessionId session;
  std::uint64_t request_id = 0;
};
struct RequestAnswered {
  std::uint32_t node = 0;
  SessionId session;
  std::uint64_t request_id = 0;
};
struct SessionOver {  // closed by either side
  std::uint32_t node = 0;
  SessionId session;
};
struct NodeHindered {  // it stands still, or its disk does, for so long from now on
  std::uint32_t node = 0;
  Time length = 0;
};
struct NodeSlowed {  // with its whole process
  std::uint32_t node = 0;
  Slowness slowness;
};
struct DegradationNamed {
  std::uint32_t node = 0;
  NodeResource resource{};
};
struct DiskFilled {  // it takes no new content for so long from now on, nor a state that its node lacks
  std::uint32_t node = 0;
  Time length = 0;
};
struct StoreStalled {  // It keeps up with a leader, but fetches no backlog for this long.
  std::uint32_t node = 0;
  Time length = 0;
};
struct EntryCommitted {  // in the order of each shard's log
  std::uint32_t node = 0;
  LoggedEntry entry;
  std::int64_t wall_ms = 0;  // the true time when it was appended
};
struct AuditAsked {  // the node took a question: what has changed for `user`?
  std::uint32_t node = 0;
  std::uint64_t audit = 0;  // its number in the run
  UserId user;
};
struct AuditAnswered {  // to its last page
  std::uint32_t node = 0;
  std::uint64_t audit = 0;
  UserId user;
  Version since;
  std::vector<std::pair<ConversationId, Seq>> known;  // by now, with what was known at `since`; ascending
  bool at_end = false;                                // all had settled
};
struct ConnectTried {  // by the program of a device
  std::uint32_t device = 0;
  bool fresh = false;  // Hello was answered on its last connection, or the program began anew
};
struct TrafficCounted {  // frames of honest sessions in a stretch of time, at all nodes
  std::uint64_t devices = 0;
  Time length = 0;
  std::uint64_t frames_up = 0;
  std::uint64_t frames_down = 0;
  std::uint64_t asked = 0;  // by people, of their servers
};
struct IdleFrame {  // passed although all has arrived, and nobody has done anything for a while
  std::uint32_t node = 0;
  SessionId session;
  bool is_ping = false;  // or its answer
  std::string what;
};
struct NodeMeasured {  // what it holds now
  std::uint32_t node = 0;
  NodeSizes sizes;
  std::uint64_t memory_bytes = 0;
  Readiness readiness = {};
  std::size_t shards_led = 0;
  const NodePerformance* performance = nullptr;  // valid while the fact is checked; may be null
  Slowness slowness = {};                        // that is injected now
};
struct SessionLags {  // Its client does not keep up, so the node holds its pushes back; or that is over.
  std::uint32_t node = 0;
  SessionId session;
  bool on = false;
};
struct SessionQueued {  // more than its budget was handed out to a session and has not left
  std::uint32_t node = 0;
  SessionId session;
  std::uint64_t bytes = 0;
  std::uint64_t owed = 0;  // requests that were unanswered when the budget was passed
};
struct ContractBroken {  // an output that is not legal, input that was not survived
  std::uint32_t node = 0;
  std::string what;
};

// Between the nodes of a cluster.
struct PathChanged {  // from one process to another nothing passes from now on, or everything again
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  bool open = false;
};
struct PathSlowed {  // what passes there may take so long from now on
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  Time length = 0;
};
struct ShardSilenced {  // its replicas do not hear each other from now on, or do again
  ShardId shard;
  bool silent = false;
};
// A decision of the core about damage or deletion, compared with what is really on the disks.
struct DecisionCompared {
  std::uint32_t node = 0;
  bool is_right = true;
  const char* mistake = "";  // what the node has done otherwise
};
class SimStore;
struct BackupRestored {  // each store has all shards
  ShardCount shards;
  const SimStore* captured = nullptr;
  const SimStore* latest = nullptr;  // empty for the shards of which nothing later is known
  const SimStore* restored = nullptr;
  bool skips_deletions = false;
  std::vector<ShardId> other_shards = {};  // of the cells other than cell 0
  std::string protocol_violation = {};     // of the parallel restore; `restored` is then empty
};
struct ClusterRecovered {  // from copies of some processes' disks, as they are at this moment
  ShardCount shards;
  std::string violation;  // of the protocol; `recovered` is then null
  const SimStore* recovered = nullptr;
  std::set<ShardId> intact_shards = {};  // they have kept their majority
};
struct RecoveryChecked {  // the world has restored from the continuous backup, or has looked for gaps in it
  std::string subject;
  std::string problem = {};  // why that has failed; empty: it has not
  ShardCount shards = {};
  const SimStore* restored = nullptr;
  Time accepted_before = 0;  // what was accepted before this true time must be restored
};
struct ContinuedRun;
struct RunContinued {  // on a restored state
  const ContinuedRun* run = nullptr;
};
struct LoneClockJumped {  // at a node that has fewer than two other processes to compare its clock with
  std::uint32_t node = 0;
};
struct StateRotted {  // what this node's store says of the shard is another than it wrote; it does not run now
  std::uint32_t node = 0;
  ShardId shard;
};
struct ReplicaInstalls {  // it takes its state from another replica from now on, or not any more
  std::uint32_t node = 0;
  ShardId shard;
  bool on = false;
  std::uint64_t parts = 0;   // of the state, once it is there
  std::uint64_t source = 0;  // the ID of the node that has offered it, when it begins
};
// From now on, something other than an absence's length may end the retention of a log (I74).
struct RetentionLimited {
  bool affects_copies = false;  // and not only absent replicas
};
struct ReplicaStopped {  // it found that its state is not that of the others, and serves no more
  std::uint32_t node = 0;
  ShardId shard;
};
struct EntryLogged {  // handed out to be appended, in whatever role
  std::uint32_t node = 0;
  ShardId shard;
  RaftIndex index;
  RaftTerm term;
  RaftTerm before;  // of the entry before it; 0: not known
  std::uint64_t digest = 0;
};
struct EntryApplied {
  std::uint32_t node = 0;
  ShardId shard;
  RaftIndex index;
  RaftTerm term;             // 0: the entry is not known, the state came as a whole
  std::uint64_t digest = 0;  // of the entry
  std::uint64_t state = 0;   // digest of the shard's rows; 0: more was applied in the same write
  RaftTerm seen_term;        // of the replica: the entry was committed in no later one
  bool synced = true;        // it is on this node's disk
  std::uint32_t stored = 0;  // on so many disks of its replicas; looked at when it is applied for the first time
  std::uint32_t needed = 0;  // so many it must be; 0: not looked at
};
struct LeaderSpoke {  // a replica sends entries as the leader of its term; once for each term
  std::uint32_t node = 0;
  ShardId shard;
  RaftTerm term;
  RaftTerm durable_term;
  RaftIndex first;              // of its log; what is below is in its state
  std::vector<RaftTerm> terms;  // of its entries
};
struct VoteLeft {  // a vote is given, or asked for: then the candidate is the node's own replica
  std::uint32_t node = 0;
  ReplicaId voter;
  ShardId shard;
  RaftTerm term;
  ReplicaId candidate;
  RaftTerm durable_term;
  ReplicaId durable_vote;
};
struct ResultLeft {  // a replica says that it has all up to there
  std::uint32_t node = 0;
  ShardId shard;
  RaftTerm term;
  RaftIndex last;
  RaftTerm durable_term;
  RaftIndex durable_last;
};
struct HeartbeatLeft {  // reported only after healing, and only if all nodes run the current version
  std::uint32_t node = 0;
  ShardId shard;
  RaftIndex last;  // committed entry
};
struct ApiQueryLeft {  // for another node's shard; reported under the same conditions
  std::uint32_t node = 0;
  ShardId shard;
};
struct AskRepeated {  // a node asks a leader again for what it has asked before
  std::uint32_t node = 0;
  std::uint64_t id = 0;
  std::uint64_t times = 0;  // so far
};
struct SessionsRegistered {  // a node tells a shard's leader of all its sessions there
  std::uint32_t node = 0;
  ShardId shard;
};
struct TellsLost {  // the plan makes a node think that it has missed what a leader told its sessions
  std::uint32_t node = 0;
};
struct RejectionLeft {  // a replica refuses entries behind `rejected`, and says where its log ends
  std::uint32_t node = 0;
  ShardId shard;
  RaftTerm term;
  RaftIndex rejected;
  RaftIndex last;      // as it says
  RaftIndex log_last;  // as it is
};
struct LevelMet {  // it applied an entry that raises the shard's feature level to `level`
  std::uint32_t node = 0;
  ShardId shard;
  std::uint32_t level = 0;
  std::uint32_t program = 0;  // the highest that its program applies
};
struct LeadChanged {  // it serves the shard from now on, or does not any more
  std::uint32_t node = 0;
  ShardId shard;
  RaftTerm term;
  bool leads = false;
};
struct LinkReported {  // The node handles the news that its link to a peer is up or down.
  std::uint32_t node = 0;
  std::uint32_t peer = 0;
  bool is_up = false;
};
struct TunnelChanged {
  std::uint32_t node = 0;
  std::uint32_t peer = 0;
  bool is_open = false;
};
struct DrainBegan {  // The node handles the order to stop.
  std::uint32_t node = 0;
};
struct HandoverBegan {  // A leader tells a replica to start an election.
  std::uint32_t node = 0;
  std::uint32_t to = 0;
  ShardId shard;
};
struct ControlFrameSent {  // a frame that manages the cluster, and carries no user's data
  std::uint32_t node = 0;
  std::uint32_t to = 0;
  const peer::PeerFrame* frame = nullptr;  // valid while the fact is checked
  std::uint32_t level = 0;                 // of the sender's program
  std::uint32_t store_level = 0;           // below which its store refuses programs
};
struct PeersLinked {};  // two processes, anew: what was on its way between them may be lost

// Once all has settled: what of the erased payloads is still found among the rows of that node, of those shards in
// which it has applied what anybody has. Or in the journal of a device that has taken all there is for it.
struct DiskSearched {
  std::uint32_t node = 0;
  std::uint64_t erased = 0;  // so many were looked for
  std::vector<std::pair<ConversationId, Seq>> found;
  std::optional<std::uint32_t> device = std::nullopt;
};
// What an up-to-date replica has stored of a conversation. The rows are there for as long as the fact is judged.
struct RowsFound {
  std::uint32_t node = 0;
  ConversationId conversation;
  const state::Header* header = nullptr;
  const state::Group* group = nullptr;  // nullptr: none
  const std::vector<client::Event>* events = nullptr;
  const state::Floor* floor = nullptr;
};
struct IndexFound {  // what a replica has stored for a user of a conversation, once all has settled
  std::uint32_t node = 0;
  UserId user;
  ConversationId conversation;
  Seq head;
  Seq read;
  std::uint64_t unread = 0;  // messages
  std::uint64_t unread_mentions = 0;
  std::uint64_t mentions = 0;  // read ones, too
};
struct AccountFound {  // likewise what it has stored of the user
  std::uint32_t node = 0;
  UserId user;
  std::uint64_t gates = 0;  // users of whom this one says something
};
struct LevelFound {  // likewise at which feature level a shard is; `due`: all programs have applied that for long
  std::uint32_t node = 0;
  ShardId shard;
  std::uint32_t level = 0;
  std::uint32_t due = 0;
};
struct InvitationListed {  // likewise what a device shows of a group
  std::uint32_t node = 0;
  std::uint32_t device = 0;
  UserId user;
  ConversationId conversation;
  bool is_invitation = false;
};
struct HiddenListed {  // what a device hides from its person then
  std::uint32_t node = 0;
  std::uint32_t device = 0;
  UserId user;
  ConversationId conversation;
  Seq up_to;  // of the events that it has
  std::vector<std::uint64_t> ranges;
};

// What is unread, as a device says: on the way, and once all has settled.
struct CountsHeard {
  std::uint32_t node = 0;
  std::uint32_t device = 0;
  UserId user;
  ConversationId conversation;
  std::uint64_t unread = 0;
  std::uint64_t mentions = 0;
  bool at_end = false;
};

// What a person sees on a device then.
inline constexpr Time convergence_time = 10 * second;  // of receipts and presence, after a fault (I32)
struct TicksListed {  // how far another one is in a conversation, as far as the device has heard
  std::uint32_t node = 0;
  std::uint32_t device = 0;
  UserId user;
  ConversationId conversation;
  UserId other;
  Seq taken;
  Seq delivered;
  Seq read;
  bool is_final = true;  // false: watermarks may still be moving, and `taken` is from convergence_time earlier
};
struct GateListed {
  std::uint32_t node = 0;
  std::uint32_t device = 0;
  UserId user;
  ConversationId conversation;
  UserId other;
  client::Gate gate{};
};
struct PresenceListed {  // of somebody who is watched, and has been there for a while, or away
  std::uint32_t node = 0;
  std::uint32_t device = 0;
  UserId user;
  UserId other;
  bool is_there = false;
  bool is_online = false;  // as the device shows it
};

struct PasswordRefused {  // a guess from that address, at whose account
  std::uint32_t node = 0;
  std::string handle;
  std::uint32_t address = 0;
  client::Code code{};
  std::uint64_t verifications = 0;  // of anyone's password by this node so far
};

struct LoginAsked {  // by a person
  std::uint32_t node = 0;
  CallId call;
  std::string handle;
  std::uint32_t address = 0;
};
struct LoginAnswered {
  std::uint32_t node = 0;
  CallId call;
  client::Code code{};
  bool counts_guesses = false;  // it is refused since there were too many wrong passwords
};

// An HTTP request for an account that exists or has existed. In the simulator, a credential equals its password.
struct AccountCallMade {
  enum class Kind : std::uint8_t { Register, Login, ChangePassword, DryRunDelete, Delete };
  std::uint32_t node = 0;
  CallId call;
  Kind kind{};
  UserId user;
  std::string password;
  std::string new_secret = {};  // the new password, or the new device's secret hash; unique in a run
  DeviceId target = {};         // the device that a login replaces or a password change keeps; 0: none
};
struct AccountCallAnswered {
  std::uint32_t node = 0;
  CallId call;
  client::Code code{};
};
struct AccountRowFound {  // on an up-to-date replica, at the end of the run
  std::uint32_t node = 0;
  UserId user;
  const state::Account* row = nullptr;  // nullptr: there is no row
};
struct InvalidPayloadSent {  // the protocol requires the server to refuse it
  std::uint32_t node = 0;
  std::string digest;
  std::string defect;
};

// These point to data (sim/api/exchange.h) that is valid while the fact is checked.
struct ApiExchange;
struct WebhookDelivery;
struct PushAttempt;
struct ChatObservation;
struct SessionObservation;
struct RestoredGrants;
struct ApiRequested {
  std::uint32_t node = 0;
  const ApiExchange* exchange = nullptr;
};
struct ApiResponded {  // also if the node crashes first, with UNAVAILABLE
  std::uint32_t node = 0;
  const ApiExchange* exchange = nullptr;
};
struct WebhookCalled {
  std::uint32_t node = 0;
  const WebhookDelivery* delivery = nullptr;
};
struct PushServiceCalled {
  std::uint32_t node = 0;
  const PushAttempt* attempt = nullptr;
};
struct ChatObserved {
  std::uint32_t node = 0;
  const ChatObservation* observation = nullptr;
};
struct SettingRequested {
  std::uint32_t node = 0;
  std::uint32_t device = 0;
  std::uint64_t incarnation = 0;
  UserId user;
  std::uint64_t request = 0;
  const client::Setting* expected = nullptr;  // what the server should store; null if it should refuse the request
};
struct SettingsHeld {  // a device's copy has changed, or the device has output the response to `request`
  std::uint32_t node = 0;
  std::uint32_t device = 0;
  std::uint64_t incarnation = 0;
  UserId user;
  const client::AccountSettings* settings = nullptr;
  std::uint64_t request = 0;
  const client::ServerFrame* response = nullptr;
};
struct SessionObserved {
  std::uint32_t node = 0;
  const SessionObservation* observation = nullptr;
};
struct GrantsRetried {
  std::uint32_t node = 0;
  const RestoredGrants* grants = nullptr;
};
struct ServerFaultBegan {  // anything that may make a request fail
  std::uint32_t node = 0;
  Time length = 0;  // 0 if it is over at once, or if another fact reports its end
};
struct ConditionsChanged {
  std::uint32_t node = 0;                  // unused
  const Conditions* conditions = nullptr;  // valid while the fact is checked
};
struct ClockResumed {  // after a pause that neither of its clocks has counted
  std::uint32_t node = 0;
};
struct ClockFrozen {
  std::uint32_t node = 0;
  Time length = 0;
};
struct ScenarioEnded {
  std::uint32_t node = 0;
  std::uint64_t requests = 0;
  std::string failure;  // empty if every result was the specified one
};
struct ShardRowsFound {  // on an up-to-date replica, at the end of the run
  std::uint32_t node = 0;
  ShardId shard;
  const SimStore* store = nullptr;
};

// A file comes to be on a node's disk, or is lost there.
struct BlobMoved {
  std::uint32_t node = 0;
  std::string hash;
  bool is_here = false;
};
struct FileAsked {  // by somebody who names a message and what it names
  std::uint32_t node = 0;
  CallId call;
  UserId user;  // none: it is nobody's device that asks
  ConversationId conversation;
  Seq seq;
  std::string hash;
};
struct FileGiven {  // or not, says the code
  std::uint32_t node = 0;
  CallId call;
  client::Code code{};
  std::vector<std::uint32_t> at = {};  // nodes that are said to have it
  RaftIndex moved_index = {};
};
struct UploadBegan {  // The node has the whole file, and is asked to keep it.
  std::uint32_t node = 0;
  CallId call;
  UserId user;
  ConversationId conversation;
};
struct UploadEnded {
  std::uint32_t node = 0;
  CallId call;
  client::Code code{};
  std::string message;
};
struct BlobListed {  // that a replica's rows name, once all has settled
  std::uint32_t node = 0;
  ConversationId conversation;
  bool is_here = false;
  std::string hash = {};
  std::uint64_t names = 0;  // events that name it, as the row says
  std::string direct_id = {};
  bool is_moved = false;
};
struct BlobRowMissing {  // an up-to-date replica has no row for a file of the model
  std::uint32_t node = 0;
  ConversationId conversation;
};

struct NodeStopped {  // as it was told to, at the end of its time
  std::uint32_t node = 0;
  std::uint64_t sessions = 0;  // that it has not sent away
  bool handed_over = false;    // it leads nothing that another could
};

// A node's store is lost, and with it this replica, until the shard's group has taken another in for it.
struct ReplicaLost {
  std::uint32_t node = 0;
  ShardId shard;
  bool on = false;  // else it is over
};

// The cluster map says where a shard shall lie.
struct ShardPlaced {
  ShardId shard;
  std::vector<std::uint32_t> wanted;  // nodes; the first one shall lead
  std::vector<std::uint32_t> leaving;
  std::vector<std::uint32_t> newcomers;      // of `wanted`, by this very change
  bool has_three_zones = false;              // the cluster, of nodes that take shards
  std::vector<std::uint32_t> founders = {};  // the first voters, if the cluster map names them
};

// The cluster map has added, opened or closed a cell.
struct CellListed {
  CellId cell;
  std::uint32_t region = 0;  // as the plan numbers them
  bool is_open = false;
};

struct CallObserved {
  std::uint32_t device = 0;
  std::uint64_t incarnation = 0;
  UserId user;
  DeviceId id;
  const client::CallUpdate* update = nullptr;
  bool sees_all_steps = false;  // of a final state: no step of any call in this run is withheld or erased
};
struct OutboxObserved {
  enum Kind : std::uint8_t {
    Connecting,
    Disconnected,
    Crashed,
    Transmitted,
    ChangedLocally,
    ChangeQueued,
    ChangeRejected
  };
  std::uint32_t device = 0;
  Kind kind = Connecting;
  const client::Payload* payload = nullptr;  // of the message that has left or is changed
  const client::Payload* change = nullptr;
  std::uint64_t records = 0;  // of the journal: written up to a change, or synced before a crash
};
// A node's answer to a load balancer. It is probed only in plans with the knob local_ms.
struct ReadinessProbed {
  std::uint32_t node = 0;
  bool is_ready = false;
};

// Of a shard that the map has placed: an entry that says who votes is in some log for the first time, or committed.
struct GroupChanged {
  ShardId shard;
  std::vector<std::uint32_t> voters;  // nodes
  bool is_committed = false;
};

struct ReplicaMade {  // its node has learnt from the map that it shall hold the shard
  std::uint32_t node = 0;
  ShardId shard;
};

struct ReplicaErased {
  std::uint32_t node = 0;
  ShardId shard;
};

struct NodeStarted {  // it found its disk in order
  std::uint32_t node = 0;
  std::string lost;  // what it had acknowledged and is gone, as the world knows; empty: nothing
};

using FactKinds = FlatVariant<
    DeviceJoined, MessageSent, MessageForgotten, AcceptedHeard, RefusalHeard, EventSeen, PhoneCrashed, MarksHeard,
    ReadByPerson, Healed, Settled, NotSettled, AppendHandedOut, AppendDurable, NodeCrashed, AnswerLeft, RequestTaken,
    RequestAnswered, SessionOver, NodeHindered, DiskFilled, StoreStalled, ContractBroken, MarksLeft, JournalReplaced,
    DeviceGone, RequestAsked, AnswerHeard, ConnectionLost, OperatorStep, HostileJoined, HostileSent, DeviceRevoked,
    ToldDevice, HistoryAsked, HistoryLeft, ListSeen, EntryCommitted, AuditAsked, AuditAnswered, NodeMeasured,
    SessionQueued, ConnectTried, TrafficCounted, IdleFrame, NodeStarted, NodeRefused, PathChanged, PathSlowed,
    EntryLogged, EntryApplied, LeaderSpoke, VoteLeft, ResultLeft, LeadChanged, PeersLinked, RejectionLeft, EventTold,
    ShardSilenced, StateRotted, ReplicaStopped, ReplicaInstalls, RetentionLimited, DiskSearched, RowsFound, IndexFound,
    InvitationListed, HiddenListed, CountsHeard, GateAsked, GateHeard, LevelMet, FrameTaken, FrameLeft, TicksListed,
    GateListed, PresenceListed, NodeStopped, BlobMoved, FileAsked, FileGiven, BlobListed, AccountFound, LevelFound,
    SessionsRegistered, AskRepeated, ReplicaLost, PasswordRefused, LoginAsked, LoginAnswered, SecretShown, TellsLost,
    ShardPlaced, CellListed, NodeSlowed, DegradationNamed, ReadinessProbed, GroupChanged, ReplicaErased, ReplicaMade,
    DecisionCompared, BackupRestored, LoneClockJumped, AccountCallMade, AccountCallAnswered, AccountRowFound,
    InvalidPayloadSent, BlobRowMissing, ApiSent, ApiRequested, ApiResponded, WebhookCalled, ShardRowsFound,
    PushServiceCalled, ChatObserved, HeartbeatLeft, ApiQueryLeft, RecoveryChecked, RunContinued, SessionObserved,
    GrantsRetried, CallObserved, OutboxObserved, SettingRequested, SettingsHeld, ScenarioEnded, ServerFaultBegan,
    ClockFrozen, ConditionsChanged, ClockResumed, SessionLags, UploadBegan, UploadEnded, LinkReported, TunnelChanged,
    DrainBegan, HandoverBegan, ControlFrameSent, EventsSkipped, BackfillObserved, ClusterRecovered>;

// Copying, moving and destroying a fact need code for every kind, so only history.cc compiles them.
struct Fact : FactKinds {
  template <class Known>
    requires FactKinds::can_hold<Known>
  Fact(Known known) : FactKinds(std::in_place, std::move(known)) {}
  Fact(const Fact& other);
  Fact(Fact&& other) noexcept;
  Fact& operator=(const Fact& other);
  Fact& operator=(Fact&& other) noexcept;
  ~Fact();
};

// T facts are those of nodes, but for what operators do to them or are told by them.
template <class Known>
constexpr bool is_tap =
    (requires(Known fact) { fact.node; } && !std::is_same_v<Known, OperatorStep> &&
     !std::is_same_v<Known, NodeRefused>) ||
    std::is_same_v<Known, ConnectTried> || std::is_same_v<Known, TrafficCounted> ||
    std::is_same_v<Known, PathChanged> || std::is_same_v<Known, PeersLinked> || std::is_same_v<Known, PathSlowed> ||
    std::is_same_v<Known, ShardSilenced> || std::is_same_v<Known, ShardPlaced> || std::is_same_v<Known, CellListed> ||
    std::is_same_v<Known, CallObserved> || std::is_same_v<Known, OutboxObserved> ||
    std::is_same_v<Known, ReadinessProbed> || std::is_same_v<Known, GroupChanged> ||
    std::is_same_v<Known, BackupRestored> || std::is_same_v<Known, RecoveryChecked> ||
    std::is_same_v<Known, RunContinued> || std::is_same_v<Known, RetentionLimited> ||
    std::is_same_v<Known, BackfillObserved> || std::is_same_v<Known, ClusterRecovered>;
[[nodiscard]] bool is_tapped(const Fact& fact);

}  // namespace chasqui::sim
