#include "sim/world/items.h"

#include "absl/strings/str_cat.h"
#include "sim/plan/item_text.h"
#include "sim/world/parts.h"
#include "sim/world/scenarios.h"

namespace chasqui::sim {
namespace {

// Paths between nodes.

// A kill is told when the node was up.
bool is_of_node(ItemKind kind) {
  return kind == ItemKind::Pause || kind == ItemKind::SlowDisk || kind == ItemKind::StuckDisk ||
         kind == ItemKind::BreakAll || kind == ItemKind::WallJump || kind == ItemKind::Corrupt ||
         kind == ItemKind::Degrade || kind == ItemKind::StuckPrefetch || is_cut(kind);
}

bool may_fail_requests(ItemKind kind) {
  using enum ItemKind;
  constexpr ItemKind kinds[] = {Crash,         PowerCut,  Pause,     Stop,        SlowDisk,    StuckDisk,
                                StuckPrefetch, FullDisk,  SlowCpu,   FrozenClock, Cut,         Isolate,
                                Split,         LinkBreak, LinkStall, NoQuorum,    LeaderParts, LostFiles,
                                RottenFiles,   Degrade,   WallJump,  SetClocks,   PowerOff,    CutRanges};
  return std::ranges::count(kinds, kind) > 0;
}

bool hits_node_at_mark(ItemKind kind) {
  return kind == ItemKind::Crash || kind == ItemKind::Pause || kind == ItemKind::Isolate ||
         kind == ItemKind::StuckPrefetch;
}

Item aimed_at(Item item, std::uint32_t reached_by) {
  item.subject = reached_by - 1;
  return item;
}

}  // namespace

void Items::start(const Item& item, std::uint32_t reached_by) {
  if (healed()) return;  // its time was rounded to that of the healing, or beyond
  if (reached_by != 0 && hits_node_at_mark(item.kind)) {
    world_.outcomes.done(item);
    start(aimed_at(item, reached_by));
  } else {
    if (!world_.outcomes.starts(item) && plan_.is_scenario()) return;
    start(item);
  }
  if (is_cut(item.kind) && plan_.is_cluster())
    push(now() + item.length, EventKind::ItemEnds, reached_by, number_of(item));
}

void Items::end(const Item& item, std::uint32_t reached_by) {
  reached_by != 0 && hits_node_at_mark(item.kind) ? end(aimed_at(item, reached_by)) : end(item);
}

void Items::start(const Item& item) {
  Device& device = world_.phones.of(item.subject);
  VirtualNode& node = *world_.nodes[item.subject % world_.nodes.size()];
  if (!is_deed(item.kind)) {
    tell(item, node);
  } else if (!device.up() && item.kind != ItemKind::Send) {
    return;
  }
  switch (item.kind) {
    // What people do.
    case ItemKind::Send:
    case ItemKind::Stray: return world_.people.write(device, item);
    case ItemKind::Group: return world_.groups.create(device, item);
    case ItemKind::GroupTalk: return world_.groups.talk(device, item);
    case ItemKind::GroupChange: return world_.groups.change(device, item);
    case ItemKind::GroupDoor: return world_.groups.come_in(device, item);
    case ItemKind::GroupRole: return world_.groups.try_roles(device, item);
    case ItemKind::GroupGrant: return world_.groups.try_ended_grants(device, item);
    case ItemKind::Gate: return world_.gates.set(device, item);
    case ItemKind::Call: return world_.calls.act(device, item);
    case ItemKind::Ask: return world_.asks.ask(device, item);
    case ItemKind::Setting: return world_.settings.start(device, item);
    case ItemKind::File: return world_.transfers.send(device, item);
    case ItemKind::Fetch: return world_.transfers.fetch(device, item);

    // What befalls them, their devices and their lines.
    case ItemKind::LogOut:
      return item.size == 0 ? world_.phones.log_out(device) : world_.phones.log_out_elsewhere(node, item);
    case ItemKind::EndDevice:
      return item.size == 0 ? world_.phones.end_elsewhere(device) : world_.phones.end_those_at(node);
    case ItemKind::AddDevice: return world_.phones.add_another(device, item);
    case ItemKind::NewSecret: return world_.phones.take_new_secret(device);
    case ItemKind::PhoneCrash: return world_.phones.crash(device, item.length);
    case ItemKind::Reinstall: return world_.phones.reinstall(device, item.length);
    case ItemKind::Backup: return world_.phones.back_up(device);
    case ItemKind::Restore: return world_.phones.restore(device, item.length);
    case ItemKind::Twin: return world_.phones.copy(device, item);
    case ItemKind::Roam: return world_.phones.roam(device, item.length);
    case ItemKind::Offline: return world_.devices.lose_network(device, item);
    case ItemKind::Stall: return world_.connections.stall(device, item);
    case ItemKind::Break: return world_.connections.cut_that_of(device, 200 * millisecond);
    case ItemKind::BreakAll: return world_.connections.cut_all_of(node);
    case ItemKind::Audit: return world_.auditors.ask(device.person, item.object);
    case ItemKind::Reupload: return world_.transfers.reupload(device, item);
    case ItemKind::SignUp: return world_.logins.sign_up(item);
    case ItemKind::AccountCall: return world_.account_calls.start(item);
    case ItemKind::Push:
    case ItemKind::Chat:
    case ItemKind::Api:
    case ItemKind::Grants:
    case ItemKind::Retention: return world_.http_api.start(item);
    case ItemKind::Scenario:
    case ItemKind::BackupScenario: return run_scenario(course_, item);
    case ItemKind::OwnGroup:
#define CHASQUI_SIM_TRICK(name, word, meaning) case ItemKind::name:
      CHASQUI_SIM_TRICKS(CHASQUI_SIM_TRICK)
#undef CHASQUI_SIM_TRICK
      return world_.hostiles.trick(item);

    // What befalls nodes.
    case ItemKind::Crash: return world_.processes.crash(node, item.length, false);
    case ItemKind::PowerOff: return world_.processes.crash(node, item.length, true);
    case ItemKind::Destroy: return world_.operators.switch_off(plan_.process_of(node.index));
    case ItemKind::PowerCut: return world_.processes.cut_power(item.length);
    case ItemKind::Pause: return world_.processes.pause(node, item);
    case ItemKind::Stop: return world_.processes.stop(node, item);
    case ItemKind::Upgrade: return world_.processes.change_program(node, item);
    case ItemKind::SlowDisk: return world_.hardware.slow_disk(node, item);
    case ItemKind::StuckDisk: return world_.hardware.stick_disk(node, item);
    case ItemKind::StuckPrefetch: return world_.late_scans.stick_prefetches(node, item);
    case ItemKind::FullDisk: return world_.hardware.fill_disk(node, item);
    case ItemKind::SyncError: return world_.hardware.fail_a_sync(node, item);
    case ItemKind::Degrade: return world_.hardware.degrade(node, item);
    case ItemKind::SlowCpu: return world_.hardware.slow_cpu(node, item);
    case ItemKind::FrozenClock: return world_.hardware.freeze_clock(node, item);
    case ItemKind::WallJump: return world_.hardware.jump_clock(node, item);
    case ItemKind::SetClocks: return world_.hardware.set_clocks();
    case ItemKind::Damage: return world_.hardware.damage(node, item);
    case ItemKind::LostSyncs: return world_.hardware.begin_to_lie(node, item);
    case ItemKind::Wipe: return world_.hardware.wipe(node, item);
    case ItemKind::Rot: return world_.hardware.rot(node, item);
    case ItemKind::Corrupt: return world_.repairs.corrupt(node, item);
    case ItemKind::StaleDisk: return world_.stale_disks.copy(node, item);
    case ItemKind::Verify: return world_.nodes.feed(node, VerifyCall{});
    case ItemKind::TrimLogs: return world_.retention.trim_logs(node);
    case ItemKind::MoveFiles: return world_.moves.look(node);
    case ItemKind::Sweep: return world_.retention.sweep(node);
    case ItemKind::Destination: return world_.archives.begin_fault(item);
    case ItemKind::LostFiles: return world_.blobs.lose(node, item);
    case ItemKind::RottenFiles: return world_.blobs.rot(node, item);

    // What operators do to their cluster.
    case ItemKind::Join:
    case ItemKind::Drain:
    case ItemKind::Remove:
    case ItemKind::AddCell:
    case ItemKind::CloseCell:
    case ItemKind::MoveFrom:
    case ItemKind::Move: return world_.operators.say(item);
    case ItemKind::Vanish: return world_.operators.vanish(item);

    // What befalls the paths between them.
    case ItemKind::Cut:
    case ItemKind::Isolate:
    case ItemKind::CutRanges:
    case ItemKind::Split: return world_.peers.part(item);
    case ItemKind::LinkBreak: return world_.peers.break_link(item);
    case ItemKind::LinkStall: return world_.peers.stall_link(item);
    case ItemKind::NoQuorum: return world_.silences.begin(item);
    case ItemKind::LeaderParts: return world_.partings.begin(item);
  }
}

// Of those that have one. After healing there is nothing left to end, but what goes on until it is done.
void Items::end(const Item& item) {
  VirtualNode& node = *world_.nodes[item.subject % world_.nodes.size()];
  if (item.kind == ItemKind::Stop) return world_.processes.go_on_stopping(node, item.length);
  if (item.kind == ItemKind::LostFiles) return world_.blobs.compare(node);
  if (item.kind == ItemKind::RottenFiles) return world_.blobs.read_through(node);
  if (item.kind == ItemKind::LeaderParts) return world_.partings.speak(item);
  if (item.kind == ItemKind::Wipe) return world_.stores.say_so(item);
  if (item.kind == ItemKind::Corrupt || item.kind == ItemKind::Rot) return world_.repairs.tick();
  if (item.kind == ItemKind::StaleDisk) return world_.stale_disks.advance(node);
  if (changes_the_map(item.kind)) return world_.operators.say(item);
  if (healed()) return;
  if (item.kind == ItemKind::Destination) return world_.archives.end_fault(item);
  if (item.kind == ItemKind::Twin) return world_.phones.end_copy(item);
  if (item.kind == ItemKind::Offline) return world_.devices.find_network(world_.phones.of(item.subject));
  if (item.kind == ItemKind::FullDisk) return world_.hardware.tell_pressure(node);
  if (item.kind == ItemKind::LostSyncs) return world_.hardware.lose_syncs(node, item);
  if (item.kind == ItemKind::NoQuorum) return world_.silences.end(item);
  if (is_cut(item.kind)) return world_.peers.mend(item);
}

void Items::tell(const Item& item, const VirtualNode& node) const {
  if (tracing()) trace(absl::StrCat(is_fault(item.kind) ? "fault: " : "workload: ", describe(item, plan_)));
  if (may_fail_requests(item.kind)) see(ServerFaultBegan{node.index, 0});
  if (item.kind == ItemKind::FrozenClock) see(ClockFrozen{node.index, item.length});
  const bool clock_lags = item.kind == ItemKind::FrozenClock && item.length > 4 * second;
  if (is_of_node(item.kind) || clock_lags) see(OperatorStep{node.index, word(item.kind)});
}

}  // namespace chasqui::sim
