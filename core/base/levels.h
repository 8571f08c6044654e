// Feature levels: which `apply` is in force. Replicas of an old and of a new program apply the same entries alike,
// since what apply (core/shard/) does changes only with the shard's level, and that rises by an entry of the log once
// no program that applies less can run any more (docs/decisions/0018-feature-level.md,
// core/node/cluster/feature_level.cc).
//
// A new command, or another meaning of an old one, begins a level here. Its code asks ShardView::level(); what leaders
// propose by themselves waits for Machine::level(). A field that clients add goes where apply does not store it as it
// came (log.Send, not client.GroupChange): an old program keeps unknown fields byte for byte, a new one writes its own.
//
//   1  the first release
//   2  a mute, and a link into a group, last as long as was said, from when the server takes them; what somebody was
//      told of marks stands when the other takes back having accepted them
//   3  blobs: a conversation knows which bytes its replicas hold, and its messages name them; people have a name and a
//      picture; who is muted in a group stays so when they leave and come back
//   4  a device can be renamed, a password changed, an account deleted
//   5  a node whose disk was lost comes back with another one; a device keeps the network that it came from last
//   6  apply is as before; the nodes of a large cluster beat with few others (core/node/cluster/neighbours.h)
//   7  the cluster map says which processes there are, and where shards lie
//   8  a shard keeps checksums of its rows; log time can be corrected; the messages of a deleted group are erased
//   9  an account remembers revoked tokens; events and index versions let clients detect a restored server;
//      administration and the HTTP API; chat settings; push notifications; idle shards quiesce; older send results
//      move out of a direct conversation's header
//  10  apply is as before; the backup archive stores one bundle for each node and round (core/backup/names.h)
//  11  grants record their issuer and end with it; device links expire and work once; suspension removes a webhook;
//      a group invitation can be withdrawn; a removed member's group invitations and links end;
//      a command can carry an entry of the access log
//  12  an account can belong to an application or to a SCIM client; a message from someone who is not a stranger opens
//      its recipient's gate; a message can mention everyone; the server changes groups, and only active people inherit
//      them; a direct conversation flags a member who is suspended or deleted; a bot without a webhook has an event
//      queue; nodes relay the partial text of bots; a poll cannot be edited
//  13  a reply mentions its target's author; an account has do-not-disturb and quiet hours; a mute also stops edits;
//      admins are notified of join requests; an invitation can be declined; an event lists the changed permissions
//  14  a direct message from a device advances its sender's delivered watermark
//  15  the cluster map has cells and regions; an ID can select a cell; a username can be reserved for an account;
//      session renewals are relayed; process numbers can exceed 4,095; a blob can be only in the object store
//  16  an event can answer or end a call; nodes relay call signals
//  17  version 0.3.0; each of its changes has a constant below
//  18  version 0.4.0; likewise
#pragma once

#include <cstdint>

namespace chasqui::levels {

constexpr std::uint32_t first = 1;
constexpr std::uint32_t durations = 2;
constexpr std::uint32_t told_stands = 2;
constexpr std::uint32_t blobs = 3;
constexpr std::uint32_t profiles = 3;
constexpr std::uint32_t mute_stays = 3;
constexpr std::uint32_t accounts = 4;
constexpr std::uint32_t new_stores = 5;
constexpr std::uint32_t device_networks = 5;
constexpr std::uint32_t few_links = 6;
constexpr std::uint32_t moves = 7;
constexpr std::uint32_t checksums = 8;
constexpr std::uint32_t time_corrections = 8;
constexpr std::uint32_t group_erasure = 8;
constexpr std::uint32_t revocations = 9;
constexpr std::uint32_t restore_detection = 9;
constexpr std::uint32_t administration = 9;
constexpr std::uint32_t chat_settings = 9;
constexpr std::uint32_t push = 9;
constexpr std::uint32_t quiescence = 9;
constexpr std::uint32_t older_results = 9;
constexpr std::uint32_t archive_bundles = 10;
constexpr std::uint32_t grants = 11;
constexpr std::uint32_t organizations = 12;
constexpr std::uint32_t alerts = 13;
constexpr std::uint32_t sender_watermarks = 14;
constexpr std::uint32_t cells = 15;
constexpr std::uint32_t renewal_relay = 15;
constexpr std::uint32_t direct_blobs = 15;
constexpr std::uint32_t calls = 16;
constexpr std::uint32_t identities = 17;        // peers and archives are matched by the cluster's generated identity
constexpr std::uint32_t repairs = 17;           // state that was sent once is sent again after a fault
constexpr std::uint32_t lost_accounts = 17;     // groups and blocks refuse an account that a restore has lost
constexpr std::uint32_t account_settings = 17;  // an account has key-value settings
constexpr std::uint32_t new_mentions = 17;      // a queued push counts the mentions that have caused it
constexpr std::uint32_t reaction_alerts = 17;   // an event that is not a message can queue a push
constexpr std::uint32_t guests = 17;            // an application can be confined, and can manage its users
constexpr std::uint32_t scim_lifecycle = 17;    // SCIM has groups, and tells a leaver from a successor
constexpr std::uint32_t degraded_nodes = 17;    // nodes compare their speed, and a slow one hands its shards over
constexpr std::uint32_t deletion_audit = 18;    // the deletion of a group has an audit entry
constexpr std::uint32_t scim_evictions = 18;    // a SCIM client can remove a member whom it has not listed
constexpr std::uint32_t staged_intents = 18;    // a store can be in the middle of installing a snapshot
constexpr std::uint32_t retained_logs = 18;     // the log on disk is kept for an absent replica
constexpr std::uint32_t tunnels = 18;           // nodes without a link exchange requests through other nodes
constexpr std::uint32_t search = 18;            // leaders search the messages of a conversation
constexpr std::uint32_t floors = 18;            // retention deletes the rows of the events that it has erased
constexpr std::uint32_t moved_blobs = 18;       // a row records that its file has moved to the object store
constexpr std::uint32_t shared_checks = 18;     // each node verifies its share of the backup
constexpr std::uint32_t renditions = 18;        // a message also keeps the small versions of its photos
constexpr std::uint32_t passive_members = 18;   // a group flags the members whose receipts nobody should wait for
constexpr std::uint32_t applications = 18;  // group data, pushes after a login, and no moderation by confined guests
constexpr std::uint32_t app_pushes = 18;    // APNs and FCM
constexpr std::uint32_t newest = 18;        // that this program applies

}  // namespace chasqui::levels
