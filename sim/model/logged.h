// What the model is fed with: one entry of a shard's log, as commands, decoded from its bytes (proto/log.proto).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/ids.h"
#include "core/base/now.h"
#include "proto/client.pb.h"
#include "proto/log.pb.h"

namespace chasqui::sim {

struct LoggedStance {        // what a user has said of the other, as of an entry of the user's shard
  std::uint32_t stance = 0;  // a state.Stance
  std::uint64_t version = 0;
};
struct LoggedSend {
  ConversationId conversation;
  UserId sender;
  DeviceId device;
  OutboxSeq number;
  std::string digest;
  std::uint32_t refused = 0;     // a client.Code; 0: it is to be stored
  std::uint32_t about_kind = 0;  // a client.About.Kind
  Seq about = {};
  std::uint32_t poll_options = 0;
  std::uint32_t poll_choices_max = 0;
  std::uint32_t votes = 0;
  std::uint32_t vote_highest = 0;
  std::optional<std::uint32_t> timer_s;
  std::string nonce;  // of the payload, which is found on no disk once it is erased
  std::optional<client::GroupChange> change = std::nullopt;
  std::vector<UserId> mentions = {};
  std::optional<LoggedStance> recipient = std::nullopt;  // as the other's shard said when it was asked
  std::set<UserId> not_added = {};                       // of those whom the change adds
  Seq known = {};                                        // of a group, as the device said
  std::uint64_t lasts_ms = 0;                            // what the change sets, from then on
  std::vector<std::string> blobs = {};                   // hashes of those that it names
  std::vector<std::string> renditions = {};              // likewise, but they need not be stored
  std::optional<log::SendKey> key = std::nullopt;        // instead of device and number
  std::string text = {};                                 // only of a send with a key
  bool mentions_everyone = false;
  std::optional<std::uint32_t> everyone_role = std::nullopt;
  bool is_trusted = false;                          // its sender is not a stranger to its recipient
  std::optional<Seq> heirs_checked = std::nullopt;  // this and the next: see log.Send.heirs_checked_seq
  std::set<UserId> passed_over = {};
  log::AccountStatus recipient_status = log::ACCOUNT_ACTIVE;  // this and the next: see log.KnownGate
  std::uint64_t leaver_flag = 0;
  bool has_text = false;
  std::string searchable = {};  // see searchable_part()
  bool is_confined = false;
};
struct LoggedDue {  // of an Expire
  ConversationId conversation;
  Seq seq;
  std::int64_t expires_ms = 0;
};
struct LoggedBlob {  // the conversation has it from now on
  ConversationId conversation;
  std::string hash;
  std::uint64_t size_bytes = 0;
  UserId user;
  std::string direct_id = {};
};
struct LoggedMovedBlob {  // of a MoveBlobs
  ConversationId conversation;
  std::string hash;
  RaftIndex stored;
};
struct LoggedDueBlob {  // of a ForgetBlobs
  ConversationId conversation;
  std::string hash;
  std::int64_t expires_ms = 0;
};
struct LoggedHide {
  UserId user;
  ConversationId conversation;
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};
struct LoggedMark {
  ConversationId conversation;
  UserId user;
  Seq delivered;
  Seq read;
  bool read_is_private = false;  // the user has read receipts off
  bool accepts_request = false;
};
struct LoggedCounts {  // of what is unread: client.IndexEntry
  std::uint64_t messages = 0;
  std::uint64_t messages_read = 0;
  std::uint64_t mentions = 0;
  std::uint64_t mentions_read = 0;
  friend bool operator==(const LoggedCounts&, const LoggedCounts&) = default;
};
struct LoggedNotice {  // another shard tells a user's index
  UserId user;
  ConversationId conversation;
  Seq head;
  Seq read;
  bool opened = false;
  Seq invited = {};
  std::optional<LoggedStance> stance = std::nullopt;  // for the conversation, not the index
  LoggedCounts counts = {};
  Seq invitation_ended = {};
  bool trusted = false;
  RaftIndex join_request = {};  // of the entry of the group's shard in which a user asked to join
};
struct LoggedDecline {
  UserId user;
  ConversationId conversation;  // the default ID if the command names none
  Seq seq;
  UserId sender;
};
struct LoggedGate {  // a user says something of another
  UserId user;
  UserId other;
  std::uint32_t stance = 0;
};
struct LoggedCursor {  // all that the shard owed others up to this index has taken effect there
  RaftIndex index;
};
struct LoggedParked {  // set aside for a user whose shard is silent: the cursor may pass it
  UserId user;
  ConversationId conversation;
  Seq head;
  Seq read = {};
};
struct LoggedUnparked {  // that has taken effect there now
  UserId user;
  ConversationId conversation;
  Seq head;
  Seq read = {};
};
struct LoggedLevel {  // the shard's feature level is this one, from the next entry on
  std::uint32_t level = 0;
  bool founds_shard = false;  // it names a history epoch, as the first command of a new cell's shard does
};
struct LoggedReservation {
  std::string handle;
  UserId user;
  UserId replaces;
};
struct LoggedScrub {
  std::vector<ConversationId> deleted_groups;
  std::vector<LoggedDueBlob> postdated_blobs = {};
};
struct LoggedGroupErasure {
  ConversationId conversation;
};
struct LoggedTransaction {
  log::Transaction transaction;
  log::RecordWrite access_entry = {};  // without a key, the command carries none
};
struct LoggedRetention {
  ConversationId conversation;
  std::int64_t before_ms = 0;
};
struct LoggedPassive {
  log::FlagPassive command;
};
struct LoggedLeaver {
  ConversationId conversation;
  UserId user;
};
struct LoggedChat {
  UserId user;
  ConversationId conversation;  // the default ID if the change names none
  client::ChangeChat change;
};
struct LoggedSetting {
  log::SetSetting command;
};
struct LoggedQuiet {
  log::SetQuiet command;
};
struct LoggedSubscription {
  log::SetPush command;
};
struct LoggedPushResult {
  log::FinishPush command;
};
struct LoggedWork {};    // progress of a background job; the checkers observe its effects instead
struct LoggedCheck {};   // replicas compare their states
struct LoggedStores {};  // nodes have others than before
struct LoggedAccount {   // it comes to be, changes or goes; or gets, loses, renames or uses a device
  enum class What : std::uint8_t {
    Create,
    AddDevice,
    RemoveDevice,
    RenewDevice,
    TouchDevice,
    NameDevice,
    SetCredential,
    Delete
  };
  What what{};
  UserId user;
  DeviceId device = {};                   // that goes, or is there; of SetCredential: that alone stays, if it names one
  std::string handle = {};                // of a new one
  std::string secret_hash = {};           // of the device that comes
  std::string name = {};                  // likewise, and of NameDevice
  std::string credential = {};            // of a new one, and of SetCredential
  std::uint64_t verified_credential = 0;  // this and the next two: see log.AddDevice
  DeviceId linked_by = {};
  std::int64_t expired_before_ms = 0;
  log::RecordWrite access_entry = {};  // without a key, the command carries none
  bool leaves_groups = false;
  std::string verified_identity = {};  // this and the next: see log.AddDevice
  std::uint32_t link_s = 0;
  std::optional<log::EmbeddedLogin> embedded = {};
};
struct LoggedPrivacy {  // what is absent stays
  UserId user;
  std::optional<std::uint32_t> presence;  // a client.Audience
  std::optional<std::uint32_t> adds;      // likewise
  std::optional<bool> read_receipts;
  std::optional<std::uint32_t> profile = std::nullopt;  // a client.Audience
};
struct LoggedProfile {  // likewise
  UserId user;
  std::optional<std::string> name = std::nullopt;
  std::optional<std::string> picture = std::nullopt;  // its bytes; empty: none
};
using LoggedCommand =
    std::variant<LoggedSend, LoggedMark, LoggedNotice, LoggedCursor, LoggedParked, LoggedUnparked, LoggedDue,
                 LoggedHide, LoggedGate, LoggedDecline, LoggedLevel, LoggedReservation, LoggedAccount, LoggedPrivacy,
                 LoggedProfile, LoggedBlob, LoggedDueBlob, LoggedCheck, LoggedStores, LoggedScrub, LoggedGroupErasure,
                 LoggedTransaction, LoggedRetention, LoggedLeaver, LoggedPassive, LoggedWork, LoggedChat, LoggedQuiet,
                 LoggedSubscription, LoggedPushResult, LoggedSetting, LoggedMovedBlob>;

// A shard of one of the world's clusters, each of which counts its shards from 0.
struct LoggedShard {
  std::uint32_t cluster = 0;
  ShardId shard;
  friend auto operator<=>(const LoggedShard&, const LoggedShard&) = default;
};
struct LoggedEntry {
  LoggedShard shard;
  RaftIndex index;
  LogTime time;
  std::vector<LoggedCommand> commands;  // those that the model knows, in their order
};

// `kept` is memory that is used again. Bytes that are no entry give one without commands.
[[nodiscard]] LoggedEntry decode_entry(LoggedShard shard, RaftIndex index, std::string_view bytes, log::Entry& kept);

}  // namespace chasqui::sim
