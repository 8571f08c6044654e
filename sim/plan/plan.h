// A plan: everything of a run that is decided before time 0. During the run only noise is drawn (draw.h).
//
// A seed becomes a plan by plan_draw.h, and a plan is text both ways by plan_text.h. Who runs a plan reads nothing else
// but the plan and its seed, so a plan with an item more or less runs as before but for that item's effects.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/bounds.h"
#include "core/meta/neighbours.h"
#include "sim/event_queue.h"

namespace chasqui::sim {

// calm: no fault, must be perfect. single: one family of faults. swarm: each family with p = 1/2. hostile: people who
// mean harm, and each family with p = 1/4. beyond: disks break what they promised (draw_beyond() in plan_disks.cc says
// why it is never drawn by itself).
enum class PlanClass : std::uint8_t { Calm, Single, Swarm, Hostile, Beyond };

// What hostile clients do (sim/hostile/): X(name, what it is called, what it does). `subject` is the hostile user; it
// goes on for `length`, in volleys of about `size`; `object` enters its draws.
#define CHASQUI_SIM_TRICKS(X)                                                                                       \
  X(HostileTalk, "hostile_talk", "messages as anybody may send them, to honest people and to each other")           \
  X(Garbage, "garbage", "messages of random bytes")                                                                 \
  X(CutFrame, "cut_frame", "messages that end too early, or have a byte changed")                                   \
  X(Oversize, "oversize", "messages of too many bytes, too many frames, too many levels")                           \
  X(UnknownKind, "unknown_kind", "frames of unknown kinds, unknown fields, a server's frames with unknown enums")   \
  X(LieAcks, "lie_acks", "acks above the head, of strangers' conversations, of epochs to come")                     \
  X(LieReads, "lie_reads", "huge ranges and limits, strangers' conversations, malformed names")                     \
  X(LieSends, "lie_sends", "numbers that are 0, taken, forgotten or far too high; contents that may not be stored") \
  X(LieHello, "lie_hello", "Hellos as another user, with another's device, with impossible numbers")                \
  X(Replay, "replay", "old frames of its own, once more")                                                           \
  X(NoHello, "no_hello", "frames before Hello, right behind it, and a second Hello")                                \
  X(SlowRead, "slow_read", "asks for much and reads nothing of it")                                                 \
  X(HalfOpen, "half_open", "`size` connections that say nothing")                                                   \
  X(WrongToken, "wrong_token", "logs out and goes on with the token, then with a wrong one")                        \
  X(Guess, "guess", "user ids, handles and conversations guessed in bulk")                                          \
  X(Flood, "flood", "`size` requests at once, without waiting for answers")                                         \
  X(Pings, "pings", "pings without end")                                                                            \
  X(GroupTricks, "group_tricks", "changes, questions and settings in groups, as a member, an admin or a stranger")

// What people do, as long as their device is up; and all that may happen: X(name, what it is called, what it does, with
// the meaning of subject, object, length and size).
#define CHASQUI_SIM_DEEDS(X)                                                                                           \
  X(Send, "send", "device `subject` writes `size` characters to its `object`-th contact")                              \
  X(Stray, "stray", "device `subject` writes into the conversation of two others, drawn by `object`: must be refused") \
  X(Group, "group", "device `subject` creates a group of about `size` people, drawn by `object`")                      \
  X(GroupTalk, "group_talk", "device `subject` writes `size` characters into a group, drawn by `object`")              \
  X(GroupChange, "group_change", "device `subject` changes a group in a way, both drawn by `object`")                  \
  X(GroupDoor, "group_door", "a group lets others in by a link, or device `subject` comes by it; drawn by `object`")   \
  X(GroupRole, "group_role", "somebody with a role in a group, or muted there, tries what that forbids; by `object`")  \
  X(GroupGrant, "group_grant", "the next step of issuing, ending and trying a group's invitation and link")            \
  X(Gate, "gate",                                                                                                      \
    "device `subject` of somebody, drawn by `object`: size 0 accepts, 1 blocks, 2 neither; 3 to 5: who may add it")    \
  X(Call, "call", "the person of device `subject` starts, answers, signals in or ends a call, drawn by `object`")      \
  X(Ask, "ask", "device `subject` asks its server for something, drawn by `object`: old messages, message info, ...")  \
  X(File, "file", "device `subject` sends a file to somebody, or into a group; drawn by `object`")                     \
  X(Push, "push", "device `subject` subscribes to push, unsubscribes, tests it or reports attention; by `object`")     \
  X(Chat, "chat", "device `subject` changes or reads the settings of a chat, drawn by `object`")                       \
  X(Setting, "setting", "the person of device `subject` changes account settings, drawn by `object`")                  \
  X(Fetch, "fetch", "device `subject`, or who was to get it, fetches a file that was sent; drawn by `object`")

#define CHASQUI_SIM_ITEMS(X)                                                                                           \
  CHASQUI_SIM_DEEDS(X)                                                                                                 \
  X(Crash, "crash", "kill -9 of node `subject`, up again after `length`")                                              \
  X(PowerCut, "power_cut", "of all nodes at once, up again after `length`")                                            \
  X(Pause, "pause", "node `subject` stands still for `length`, its connections stay; size 1: its monotonic clock too") \
  X(SlowDisk, "slow_disk", "syncs of node `subject` take `size` times as long for `length`")                           \
  X(StuckDisk, "stuck_disk", "no sync of node `subject` ends for `length`")                                            \
  X(Break, "break", "the connection of device `subject` breaks")                                                       \
  X(BreakAll, "break_all", "all connections of node `subject` break")                                                  \
  X(Stall, "stall", "frames of device `subject` take `size` ms more for `length`")                                     \
  X(Offline, "offline", "device `subject` has no network for `length`; size 1: the program is told")                   \
  X(PhoneCrash, "phone_crash", "device `subject` loses what its journal had not synced, runs again after `length`")    \
  X(WallJump, "wall_jump", "the wall clock of node `subject` goes forward by `size` ms; object 1: back")               \
  X(Reinstall, "reinstall", "device `subject` loses all it has, and logs in as a new one after `length`")              \
  X(Backup, "backup", "what device `subject` has on its disk is copied aside")                                         \
  X(Restore, "restore", "device `subject` has what its last backup says, runs again after `length`")                   \
  X(Twin, "twin", "a second program on a copy of device `subject`, for `length`; size 1: then the first one goes")     \
  X(Roam, "roam", "device `subject` connects anew; what the old connection carries comes after `length`")              \
  CHASQUI_SIM_TRICKS(X)                                                                                                \
  X(Audit, "audit", "one more device of whose device `subject` is asks what changed since its `object`-th answer")     \
  X(FullDisk, "full_disk", "node `subject` has no room for `length`; object 1: it meets the end, 2: it falls behind")  \
  X(SyncError, "sync_error", "a sync of node `subject` fails: it stops, an operator starts it after `length`")         \
  X(SlowCpu, "slow_cpu", "steps of node `subject` take `size` times as long for `length`")                             \
  X(FrozenClock, "frozen_clock", "the wall clock of node `subject` stands still for `length`, then is right again")    \
  X(Damage, "damage", "a record of node `subject` goes bad and is found so at its start, `length` later")              \
  X(LostSyncs, "lost_syncs", "what node `subject` syncs in `size` ms is gone after a cut; object 1: guard, store too") \
  X(Cut, "cut",                                                                                                        \
    "nothing passes from node `subject` to node `object` for `length`; size +1: nor back, +2: unnoticed, "             \
    "+4: but dials succeed")                                                                                           \
  X(Isolate, "isolate",                                                                                                \
    "node `subject` and all others part for `length`; size 1: it hears nobody, 2: nobody hears it")                    \
  X(Split, "split", "two sides for `length`, by the bits of `size`; node `subject` sees both if object is 1")          \
  X(LinkBreak, "link_break", "the link of node `subject` to node `object` breaks; size 1: its side is told late")      \
  X(LinkStall, "link_stall", "frames from node `subject` to node `object` take `size` ms more for `length`")           \
  X(Rot, "rot",                                                                                                        \
    "node `subject` crashes, and its state of shard `object` reads otherwise when it is up `length` later")            \
  X(NoQuorum, "no_quorum", "the replicas of shard `object` do not hear each other for `length`, all others do")        \
  X(LeaderParts, "leader_parts",                                                                                       \
    "who leads a conversation, drawn by `object`, is cut off for `length` while people write and read there all the "  \
    "time; size 1: its disk is slow, 2: it keeps one replica, which restarts again and again")                         \
  X(Wipe, "wipe",                                                                                                      \
    "node `subject` crashes, has an empty disk when it is up `length` later, and an operator tells the others")        \
  X(Corrupt, "corrupt",                                                                                                \
    "scrubs and copies at node `subject` silently skip rows; object 1: they fail, 2: reads of events and the feed "    \
    "skip too")                                                                                                        \
  X(StaleDisk, "stale_disk",                                                                                           \
    "the disk of node `subject` is copied, and the node restarts from that copy after `length`")                       \
  X(Verify, "verify", "an operator has the cluster verified from node `subject`")                                      \
  X(TrimLogs, "trim_logs", "node `subject` trims its logs for a purge")                                                \
  X(Sweep, "sweep", "node `subject` decides which files and objects to delete")                                        \
  X(MoveFiles, "move_files", "node `subject` moves its files to a bucket")                                             \
  X(LostFiles, "lost_files", "half of the files of node `subject` are gone, and missed after `length`")                \
  X(RottenFiles, "rotten_files",                                                                                       \
    "half of the files of node `subject` are damaged: noticed by who reads one, or after "                             \
    "`length`")                                                                                                        \
  X(LogOut, "log_out",                                                                                                 \
    "the person of device `subject` logs out, and in again a moment later; 1, 2: of one at node `subject`")            \
  X(Stop, "stop", "an operator stops node `subject`, which ends in good order, and starts it `length` later")          \
  X(Upgrade, "upgrade",                                                                                                \
    "node `subject`, which began with an old program, is up after `length` with one of feature level `size`")          \
  X(EndDevice, "end_device", "device `subject` is ended from another of its person; size 1: those at node `subject`")  \
  X(AddDevice, "add_device", "device `subject` logs one more in, which is never used")                                 \
  X(NewSecret, "new_secret", "device `subject` takes another secret, since somebody may have seen its own")            \
  X(Join, "join", "the process of node `subject`, one of the joiners, is invited, admitted and started")               \
  X(Drain, "drain", "an operator says once that node `subject` is to be drained; size 1: that it is not")              \
  X(Remove, "remove", "node `subject` is drained, removed and switched off; size 1: its operator forgets the first")   \
  X(Move, "move", "an operator says once that the `size`-th replica of shard `object` goes to node `subject`")         \
  X(Vanish, "vanish", "the machine of node `subject` is gone for good, if each shard can do without it")               \
  X(AccountCall, "account_call", "an account request of hostile user `subject`, by `object`; hashing takes `length`")  \
  X(OwnGroup, "own_group",                                                                                             \
    "hostile user `subject` runs a group with valid and invalid requests; fields as for a trick")                      \
  X(Api, "api", "a user, bot or administrator makes requests to the HTTP API, drawn by `object`")                      \
  X(Scenario, "scenario",                                                                                              \
    "`size` generated requests, drawn by `object`, run on a server of their own; subject 1: a cluster")                \
  X(BackupScenario, "backup_scenario",                                                                                 \
    "archivers of their own run about `size` rounds under faults, drawn by `object`")                                  \
  X(Retention, "retention", "the operator sets the retention period to `size` seconds")                                \
  X(Grants, "grants", "an administrator or a device issues grants, which are then ended and used; drawn by `object`")  \
  X(Destination, "destination",                                                                                        \
    "the backup destination has fault `object` (archives.h) for `length`, or in `size` objects")                       \
  X(StuckPrefetch, "stuck_prefetch", "no prefetch of node `subject` ends for `length`")                                \
  X(Reupload, "reupload", "device `subject` uploads its `object`-th spare file, which no message references")          \
  X(AddCell, "add_cell", "an operator adds a cell of `size` shards in the region of node `subject`, as cell `object`") \
  X(SignUp, "sign_up", "a stranger at node `subject` asks once for the username `object`, which others want too")      \
  X(CloseCell, "close_cell", "an operator says once that cell `object` is closed; size 1: that it is open")            \
  X(Degrade, "degrade", "the machine of node `subject` has slowness `object` (slowness.h) of `size` ms for `length`")  \
  X(SetClocks, "set_clocks", "an operator sets the wall clocks of all nodes right")                                    \
  X(PowerOff, "power_off", "the machine of node `subject` loses power for `length`, and nobody is notified")           \
  X(Destroy, "destroy", "the machine of node `subject` is permanently lost, even if a shard needs it")                 \
  X(MoveFrom, "move_from", "an operator moves the replica of shard `object` from node `size` to node `subject`")       \
  X(CutRanges, "cut_ranges",                                                                                           \
    "for `length`, nothing passes from `size` / 65536 processes, beginning with that of node `subject`, to `size` % "  \
    "65536 processes, beginning with that of node `object`")

enum class ItemKind : std::uint8_t {
#define CHASQUI_SIM_ITEM(name, word, meaning) name,
  CHASQUI_SIM_ITEMS(CHASQUI_SIM_ITEM)
#undef CHASQUI_SIM_ITEM
};
[[nodiscard]] const char* word(ItemKind kind);
[[nodiscard]] bool is_trick(ItemKind kind);
[[nodiscard]] bool is_deed(ItemKind kind);
[[nodiscard]] const char* word(PlanClass plan_class);

// A Split's sides repeat after so many processes.
inline constexpr std::uint32_t split_bits = 63;

[[nodiscard]] constexpr bool is_cut(ItemKind kind) {
  return kind == ItemKind::Cut || kind == ItemKind::Isolate || kind == ItemKind::Split || kind == ItemKind::CutRanges;
}
[[nodiscard]] constexpr bool changes_the_map(ItemKind kind) {
  using enum ItemKind;
  return kind == Join || kind == Drain || kind == Remove || kind == Move || kind == MoveFrom || kind == AddCell ||
         kind == CloseCell;
}
inline constexpr std::uint64_t cut_range_factor = 65'536;

// Whether the subject of such an item is a node. Otherwise it is a device, or unused.
[[nodiscard]] bool subject_is_node(ItemKind kind);
[[nodiscard]] bool object_is_node(ItemKind kind);

struct Item {
  Time at = 0;            // with `mark`: at the so-manieth time that it is reached
  std::string mark = {};  // of the core; empty: it starts at its time. See Items::start() for the node that it hits
  ItemKind kind{};
  std::uint32_t subject = 0;
  std::uint32_t object = 0;
  Time length = 0;
  std::uint64_t size = 0;
  friend bool operator==(const Item&, const Item&) = default;
};

// X(name, default, meaning): the world's own numbers.
#define CHASQUI_SIM_KNOBS(X)                                                                                           \
  X(sync_us, 1000, "least time of a log sync; each takes 1 to 4 times as long")                                        \
  X(step_cost_us_max, 40, "CPU time of a step: 2 us up to this")                                                       \
  X(wake_late_us_max, 1000, "that a deadline is noticed late, never early")                                            \
  X(spurious_ppm, 0, "of the early wakes that are stepped all the same: a spurious Tick")                              \
  X(round_ns, 1, "times are rounded up to this, so that ties are common")                                              \
  X(shuffle_ties, 0, "1: equal times come in a drawn order")                                                           \
  X(flush_ms, 5000, "between two flushes of the store")                                                                \
  X(loss_ppm, 0, "of the frames that stall for 200 ms and more")                                                       \
  X(mobile_ppm, 300000, "of the devices that are on a mobile network; the others on wifi or cable")                    \
  X(thin_ppm, 0, "of the devices whose network carries 100 kbit/s only")                                               \
  X(journal_us, 2000, "least time of a sync of a device's journal; each takes 1 to 8 times as long")                   \
  X(retry_cap_ms, 10000, "most that a device waits before it connects again")                                          \
  X(late_reads_ppm, 500000, "of the reads that see a later snapshot than the first possible one")                      \
  X(maybe_ppm, 0, "of the core's rare branches that are made to happen now and then")                                  \
  X(steady, 0, "1: frames, syncs and steps always take the same time (for plans that were shrunk)")                    \
  X(quiet_s, 0, "that the run goes on after all has arrived and everybody rests")                                      \
  X(codec, 0, "1: messages are split and glued on their way, and pass the stream codec as well")                       \
  X(hostile, 0, "hostile users, with an account and a device each")                                                    \
  X(drift_ppm, 0, "most by which the clocks of a node run fast or slow, each in its own way")                          \
  X(cluster, 0, "1: all nodes are one cluster; 0: each stands alone")                                                  \
  X(per_process, 1, "nodes that share a process, so a machine, its clocks and its death")                              \
  X(joiners, 0, "processes, the last ones, with which the cluster is not made")                                        \
  X(peer_us, 300, "between processes a frame takes a quarter of this to twice as long; seldom more")                   \
  X(zone_us, 2000, "the same between processes of two zones")                                                          \
  X(peer_queue_kb, 65536, "most that waits at a peer link: three quarters of it may be Raft's")                        \
  X(peer_keeps, 1, "1: what is sent while a link is down waits for the next; 0: it is dropped")                        \
  X(about_ppm, 0, "of the messages that are no plain text: replies, edits, deletions, reactions, pins, polls, places") \
  X(timer_s, 0, "now and then somebody lets messages disappear after up to so long; 0: nobody does")                   \
  X(hide_ppm, 0, "of the times somebody reads: then something is deleted for this user alone")                         \
  X(watch, 0, "1: devices watch whom their person knows, and say when it writes")                                      \
  X(names, 0, "1: devices look up who is meant where a text has an @")                                                 \
  X(recent_events, 0, "that most devices take first, before they backfill a longer backlog; 0: all in order")          \
  X(unserved_s, 0, "after which a device leaves a node that can do nothing for one that lets it in; 0: it stays")      \
  X(mistype_ppm, 0, "of the logins: first with a wrong password")                                                      \
  X(busy_s, 0, "from the start, in which most logins and some connections are told to come again")                     \
  X(disk_kb, 0, "of each node, for the budget of the retained log; 0: plenty")                                         \
  X(foreign_ppm, 0, "of the connections: they reach another cluster, which knows no login (world/foreign_server.h)")   \
  X(late_scan_ms, 0, "maximum extra delay of a scan for expired messages or unreferenced files")                       \
  X(api, 0, "1: nodes have single sign-on, and turn on the directory and invitations (sim/world/http_api.h)")          \
  X(organization, 0, "1: accounts.trust is organization, so that people are not strangers to each other")              \
  X(unread_ppm, 150000, "share of the users who read nothing in the second half of the run")                           \
  X(archive_ms, 0, "between two rounds of the continuous backup; 0: there is none")                                    \
  X(unarchived, 0, "from 1: the process that has no backup destination; 0: all have one")                              \
  X(uncached_ppm, 0, "share of the rows that leave the cache at each start and each flush of a store")                 \
  X(old_level, 1, "the feature level of the program with which a node begins if the plan upgrades it")                 \
  X(sign_up_s, 0, "people sign up within this time from the start, except for the first two; 0: all immediately")      \
  X(local_ms, 0, "most that a message within one region may take (I67); devices then stay in their region")            \
  X(healed_ms, 0, "the highest p95 of sends once the cluster has healed around a slow node (I72)")                     \
  X(lasting_from_s, 0, "from then on, no rare branch or aimed fault happens, and links time out as real ones do")      \
  X(scenario, 0, "1: connections fail as real ones do, and operators await a response; 2: the members change too")     \
  X(few, 0, "most that is kept where a bound of the core (CHASQUI_FEW) allows more; 0: as much as the bound")

struct Knobs {
#define CHASQUI_SIM_KNOB(name, value, meaning) std::uint64_t name = value;
  CHASQUI_SIM_KNOBS(CHASQUI_SIM_KNOB)
#undef CHASQUI_SIM_KNOB
  friend bool operator==(const Knobs&, const Knobs&) = default;
};

struct Plan {
  std::uint64_t seed = 0;
  PlanClass plan_class = PlanClass::Calm;
  std::uint32_t seconds = 60;  // of workload and faults; then all heals and the run goes on until it has settled
  std::uint32_t nodes = 1;     // one cluster (knob `cluster`), or a cluster of one node each
  std::uint32_t shards = 4;
  std::uint32_t people = 2;
  // For each device, whose it is: everyone has at least one, at most 10.
  std::vector<std::uint32_t> owners;
  // For each person, whom they write to: people of the same cluster, maybe themselves.
  std::vector<std::vector<std::uint32_t>> contacts;
  std::vector<std::uint32_t> zones;             // of each process; empty: all are in one
  std::vector<std::uint32_t> regions;           // of each process, in ascending order; empty: all are in one
  std::vector<std::uint32_t> region_delays_ms;  // one way, from each region to each region, row by row
  Knobs knobs;
  Limits limits;
  std::vector<Item> items;  // by time

