#include "sim/scenario/verbs.h"

#include <algorithm>
#include <array>

#include "core/base/levels.h"
#include "sim/slowness.h"

namespace chasqui::sim::scenario {
namespace {

using Operand = Verb::Operand;

constexpr Verb::Length instant = Verb::Length::None;
constexpr Verb::Length lasting = Verb::Length::Lasting;
constexpr Verb::Length brief = Verb::Length::Brief;
constexpr std::uint64_t both_ways = cuts_outgoing | cuts_incoming;
constexpr Time delay_max = 10 * second;

constexpr Verb slowing(std::string_view name, Slowness::Kind slowness, std::string_view help) {
  return {name, Operand::Servers, lasting, ItemKind::Degrade, help, static_cast<std::uint32_t>(slowness), 0, delay_max};
}

constexpr auto all_verbs = std::to_array<Verb>({
    {"crash", Operand::Servers, lasting, ItemKind::Crash, "The process is killed, and its connections are reset."},
    {"power-off", Operand::Servers, lasting, ItemKind::PowerOff,
     "The machine loses power, so others notice only by a timeout."},
    {"pause", Operand::Servers, lasting, ItemKind::Pause, "The process is frozen, and its connections stay open."},
    {"destroy", Operand::Servers, instant, ItemKind::Destroy, "The machine and its disk are permanently lost."},
    slowing("slow-cpu", Slowness::Kind::Starved,
            "The process is repeatedly stalled that long. A factor, as in `by 50x`, slows each step instead."),
    {"shift-clock", Operand::Servers, instant, ItemKind::WallJump,
     "The wall clock jumps forward, or back if the amount is negative.", 0, 0, Time{365} * 86'400 * second},
    {"freeze-clock", Operand::Servers, lasting, ItemKind::FrozenClock, "The wall clock stands still."},
    {"fix-clocks", Operand::None, instant, ItemKind::SetClocks, "All wall clocks are corrected."},

    slowing("slow-disk", Slowness::Kind::Disk,
            "Each sync takes that much longer. A factor, as in `by 100x`, also works."),
    slowing("stutter-disk", Slowness::Kind::IntermittentDisk,
            "The disk stalls for twice that long in every two seconds."),
    {"hang-disk", Operand::Servers, lasting, ItemKind::StuckDisk, "No sync finishes."},
    {"hang-reads", Operand::Servers, lasting, ItemKind::StuckPrefetch, "No read of an uncached row finishes."},
    {"fill-disk", Operand::Servers, lasting, ItemKind::FullDisk, "The disk has too little space for new messages."},
    {"fail-sync", Operand::Servers, lasting, ItemKind::SyncError, "A sync fails, and the process exits."},
    {"wipe", Operand::Servers, brief, ItemKind::Wipe,
     "The server returns with an empty disk, and the operator runs `cluster replace`."},
    {"revert-disk", Operand::Servers, brief, ItemKind::StaleDisk,
     "The server restarts from an old copy of its disk, notices, and exits. The operator replaces it at once."},
    {"lose-writes", Operand::Servers, brief, ItemKind::LostSyncs,
     "The disk only pretends to sync for that long, and then loses power.", 0, 0, 60 * second},
    {"corrupt-log", Operand::Servers, brief, ItemKind::Damage,
     "The server crashes, finds a damaged log, and refuses to start."},
    {"corrupt-disk", Operand::Servers, instant, ItemKind::Corrupt,
     "Scans silently skip rows. Follow it with `verify`."},
    {"corrupt-shard", Operand::ShardOn, brief, ItemKind::Rot,
     "The server crashes, and returns with a damaged replica of that shard."},
    {"lose-files", Operand::Servers, brief, ItemKind::LostFiles,
     "Half of the attachments vanish, which the server notices at the end. People then also send files."},
    {"corrupt-files", Operand::Servers, brief, ItemKind::RottenFiles,
     "Half of the attachments are damaged, which a check finds at the end."},
    {"fail-backup", Operand::None, lasting, ItemKind::Destination, "The backup destination rejects all requests."},

    {"cut", Operand::Links, lasting, ItemKind::CutRanges, "No packet passes between the two sides.", 0, both_ways},
    {"cut-one-way", Operand::OneWay, lasting, ItemKind::CutRanges,
     "No packet passes from the first side to the second.", 0, cuts_outgoing},
    {"isolate", Operand::Group, lasting, ItemKind::CutRanges,
     "These servers are cut from all others. Clients still reach them.", 0, both_ways},
    {"deafen", Operand::Group, lasting, ItemKind::CutRanges, "These servers receive nothing from the others.", 0,
     cuts_incoming},
    {"mute", Operand::Group, lasting, ItemKind::CutRanges, "The others receive nothing from these servers.", 0,
     cuts_outgoing},
    {"black-hole", Operand::Links, lasting, ItemKind::Cut, "Connections open, but carry no data, as with a wrong MTU.",
     0, 1 | 4},
    {"flap", Operand::Links, lasting, ItemKind::LinkBreak,
     "The connections are reset every second, unless you add `every`."},
    {"slow-link", Operand::Links, lasting, ItemKind::LinkStall,
     "Each packet between the two sides takes that much longer.", 0, 0, delay_max},
    slowing("slow-network", Slowness::Kind::Links, "Each packet to or from another server takes that much longer."),
    slowing("lose-packets", Slowness::Kind::LossyLinks, "Half of those packets are retransmitted after that delay."),
    {"silence-shard", Operand::Shard, lasting, ItemKind::NoQuorum,
     "The replicas of that shard cannot reach each other."},
    {"drop-clients", Operand::Servers, instant, ItemKind::BreakAll,
     "All connections of clients break. Half of them notice only by a timeout."},

    {"stop", Operand::Servers, lasting, ItemKind::Stop,
     "The server shuts down gracefully, which takes 4 s before the duration begins."},
    {"restart", Operand::Servers, brief, ItemKind::Stop, "It is like `stop`, but brief by default."},
    {"upgrade", Operand::Servers, brief, ItemKind::Upgrade,
     "The server restarts with this version. All servers then begin at the previous feature level.", 0, levels::newest},
    {"roll-back", Operand::Servers, brief, ItemKind::Upgrade, "The server restarts at the previous feature level.", 0,
     levels::newest - 1},
    {"join", Operand::Servers, instant, ItemKind::Join, "A spare server joins the cluster."},
    {"drain", Operand::Servers, instant, ItemKind::Drain,
     "The operator runs `cluster drain`. It is done when the server holds no replica."},
    {"undrain", Operand::Servers, instant, ItemKind::Drain, "The operator runs `cluster drain --undo`.", 0, 1},
    {"remove", Operand::Servers, instant, ItemKind::Remove,
     "The operator runs `cluster remove` once, and switches the server off if that succeeds.", 0, 1},
    {"decommission", Operand::Servers, instant, ItemKind::Remove,
     "The operator drains the server, waits, and removes it."},
    {"move-shard", Operand::ShardMove, instant, ItemKind::MoveFrom, "The operator runs `cluster move`."},
    {"add-cell", Operand::CellRegion, instant, ItemKind::AddCell,
     "The operator adds a cell of about the size of the first."},
    {"close-cell", Operand::Cell, instant, ItemKind::CloseCell, "The operator closes that cell to new accounts."},
    {"open-cell", Operand::Cell, instant, ItemKind::CloseCell, "The operator opens that cell again.", 0, 1},
    {"verify", Operand::Servers, instant, ItemKind::Verify, "The operator runs `cluster verify` there."},
    {"purge", Operand::Servers, instant, ItemKind::TrimLogs, "The server trims its logs, as before a purge."},
    {"set-retention", Operand::Period, instant, ItemKind::Retention, "The operator sets the retention period."},

    {"offline", Operand::People, lasting, ItemKind::Offline, "Their devices have no network, and they keep writing.", 0,
     1},
    {"slow-clients", Operand::People, lasting, ItemKind::Stall, "Each of their packets takes that much longer.", 0, 0,
     delay_max},
    {"crash-app", Operand::People, brief, ItemKind::PhoneCrash, "Their app crashes, and loses what it had not synced."},
    {"reinstall", Operand::People, brief, ItemKind::Reinstall, "They lose their device's data, and log in again."},
    {"restore-phone", Operand::People, brief, ItemKind::Restore,
     "Their devices are backed up, and at the end restored from that backup."},
    {"clone-phone", Operand::People, brief, ItemKind::Twin, "A second app runs on a copy of their device's data."},
    {"attack", Operand::Attack, brief, ItemKind::Flood,
     "A malicious client attacks, for example with `flood`, `garbage` or `half_open`.", 0, 64},
});

constexpr auto all_attacks = std::to_array<ItemKind>({
#define CHASQUI_SIM_TRICK(name, word, meaning) ItemKind::name,
    CHASQUI_SIM_TRICKS(CHASQUI_SIM_TRICK)
#undef CHASQUI_SIM_TRICK
});

const char* operand_usage(Operand operand) {
  switch (operand) {
    case Operand::None: break;
    case Operand::Servers:
    case Operand::Group: return " SERVERS";
    case Operand::Links: return " SERVERS from SERVERS";
    case Operand::OneWay: return " SERVERS to SERVERS";
    case Operand::People: return " N people";
    case Operand::Shard:
    case Operand::Cell: return " N";
    case Operand::ShardOn: return " N on SERVER";
    case Operand::ShardMove: return " N from SERVER to SERVER";
    case Operand::CellRegion: return " [region NAME]";
    case Operand::Attack: return " NAME";
    case Operand::Period: return " DURATION";
  }
  return "";
}

}  // namespace

std::span<const Verb> verbs() {
  return all_verbs;
}

const Verb* find_verb(std::string_view name) {
  const auto* const found = std::ranges::find(all_verbs, name, &Verb::name);
  return found == all_verbs.end() ? nullptr : found;
}

std::span<const ItemKind> attacks() {
  return all_attacks;
}

ItemKind kind_with_factor(const Verb& verb) {
  if (verb.name == "slow-disk") return ItemKind::SlowDisk;
  return verb.name == "slow-cpu" ? ItemKind::SlowCpu : verb.kind;
}

std::string usage(const Verb& verb) {
  return std::string(verb.name) + operand_usage(verb.operand) + (verb.amount_max == 0 ? "" : " by DURATION") +
         (verb.length == instant ? "" : " [for DURATION]");
}

}  // namespace chasqui::sim::scenario
