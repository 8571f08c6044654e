#include "sim/film/timeline.h"

#include <algorithm>
#include <array>

namespace chasqui::sim {
namespace {

constexpr Time never_ends = std::numeric_limits<Time>::max();
constexpr std::string_view down_text = "down";
constexpr std::string_view spare_text = "not a member";

template <class Value, class Selects>
void end_periods(std::vector<Period<Value>>& periods, Time at, const Selects& selects) {
  for (Period<Value>& period : periods) {
    if (period.to == never_ends && selects(period.value)) period.to = at;
  }
}

template <class Key, class Value>
const Value* value_at(const std::map<Key, std::vector<Period<Value>>>& all, const Key& key, Time at) {
  const auto periods = all.find(key);
  if (periods == all.end()) return nullptr;
  const auto found = std::ranges::find_if(periods->second, [at](const auto& period) { return period.contains(at); });
  return found == periods->second.end() ? nullptr : &found->value;
}

std::optional<Timeline::Trouble> trouble_of(const Item& item) {
  constexpr std::array<std::string_view, static_cast<std::size_t>(Slowness::Kind::Count)> slownesses{
      "slowed by its disk",    "slowed by its disk",    "slowed by its CPU",    "slowed by its CPU",
      "slowed by its network", "slowed by its network", "slowed by packet loss"};
  if (item.kind == ItemKind::Pause) return Timeline::Trouble{"paused", true};
  if (item.kind == ItemKind::StuckDisk) return Timeline::Trouble{"blocked by its disk", true};
  if (item.kind == ItemKind::FullDisk) return Timeline::Trouble{"out of disk space", false};
  if (item.kind == ItemKind::SlowDisk || item.kind == ItemKind::StuckPrefetch) return Timeline::Trouble{slownesses[0]};
  if (item.kind == ItemKind::SlowCpu) return Timeline::Trouble{slownesses[2]};
  if (item.kind == ItemKind::FrozenClock) return Timeline::Trouble{"on a frozen clock"};
  if (item.kind == ItemKind::Degrade) return Timeline::Trouble{slownesses.at(item.object % slownesses.size())};
  return std::nullopt;
}

}  // namespace

Timeline::Timeline(const Plan& plan)
    : plan_(plan), shape_(shape_of(plan)), troubles_(plan.process_of(plan.nodes - 1) + 1) {
  for (std::uint32_t shard = 0; shard < shape_.replicas.size(); ++shard) set_replicas(0, ShardId(shard));
  for (std::uint32_t server = 0; server < troubles_.size(); ++server) {
    if (!plan.is_founder(server)) troubles_[server].push_back({{spare_text, true}});
  }
}

void Timeline::set_replicas(Time at, ShardId shard) {
  Servers servers;
  for (const std::uint32_t node : shape_.replicas[shard.value()]) servers.push_back(plan_.process_of(node));
  std::ranges::sort(servers);
  std::vector<Period<Servers>>& periods = replicas_[shard];
  if (!periods.empty() && periods.back().value == servers) return;
  if (!periods.empty()) periods.back().to = at;
  periods.push_back({std::move(servers), at});
}

void Timeline::see_leader(Time at, const LeadChanged& changed) {
  const std::uint32_t server = plan_.process_of(changed.node);
  if (changed.leads && changed.term < terms_[changed.shard]) return;
  std::vector<Period<std::uint32_t>>& periods = leaders_[changed.shard];
  end_periods(periods, at, [&](std::uint32_t leader) { return changed.leads || leader == server; });
  if (!changed.leads) return;
  terms_[changed.shard] = changed.term;
  periods.push_back({server, at});
}

void Timeline::see_crash(Time at, std::uint32_t server) {
  for (auto& [shard, periods] : leaders_)
    end_periods(periods, at, [server](std::uint32_t leader) { return leader == server; });
  const auto is_stopping = [](const Trouble& trouble) { return trouble.text == "stopping"; };
  end_periods(troubles_[server], at, is_stopping);
  const std::optional<Trouble> now = trouble(server, at);
  if (!now || now->text != down_text) troubles_[server].push_back({{down_text, true}, at});
}

void Timeline::see(Time at, const Fact& fact) {
  shape_.see(fact);
  if (const auto* crashed = fact.get_if<NodeCrashed>()) {
    see_crash(at, plan_.process_of(crashed->node));
  } else if (const auto* started = fact.get_if<NodeStarted>()) {
    end_periods(troubles_[plan_.process_of(started->node)], at, [](const Trouble&) { return true; });
  } else if (const auto* stops = fact.get_if<DrainBegan>()) {
    troubles_[plan_.process_of(stops->node)].push_back({{"stopping"}, at});
  } else if (const auto* path = fact.get_if<PathChanged>()) {
    std::vector<Period<bool>>& periods = links_[{path->from, path->to}];
    end_periods(periods, at, [](bool is_cut) { return is_cut; });
    if (!path->open) periods.push_back({true, at});
  } else if (const auto* changed = fact.get_if<LeadChanged>()) {
    see_leader(at, *changed);
  } else if (const auto* placed = fact.get_if<ShardPlaced>()) {
    set_replicas(at, placed->shard);
  } else if (const auto* group = fact.get_if<GroupChanged>()) {
    set_replicas(at, group->shard);
  }
}

void Timeline::add_item(const Item& item, const ItemOutcome& outcome, Time healed_at) {
  const std::uint32_t server = plan_.process_of(item.subject % plan_.nodes);
  const Time from = item.mark.empty() ? item.at : outcome.done_at;
  const Time to = std::min(from + item.length, healed_at);
  const bool is_aimed = !item.mark.empty() && (item.kind == ItemKind::Pause || item.kind == ItemKind::StuckPrefetch);
  if (const std::optional<Trouble> trouble = trouble_of(item); trouble && !is_aimed)
    troubles_[server].push_back({*trouble, from, to});
  if (item.kind == ItemKind::Offline) offline_[item.subject].push_back({true, from, to});
  if (item.kind == ItemKind::LinkStall)
    links_[{server, plan_.process_of(item.object % plan_.nodes)}].push_back({false, from, to});
  constexpr std::string_view draining = "draining";
  const bool is_drain = (item.kind == ItemKind::Drain || item.kind == ItemKind::Remove) && item.size == 0;
  if (is_drain)
    troubles_[server].push_back(
        {{draining}, from, outcome.state == ItemOutcome::State::Done ? outcome.done_at : never_ends});
  if (is_drain && outcome.state == ItemOutcome::State::Done)
    troubles_[server].push_back({{"drained"}, outcome.done_at});
  if (item.kind != ItemKind::Drain || item.size == 0) return;
  for (Period<Trouble>& period : troubles_[server]) {
    if (period.value.text.starts_with("drain")) period.to = std::min(period.to, from);
  }
}

void Timeline::finish(const Report& report) {
  for (std::size_t i = 0; i < report.items.size(); ++i) {
    const ItemOutcome::State state = report.items[i].state;
    if (state == ItemOutcome::State::Done || state == ItemOutcome::State::Unfinished)
      add_item(plan_.items[i], report.items[i], Time{plan_.seconds} * second);
  }
}

std::optional<Timeline::Trouble> Timeline::trouble(std::uint32_t server, Time at) const {
  std::optional<Trouble> worst;
  for (const Period<Trouble>& period : troubles_[server]) {
    if (!period.contains(at)) continue;
    if (!worst || period.value.text == down_text || (period.value.stops_it && !worst->stops_it)) worst = period.value;
  }
  return worst;
}

bool Timeline::is_cut(std::uint32_t one, std::uint32_t other, Time at) const {
  const bool* there = value_at(links_, Link(one, other), at);
  const bool* back = value_at(links_, Link(other, one), at);
  return (there != nullptr && *there) || (back != nullptr && *back);
}

bool Timeline::is_slow(std::uint32_t one, std::uint32_t other, Time at) const {
  return value_at(links_, Link(one, other), at) != nullptr || value_at(links_, Link(other, one), at) != nullptr;
}

bool Timeline::is_offline(std::uint32_t device, Time at) const {
  return value_at(offline_, device, at) != nullptr;
}

std::optional<std::uint32_t> Timeline::leader(ShardId shard, Time at) const {
  const std::uint32_t* server = value_at(leaders_, shard, at);
  return server == nullptr ? std::nullopt : std::optional(*server);
}

Timeline::Servers Timeline::replicas(ShardId shard, Time at) const {
  const Servers* servers = value_at(replicas_, shard, at);
  return servers == nullptr ? Servers() : *servers;
}

}  // namespace chasqui::sim
