#include "sim/scenario/compile.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdlib>
#include <initializer_list>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "sim/draw.h"
#include "sim/scenario/verbs.h"

namespace chasqui::sim::scenario {
namespace {

constexpr std::uint32_t contacts_each = 5;
constexpr std::uint64_t plan_items_max = 1'000'000;
constexpr std::size_t no_step = SIZE_MAX;

bool has_step(const Scenario& scenario, std::initializer_list<ItemKind> kinds) {
  return std::ranges::any_of(scenario.steps,
                             [&](const Step& step) { return std::ranges::count(kinds, step.verb->kind) > 0; });
}

struct Range {
  std::uint32_t first = 0;
  std::uint64_t count = 0;
};

std::vector<Range> ranges_of(std::vector<std::uint32_t> servers) {
  std::ranges::sort(servers);
  std::vector<Range> ranges;
  for (const std::uint32_t server : servers) {
    if (ranges.empty() || ranges.back().first + ranges.back().count != server) ranges.push_back({server});
    ++ranges.back().count;
  }
  return ranges;
}

Time flap_interval(const Step& step) {
  return step.every == 0 ? second : step.every;
}

class Compiler {
 public:
  Compiler(const Scenario& scenario, std::uint64_t seed) : scenario_(scenario), plan_(topology_of(scenario)) {
    plan_.seed = seed;
  }

  Compiled compile() {
    const std::vector<std::string> regions = scenario_.groups(&Server::region);
    for (std::size_t region = 1; region < regions.size(); ++region) {
      const std::uint32_t server = scenario_.servers_in(&Server::region, regions[region]).front();
      if (!scenario_.servers[server].is_spare) add_cell({.at = second, .kind = ItemKind::AddCell}, server);
    }
    add_load();
    for (step_ = 0; step_ < scenario_.steps.size(); ++step_) add_step(scenario_.steps[step_]);
    std::ranges::stable_sort(items_, {}, [](const auto& item) { return item.first.at; });
    Compiled compiled{std::move(plan_), std::vector<std::vector<std::size_t>>(scenario_.steps.size())};
    std::uint32_t cells = 0;
    for (auto& [item, step] : items_) {
      if (item.kind == ItemKind::AddCell) item.object = ++cells;
      if (step != no_step) compiled.items_of_step[step].push_back(compiled.plan.items.size());
      compiled.plan.items.push_back(std::move(item));
    }
    return compiled;
  }

 private:
  [[nodiscard]] std::uint32_t node_of(std::uint32_t server) const { return server * scenario_.threads; }
  void add(const Item& item) { items_.emplace_back(item, step_); }

