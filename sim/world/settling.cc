#include "sim/world/settling.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/turns.h"
#include "sim/invariants/i23_settles.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

// After the bound of I23 the run goes on for so long, to tell what is late (I23) from what is lost (I1).
constexpr Time grace = 90 * second;
// After all has arrived, so that what should not come any more has its chance to come.
// Long enough for what devices do not wait for: a batch that was refused comes again after 5 s, and its marks linger.
constexpr Time afterwards = 9 * second;
// And in a cluster what was parked is sent when its shard is back.
constexpr Time afterwards_in_cluster = 20 * second;
// Background jobs back off and poll, so I23 does not bound them. They get this long after healing.
constexpr Time jobs_bound = 180 * second;
// A page is asked for when the one before has come; a node that is busy reading answers late.
constexpr std::uint64_t page_round_ms = 200;

}  // namespace

// What waits at devices leaves at the rate of one device, what they lack comes in pages at the rate of pages. Twice
// that, since whoever meets a limit waits longer than it takes.
Time Settling::backlog() const {
  std::uint64_t unsent = 0;
  Time lockout = 0;
  for (const auto& device : world_.devices) {
    // Wrong passwords before healing can lock a device out until the limit allows the next attempt.
    if (!device->has_account && !device->first && plan_.knobs.mistype_ppm != 0)
      lockout = static_cast<Time>(plan_.limits.login_failure_refill_ms) * millisecond;
    if (device->up()) {
      unsent = std::max(unsent, device->client->unsent());
    } else if (const auto reopened = client::Client::open(device->credentials, {}, {}, device->journal);
               reopened.ok()) {
      unsent = std::max(unsent, (*reopened)->unsent());  // It sends these after its restart.
    }
  }
  const Limits& limits = plan_.limits;
  const std::uint64_t pages = (unsent + course_.judge().most_missing()) / limits.page_events_max + 1;
  // A backfill rests for as long as its last page took.
  const std::uint64_t round_ms = (plan_.knobs.recent_events == 0 ? 1 : 2) * page_round_ms;
  const std::uint64_t ms = unsent * limits.send_device_refill_ms + pages * (limits.page_device_refill_ms + round_ms);
  // Hostile people take turns at a busy node, too, and others wait behind them although they have left.
  const Time turn = plan_.knobs.hostile == 0 ? 0 : std::clamp<Time>(course_.last_turn() - now(), 0, Turns::longest.ns);
  return 2 * static_cast<Time>(ms) * millisecond + turn + lockout;
}

void Settling::heal() {
  if (tracing()) trace("all heals");
  course_.heal();
  bound_ = settle_bound_of(plan_) + backlog();
  see(Healed{backlog()});
  world_.hostiles.leave();
  world_.repairs.heal();
  world_.archives.heal();
  world_.processes.upgrade_refused_programs();
  world_.nodes.heal();
  world_.peers.heal();
  world_.cluster_tap.heal();
  world_.connections.heal();
  world_.phones.throw_away_twins();
  world_.devices.heal();
  check_convergence();
  push(now() + second, EventKind::SettleCheck, 0, 0);
}

std::string Settling::unsettled() const {
  for (const auto& device : world_.devices) {
    if (device->gone || (!plan_.is_cluster() && world_.nodes[device->node]->refused)) continue;
    if (!device->has_account) return absl::StrCat("device ", device->index, " has no account");
    if (!device->up()) return absl::StrCat("device ", device->index, " does not run");
    if (device->ended) return absl::StrCat("device ", device->index, " was sent away for good");
    if (!device->client->is_connected()) return absl::StrCat("device ", device->index, " is not connected");
    if (device->client->unsent() > 0) {
      return absl::StrCat("device ", device->index, " has ", device->client->unsent(), " messages without an answer");
    }
    if (!device->asked.empty()) return absl::StrCat("device ", device->index, " has questions without an answer");
  }
  if (world_.http_api.has_open_requests()) return "an HTTP request has no response";
  if (std::string settings = world_.settings.unsettled(); !settings.empty()) return settings;
  if (std::string out = world_.stores.who_is_out(); !out.empty()) return out;
  if (std::string identity = world_.identities.unsettled(); !identity.empty()) return identity;
  if (std::string repair = world_.repairs.unsettled(); !repair.empty()) return repair;
  if (std::string missing = course_.judge().missing(); !missing.empty()) return missing;
  if (std::string backup = world_.recovery_points.unsettled(); !backup.empty()) return backup;
  return world_.operators.unsettled();
}

