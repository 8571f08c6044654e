#include "sim/rehearsal/own_cluster.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace chasqui::sim {
namespace {

constexpr Time writing_begins = 5 * second;  // all have their accounts
constexpr Time goes_on = 30 * second;
constexpr std::uint32_t contacts_each = 5;

std::string lasts(Time length) {
  return absl::StrCat(length / second, " s");
}

class Faults {
 public:
  explicit Faults(const OwnCluster& cluster) : cluster_(cluster), zones_(cluster.zones()) {}

  std::vector<SingleFault> all() {
    all_.push_back({"nothing happens"});
    for (std::uint32_t server = 0; server < cluster_.servers.size(); ++server) of_server(server);
    if (cluster_.servers.size() == 1) return std::move(all_);
    if (zones_.size() > 1) {
      for (const std::string& zone : zones_) of_zone(zone);
    }
    add("all are upgraded, one after the other", ItemKind::Stop, 0, 2 * second);
    for (std::uint32_t server = 1; server < cluster_.servers.size(); ++server) {
      Item next = all_.back().items.front();
      next.at += Time{server} * 10 * second;
      next.subject = server;
      all_.back().items.push_back(next);
    }
    add(absl::StrCat("all lose power for ", lasts(30 * second)), ItemKind::PowerCut, 0, 30 * second);
    return std::move(all_);
  }

 private:
  Item& add(std::string words, ItemKind kind, std::uint32_t subject, Time length) {
    all_.push_back({std::move(words), {{.at = fault_begins, .kind = kind, .subject = subject, .length = length}}});
    return all_.back().items.front();
  }

  void of_server(std::uint32_t server) {
    const std::string& name = cluster_.servers[server].name;
    const bool has_others = cluster_.servers.size() > 1;
    add(absl::StrCat(name, " is stopped, and started again"), ItemKind::Stop, server, 2 * second);
    add(absl::StrCat(name, " dies, and is back after ", lasts(30 * second)), ItemKind::Crash, server, 30 * second);
    add(absl::StrCat(name, " stands still for ", lasts(10 * second)), ItemKind::Pause, server, 10 * second);
    add(absl::StrCat("the disk of ", name, " hangs for ", lasts(10 * second)), ItemKind::StuckDisk, server,
        10 * second);
    add(absl::StrCat("the disk of ", name, " takes 100 times as long for ", lasts(20 * second)), ItemKind::SlowDisk,
        server, 20 * second)
        .size = 100;
    add(absl::StrCat("the disk of ", name, " is full for ", lasts(20 * second)), ItemKind::FullDisk, server,
        20 * second);
    if (!has_others) return;
    add(absl::StrCat("the disk of ", name, " is lost, and replaced after ", lasts(10 * second)), ItemKind::Wipe, server,
        10 * second);
    add(absl::StrCat(name, " and the others do not reach each other for ", lasts(20 * second)), ItemKind::Isolate,
        server, 20 * second);
  }

  void of_zone(const std::string& zone) {
    std::uint64_t servers = 0;
    std::vector<Item> deaths;
    for (std::uint32_t server = 0; server < cluster_.servers.size(); ++server) {
      if (cluster_.servers[server].zone != zone) continue;
      servers |= std::uint64_t{1} << server;
      deaths.push_back({.at = fault_begins, .kind = ItemKind::Crash, .subject = server, .length = 30 * second});
    }
    all_.push_back({absl::StrCat("zone ", zone, " dies, and is back after ", lasts(30 * second)), std::move(deaths)});
    add(absl::StrCat("zone ", zone, " and the others do not reach each other for ", lasts(20 * second)),
        ItemKind::Split, 0, 20 * second)
        .size = servers;
  }

  const OwnCluster& cluster_;
  const std::vector<std::string> zones_;
  std::vector<SingleFault> all_;
};

// People write evenly, each in turn to each of their contacts.
void add_load(const OwnCluster& cluster, Plan& plan) {
  const Time gap = 1'000 * second / static_cast<Time>(cluster.messages_per_1000_s);
  std::uint64_t n = 0;
  for (Time at = writing_begins; at < Time{plan.seconds} * second; at += gap, ++n) {
    Item item{.at = at, .kind = ItemKind::Send, .subject = static_cast<std::uint32_t>(n % cluster.people)};
    item.object = static_cast<std::uint32_t>(n / cluster.people % contacts_each);
    item.size = 80;
    plan.items.push_back(item);
  }
}

}  // namespace

std::vector<std::string> OwnCluster::zones() const {
  std::vector<std::string> all;
  for (const Server& server : servers) {
    if (std::ranges::find(all, server.zone) == all.end()) all.push_back(server.zone);
  }
  return all;
}

std::vector<SingleFault> single_faults(const OwnCluster& cluster) {
  CHASQUI_ASSERT(cluster.servers.size() <= 64, "one bit for each server says who is at which side");
  return Faults(cluster).all();
}

Plan plan_with(const OwnCluster& cluster, const SingleFault& fault) {
  Plan plan;
  plan.seed = 1;
  plan.plan_class = PlanClass::Single;
  plan.nodes = static_cast<std::uint32_t>(cluster.servers.size());
  plan.shards = cluster.shards;
  Time over = fault_begins;
  for (const Item& item : fault.items) over = std::max(over, item.at + item.length);
  plan.seconds = static_cast<std::uint32_t>((over + goes_on) / second);
  const std::vector<std::string> zones = cluster.zones();
  for (const OwnCluster::Server& server : cluster.servers) {
    plan.zones.push_back(static_cast<std::uint32_t>(std::ranges::find(zones, server.zone) - zones.begin()));
  }
  plan.people = cluster.people;
  for (std::uint32_t person = 0; person < cluster.people; ++person) {
    plan.owners.push_back(person);
    plan.contacts.emplace_back();
    for (std::uint32_t i = 1; i <= contacts_each; ++i) {
      plan.contacts.back().push_back((person + 1 + i * i % (cluster.people - 1)) % cluster.people);
    }
  }
  plan.knobs.cluster = plan.nodes > 1 ? 1 : 0;
  plan.knobs.peer_us = cluster.delay_us;
  plan.knobs.zone_us = cluster.zone_delay_us;
  plan.knobs.sync_us = cluster.sync_us;
  plan.knobs.mobile_ppm = 0;
  plan.knobs.unserved_s = 8;  // Patience::unserved
  // They would come from many addresses, and have known each other for long.
  plan.limits.registration_address_burst = plan.limits.login_address_burst = cluster.people + 1'000;
  plan.limits.first_message_user_burst = 1'000;
  plan.items = fault.items;
  add_load(cluster, plan);
  std::ranges::stable_sort(plan.items, {}, &Item::at);
  return plan;
}

}  // namespace chasqui::sim
