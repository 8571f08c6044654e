// Everything that goes into core::Node::step and everything that comes out.
//
// Input: told by the owner (the reactor in production, the world in the simulator). Every input is legal at any time.
// Output: to be carried out by the owner, in any order but for those to one session, to one peer, and log appends,
// which keep theirs. Each of them as one line of text: describe.h.
// Over 400 lines because a driver needs the whole contract in one place.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/levels.h"
#include "core/base/now.h"
#include "core/log_image.h"
#include "core/note.h"
#include "core/store.h"

namespace google::protobuf {
class Message;
}

namespace chasqui {

// ---------------------------------------------------------------------------------------------------------- inputs

struct Tick {                    // next_deadline() has come (or not: a spurious one changes nothing)
  std::uint8_t cpu_percent = 0;  // of one core, that this node's thread has used lately
  bool is_saturated = false;     // the thread has hardly slept lately
};

struct SessionOpened {  // a WebSocket stands
  SessionId session;
  Address address{};
  bool has_moved = false;  // from another thread, which has counted it against the limit of its address
};
struct SessionFrame {  // one binary message of it, at most websocket_message_bytes_max
  SessionId session;
  std::string bytes;  // a client.ClientMessage
  // Another input is waiting. The node may leave its proposals and peer frames to the next step, so that
  // these inputs share log entries and frames. next_deadline() is due until then.
  bool more_follow = false;
};
struct SessionWritable {  // so many bytes of frames that were handed out have left
  SessionId session;
  std::uint64_t bytes = 0;
  bool more_follow = false;  // as in SessionFrame
};
struct SessionClosed {  // by whomever; nothing more comes from it
  SessionId session;
};

// A request to one of the account routes, for owners that have no JSON layer. It is served like the ApiCall for that
// route. The password stays with the owner, which hashes or verifies it when told to.
struct CreateAccountCall {
  std::string handle;  // as typed; folded and checked by the core
  std::string device_name;
  std::string secret_hash;  // 32 bytes
};
struct LoginCall {
  std::string handle;
  std::string device_name;
  std::string secret_hash;
  DeviceId ends_device = {};  // in whose place it comes; 0: none
};
// A user in bulk, from the admin socket: no password, no rate limit.
struct ProvisionCall {
  std::string handle;
  std::string device_name;
  std::string secret_hash;
};
// Whose password is right may change it, or end the account.
struct ChangePasswordCall {
  std::string handle;
  DeviceId keeps_device = {};  // all others are logged out; 0: none is
};
struct DeleteAccountCall {
  std::string handle;
  bool is_trial = false;  // only whether the password is right
};
struct HttpCall {
  CallId call;
  Address address{};
  std::variant<CreateAccountCall, LoginCall, ProvisionCall, ChangePasswordCall, DeleteAccountCall> body;
  std::string invitation = {};  // its token, as pasted
  std::string totp = {};        // a TOTP code or a recovery code, as typed
};
// An HTTP request about a file, whose bytes are its owner's matter. Who asks shows the secret of a device.
struct DeviceProof {
  UserId user;
  DeviceId device;
  std::string secret_hash;  // 32 bytes
  // Not empty: somebody shows what the device has signed, and `secret_hash` is BLAKE2b-256 of its own and this.
  std::string signed_text = {};
};
struct UploadCall {  // would so many bytes be taken into that conversation?
  ConversationId conversation;
  std::uint64_t size_bytes = 0;
};
struct KeepCall {  // they are here, whole and synced: done when messages there may name them
  ConversationId conversation;
  std::string hash;  // 32 bytes
  std::uint64_t size_bytes = 0;
  std::string direct_id = {};  // if set, they are in this verified object instead (core/base/direct_object.h)
};
struct DownloadCall {  // may this user have what that message names?
  ConversationId conversation;
  Seq seq;
  std::string hash;
};
struct FileCall {
  CallId call;
  DeviceProof proof;
  std::variant<UploadCall, KeepCall, DownloadCall> body;
  Address address{};  // a request without a valid proof counts against it
};
struct BlobHere {  // answer to BlobWanted: it is here, whole and synced
  std::string hash;
};
struct BlobsHere {  // all that the shard's rows named when that was asked
  ShardId shard;
};
// The owner has verified these objects of one shard, at most 64. There is no answer: it sees the result in the rows,
// and repeats what is missing there.
struct BlobsMoved {
  struct Blob {
    ConversationId conversation;
    std::string hash;
    RaftIndex stored;
  };
  ShardId shard;
  std::vector<Blob> blobs;
};
struct PasswordHashed {  // answer to PasswordWork
  CallId call;
  enum class Result : std::uint8_t { Done, Wrong, Overloaded } result = Result::Done;
  std::string credential;  // of a Hash that is Done
};
// These nodes have lost their stores for good, says an operator, and have others now.
struct NodeStore {
  NodeId node;
  std::string store;  // 16 bytes
};
struct ReplaceStoresCall {
  CallId call;
  std::vector<NodeStore> stores;
};
struct ChangeMapCall {
  CallId call;
  std::string wish;  // a peer.MapWish
};
struct RaiseLevelCall {  // of an operator, where NodeConfig::confirms_upgrades
  CallId call;
  bool is_trial = false;  // only whether it could be done
};
// Answer to KeepClusterMap. It survives a crash, and from now on links stand with the stores that it names alone.
struct ClusterMapKept {
  std::uint64_t version = 0;
};
struct CallAbandoned {  // nobody waits for the answer any more
  CallId call;
};

struct PeerFrame {
  NodeId from;
  std::string bytes;         // a peer.PeerFrame
  bool more_follow = false;  // as in SessionFrame
};
struct PeerReachable {
  NodeId node;
  std::uint32_t level = levels::first;  // the highest that its program applies (core/base/levels.h)
};
struct PeerUnreachable {
  NodeId node;
  bool is_dead = false;     // its process is known to be gone, not merely silent
  bool is_refused = false;  // one of the two processes has rejected the other's hello
};

struct LogAppended {  // all appends up to `id` are synced
  AppendId id;
  Duration sync_time = {};  // of the last write and sync; zero if it is unknown
};
struct ReadDone {
  ReadId read;
  std::vector<RangeResult> results;  // one for each range asked
};
// An output: reads committed entries of the log on disk, for a follower that lacks them. The entry that reaches
// `bytes_max` is the last. The response is LogReadDone.
struct LogRead {
  ShardId shard;
  ReplicaId follower;
  RaftIndex first;
  RaftIndex last;
  std::uint64_t bytes_max = 0;
};
struct LogReadDone {
  LogRead request;
  std::vector<LogEntry> entries;  // from `request.first` on; empty if that entry is gone or unreadable
};
struct StoreFlushed {  // the store's state up to these applied indices survives a crash
  struct Shard {
    ShardId shard;
    RaftIndex applied;
  };
  std::vector<Shard> shards;
};
struct Pressure {  // known beforehand, so that commands are refused before they are proposed
  enum class Disk : std::uint8_t { Ok, NoUploads, NoWrites } disk = Disk::Ok;
  bool store_behind = false;  // memtables wait or L0 grows: a write would soon stall
};
struct Drain {  // the process is about to stop: send the sessions away, take no new ones
};

// Answers to the outputs of a stream (below), each to one of them. A stream that was closed is answered for no more, or
// once: it is ignored.
struct StreamRowsRead {
  StreamId stream;
  RangeResult result;
  bool is_unreadable = false;         // the store reported corruption; `result` is empty
  std::uint64_t remaining_bytes = 0;  // if requested: an estimate of the disk space of the rest of the range
};
struct StreamRowsWritten {
  StreamId stream;
};
struct StreamIngested {  // the shard's rows are those that were staged, whatever happens from now on
  StreamId stream;
};
struct OlderRefused {  // no program that applies less opens this node's store from now on, whatever happens
  std::uint32_t level = 0;
};

// From an operator: verify all shards and disks of the cluster, unless that is already running. Node::verification()
// returns the progress.
struct VerifyCall {};
// From an operator: this node's wall clock is right.
struct ConfirmClockCall {};
// Another node has quarantined its damaged store, and asks to join with this new one. The owner repeats this input
// every second or two for as long as that node is refused.
struct RepairRequested {
  NodeStore replacement;
};
// The response to CheckDisk, or the result of a check that the owner has run on its own schedule.
struct DiskChecked {
  bool was_requested = false;
  bool is_complete = true;
  bool is_store_damaged = false;
  std::uint64_t bad_files = 0;  // attachments that are damaged or missing
};
// Removes all applied entries from the logs on disk, because they may contain deleted content. The response is
// LogsTrimmed.
struct TrimLogs {};

// From the continuous backup: each led shard proves that it has no newer leader. Node::replica_positions() returns the
// confirmations, usually after one round trip.
struct ConfirmLeadership {};
// Whether a process may serve with its data (core/backup/data_check.h).
enum class DataState : std::uint8_t { Trusted, Checking, Held };
// From the continuous backup, whenever it changes.
struct ArchiveProgress {
  std::vector<RaftIndex> archived;  // by shard: the entry behind which the archive continues
  bool is_working = true;           // false: nothing should wait for it
  DataState data = DataState::Trusted;
  bool is_binding = false;  // a leader whose log ends before `archived` has lost committed entries
  friend bool operator==(const ArchiveProgress&, const ArchiveProgress&) = default;
};

// A request that the owner has not parsed yet. It keeps the passwords until PasswordWork asks for them. Both functions
// are pure, and run inside Node::step().
class ApiBody {
 public:
  virtual ~ApiBody() = default;
  // Returns a message of the route's type whose passwords are empty, or InvalidArgument. It is called at most once,
  // after the sender has been authorized.
  [[nodiscard]] virtual absl::StatusOr<std::shared_ptr<const google::protobuf::Message>> parse() = 0;
  // After parse(): whether the password that the request sets is a common one, or the handle of its account.
  [[nodiscard]] virtual bool has_common_password(std::string_view handle) const = 0;
};
// A request to the HTTP API. It gets exactly one ApiAnswer, even if it is abandoned. As in an HttpCall, a password
// stays with the owner until PasswordWork asks for it.
struct ApiCall {
  enum class Part : std::uint8_t {
    Whole,
    // Only counts, authenticates and authorizes the sender. The owner asks this before it reads a large body, and
    // before it rejects a request itself.
    Headers,
    Body  // follows a successful call for the headers, and is not counted again
  };