// Leaders still change for a while after healing, so I32 gets a listing every second.
void Settling::check_convergence() {
  constexpr Time sampled_for = 15 * second;
  if (plan_.plan_class == PlanClass::Beyond) return;
  if (now() <= course_.healed_at() + sampled_for) progress_.emplace_back(now(), world_.findings.progress());
  if (progress_.empty() || now() < progress_.front().first + convergence_time) return;
  world_.findings.list_converged(progress_.front().second);
  progress_.pop_front();
}

void Settling::look() {
  check_convergence();
  if (course_.is_over()) return;
  for (const auto& device : world_.devices) {
    if (device->up() && !device->client->marks_are_confirmed()) device->read_at = now();
  }
  if (const std::size_t out = world_.stores.replicas_out(); std::exchange(replicas_out_, out) > out)
    bound_ = std::max(bound_, now() - course_.healed_at() + Settles::next_replica_within);
  std::string missing = unsettled();
  if (missing.empty()) missing = world_.moves.finish();
  const Time later = plan_.is_cluster() ? afterwards_in_cluster : afterwards;
  if (missing.empty() && settled_at_ < 0 && world_.people.write_skipped()) {
    bound_ += now() - course_.healed_at();
  } else if (missing.empty()) {
    if (settled_at_ < 0) {
      settled_at_ = now();
      for (const auto& node : world_.nodes) {
        if (!node->has_lost_blobs) continue;
        world_.blobs.read_through(*node);
        world_.blobs.compare(*node);
      }
      see(Settled{});
    }
    if (now() < course_.healed_at() + jobs_bound && course_.judge().awaits_jobs()) settled_at_ = now();
    if (now() >= settled_at_ + later) rest();
    if (course_.is_over()) return;
    // A moment for what no device waits for: marks that linger at indexes.
    if (now() >= settled_at_ + later - second && !end_audited_) {
      end_audited_ = true;
      world_.auditors.ask_at_the_end();
    }
  } else {
    if (now() > course_.healed_at() + bound_ && !told_late_) {
      told_late_ = true;
      course_.go_on_though_late();
      see(NotSettled{missing});
      if (course_.is_over()) return;
    }
    if (now() > course_.healed_at() + bound_ + grace) return end();
  }
  push(now() + second, EventKind::SettleCheck, 0, 0);
}

// What each device lists by now is looked at, settled or not.
void Settling::end() {
  world_.cluster_tap.all_visible();
  world_.auditors.judge_listeners();
  if (plan_.plan_class != PlanClass::Beyond) {
    world_.findings.list_all(plan_.is_cluster() ? afterwards_in_cluster : afterwards);
    world_.backups.restore();
    world_.recovery_points.check_at_the_end();
  }
  world_.findings.list_heads();
  course_.end(Ending::Over);
}

// Once nobody reads any more, and the last marks have had their time, nothing but pings may pass.
void Settling::rest() {
  const Time quiet = static_cast<Time>(plan_.knobs.quiet_s) * second;
  if (quiet == 0) {
    end();
    return;
  }
  const bool busy =
      std::any_of(world_.devices.begin(), world_.devices.end(), [](const auto& device) { return device->reading; });
  if (busy) rested_at_ = -1;
  if (!busy && rested_at_ < 0) rested_at_ = now();
  const Time lingering = 20 * second + static_cast<Time>(plan_.knobs.retry_cap_ms) * millisecond;
  if (busy || now() < rested_at_ + lingering) return;
  if (!std::exchange(idle_, true)) {
    for (Tap& tap : world_.nodes.taps()) tap.idle();
  }
  if (now() >= rested_at_ + lingering + quiet) end();
}

}  // namespace chasqui::sim