  // Messages come at a steady rate. Everybody writes once in each round, in a random order.
  void add_load() {
    Dice dice(plan_.seed, Concern::Plan, 0);
    const bool has_files = has_step(scenario_, {ItemKind::LostFiles, ItemKind::RottenFiles});
    const Time gap = 1'000 * second / static_cast<Time>(scenario_.messages_per_1000_s);
    std::vector<std::uint32_t> round;
    const Time end = scenario_.end();
    for (Time at = scenario_.load_begins() + static_cast<Time>(dice.roll(0, static_cast<std::uint64_t>(gap))); at < end;
         at += gap) {
      if (round.empty()) round = plan_.owners;
      std::swap(any_of(dice, round), round.back());
      Item item{.at = at, .kind = ItemKind::Send, .subject = round.back(), .size = 80};
      round.pop_back();
      if (has_files && dice.chance(100'000)) item.kind = ItemKind::File;
      item.object = static_cast<std::uint32_t>(dice.roll(0, item.kind == ItemKind::File ? 999'999 : contacts_each - 1));
      add(item);
    }
  }

  void add_cell(Item item, std::uint32_t server) {
    item.subject = node_of(server);
    item.size = std::bit_floor(std::min(scenario_.shards, cell_shards_max));
    add(item);
  }

  void add_at_server(Item item, std::uint32_t server) {
    item.subject = node_of(server);
    if (item.kind == ItemKind::Upgrade) {
      add({.at = item.at, .kind = ItemKind::Stop, .subject = item.subject, .length = item.length});
      item.at += stop_takes + 1;
    }
    // The world applies these to one thread, and all others to the whole process.
    using enum ItemKind;
    constexpr std::array of_thread{SlowDisk, StuckDisk,   StuckPrefetch, FullDisk,
                                   SlowCpu,  FrozenClock, BreakAll,      TrimLogs};
    const std::uint32_t threads = std::ranges::count(of_thread, item.kind) > 0 ? scenario_.threads : 1;
    for (std::uint32_t thread = 0; thread < threads; ++thread, ++item.subject) add(item);
  }

  void add_cuts(Item item, const std::vector<std::uint32_t>& senders, const std::vector<std::uint32_t>& receivers) {
    for (const Range& from : ranges_of(senders)) {
      for (const Range& to : ranges_of(receivers)) {
        item.subject = node_of(from.first);
        item.object = node_of(to.first);
        item.size = from.count * cut_range_factor + to.count;
        add(item);
      }
    }
  }

  void add_at_links(const Step& step, Item item) {
    if (item.kind == ItemKind::CutRanges) {
      if ((item.size & cuts_outgoing) != 0) add_cuts(item, step.servers, step.others);
      if ((item.size & cuts_incoming) != 0) add_cuts(item, step.others, step.servers);
      return;
    }
    for (const std::uint32_t one : step.servers) {
      for (const std::uint32_t other : step.others) {
        item.subject = node_of(one);
        item.object = node_of(other);
        if (item.kind != ItemKind::LinkBreak) add(item);
        for (Time at = item.at; item.kind == ItemKind::LinkBreak && at < item.at + item.length;
             at += flap_interval(step))
          add({.at = at, .kind = item.kind, .subject = item.subject, .object = item.object});
        std::swap(item.subject, item.object);
        if (item.kind == ItemKind::LinkStall) add(item);
      }
    }
  }

  void add_at_people(const Step& step, Item item) {
    const std::uint32_t first = scenario_.first_person_of(step);
    for (std::uint32_t person = first; person < first + step.number; ++person) {
      item.subject = person % scenario_.people;
      if (item.kind != ItemKind::Restore) {
        add(item);
        continue;
      }
      add({.at = item.at, .kind = ItemKind::Backup, .subject = item.subject});
      add({.at = item.at + item.length - 1, .kind = item.kind, .subject = item.subject, .length = second});
    }
  }

  [[nodiscard]] Item first_item(const Step& step) const {
    const Verb& verb = *step.verb;
    Item item{.at = step.at, .kind = verb.kind, .object = verb.object, .size = verb.size};
    if (verb.length == Verb::Length::Lasting) item.length = step.length.value_or(scenario_.end() - step.at);
    if (verb.length == Verb::Length::Brief) item.length = step.length.value_or(brief_length);
    if (step.amount != 0) item.size = static_cast<std::uint64_t>(std::abs(step.amount) / millisecond);
    if (step.amount < 0) item.object = 1;
    if (step.factor != 0)
      item = {.at = item.at, .kind = kind_with_factor(verb), .length = item.length, .size = step.factor};
    return item;
  }

  void add_step(const Step& step) {
    using enum Verb::Operand;
    Item item = first_item(step);
    switch (step.verb->operand) {
      case Servers:
        for (const std::uint32_t server : step.servers) {
          add_at_server(item, server);
          item.at += step.every;
        }
        return;
      case Group:
      case Links:
      case OneWay: return add_at_links(step, item);
      case People: return add_at_people(step, item);
      case CellRegion: return add_cell(item, step.servers.front());
      case ShardMove: item.size = node_of(step.others.front()); [[fallthrough]];
      case ShardOn: item.subject = node_of(step.servers.front()); [[fallthrough]];
      case Shard:
      case Cell: item.object = step.number; break;
      case Attack: item.kind = attacks()[step.number]; break;
      case Period: item.size = static_cast<std::uint64_t>(step.amount / second); break;
      case None: break;
    }
    add(item);
  }

  const Scenario& scenario_;
  Plan plan_;
  std::size_t step_ = no_step;                       // whose items are being added
  std::vector<std::pair<Item, std::size_t>> items_;  // with their steps
};

void place_servers(const Scenario& scenario, Plan& plan) {
  const std::vector<std::string> zones = scenario.groups(&Server::zone);
  const std::vector<std::string> regions = scenario.groups(&Server::region);
  const auto position = [](const std::vector<std::string>& names, const std::string& name) {
    return static_cast<std::uint32_t>(std::ranges::find(names, name) - names.begin());
  };
  for (const Server& server : scenario.servers) {
    plan.zones.push_back(position(zones, server.zone));
    if (regions.size() > 1) plan.regions.push_back(position(regions, server.region));
    if (server.is_spare) ++plan.knobs.joiners;
  }
  if (regions.size() == 1) return;
  for (std::size_t pair = 0; pair < regions.size() * regions.size(); ++pair) {
    const bool is_local = pair / regions.size() == pair % regions.size();
    plan.region_delays_ms.push_back(is_local ? 0 : static_cast<std::uint32_t>(scenario.region_delay_us / 1'000));
  }
}

void place_people(const Scenario& scenario, Plan& plan) {
  plan.people = scenario.people;
  for (std::uint32_t person = 0; person < scenario.people; ++person) {
    plan.owners.push_back(person);
    plan.contacts.emplace_back();
    for (std::uint32_t i = 1; i <= contacts_each; ++i)
      plan.contacts.back().push_back((person + 1 + i * i % (scenario.people - 1)) % scenario.people);
  }
  plan.knobs.mobile_ppm = 0;
  plan.knobs.unserved_s = 8;  // Patience::unserved
  // They would come from many addresses, and have known each other for long.
  plan.limits.registration_address_burst = plan.limits.login_address_burst = scenario.people + 1'000;
  plan.limits.first_message_user_burst = 1'000;
}

}  // namespace

absl::Status check_size(const Scenario& scenario) {
  std::uint64_t items = static_cast<std::uint64_t>(scenario.end() / second) * scenario.messages_per_1000_s / 1'000;
  for (const Step& step : scenario.steps) {
    const bool has_ranges = step.verb->kind == ItemKind::CutRanges;
    const std::uint64_t pairs = has_ranges ? ranges_of(step.servers).size() * ranges_of(step.others).size()
                                           : step.servers.size() * std::max<std::size_t>(step.others.size(), 1);
    const Time repeats =
        step.verb->kind == ItemKind::LinkBreak ? (scenario.end_of(step) - step.at) / flap_interval(step) : 0;
    items += pairs * (static_cast<std::uint64_t>(repeats) + scenario.threads + 1);
    if (step.verb->operand == Verb::Operand::People) items += step.number;
  }
  if (items <= plan_items_max) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("the run would have about ", items,
                                                 " messages and faults, but at most ", plan_items_max,
                                                 " are possible: lower messages_per_s or the duration"));
}

Plan topology_of(const Scenario& scenario) {
  using enum ItemKind;
  Plan plan;
  plan.plan_class = has_step(scenario, {Damage, LostSyncs}) ? PlanClass::Beyond : PlanClass::Single;
  plan.seconds = static_cast<std::uint32_t>(scenario.end() / second);
  plan.nodes = static_cast<std::uint32_t>(scenario.servers.size()) * scenario.threads;
  plan.shards = scenario.shards;
  plan.limits = scenario.limits;
  place_servers(scenario, plan);
  place_people(scenario, plan);
  Knobs& knobs = plan.knobs;
  knobs.cluster = plan.nodes > 1 ? 1 : 0;
  knobs.per_process = scenario.threads;
  knobs.peer_us = scenario.delay_us;
  knobs.zone_us = scenario.zone_delay_us;
  knobs.sync_us = scenario.sync_us;
  knobs.lasting_from_s = 1;
  const bool changes = !plan.regions.empty() || has_step(scenario, {Join, Drain, Remove, MoveFrom, AddCell, CloseCell,
                                                                    Destroy, Damage, LostSyncs});
  knobs.scenario = changes && plan.is_cluster() ? 2 : 1;
  if (has_step(scenario, {Upgrade})) knobs.old_level = levels::newest - 1;
  if (has_step(scenario, {Destination})) knobs.archive_ms = 2'000;
  if (has_step(scenario, {StuckPrefetch})) knobs.uncached_ppm = 500'000;
  if (has_step(scenario, {Retention})) knobs.api = 1;
  if (has_step(scenario, {Flood})) knobs.hostile = 1;
  return plan;
}

Compiled compile(const Scenario& scenario, std::uint64_t seed) {
  return Compiler(scenario, seed).compile();
}

}  // namespace chasqui::sim::scenario
