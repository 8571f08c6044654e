#include "sim/world/people.h"

#include <utility>

#include "core/base/few.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

People::People(Course& course, Parts& world) : Part(course, world), ids_(plan_.contacts.size()) {
  all_.resize(plan_.contacts.size());
  for (const std::uint32_t person : plan_.owners) ++ids_[person];
}

bool People::takes_an_id(std::uint32_t person) {
  if (ids_[person] >= points::few_of(Limits{}.devices_max)) return false;
  ++ids_[person];
  return true;
}

UserId People::drawn_near(const Device& device, std::uint64_t bits) const {
  const std::uint32_t clusters = plan_.clusters();
  const std::uint32_t home = plan_.cluster_of(device.person);
  if (world_.hostiles.size() > 0 && chance_ppm(another(bits, 3), 100'000)) {
    const Hostile& hostile = *world_.hostiles[below(another(bits, 4), world_.hostiles.size())];
    if (hostile.device.node % clusters == home) return hostile.scene.user;
  }
  const std::uint64_t here = (all_.size() - home + clusters - 1) / clusters;
  return all_[home + clusters * below(bits, here)];
}

void People::write(Device& device, const Item& item) {
  if (item.kind == ItemKind::Send) {
    const auto& contacts = plan_.contacts[device.person];
    const UserId other = all_[contacts[item.object % contacts.size()]];
    if (other && device.up())
      return world_.talk.send_text(device, ConversationId::direct(device.credentials.user, other), item.size);
    if (!healed()) skipped_.emplace_back(device.index, item);
    return;
  }
  if (!device.up()) return;
  // Two others of the same cluster.
  const std::uint32_t clusters = plan_.clusters();
  const std::uint32_t home = plan_.cluster_of(device.person);
  const auto here = static_cast<std::uint32_t>((all_.size() - home + clusters - 1) / clusters);
  const std::uint32_t one = home + clusters * (item.object % here);
  const std::uint32_t two = home + clusters * (item.object / here % here);
  if (one == device.person || two == device.person || !all_[one] || !all_[two]) return;
  world_.talk.send_text(device, ConversationId::direct(all_[one], all_[two]), item.size);
}

bool People::write_skipped() {
  if (skipped_.empty() || course_.judge().accepted() >= Judge::accepted_least) return false;
  std::erase_if(skipped_, [this](const auto& one) { return !world_.devices.at(one.first).up(); });
  skipped_.resize(std::min<std::size_t>(skipped_.size(), 2 * Judge::accepted_least));
  for (const auto& [device, item] : std::exchange(skipped_, {})) write(world_.devices.at(device), item);
  return true;
}

void People::read(Device& device) {
  device.reading = false;
  // Some read nothing any more in the second half, so that what is unread is not 0 for everybody in the end.
  const bool is_fed_up =
      chance_ppm(noise(Concern::About, std::uint64_t{1} << 40, device.person), plan_.knobs.unread_ppm);
  if (!device.up() || (is_fed_up && now() > Time{plan_.seconds} * second / 2)) return;
  client::Outputs outputs;
  for (const auto& [conversation, seq] : device.seen) {
    Seq& read = device.read[conversation];
    if (seq <= read) continue;
    read = seq;
    device.read_at = now();
    see(ReadByPerson{device.index, conversation, seq});
    device.client->mark_read(device.now(now()), conversation, seq, outputs);
    if (plan_.knobs.hide_ppm != 0) hide(device, conversation, seq, outputs);
  }
  world_.devices.carry_out(device, outputs);
}

// Something of what it has seen; now and then all of it so far.
void People::hide(Device& device, const ConversationId& conversation, Seq seen, client::Outputs& outputs) const {
  if (healed()) return;  // it could not be known everywhere by the end
  const std::uint64_t bits = noise(Concern::About, std::uint64_t{1'000'000} + device.index, seen.value());
  if (!chance_ppm(bits, plan_.knobs.hide_ppm)) return;
  const std::uint64_t more = mix(bits, golden);
  const std::uint64_t first = 1 + below(more, seen.value());
  const bool is_one = chance_ppm(another(more, 1), 900'000);
  (void)device.client->hide(device.now(now()), conversation, Seq(is_one ? first : 1), Seq(first), outputs);
}

void People::watch(Device& device, client::Outputs& outputs) const {
  std::vector<UserId> known;
  for (const std::uint32_t contact : plan_.contacts[device.person]) {
    if (all_[contact] && known.size() < 8) known.push_back(all_[contact]);
  }
  device.watched = known;
  device.client->watch(device.now(now()), std::move(known), outputs);
}

}  // namespace chasqui::sim