  CallId call;
  Address address{};
  std::uint8_t operation = 0;                                // an api::Operation (core/api/routes.h)
  std::shared_ptr<const google::protobuf::Message> request;  // of the route's type; all strings are UTF-8
  std::optional<DeviceProof> token;
  bool is_operator = false;  // it came through the local admin socket
  std::string idempotency_key;
  std::string base_url;                // for links
  std::shared_ptr<ApiBody> body = {};  // in place of `request`
  Part part = Part::Whole;
};
struct ExternalDone {
  std::uint64_t id = 0;
  std::string response;  // an api.ExternalResponse
};
// An operator's read at a shard's leader, on any node. It gets exactly one InspectAnswer within 3 s. The owner bounds
// the number of these calls.
struct InspectCall {
  CallId call;
  ShardId shard;
  std::string query;  // a peer.ApiQuery with `get` or `leader_state`
};

using Input =
    std::variant<Tick, SessionOpened, SessionFrame, SessionWritable, SessionClosed, HttpCall, PasswordHashed,
                 CallAbandoned, PeerFrame, PeerReachable, PeerUnreachable, LogAppended, ReadDone, StoreFlushed,
                 Pressure, Drain, StreamRowsRead, StreamRowsWritten, StreamIngested, OlderRefused, FileCall, BlobHere,
                 BlobsHere, BlobsMoved, ReplaceStoresCall, ClusterMapKept, ChangeMapCall, RaiseLevelCall, VerifyCall,
                 ConfirmClockCall, RepairRequested, DiskChecked, TrimLogs, ApiCall, ExternalDone, ConfirmLeadership,
                 ArchiveProgress, InspectCall, LogReadDone>;

// Returns the input's `more_follow` field, or null if it has none.
[[nodiscard]] inline bool* more_follow_of(Input& input) {
  if (auto* frame = std::get_if<SessionFrame>(&input)) return &frame->more_follow;
  if (auto* writable = std::get_if<SessionWritable>(&input)) return &writable->more_follow;
  if (auto* frame = std::get_if<PeerFrame>(&input)) return &frame->more_follow;
  return nullptr;
}

// A driver may call this if it is going to step `next` directly after `input`.
inline void batch_with_next(Input& input, Input& next) {
  if (bool* more_follow = more_follow_of(input))
    *more_follow = more_follow_of(next) != nullptr || std::holds_alternative<SessionWritable>(input);
}

// --------------------------------------------------------------------------------------------------------- outputs

// A serialized client.ServerMessage with one or more frames. Such messages may be concatenated: what one loop iteration
// has for a session leaves as one WebSocket message (as long as it stays under websocket_message_bytes_max).
struct SessionSend {
  SessionId session;
  std::string bytes;
};
struct SessionClose {  // once what was sent before has left; SessionClosed need not follow, but may
  SessionId session;
  std::uint16_t code = 1000;  // WebSocket close code
  std::string reason;         // at most 120 bytes
};
struct SessionRead {  // stop or go on reading this session's socket
  SessionId session;
  bool on = true;
};

struct PasswordWork {
  CallId call;
  enum class Kind : std::uint8_t { Hash, Verify } kind = Kind::Hash;
  std::string credential;  // to verify against; empty: there is none, take as long as if there were and say Wrong
};
struct HttpAnswer {
  CallId call;
  std::uint32_t code = 0;  // a client.Code; 0: done
  std::string message;     // of a refusal
  std::uint32_t retry_after_ms = 0;
  UserId user;  // when done
  DeviceId device;
  std::string handle;        // folded
  std::string details = {};  // a serialized client.ErrorDetails, or empty
};

struct FileAnswer {
  CallId call;
  std::uint32_t code = 0;  // a client.Code; 0: yes, or done
  std::string message;     // of a refusal
  std::uint32_t retry_after_ms = 0;
  std::uint64_t size_bytes = 0;        // of a download
  std::vector<NodeId> at;              // likewise: nodes that have it
  bool is_to_stranger = false;         // as in ApiAnswer
  std::string direct_id = {};          // of a download: only this object has the file
  bool allows_direct = false;          // of an upload: all nodes accept a KeepCall::direct_id
  std::int64_t time_corrected_ms = 0;  // likewise: what to add to the deadline in that ID
  RaftIndex moved_index = {};  // of a download: the replicas may have no copy, and this entry names the file's object
};
// A blob should be here: if it is not, its bytes are taken from one of these nodes. Answered once it is here, however
// long that takes, or not at all. Said again, it is answered again.
struct BlobWanted {
  std::string hash;
  std::uint64_t size_bytes = 0;
  std::vector<NodeId> at;
};
// The shard's state came as a whole, and its rows may name blobs that nobody asked for here: the owner compares them
// with what it has, as it does when it starts.
struct CompareBlobs {
  ShardId shard;
  bool is_question = false;  // are they all here? If so, it is answered with BlobsHere
};
// What the owner of another node says to the owner of this one about bytes of blobs.
struct BlobFrame {
  NodeId from;
  std::string bytes;  // a peer.PeerFrame with blob_pull, blob_piece or upload_relay
  bool is_upload_relay = false;
};

struct PeerSend {
  NodeId to;
  std::string bytes;
};
// LogAppend: log_image.h
struct Read {  // from a snapshot of the store that holds all writes made before this output was handed out
  ReadId read;
  std::vector<RangeRead> ranges;
  bool is_prefetch = false;  // the ranges are single rows to load into the store's cache; the results may be empty
  bool is_scan = false;      // It may take milliseconds, so it must delay no other read, nor fill the store's cache.
  std::shared_ptr<const RowFilter> filter = nullptr;  // for the rows of the first range
};

// A shard's state on its way to another node: a snapshot of the store that holds all writes made before this output was
// handed out, kept until StreamClose, and read range by range.
struct StreamOpen {
  StreamId stream;
};
struct StreamRead {  // one at a time
  StreamId stream;
  RangeRead range;
  bool estimates_rest = false;
};
// And on its way in: rows are staged, in the order of their keys, one output at a time. Nothing of it is seen in the
// store, and a crash forgets it, until StreamIngest puts it in the place of all rows of the range, those of `local`
// added: at once, durable, and whole or not at all. From StreamIngest until its response, the range must not be read,
// and no stream may be open on it.
struct StreamWrite {
  StreamId stream;
  std::vector<Row> rows;
};
struct StreamIngest {
  StreamId stream;
  std::string begin;
  std::string end;
  std::vector<Row> local;  // in the range; keys that are not staged
};
struct StreamClose {  // of either kind, also when it was ingested
  StreamId stream;
};

// Programs that apply less than this feature level are refused from now on: by the node's store, which is answered with
// OlderRefused once it is durable, or by the links of its process, which is not answered.
struct RefuseOlder {
  std::uint32_t level = 0;
  enum class At : std::uint8_t { Store, Links } at = At::Store;
};

// To be kept beside the store, and given to the next Node that has it (NodeConfig::cluster_map).
struct KeepClusterMap {
  std::uint64_t version = 0;
  std::string map;  // a state.ClusterMap
};
struct MapAnswer {  // to ReplaceStoresCall, ChangeMapCall and RaiseLevelCall
  CallId call;
  std::uint32_t code = 0;  // a client.Code; 0: it is so
  std::string message;     // of a refusal
};
struct FlushStore {};  // all that was written to it so far, soon: answered with StoreFlushed
struct CheckDisk {};   // verify the checksums of all of the node's files; one at a time, answered with DiskChecked
struct LogsTrimmed {
  bool is_complete = true;    // false: some replica was not ready in time, so try again later
  bool has_retained = false;  // Some entries remain for a replica that lacks them. CompactLog follows their release.
};
struct CompactLog {};  // Retained entries have been dropped: remove them from the log's files. It has no response.
// The continuous backup should start its next round within about a second: the shard is now led here, or another
// replica waits for a snapshot that the archive has not reached.
struct ArchiveWanted {
  ShardId shard;
};

struct ApiAnswer {
  CallId call;
  std::uint32_t code = 0;  // a client.Code; 0: `response` is set, except for ApiCall::Part::Headers
  std::string message;
  std::uint32_t retry_after_ms = 0;
  std::string details;  // a serialized client.ErrorDetails, or empty
  std::shared_ptr<const google::protobuf::Message> response;
  bool is_to_stranger = false;  // it rejects a sender who has proved no identity, so the owner may delay it
};
// Work outside the core, such as a webhook delivery. The response is ExternalDone; the core waits for at most a minute.
struct ExternalWork {
  std::uint64_t id = 0;
  std::string request;  // an api.ExternalRequest
};
struct InspectAnswer {
  CallId call;
  std::optional<std::string> rows;  // a peer.ApiRows; absent if the leader has refused or has not responded
};

using Output =
    std::variant<SessionSend, SessionClose, SessionRead, PasswordWork, HttpAnswer, PeerSend, LogAppend, Read, Note,
                 StreamOpen, StreamRead, StreamWrite, StreamIngest, StreamClose, RefuseOlder, FileAnswer, BlobWanted,
                 CompareBlobs, BlobFrame, KeepClusterMap, MapAnswer, FlushStore, CheckDisk, LogsTrimmed, ApiAnswer,
                 ExternalWork, ArchiveWanted, InspectAnswer, LogRead, CompactLog>;
using Outputs = std::vector<Output>;

}  // namespace chasqui