  [[nodiscard]] bool is_cluster() const { return knobs.cluster != 0; }
  [[nodiscard]] bool is_large_cluster() const { return is_cluster() && meta::is_large(process_of(nodes - 1) + 1); }
  [[nodiscard]] bool is_founder(std::uint32_t process) const {
    return process + knobs.joiners <= process_of(nodes - 1);
  }
  // Its nodes, or where its shards lie. Only such a plan has a reason not to wait the usual five minutes for a node.
  [[nodiscard]] bool changes() const { return limits.gone_after_ms < Limits().gone_after_ms || knobs.scenario == 2; }
  [[nodiscard]] bool is_scenario() const { return knobs.scenario != 0; }  // It was compiled from one (sim/scenario/).
  [[nodiscard]] bool keeps_devices_in_region() const {
    return knobs.local_ms != 0 || (is_scenario() && !regions.empty());
  }
  // How many clusters there are; and person p lives at cluster p % clusters().
  [[nodiscard]] std::uint32_t clusters() const { return is_cluster() ? 1 : nodes; }
  [[nodiscard]] std::uint32_t cluster_of(std::uint32_t person) const { return person % clusters(); }
  [[nodiscard]] std::uint32_t process_of(std::uint32_t node) const {
    return is_cluster() ? node / static_cast<std::uint32_t>(knobs.per_process) : node;
  }
  [[nodiscard]] std::uint32_t zone_of(std::uint32_t process) const { return zones.empty() ? 0 : zones.at(process); }
  [[nodiscard]] std::uint32_t region_of(std::uint32_t process) const {
    return regions.empty() ? 0 : regions.at(process);
  }
  [[nodiscard]] std::uint32_t region_count() const { return regions.empty() ? 1 : regions.back() + 1; }
  [[nodiscard]] std::uint32_t region_of_person(std::uint32_t person) const { return person % region_count(); }
};

}  // namespace chasqui::sim
