// Records hold the state of administration and the HTTP API (docs/internals/api.md).
//
// A record is the row `A table name`, and its value is a records.Record. Records are spread over the ordinary shards,
// so they are replicated, verified and backed up like all other rows, and chat depends on no central shard (R16).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "proto/records.pb.h"

namespace chasqui::shard {

class ShardView;
struct Effects;

// The comments give the name of a record, and its shard.
enum class Table : char {
  Audit = 'a',        // a time-ordered ID; the shard that the action changed. Append-only.
  Cancelled = 'c',    // user; the user's shard. No account may be created with this ID (core/api/handles.h).
  Deleted = 'd',      // user; the user's shard
  GroupRules = 'D',   // see group_work.h
  Embedded = 'e',     // the hash of an application and its ID of a user; by hash, which is also that user's shard
  Flags = 'f',        // Flag, handle; the user's shard. Derived from accounts.
  FileGrants = 'g',   // conversation, seq, user; the conversation's shard
  GroupWork = 'G',    // see group_work.h; the user's shard
  Invitations = 'i',  // a time-ordered ID; by hash
  // Issuer, IssuedKind, account or invitation; the grant's shard. It says where to look for an issuer's grants, and may
  // outlive them.
  Issued = 'I',
  // 'u', a user and optionally a conversation; the user's shard. Or "survey"; each shard. See leavers.h.
  Leavers = 'L',
  Requests = 'k',    // log.SendKey.id; the conversation's shard
  AccessLog = 'l',   // a time-ordered ID; the user's shard, or by hash for failed logins. Entries never change.
  Names = 'n',       // word, NUL, user; the user's shard. Derived from accounts.
  Identities = 'o',  // an identity's hash, or "claims" and an issuer's hash; by hash. Or a user; the user's shard
  Pending = 'p',     // user, conversation; the user's shard
  PushQueues = 'q',  // user, device; the user's shard
  Reports = 'r',     // a time-ordered ID; by hash
  ResolvedReports = 'R',
  Settings = 's',
  PushTokens = 't',  // the hash of an app's push endpoint; by hash
  Work = 'w'         // the queues of the jobs that have no table of their own; see jobs.h
};

// Provisioned is followed by the ID of the SCIM client's bot.
enum class Flag : char { Admin = 'a', Bot = 'b', Provisioned = 'p', Suspended = 's' };
enum class IssuedKind : char { AccountGrant = 'a', Invitation = 'i', ResetLink = 'r' };

inline constexpr std::string_view name_index_setting = "names";     // in each shard
inline constexpr std::string_view retention_setting = "retention";  // in shard 0
inline constexpr std::string_view sweep_setting = "sweep";          // in each shard: a retention period may be set
inline constexpr std::string_view retention_progress_setting = "progress/retention";  // in each shard
inline constexpr std::string_view vapid_setting = "vapid";                            // in each shard

inline constexpr int transaction_writes_max = 256;
inline constexpr char no_administration_yet[] =
    "this request requires all nodes of the cluster to run this version: try again after the upgrade";

[[nodiscard]] std::string big_endian_64(std::uint64_t value);

// The first 8 bytes of a time-ordered ID. Such IDs sort newest first, and `sequence` orders those of one millisecond.
[[nodiscard]] std::string time_ordered_prefix(std::int64_t time_ms, std::uint16_t sequence);
// The IDs from before `time_ms` sort at or after the result, and all others before it.
[[nodiscard]] std::string ids_older_than(std::int64_t time_ms);

[[nodiscard]] std::string record_key(ShardId shard, Table table, std::string_view name);
// For the tables that are placed by hash. A name has the same shard in each of them.
[[nodiscard]] std::string hashed_record_key(ShardCount shards, Table table, std::string_view name);
[[nodiscard]] std::string deleted_key(ShardId shard, UserId user);
[[nodiscard]] std::string cancelled_key(ShardId shard, UserId user);
// With an empty handle, this is the prefix of all accounts that the bot's SCIM client sees.
[[nodiscard]] std::string provisioned_key(ShardId shard, UserId bot, std::string_view handle);
[[nodiscard]] std::string pending_key(ShardId shard, UserId user, std::string_view conversation);
[[nodiscard]] std::string file_grant_key(ShardId shard, const ConversationId& conversation, Seq seq, UserId user);

[[nodiscard]] std::optional<records::Record> find_record(const ShardView& view, const std::string& key);

// Extends the user's pending work in the conversation up to `head`. If there was none, it begins after `done`.
// So it does if a bot has gained or lost its webhook, because neither consumer inherits the events of the other.
void add_pending_work(const ShardView& view, UserId user, std::string_view conversation, Seq done, Seq head,
                      Effects& effects);

// Adds the changes to the derived tables, and the work on groups and for leavers, that follow from the accounts in
// `effects`.
void index_changed_accounts(const ShardView& view, Effects& effects);
// Adds all of the account's records to the derived tables.
void index_account(const ShardView& view, UserId user, Effects& effects);

[[nodiscard]] bool writes_records(const Effects& effects);

}  // namespace chasqui::shard
